package io.phial.node.config;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Declares every setting of a node, once. Its flag, environment name, validation, help and row in
 * {@code docs/configuration.md} all come from here. Profile fields are in {@link ProfileOptions}.
 */
public final class Options {
  /** What the environment names of all options begin with. */
  public static final String ENVIRONMENT_PREFIX = "PHIAL_";

  private static final int TYPOS_MAX = 2;
  static final int HOSTS_MAX = 64;
  static final int TARGETS_MAX = 10_000;

  // Declared before the options: they enter it as they are created.
  private static final List<Option<?>> OPTIONS = new ArrayList<>();

  /** This node's own name. */
  public static final Option<String> NODE_ID =
      option("node.id", Kinds.label(1, 64), HostName.find())
          .alias("--id")
          .help(
              "Unique name of this node. Use one that survives restarts, such as a "
                  + "StatefulSet's pod name.");

  static final Option<String> NODE_ZONE =
      option("node.zone", Kinds.label(0, 64), "")
          .alias("--zone")
          .help(
              "Failure domain. Set: observers and takeovers are spread over zones. Empty: "
                  + "losing a rack may silence all observers of a node.");
  static final Option<Integer> NODE_CAPACITY =
      option("node.capacity", Kinds.integer(1, 1000), "100")
          .help("Weight relative to other nodes. Higher: more clients here. Lower: fewer.");
  static final Option<String> NODE_BIND =
      option("node.bind", Kinds.address(false), "127.0.0.1")
          .alias("--bind")
          .help(
              "Address to listen on. A wildcard needs `node.advertise`, and UDP replies may"
                  + " then come from another address, which some firewalls drop.");
  static final Option<String> NODE_ADVERTISE =
      option("node.advertise", Kinds.address(true), "")
          .alias("--advertise")
          .help("Address that others use to reach this node. Empty: `node.bind`.");
  static final Option<Integer> NODE_EVENT_LOOPS =
      option("node.event-loops", Kinds.integer(0, 64), "0")
          .help(
              "Threads that judge clients, 0 for one per processor. More: more heartbeats "
                  + "per second. Fewer: less memory. One is enough for 100,000 clients.");
  static final Option<Boolean> NODE_NATIVE_TRANSPORT =
      option("node.native-transport", Kinds.truth(), "true")
          .help("Use epoll where it loads. Turn it off where native code is forbidden.");
  static final Option<Duration> NODE_STOP_TIMEOUT =
      option("node.stop-timeout", Kinds.duration("1s", "60s"), "10s")
          .help(
              "Time limit of a graceful stop. Longer: more time to hand over. Shorter: "
                  + "exits sooner. Keep it below the supervisor's grace period.");

  static final Option<String> NODE_DATA_DIR =
      option("node.data-dir", Kinds.path(), "")
          .help(
              "Directory for this node's snapshots. Empty: restarting all nodes at once "
                  + "forgets the clients.");

  static final Option<String> CLUSTER_NAME =
      option("cluster.name", Kinds.label(1, 64), "phial")
          .alias("--cluster")
          .help("Name of the cluster. Nodes ignore traffic from other clusters.");
  static final Option<List<String>> JOIN =
      option("join", Kinds.hosts(HOSTS_MAX), "")
          .help(
              "Nodes to find the cluster by; may include this one. A name stands for all "
                  + "its addresses. Add a gossip port only if it differs from this node's; "
                  + "`hazelcast.port` must then differ by as much.");
  static final Option<ViewKind> CLUSTER_VIEW =
      option("cluster.view", Kinds.choice(ViewKind.class), "auto")
          .alias("--view")
          .help(
              "Where shared state lives. `embedded` saves about 45 MiB, but no node takes "
                  + "over another's clients. `auto` means `hazelcast` if `join` is set; set "
                  + "`hazelcast` on a first node that has no `join`.");
  static final Option<Duration> CLUSTER_CHECKPOINT =
      option("cluster.checkpoint", Kinds.duration("1s", "10m"), "10s")
          .help(
              "How often client statistics and snapshots are saved. Longer: less traffic. "
                  + "Shorter: fresher data after a takeover or restart.");

