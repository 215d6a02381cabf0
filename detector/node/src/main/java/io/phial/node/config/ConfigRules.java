package io.phial.node.config;

import io.phial.core.registry.Profile;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.KeyRing;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Rules between settings, and the settings as records. */
final class ConfigRules {
  private static final int SECRET_FILE_BYTES_MAX = 4096;
  private static final int CLIENT_SECRETS_MAX = 4;

  private final Map<String, Object> values;
  private final List<String> problems;
  private final List<String> warnings;

  /**
   * Takes values that each passed their own bound.
   *
   * @param values by option name
   * @param problems is added to
   * @param warnings is added to
   */
  ConfigRules(Map<String, Object> values, List<String> problems, List<String> warnings) {
    this.values = values;
    this.problems = problems;
    this.warnings = warnings;
  }

  /** Checks what one setting demands of another. */
  void check() {
    checkAddresses();
    checkPorts();
    checkJoin();
    checkTls();
    atLeast(Options.MEMBER_STABILITY, Options.MEMBER_INTERVAL);
    atLeast(Options.CLIENTS_DEAD_PHI, Options.CLIENTS_SUSPECT_PHI);
    profileNames().forEach(this::checkProfile);
    if (of(Options.CLIENTS_SECRET).length > 0 && !of(Options.CLIENTS_SECRET_FILE).isEmpty()) {
      violated(Options.CLIENTS_SECRET_FILE, "empty when clients.secret is given");
    }
    if (!of(Options.GOSSIP_KEYS).isEmpty() && !of(Options.GOSSIP_KEYS_FILE).isEmpty()) {
      violated(Options.GOSSIP_KEYS_FILE, "empty when gossip.keys is given");
    }
    if (of(Options.WEBHOOKS_SECRET).length > 0 && !of(Options.WEBHOOKS_SECRET_FILE).isEmpty()) {
      violated(Options.WEBHOOKS_SECRET_FILE, "empty when webhooks.secret is given");
    }
    if (!of(Options.WEBHOOKS_URLS).isEmpty()
        && of(Options.WEBHOOKS_SECRET).length == 0
        && of(Options.WEBHOOKS_SECRET_FILE).isEmpty()) {
      violated(Options.WEBHOOKS_URLS, "empty when no webhooks.secret is given");
    }
    if (of(Options.GOSSIP_SEAL) != SealKind.PLAIN && !hasKeys() && expectsOthers()) {
      violated(
          Options.GOSSIP_KEYS,
          "given, or gossip.keys-file ('phial keygen' makes keys), or gossip.seal plain,"
              + " when there are other nodes");
    }
  }

  /** A port inside TLS needs both files. */
  private void checkTls() {
    boolean cert = !of(Options.TLS_CERT).isEmpty();
    boolean key = !of(Options.TLS_KEY).isEmpty();
    if (cert != key) {
      violated(cert ? Options.TLS_KEY : Options.TLS_CERT, "given with the other of the two files");
    }
    for (Option<Integer> port :
        List.of(
            Options.TCP_TLS_PORT,
            Options.HTTP_TLS_PORT,
            Options.WEBSOCKET_TLS_PORT,
            Options.MQTT_TLS_PORT)) {
      if (of(port) != Protocols.OFF && !(cert && key)) {
        violated(port, "off when tls.cert and tls.key are not given");
      }
    }
  }

  private List<String> profileNames() {
    List<String> names = new ArrayList<>(ProfileOptions.NAMES);
    names.addAll(of(Options.PROFILES_CUSTOM));
    return names;
  }

  private void checkProfile(String name) {
    Option<Duration> shortest = ProfileOptions.option(name, ProfileOptions.INTERVAL_MIN);
    atLeast(ProfileOptions.option(name, ProfileOptions.INTERVAL_MAX), shortest);
    atLeast(
        ProfileOptions.option(name, ProfileOptions.DEAD_PHI),
        ProfileOptions.option(name, ProfileOptions.SUSPECT_PHI));
    atLeast(ProfileOptions.option(name, ProfileOptions.DETECTION_TARGET), shortest);
  }

  private boolean hasKeys() {
    return !of(Options.GOSSIP_KEYS).isEmpty() || !of(Options.GOSSIP_KEYS_FILE).isEmpty();
  }

  private boolean expectsOthers() {
    String advertise = of(Options.NODE_ADVERTISE);
    String host = advertise.isEmpty() ? of(Options.NODE_BIND) : advertise;
    Endpoint self = new Endpoint(host, of(Options.GOSSIP_PORT));
    return join().stream().anyMatch(node -> !node.equals(self));
  }