  static final Option<Integer> GOSSIP_PORT =
      option("gossip.port", Kinds.integer(1, 65535), "7946")
          .help("UDP and TCP port for other nodes.");
  static final Option<SealKind> GOSSIP_SEAL =
      option("gossip.seal", Kinds.choice(SealKind.class), "sealed")
          .help(
              "Encryption between nodes. `sealed` requires AES-GCM. For migration, `mixed` "
                  + "encrypts but also accepts plain text. `plain` protects nothing.");
  static final Option<String> GOSSIP_KEYS =
      option("gossip.keys", Kinds.keys(), "")
          .secret()
          .help(
              "Keys and cluster id from `phial keygen`, the same on all nodes. The first "
                  + "key encrypts; all decrypt. Needed when `join` names other nodes.");
  static final Option<String> GOSSIP_KEYS_FILE =
      option("gossip.keys-file", Kinds.path(), "")
          .help("File to use instead of `gossip.keys`. It is reloaded every 5 s.");

  static final Option<Integer> HAZELCAST_PORT =
      option("hazelcast.port", Kinds.integer(1, 65535), "5701")
          .help("TCP port of Hazelcast. It has no TLS: open it to nodes only.");
  static final Option<Integer> HAZELCAST_BUS_PORT =
      option("hazelcast.bus-port", Kinds.integer(0, 65535), "0")
          .help("TCP port of the event bus. Fix it if a firewall separates the nodes.");

  static final Option<Integer> TCP_PORT =
      option("tcp.port", Kinds.integer(0, 65535), "7070").help("Port for TCP heartbeats.");
  static final Option<Integer> TCP_TLS_PORT =
      option("tcp.tls-port", Kinds.port(), "off")
          .help("Port for TCP heartbeats over TLS. Needs `tls.cert` and `tls.key`.");
  static final Option<Integer> UDP_PORT =
      option("udp.port", Kinds.integer(0, 65535), "7070").help("Port for UDP heartbeats.");

  static final Option<Integer> HTTP_PORT =
      option("http.port", Kinds.integer(0, 65535), "8080").help("Port of the HTTP API.");
  static final Option<Integer> HTTP_TLS_PORT =
      option("http.tls-port", Kinds.port(), "off")
          .help("Port of the HTTP API over TLS. Needs `tls.cert` and `tls.key`.");
  static final Option<Duration> HTTP_QUERY_TIMEOUT =
      option("http.query-timeout", Kinds.duration("100ms", "30s"), "3s")
          .help(
              "Time until a query fails with 503. Longer: complete answers while a node "
                  + "hangs. Shorter: callers wait less.");
  static final Option<Duration> HTTP_EVENT_KEEP_ALIVE =
      option("http.event-keep-alive", Kinds.duration("100ms", "5m"), "15s")
          .help(
              "Time between comments on a quiet event stream. Longer: less traffic. "
                  + "Shorter: proxies keep it open and readers notice a broken one sooner.");

  static final Option<Integer> HEALTH_PORT =
      option("health.port", Kinds.integer(0, 65535), "0")
          .help("Extra port for `/livez`, `/readyz` and `/metrics` only. 0 opens none.");
  static final Option<Integer> WEBSOCKET_PORT =
      option("websocket.port", Kinds.port(), "off")
          .help("Port for WebSocket clients, such as 7071.");
  static final Option<Integer> WEBSOCKET_TLS_PORT =
      option("websocket.tls-port", Kinds.port(), "off")
          .help("Port for WebSocket over TLS. Needs `tls.cert` and `tls.key`.");

  static final Option<Integer> MQTT_PORT =
      option("mqtt.port", Kinds.port(), "off").help("Port for MQTT clients, usually 1883.");
  static final Option<Integer> MQTT_TLS_PORT =
      option("mqtt.tls-port", Kinds.port(), "off")
          .help("Port for MQTT over TLS. Needs `tls.cert` and `tls.key`.");

  static final Option<Integer> GRPC_PORT =
      option("grpc.port", Kinds.port(), "off")
          .help("Port of the gRPC health service, such as 9090.");

  static final Option<String> TLS_CERT =
      option("tls.cert", Kinds.path(), "")
          .help("PEM file with the certificate chain. It is reloaded every 10 s.");
  static final Option<String> TLS_KEY =
      option("tls.key", Kinds.path(), "").help("PEM file with the private key (PKCS #8).");