  private List<Endpoint> join() {
    int port = of(Options.GOSSIP_PORT);
    return of(Options.JOIN).stream().map(host -> Kinds.endpoint(host, port)).toList();
  }

  /** The Hazelcast port of a node follows from its gossip port. */
  private void checkJoin() {
    int distance = of(Options.HAZELCAST_PORT) - of(Options.GOSSIP_PORT);
    for (Endpoint node : join()) {
      int hazelcast = node.port() + distance;
      if (view() == ViewKind.HAZELCAST && (hazelcast < 1 || hazelcast > 65_535)) {
        String bound = "hosts with a Hazelcast port of 1 to 65535 (gossip port %+d)";
        problems.add(
            new Violation(Options.JOIN.name(), bound.formatted(distance), node.toString())
                .message());
      }
    }
  }

  private void checkAddresses() {
    String advertise = of(Options.NODE_ADVERTISE);
    boolean isGiven = !advertise.isEmpty();
    if (isGiven && Kinds.isWildcard(advertise)) {
      violated(Options.NODE_ADVERTISE, "an address that others can reach");
    }
    if (!isGiven && Kinds.isWildcard(of(Options.NODE_BIND))) {
      violated(
          Options.NODE_ADVERTISE,
          "an address that others can reach when node.bind is " + of(Options.NODE_BIND));
    }
  }

  /** Sockets of one protocol on one address cannot share a port; 0 means any free one. */
  private void checkPorts() {
    distinct(
        List.of(
            Options.GOSSIP_PORT,
            Options.HAZELCAST_PORT,
            Options.HAZELCAST_BUS_PORT,
            Options.TCP_PORT,
            Options.HTTP_PORT,
            Options.WEBSOCKET_PORT,
            Options.MQTT_PORT,
            Options.GRPC_PORT,
            Options.HEALTH_PORT,
            Options.TCP_TLS_PORT,
            Options.HTTP_TLS_PORT,
            Options.WEBSOCKET_TLS_PORT,
            Options.MQTT_TLS_PORT));
    distinct(List.of(Options.GOSSIP_PORT, Options.UDP_PORT));
  }

  private void distinct(List<Option<Integer>> ports) {
    for (int i = 0; i < ports.size(); i++) {
      for (Option<Integer> earlier : ports.subList(0, i)) {
        int port = of(ports.get(i));
        if (port > 0 && port == of(earlier)) {
          violated(ports.get(i), "different from " + earlier.name());
        }
      }
    }
  }

  private <T extends Comparable<T>> void atLeast(Option<T> option, Option<T> least) {
    if (of(option).compareTo(of(least)) < 0) {
      violated(option, "at least " + least.name() + " (" + least.kind().format(of(least)) + ")");
    }
  }

  private <T> void violated(Option<T> option, String bound) {
    String value = option.kind().format(of(option));
    problems.add(new Violation(option.name(), bound, value).message());
  }

  /** The settings as records; call only when nothing was violated. */
  NodeConfig build() {
    return new NodeConfig(
        node(),
        new NodeConfig.Cluster(
            of(Options.CLUSTER_NAME),
            join(),
            view(),
            Limits.operationTimeout(of(Options.MEMBER_STABILITY)),
            of(Options.CLUSTER_CHECKPOINT)),
        gossip(),
        new NodeConfig.Hazelcast(of(Options.HAZELCAST_PORT), of(Options.HAZELCAST_BUS_PORT)),
        new NodeConfig.Tcp(of(Options.TCP_PORT), of(Options.TCP_TLS_PORT)),
        new NodeConfig.Udp(
            of(Options.UDP_PORT),
            Limits.admissionsPerSecond(of(Options.CLIENTS_REGISTRATIONS_MAX))),
        http(),
        new NodeConfig.Health(of(Options.HEALTH_PORT)),
        protocols(),
        members(),
        clients(),
        new NodeConfig.Log(
            of(Options.LOG_FORMAT),
            of(Options.LOG_LEVEL),
            of(Options.LOG_LEVEL) == LogLevel.TRACE ? LogLevel.INFO : LogLevel.WARN),
        new NodeConfig.Events(of(Options.EVENTS_CAPACITY)),
        new NodeConfig.Webhooks(
            of(Options.WEBHOOKS_URLS),
            webhookSecret(),
            Limits.WEBHOOK_TIMEOUT,
            Limits.WEBHOOK_PAUSE_MAX),
        of(Options.EVENTS_PRINT));
  }