  static final Option<List<ProbeTarget>> PROBE_TARGETS =
      option("probe.targets", Kinds.targets(TARGETS_MAX), "")
          .help(
              "Services to probe because they send no heartbeats. Example: `db-1 "
                  + "tcp://10.0.0.5:5432 interval=2s`. Give all nodes the same list.");

  static final Option<Duration> MEMBER_INTERVAL =
      option("member.interval", Kinds.duration("20ms", "60s"), "500ms")
          .help(
              "Time between heartbeats of a node. Longer: less traffic. Shorter: a hang is "
                  + "found sooner, in about three intervals.");
  static final Option<Integer> MEMBER_OBSERVERS =
      option("member.observers", Kinds.integer(2, 16), "4")
          .help("How many nodes watch each node. More: surer verdicts. Fewer: less traffic.");
  static final Option<Double> MEMBER_SUSPECT_PHI =
      option("member.suspect-phi", Kinds.decimal(0.5, 16), "2.5")
          .help(
              "Phi at which an observer suspects a node. UNREACHABLE needs a combined phi "
                  + "of twice this. Higher: fewer false alarms. Lower: faster detection.");
  static final Option<Duration> MEMBER_STABILITY =
      option("member.stability", Kinds.duration("100ms", "1h"), "3s")
          .help(
              "How long a node is UNREACHABLE before it is DEAD. Longer: a paused node "
                  + "stays a member. Shorter: its clients are taken over sooner.");

  static final Option<Integer> CLIENTS_MAX =
      option("clients.max", Kinds.integer(1, 50_000_000), "1000000")
          .help(
              "Most clients on this node. Higher: room for more, at 64 bytes plus the name "
                  + "each. Lower: a flood cannot exhaust the heap.");
  static final Option<Double> CLIENTS_SUSPECT_PHI =
      option("clients.suspect-phi", Kinds.decimal(1, 16), "4")
          .help(
              "Threshold of SUSPECT. About one heartbeat in 10^phi causes a false alarm. "
                  + "Higher: fewer false alarms. Lower: faster detection.");
  static final Option<Double> CLIENTS_DEAD_PHI =
      option("clients.dead-phi", Kinds.decimal(1, 1000), "8")
          .help(
              "Threshold of DEAD, at least that of SUSPECT. Higher: slow clients survive. "
                  + "Lower: faster detection.");
  static final Option<Double> CLIENTS_GRACE_INTERVALS =
      option("clients.grace-intervals", Kinds.decimal(1, 1000), "4")
          .help(
              "Fewest silent intervals before DEAD. More: tolerates pauses. Fewer: faster "
                  + "detection.");
  static final Option<Duration> CLIENTS_GRACE_MIN =
      option("clients.grace-min", Kinds.duration("0s", "1h"), "2s")
          .help(
              "Shortest silence before DEAD. Longer: tolerates network pauses. Shorter: "
                  + "faster detection at short intervals.");
  static final Option<Duration> CLIENTS_RECONNECT_GRACE =
      option("clients.reconnect-grace", Kinds.duration("0s", "1h"), "3s")
          .help(
              "Time a named client has to reconnect. It is SUSPECT meanwhile. Longer: "
                  + "tolerates restarts and roaming. Shorter: crashes are found sooner.");
  static final Option<Boolean> CLIENTS_REDIRECT =
      option("clients.redirect", Kinds.truth(), "true")
          .help(
              "Tell connected clients which node to use. Turn it off behind a load balancer"
                  + " or NAT, where clients cannot reach the nodes' own addresses.");
  static final Option<Duration> CLIENTS_DEAD_RETENTION =
      option("clients.dead-retention", Kinds.duration("0s", "7d"), "10m")
          .help(
              "How long a DEAD or LEFT client stays listed. Longer: more history. Shorter: "
                  + "less memory.");
  static final Option<Integer> CLIENTS_REGISTRATIONS_MAX =
      option("clients.registrations-per-second-max", Kinds.integer(1, 1_000_000), "5000")
          .help(
              "UDP and HTTP registrations per second on this node. Higher: a fleet returns "
                  + "sooner after an outage. Lower: a storm disturbs other clients less.");
  static final Option<byte[]> CLIENTS_SECRET =
      option("clients.secret", Kinds.hex(), "")
          .secret()
          .help(
              "Key that authenticates heartbeats, the same on all nodes. Empty: anyone who "
                  + "knows `cluster.name` can forge them.");
  static final Option<String> CLIENTS_SECRET_FILE =
      option("clients.secret-file", Kinds.path(), "")
          .help(
              "File to use instead of `clients.secret`. Keys on further lines are accepted "
                  + "too, for rotation.");

  static final Option<List<String>> PROFILES_CUSTOM =
      option("profiles.custom", Kinds.profiles(ProfileOptions.CUSTOM_MAX), "")
          .help(
              "Names of your own profiles. Each starts with the defaults of `service`. Only"
                  + " append, in the same order on all nodes.");

  static {
    ProfileOptions.NAMES.forEach(name -> OPTIONS.addAll(ProfileOptions.of(name)));
  }

  static final Option<LogFormat> LOG_FORMAT =
      option("log.format", Kinds.choice(LogFormat.class), "text")
          .help("Format of the log on stderr: `text` for people, `json` for collectors.");
  static final Option<LogLevel> LOG_LEVEL =
      option("log.level", Kinds.choice(LogLevel.class), "info")
          .help(
              "Detail of the log. `warn` omits verdict changes. `trace` adds the info lines"
                  + " of Hazelcast, Vert.x and Netty.");
  static final Option<Boolean> EVENTS_PRINT =
      option("events.print", Kinds.truth(), "false")
          .alias("--print-events")
          .help("Print one JSON line to stdout for each verdict change.");
  static final Option<Integer> EVENTS_CAPACITY =
      option("events.capacity", Kinds.integer(16, 1_000_000), "16384")
          .help(
              "Events kept in the log, the same on all nodes. More: readers can be away "
                  + "longer. Fewer: less memory (500 bytes per event and copy).");

  static final Option<List<String>> WEBHOOKS_URLS =
      option("webhooks.urls", Kinds.urls(16), "")
          .help(
              "URLs that get every event, in order and at least once. Give all nodes the "
                  + "same list.");
  static final Option<byte[]> WEBHOOKS_SECRET =
      option("webhooks.secret", Kinds.hex(), "")
          .secret()
          .help("Key that signs webhooks, the same on all nodes. Needed with `webhooks.urls`.");
  static final Option<String> WEBHOOKS_SECRET_FILE =
      option("webhooks.secret-file", Kinds.path(), "")
          .help("File to use instead of `webhooks.secret`.");

  private Options() {}

  /** All of them and those of further profiles. */
  static List<Option<?>> with(List<String> profiles) {
    List<Option<?>> all = new ArrayList<>(OPTIONS);
    profiles.forEach(name -> all.addAll(ProfileOptions.of(name)));
    return List.copyOf(all);
  }

  /** All of them, in the order of the documentation. */
  public static List<Option<?>> all() {
    return List.copyOf(OPTIONS);
  }

  /** The option of this name; any name of a further profile is known. */
  public static Optional<Option<?>> byName(String name) {
    return OPTIONS.stream()
        .filter(option -> option.name().equals(name))
        .findFirst()
        .or(() -> ProfileOptions.byName(name));
  }

  /** All settings except the fields of profiles. */
  public static List<Option<?>> general() {
    return OPTIONS.stream()
        .filter(option -> ProfileOptions.profileOf(option.name()).isEmpty())
        .toList();
  }

  /** What to tell someone who used an unknown name: a similar one, or where to look. */
  static String advice(String unknown, Function<Option<?>, String> spelling) {
    return OPTIONS.stream()
        .map(spelling)
        .filter(name -> Spelling.distance(name, unknown) <= TYPOS_MAX)
        .min(Comparator.comparingInt(name -> Spelling.distance(name, unknown)))
        .map(name -> "; did you mean " + name + "?")
        .orElse("; docs/configuration.md lists the settings, CHANGELOG.md the removed ones");
  }

  private static <T> Option<T> option(String name, Kind<T> kind, String defaultText) {
    Option<T> option = new Option<>(name, kind, defaultText);
    OPTIONS.add(option);
    return option;
  }
}