  /** A node that is told of no other one is a lone node. */
  private ViewKind view() {
    ViewKind given = of(Options.CLUSTER_VIEW);
    if (given != ViewKind.AUTO) {
      return given;
    }
    return of(Options.JOIN).isEmpty() ? ViewKind.EMBEDDED : ViewKind.HAZELCAST;
  }

  private Secret webhookSecret() {
    byte[] given = of(Options.WEBHOOKS_SECRET);
    String file = of(Options.WEBHOOKS_SECRET_FILE);
    return given.length > 0 || file.isEmpty()
        ? new Secret(given)
        : fromFile(Options.WEBHOOKS_SECRET_FILE, file, 1).get(0);
  }

  private NodeConfig.Node node() {
    String advertise = of(Options.NODE_ADVERTISE);
    int loops = of(Options.NODE_EVENT_LOOPS);
    return new NodeConfig.Node(
        of(Options.NODE_ID),
        of(Options.NODE_ZONE),
        of(Options.NODE_CAPACITY),
        of(Options.NODE_BIND),
        advertise.isEmpty() ? of(Options.NODE_BIND) : advertise,
        loops == 0 ? Math.min(64, Runtime.getRuntime().availableProcessors()) : loops,
        of(Options.NODE_NATIVE_TRANSPORT),
        of(Options.NODE_STOP_TIMEOUT),
        of(Options.NODE_DATA_DIR));
  }

  private NodeConfig.Gossip gossip() {
    return new NodeConfig.Gossip(
        of(Options.GOSSIP_PORT),
        of(Options.GOSSIP_SEAL),
        keys(),
        of(Options.GOSSIP_KEYS_FILE),
        Limits.KEYS_RELOAD,
        Limits.IDLE_TIMEOUT);
  }

  private @Nullable KeyRing keys() {
    if (of(Options.GOSSIP_SEAL) != SealKind.SEALED) {
      warnings.add(
          "gossip.seal is "
              + Options.GOSSIP_SEAL.kind().format(of(Options.GOSSIP_SEAL))
              + ": whoever reaches the gossip port can forge what nodes tell each other");
    }
    if (!of(Options.GOSSIP_KEYS).isEmpty()) {
      return shared(
          KeyRing.parse(of(Options.GOSSIP_KEYS)),
          Options.GOSSIP_KEYS,
          "keys beside the id of the cluster (cluster:ID; 'phial keygen' prints both)",
          Secret.MASK);
    }
    String file = of(Options.GOSSIP_KEYS_FILE);
    if (!file.isEmpty()) {
      return keysFrom(file);
    }
    return of(Options.GOSSIP_SEAL) == SealKind.PLAIN ? null : ownKey();
  }

  private @Nullable KeyRing keysFrom(String file) {
    try {
      if (Files.size(Path.of(file)) <= KeyRing.TEXT_CHARS_MAX) {
        return shared(
            KeyRing.parse(Files.readString(Path.of(file), StandardCharsets.US_ASCII)),
            Options.GOSSIP_KEYS_FILE,
            "a file that holds the id of the cluster, too ('phial keygen --file FILE' adds it)",
            file);
      }
    } catch (IOException | IllegalArgumentException e) {
      // Told below; the cause may quote the content.
    }
    violated(Options.GOSSIP_KEYS_FILE, "a readable file with " + Options.GOSSIP_KEYS.bound());
    return null;
  }

  /** Keys of nodes that share Hazelcast have the id by which it knows them. */
  private KeyRing shared(KeyRing ring, Option<String> option, String bound, String shown) {
    if (view() == ViewKind.HAZELCAST && ring.clusterId().isEmpty()) {
      problems.add(new Violation(option.name(), bound, shown).message());
    }
    return ring;
  }

  /** Nobody else is expected; whoever comes all the same is kept out until there are keys. */
  private KeyRing ownKey() {
    warnings.add(
        "no gossip.keys are configured: this node made a key of its own, so no other node can"
            + " join it; 'phial keygen' makes keys");
    SecureRandom random = new SecureRandom();
    byte[] key = new byte[32];
    random.nextBytes(key);
    byte[] cluster = new byte[KeyRing.CLUSTER_BYTES];
    random.nextBytes(cluster);
    return KeyRing.of(1, key).withCluster(cluster);
  }

  private NodeConfig.Http http() {
    return new NodeConfig.Http(
        of(Options.HTTP_PORT),
        of(Options.HTTP_TLS_PORT),
        Limits.HTTP_CONNECTIONS,
        Limits.httpIdleTimeout(of(Options.HTTP_EVENT_KEEP_ALIVE)),
        Limits.HTTP_CONNECTIONS,
        of(Options.HTTP_QUERY_TIMEOUT),
        Limits.EVENT_READERS,
        of(Options.HTTP_EVENT_KEEP_ALIVE));
  }

  private Protocols protocols() {
    return new Protocols(
        new Protocols.Payloads(
            profiles().stream()
                .mapToInt(Profile::payloadBytesMax)
                .reduce(Limits.PAYLOAD_BYTES, Math::max)),
        new Protocols.Sockets(of(Options.TLS_CERT), of(Options.TLS_KEY), Limits.TLS_RELOAD),
        new Protocols.WebSocket(of(Options.WEBSOCKET_PORT), of(Options.WEBSOCKET_TLS_PORT)),
        new Protocols.Mqtt(of(Options.MQTT_PORT), of(Options.MQTT_TLS_PORT)),
        new Protocols.Grpc(of(Options.GRPC_PORT)),
        new Protocols.Probes(
            of(Options.PROBE_TARGETS), Limits.concurrentProbes(of(Options.PROBE_TARGETS).size())));
  }

  private NodeConfig.Members members() {
    return new NodeConfig.Members(
        of(Options.MEMBER_INTERVAL),
        of(Options.MEMBER_OBSERVERS),
        of(Options.MEMBER_SUSPECT_PHI),
        of(Options.MEMBER_STABILITY));
  }

  private NodeConfig.Clients clients() {
    List<Secret> secrets = secrets();
    return new NodeConfig.Clients(
        of(Options.CLIENTS_MAX),
        of(Options.CLIENTS_SUSPECT_PHI),
        of(Options.CLIENTS_DEAD_PHI),
        of(Options.CLIENTS_GRACE_INTERVALS),
        of(Options.CLIENTS_GRACE_MIN),
        of(Options.CLIENTS_RECONNECT_GRACE),
        of(Options.CLIENTS_REDIRECT),
        of(Options.CLIENTS_DEAD_RETENTION),
        Limits.INTERVAL_MIN,
        Limits.INTERVAL_MAX,
        Limits.BUSY_MAX,
        of(Options.CLIENTS_REGISTRATIONS_MAX),
        Limits.admissionsPerSecond(of(Options.CLIENTS_REGISTRATIONS_MAX)),
        secrets.get(0),
        secrets.subList(1, secrets.size()),
        profiles());
  }

  private List<Profile> profiles() {
    return profileNames().stream().map(name -> ProfileOptions.read(name, this)).toList();
  }

  /** That in use first. */
  private List<Secret> secrets() {
    byte[] given = of(Options.CLIENTS_SECRET);
    String file = of(Options.CLIENTS_SECRET_FILE);
    if (given.length > 0) {
      return List.of(new Secret(given));
    }
    if (!file.isEmpty()) {
      return fromFile(Options.CLIENTS_SECRET_FILE, file, CLIENT_SECRETS_MAX);
    }
    warnings.add(
        "no clients.secret is configured: the key of the clients' beats is derived from the name"
            + " of the cluster, so whoever knows that name can forge beats; set "
            + Options.CLIENTS_SECRET.environmentName()
            + " or clients.secret-file");
    return List.of(new Secret(derived(of(Options.CLUSTER_NAME))));
  }

  /** One secret a line. */
  private List<Secret> fromFile(Option<String> option, String file, int max) {
    try {
      if (Files.size(Path.of(file)) <= SECRET_FILE_BYTES_MAX) {
        String text = Files.readString(Path.of(file), StandardCharsets.US_ASCII);
        List<Secret> found = new ArrayList<>();
        for (String line : text.split("\n", -1)) {
          if (!line.isBlank()) {
            found.add(new Secret(Options.CLIENTS_SECRET.kind().parse(line.strip())));
          }
        }
        if (!found.isEmpty() && found.size() <= max) {
          return found;
        }
      }
      refuseSecretFile(option, file);
    } catch (IOException | IllegalArgumentException e) {
      // The cause may quote the content, which is the secret.
      refuseSecretFile(option, file);
    }
    return List.of(new Secret(new byte[0]));
  }

  private void refuseSecretFile(Option<String> option, String file) {
    problems.add(
        new Violation(option.name(), "a readable file with " + Options.CLIENTS_SECRET.bound(), file)
            .message());
  }

  private static byte[] derived(String clusterName) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      return digest.digest(
          ("phial client secret of cluster " + clusterName).getBytes(StandardCharsets.UTF_8));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  // Each value was put there by the option's own kind.
  @SuppressWarnings("unchecked")
  <T> T of(Option<T> option) {
    return (T) values.get(option.name());
  }
}
