package io.phial.node.config;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.common.Secret;
import io.phial.core.alert.AlertTable;
import io.phial.core.shard.ShardOptions;
import io.phial.core.spec.Profile;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.wire.SealKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Declares every setting of a node, once. Its flag, environment name, validation, help and row in
 * {@code docs/reference/settings.md} all come from here. Profile fields are in {@link
 * ProfileSettings}.
 */
public final class Settings {
  /** The prefix of all environment variables. */
  public static final String ENVIRONMENT_PREFIX = "PHIAL_";

  private static final int TYPOS_MAX = 2;
  static final int HOSTS_MAX = 64;

  // Must come first, because each declaration below adds to this list.
  private static final List<Setting<?>> OPTIONS = new ArrayList<>();

  /** This node's own name. */
  public static final Setting<String> NODE_ID =
      option("node.id", ValueTypes.label(1, 64), HostName.find())
          .alias("--id")
          .help(
              "Unique name of this node. Use one that survives restarts, such as a "
                  + "StatefulSet's pod name.");

  public static final Setting<String> NODE_ZONE =
      option("node.zone", ValueTypes.label(0, 64), "")
          .alias("--zone")
          .help(
              "Rack or data centre of this node. Nodes in different zones then watch each "
                  + "other and take over from each other.");
  public static final Setting<String> NODE_MACHINE =
      option("node.machine", ValueTypes.label(0, 253), "")
          .help(
              "The machine that this node runs on. Phial warns if the loss of one machine would "
                  + "leave the nodes without a majority. The Helm chart sets it.");
  public static final Setting<Integer> NODE_CAPACITY =
      option("node.capacity", ValueTypes.integer(1, 1000), "100")
          .help(
              "This node's share of the clients, relative to other nodes. A node with 200 "
                  + "gets twice as many as one with 100.");
  static final Setting<String> NODE_BIND =
      option("node.bind", ValueTypes.address(false), "127.0.0.1")
          .alias("--bind")
          .help(
              "Address to listen on. Any but loopback needs access control or `auth.open`."
                  + " A wildcard needs `node.advertise`, and UDP replies may"
                  + " then come from another address, which some firewalls drop.");
  static final Setting<String> NODE_ADVERTISE =
      option("node.advertise", ValueTypes.address(true), "")
          .alias("--advertise")
          .help(
              "Address that others use to reach this node. Behind NAT, publish each port under its own number. Empty: `node.bind`.");
  static final Setting<Integer> NODE_EVENT_LOOPS =
      option("node.event-loops", ValueTypes.integer(0, 64), "0")
          .help(
              "Threads that judge clients, 0 for one per processor. More threads take more "
                  + "heartbeats and more memory. One is enough for 100,000 clients.");
  public static final Setting<Duration> NODE_STOP_TIMEOUT =
      option("node.stop-timeout", ValueTypes.duration("1s", "60s"), "10s")
          .help(
              "How long a stopping node may take to hand its clients over. Keep it below the "
                  + "time after which systemd or Kubernetes kills the node.");

  public static final Setting<String> NODE_DATA_DIR =
      option("node.data-dir", ValueTypes.path(), "")
          .help(
              "Directory for this node's database. Empty: `$STATE_DIRECTORY`, or else "
                  + "`phial/CLUSTER/ID` in the user's state directory, such as `~/.local/state`. "
                  + "With `none`, nothing is saved, and restarting all nodes at once loses "
                  + "everything.");
  public static final Setting<Duration> HISTORY_RETENTION =
      option("history.retention", ValueTypes.duration("10m", "3650d"), "90d")
          .help("How long the history keeps an entry. Only the time in which nodes run counts.");
  public static final Setting<Integer> HISTORY_MEGABYTES_MAX =
      option("history.megabytes-max", ValueTypes.integer(8, 1_000_000), "512")
          .help(
              "When the history reaches this size, the node deletes the oldest of the "
                  + "largest tenant. A million verdicts need about 350 MB. Without a data "
                  + "directory, the limit is at most 16.");
  public static final Setting<String> NODE_RECORD =
      option("node.record", ValueTypes.path(), "")
          .alias("--record")
          .help(
              "CSV file to which the node appends client ids and the arrival times of their"
                  + " heartbeats, up to 80 MB, for `phial-chaos qos --trace`. Empty: no recording.");

  public static final Setting<String> CLUSTER_NAME =
      option("cluster.name", ValueTypes.label(1, 64), "phial")
          .alias("--cluster")
          .help("Name of the cluster. Nodes ignore traffic from other clusters.");
  static final Setting<List<String>> JOIN =
      option("join", ValueTypes.hosts(HOSTS_MAX), "")
          .help(
              "Nodes to contact at the start; may include this one. A host name stands for "
                  + "all its addresses. Add a gossip port only if it differs from this node's; "
                  + "`hazelcast.port` must then differ by the same amount.");
  static final Setting<ViewStoreKind> CLUSTER_VIEW =
      option("cluster.view", ValueTypes.choice(ViewStoreKind.class), "auto")
          .alias("--view")
          .help(
              "Whether this node shares its state through Hazelcast. `embedded` saves about "
                  + "45 MiB, but no node takes over another's clients. `auto` means `hazelcast` if "
                  + "`join` is set; set `hazelcast` on a first node that has no `join`.");
  public static final Setting<Duration> CLUSTER_CHECKPOINT =
      option("cluster.checkpoint", ValueTypes.duration("1s", "10m"), "10s")
          .help(
              "How often the node saves what it has learned about each client's heartbeats. A "
                  + "shorter time causes more traffic, and gives fresher data after a failover or "
                  + "restart.");

  static final Setting<Integer> GOSSIP_PORT =
      option("gossip.port", ValueTypes.integer(1, 65535), "7946")
          .help("UDP and TCP port for other nodes.");
  static final Setting<Integer> GOSSIP_BIND_PORT =
      option("gossip.bind-port", ValueTypes.integer(0, 65535), "0")
          .help("Port to listen on if a relay forwards `gossip.port` to it. 0: `gossip.port`.");
  static final Setting<SealKind> GOSSIP_SEAL =
      option("gossip.seal", ValueTypes.choice(SealKind.class), "sealed")
          .help(
              "Encryption between nodes. `sealed` requires AES-GCM. For migration, `mixed` "
                  + "encrypts but also accepts plain text. `plain` protects nothing.");
  static final Setting<Secret> GOSSIP_KEYS =
      option("gossip.keys", ValueTypes.keys(), "")
          .help(
              "Keys and cluster id from `phial keygen`, the same on all nodes. The first "
                  + "key encrypts; all decrypt. Needed when `join` names other nodes.");
  static final Setting<String> GOSSIP_KEYS_FILE =
      option("gossip.keys-file", ValueTypes.path(), "")
          .help(
              "File to use instead of `gossip.keys`. It is reloaded every "
                  + DerivedLimits.KEYS_RELOAD.toSeconds()
                  + " s.");

  public static final Setting<Integer> HAZELCAST_PORT =
      option("hazelcast.port", ValueTypes.integer(1, 65535), "5701")
          .help("TCP port of Hazelcast. It has no TLS: open it to nodes only.");
  public static final Setting<Integer> HAZELCAST_BUS_PORT =
      option("hazelcast.bus-port", ValueTypes.integer(0, 65535), "5702")
          .help("TCP port of the event bus, for other nodes. 0 picks a free one.");

  public static final Setting<Integer> TCP_PORT =
      option("tcp.port", ValueTypes.port(), "7070").help("Port for heartbeats over TCP.");
  public static final Setting<Integer> TCP_TLS_PORT =
      option("tcp.tls-port", ValueTypes.port(), "off")
          .help("Port for heartbeats over TLS. Needs `tls.cert` and `tls.key`.");
  public static final Setting<Integer> UDP_PORT =
      option("udp.port", ValueTypes.port(), "7070").help("Port for heartbeats over UDP.");

  static final Setting<Integer> HTTP_PORT =
      option("http.port", ValueTypes.port(), "8080").help("Port of the HTTP API.");
  static final Setting<Integer> HTTP_TLS_PORT =
      option("http.tls-port", ValueTypes.port(), "off")
          .help("Port of the HTTP API over TLS. Needs `tls.cert` and `tls.key`.");
  static final Setting<Duration> HTTP_QUERY_TIMEOUT =
      option("http.query-timeout", ValueTypes.duration("3s", "30s"), "3s")
          .help(
              "Time until a query fails with 503. Raise it if complete answers matter more "
                  + "than fast ones while a node hangs.");
  static final Setting<Duration> HTTP_EVENT_KEEP_ALIVE =
      option("http.event-keep-alive", ValueTypes.duration("100ms", "5m"), "15s")
          .help(
              "How often a quiet event stream sends a comment line. Keep it below the idle "
                  + "timeout of your proxies.");

  static final Setting<String> HTTP_PUBLIC_URL =
      option("http.public-url", ValueTypes.url(), "")
          .help(
              "Address at which people and jobs reach the cluster, such as "
                  + "`https://example.com/phial`. Links and ping URLs start with it, and web pages "
                  + "there may call the API. Empty: each node's own address.");
  static final Setting<List<String>> HTTP_CORS_ORIGINS =
      option("http.cors-origins", ValueTypes.origins(64), "")
          .help(
              "Origins whose pages may read the API. With `*`, any page that a user in your "
                  + "network opens can list your clients.");
  public static final Setting<Integer> HEALTH_PORT =
      option("health.port", ValueTypes.integer(0, 65535), "0")
          .help("Extra port for `/livez`, `/readyz` and `/metrics` only. 0 opens none.");
  static final Setting<Integer> WEBSOCKET_PORT =
      option("websocket.port", ValueTypes.port(), "off")
          .help("Port for WebSocket clients, such as 7071.");
  static final Setting<Integer> WEBSOCKET_TLS_PORT =
      option("websocket.tls-port", ValueTypes.port(), "off")
          .help("Port for WebSocket over TLS. Needs `tls.cert` and `tls.key`.");

  static final Setting<Integer> MQTT_PORT =
      option("mqtt.port", ValueTypes.port(), "off").help("Port for MQTT clients, usually 1883.");
  static final Setting<Integer> MQTT_TLS_PORT =
      option("mqtt.tls-port", ValueTypes.port(), "off")
          .help("Port for MQTT over TLS. Needs `tls.cert` and `tls.key`.");

  static final Setting<String> BROKER_URL =
      option("mqtt.broker.url", ValueTypes.brokerUrl(), "")
          .help(
              "The MQTT broker whose devices Phial watches. Give all nodes the same broker "
                  + "settings.");
  static final Setting<String> BROKER_USERNAME =
      option("mqtt.broker.username", ValueTypes.credential(), "").help("User name at the broker.");
  static final Setting<Secret> BROKER_PASSWORD =
      option("mqtt.broker.password", ValueTypes.password(), "").help("Password at the broker.");
  static final Setting<String> BROKER_PASSWORD_FILE =
      option("mqtt.broker.password-file", ValueTypes.path(), "")
          .help("File to use instead of `mqtt.broker.password`.");
  static final Setting<String> BROKER_CA_FILE =
      option("mqtt.broker.ca-file", ValueTypes.path(), "")
          .help("PEM file with the certificates to trust for `mqtts`. Empty: those of the JVM.");
  static final Setting<List<TopicPattern>> BROKER_TOPICS =
      option("mqtt.broker.topics", ValueTypes.topics(TopicPattern.Kind.BEATS), "")
          .help("Topics whose messages count as heartbeats. Example: `tele/{id}/# interval=5m`.");
  static final Setting<List<TopicPattern>> BROKER_WILL_TOPICS =
      option("mqtt.broker.will-topics", ValueTypes.topics(TopicPattern.Kind.WILLS), "")
          .help(
              "Topics on which the broker reports that a device is offline. Example: "
                  + "`tele/{id}/LWT payload=Offline online=Online`.");
  static final Setting<List<TopicPattern>> BROKER_IGNORE_TOPICS =
      option("mqtt.broker.ignore-topics", ValueTypes.topics(TopicPattern.Kind.IGNORED), "")
          .help("Topics to leave out, such as commands. Example: `zigbee2mqtt/.../set/#`.");
  static final Setting<String> BROKER_PREFIX =
      option("mqtt.broker.prefix", ValueTypes.tenantPrefix(), "")
          .help(
              "Prefix for the ids of the broker's devices. Empty: `mqtt/` if access control "
                  + "is on, otherwise none.");
  static final Setting<List<String>> BROKER_PUBLISH =
      option("mqtt.broker.publish", ValueTypes.prefixes(64), "")
          .help(
              "Prefixes of the ids whose verdicts go to the broker, or `*`. Empty: `mqtt.broker.prefix`, or without one the broker's own devices.");

  static final Setting<String> TLS_CERT =
      option("tls.cert", ValueTypes.path(), "")
          .help(
              "PEM file with the certificate chain. It is reloaded every "
                  + DerivedLimits.TLS_RELOAD.toSeconds()
                  + " s.");
  static final Setting<String> TLS_KEY =
      option("tls.key", ValueTypes.path(), "")
          .help("PEM file with the certificate's RSA or EC private key, without a password.");

  static final Setting<String> TLS_CLIENT_CA =
      option("tls.client-ca", ValueTypes.path(), "")
          .help(
              "PEM file with the CAs whose client certificates may replace a token. It turns"
                  + " access control on and is reloaded every 10 s.");

  static final Setting<List<String>> AUTH_JWKS =
      option("auth.jwks", ValueTypes.keyLocations(8), "")
          .help(
              "Public keys that verify tokens, as JWKS or PEM. They turn access control on. "
                  + "Files are reloaded every 5 s, URLs every minute. These keys are trusted for "
                  + "any issuer, so use `auth.issuers` for an OpenID provider.");
  static final Setting<List<String>> AUTH_ISSUERS =
      option("auth.issuers", ValueTypes.issuers(16), "")
          .help(
              "OpenID providers whose tokens are accepted. They turn access control on. Nodes"
                  + " discover the keys, or read them from the file or URL after `=`. Once this is"
                  + " set, `auth.jwks` verifies only the tokens of `phial token`.");
  static final Setting<List<String>> AUTH_AUDIENCE =
      option("auth.audience", ValueTypes.names(8), "phial")
          .help(
              "A provider's token must have one of these in `aud`. Service accounts and"
                  + " `phial token` always use `phial`.");
  static final Setting<List<String>> AUTH_RIGHTS_CLAIMS =
      option("auth.rights-claims", ValueTypes.names(8), "roles,resource_access.phial.roles")
          .help(
              "Token claims that list rights, such as `beat:shop/` or `phial:admin`. A dot "
                  + "leads into a nested claim. Add `scope` only if your provider checks who may "
                  + "ask for a scope.");
  public static final Setting<String> AUTH_SIGN_IN_CLIENT =
      option("auth.sign-in-client", ValueTypes.credential(), "")
          .help(
              "OAuth client id of the dashboard at the first of `auth.issuers`. It adds a "
                  + "sign-in button, and needs `http.public-url`. Register that URL plus "
                  + "`/signed-in` as the redirect URI.");
  public static final Setting<List<String>> AUTH_SIGN_IN_SCOPES =
      option("auth.sign-in-scopes", ValueTypes.scopes(16), "")
          .help(
              "Scopes that the dashboard asks for, besides `openid`. Empty: `profile` and"
                  + " `offline_access` if the provider lists them, and likewise `groups` if it is in"
                  + " `auth.rights-claims`. Keycloak needs none.");
  static final Setting<String> AUTH_SIGN_IN_SECRET_FILE =
      option("auth.sign-in-secret-file", ValueTypes.path(), "")
          .help("File with the secret of that client. Empty: it is a public client.");
  static final Setting<String> AUTH_KUBERNETES_JWKS =
      option("auth.kubernetes-jwks", ValueTypes.keyLocation(), "")
          .help(
              "Public keys of service account tokens, which may send heartbeats for their pod and read"
                  + " `<namespace>/`. Usually `https://kubernetes.default.svc/openid/v1/jwks`.");
  static final Setting<List<String>> AUTH_KUBERNETES_DELEGATES =
      option("auth.kubernetes-delegates", ValueTypes.serviceAccounts(256), "")
          .help("Service accounts that may send heartbeats for every id under `<namespace>/`.");
  static final Setting<String> AUTH_KUBERNETES_CONTROLLER =
      option("auth.kubernetes-controller", ValueTypes.serviceAccount(), "")
          .help(
              "The service account of Phial's controller. It may read, expect and send heartbeats for every id.");
  static final Setting<Boolean> AUTH_OPEN =
      option("auth.open", ValueTypes.truth(), "false")
          .help(
              "Allow an address other than loopback without access control. Anyone who reaches"
                  + " the node can then read and change every verdict.");

  public static final Setting<List<DeclaredExpectation>> EXPECTATIONS =
      option(
              "expectations",
              ValueTypes.entries("[entries](entries.md#expectations)", DeclaredExpectation.SCHEMA),
              "")
          .help(
              "Clients that must exist, jobs, probes, and groups that need a minimum of live members. "
                  + "Give all nodes the same list. It is reloaded when its file or one of its secret files changes.");
  public static final Setting<List<RecurringMute>> MUTES =
      option(
              "mutes",
              ValueTypes.entries("[entries](entries.md#recurring-mutes)", RecurringMute.SCHEMA),
              "")
          .help(
              "Maintenance windows that repeat. Give all nodes the same list. It is reloaded when its file changes.");
  public static final Setting<List<DeclaredExpectation>> PROBE_TARGETS =
      option(
              "probe.targets",
              ValueTypes.entries(
                  "[entries](entries.md#the-one-line-form), separated by commas",
                  DeclaredExpectation.SCHEMA.requiring("url")),
              "")
          .help(
              "Further `expectations` that are all probes, for a flag or a variable. Example: `site/www https://www.example.com/ interval=10s`.");
  public static final Setting<Boolean> PROBE_LINK_LOCAL =
      option("probe.link-local", ValueTypes.truth(), "false")
          .help(
              "Let probes call link-local addresses and the metadata services of clouds. "
                  + "Anyone who may add a probe can then learn what these answer.");
  public static final Setting<List<String>> PROBE_NETWORKS =
      option("probe.networks", ValueTypes.networks(64), "")
          .help(
              "The only networks that probes may call, such as `10.1.0.0/16,2001:db8::/32`. "
                  + "Empty: all. Anyone who may add a probe can learn what their hosts answer.");
  public static final Setting<List<DeclaredExpectation>> EXPECT_IDS =
      option(
              "expect.ids",
              ValueTypes.entries(
                  "[entries](entries.md#the-one-line-form), separated by commas",
                  DeclaredExpectation.SCHEMA),
              "")
          .help(
              "Further `expectations`, for a flag or a variable. Example: `billing, backup cron='0 3 * * 1-5', shop/web min=2`.");
  public static final Setting<Duration> EXPECT_WITHIN =
      option("expect.within", ValueTypes.duration("1s", "31d"), "1m")
          .help(
              "How long an expected client may take to appear before it is DEAD. A new group "
                  + "has the same time to reach its minimum. Raise it if your services start "
                  + "slowly.");

  static final Setting<String> MACHINES_ACCOUNT =
      option("machines.account", ValueTypes.serviceAccount(), "")
          .help(
              "Kubernetes service account of the agents that send heartbeats for Kubernetes nodes. If it is set,"
                  + " Phial takes the pods of a lost machine, one that has stopped answering, out "
                  + "of their Services.");
  public static final Setting<Boolean> MACHINES_DRY_RUN =
      option("machines.dry-run", ValueTypes.truth(), "false")
          .help("Report lost machines, but change no pod.");

  public static final Setting<Duration> ALERTS_CLOSE_AFTER =
      option("alerts.close-after", ValueTypes.duration("0s", "1d"), "5m")
          .help(
              "An alert closes after "
                  + DurationText.exact(AlertTable.FIRST_STEADY_MILLIS * Nanos.MILLI)
                  + " of health. If its subject fails again before that, or within this time afterwards, "
                  + "it must stay healthy for this long. A longer time turns repeated crashes into one alert, but reports their end later.");
  static final Setting<List<AlertReceiver>> ALERTS_RECEIVERS =
      option(
              "alerts.receivers",
              ValueTypes.entries("[entries](entries.md#receivers)", AlertReceiver.SCHEMA),
              "")
          .alias("--alert-to")
          .help(
              "Chats, pagers and Alertmanagers that get the alerts; a URL alone is enough. Give all "
                  + "nodes the same list. It is reloaded when its file changes. The flag takes only"
                  + " URLs without a secret.");
  static final Setting<String> ALERTS_RECEIVERS_FILE =
      option("alerts.receivers-file", ValueTypes.path(), "")
          .help(
              "File to use instead of `alerts.receivers`, with the same YAML list or one receiver per line.");
  static final Setting<Duration> ALERTS_REMIND =
      option("alerts.remind", ValueTypes.duration("0s", "31d"), "4h")
          .help("Time until a chat is reminded of open alerts, 0s for never.");
  static final Setting<List<AlertReceiver>> ALERTS_WATCHDOG_URL =
      option(
              "alerts.watchdog-url",
              ValueTypes.entries(
                  "a URL, or an [entry](entries.md#receivers) with headers",
                  AlertReceiver.WATCHDOG_SCHEMA),
              "")
          .help(
              "URL that gets a POST every minute while the cluster can judge clients and deliver"
                  + " alerts. Let it alert you when the requests stop.");

  static final Setting<List<Url>> OUTBOUND_HTTPS_PROXY =
      option("outbound.https-proxy", ValueTypes.proxy(), "")
          .help(
              "Proxy for the https URLs of receivers, webhooks, the watchdog and keys. Default: `HTTPS_PROXY`.");
  static final Setting<List<Url>> OUTBOUND_HTTP_PROXY =
      option("outbound.http-proxy", ValueTypes.proxy(), "")
          .help("The same for http URLs, and for probes with `proxy=true`. Default: `HTTP_PROXY`.");
  static final Setting<String> OUTBOUND_NO_PROXY =
      option("outbound.no-proxy", ValueTypes.noProxy(), "")
          .help(
              "Hosts that nodes call without the proxy, besides loopback. Example: "
                  + "`corp.example,10.0.0.0/8`. Default: `NO_PROXY`.");
  static final Setting<String> OUTBOUND_CA_FILE =
      option("outbound.ca-file", ValueTypes.path(), "")
          .help(
              "PEM file with the CAs that a node trusts when it calls others, besides those of Java.");

  static final Setting<Duration> MEMBER_INTERVAL =
      option(
              "member.interval",
              ValueTypes.duration("20ms", "60s"),
              DurationText.exact(GossipOptions.defaults().intervalNanos()))
          .help(
              "Time between the heartbeats that nodes send each other. A hung node is noticed "
                  + "after about three intervals. A shorter interval causes more traffic.");
  static final Setting<Integer> MEMBER_OBSERVERS =
      option("member.observers", ValueTypes.integer(2, 16), "4")
          .help(
              "How many nodes watch each node. More of them make fewer mistakes, and cause "
                  + "more traffic.");
  static final Setting<Double> MEMBER_SUSPECT_PHI =
      option("member.suspect-phi", ValueTypes.decimal(0.5, 16), "2.5")
          .help(
              "Phi at which one node suspects another. A node is UNREACHABLE when the "
                  + "combined phi of those that watch it reaches twice this, and at least 5. "
                  + "Higher: fewer false alarms. Lower: faster detection.");
  static final Setting<Duration> MEMBER_STABILITY =
      option(
              "member.stability",
              ValueTypes.duration("100ms", "1h"),
              DurationText.exact(GossipOptions.defaults().stabilityNanos()))
          .help(
              "How long a node is UNREACHABLE before it is DEAD. Longer: a paused node "
                  + "stays a member. Shorter: its clients are taken over sooner.");

  static final Setting<Integer> CLIENTS_MAX =
      option("clients.max", ValueTypes.integer(0, 50_000_000), "0")
          .help(
              "How many clients may register on this node; 0 allows 819 per MiB of heap above"
                  + " 64 MiB. A client with long names counts as up to two. Failovers may exceed "
                  + "the limit by half. Too high a limit lets a flood exhaust the heap.");
  static final Setting<Integer> CLIENTS_CONNECTIONS_MAX =
      option("clients.connections-max", ValueTypes.integer(0, 1_000_000), "0")
          .help(
              "Connection limit for each of TCP, WebSocket and MQTT; 0 derives it from the "
                  + "heap. A connection needs 2 KB, or 30 KB with TLS.");
  static final Setting<Double> CLIENTS_SUSPECT_PHI =
      option("clients.suspect-phi", ValueTypes.decimal(1, 16), "4")
          .help(
              "Phi at which a client is SUSPECT. At 4, up to one heartbeat in 1,000 caused a false"
                  + " alarm in our replays. Higher: fewer false alarms. Lower: faster detection.");
  static final Setting<Double> CLIENTS_DEAD_PHI =
      option("clients.dead-phi", ValueTypes.decimal(1, 1000), "8")
          .help(
              "Phi at which a client is DEAD, at least `clients.suspect-phi`. Higher: fewer "
                  + "false alarms. Lower: faster detection.");
  static final Setting<Double> CLIENTS_GRACE_INTERVALS =
      option("clients.grace-intervals", ValueTypes.decimal(1, 1000), "4")
          .help(
              "A client must be silent for at least this many intervals before it is DEAD. "
                  + "The number shrinks for intervals above 10m. More: tolerates pauses. Fewer: "
                  + "faster detection.");
  static final Setting<Duration> CLIENTS_GRACE_MIN =
      option(
              "clients.grace-min",
              ValueTypes.duration("0s", "1h"),
              DurationText.exact(ShardOptions.defaults().graceNanosMin()))
          .help(
              "Shortest silence before DEAD. Longer: tolerates network pauses. Shorter: "
                  + "faster detection at short intervals.");
  static final Setting<Duration> CLIENTS_SILENCE_MAX =
      option(
              "clients.silence-max",
              ValueTypes.duration("10s", DurationText.exact(Profile.SILENCE_NANOS_MAX)),
              DurationText.exact(Profile.USUAL_NANOS_MAX))
          .help(
              "Longest silence before DEAD, including a client's planned pause. Unless"
                  + " you set it below "
                  + DurationText.exact(Profile.USUAL_NANOS_MAX)
                  + ", jobs still follow their schedules, and slower services "
                  + "keep their timeout or may miss one heartbeat.");
  static final Setting<Duration> CLIENTS_RECONNECT_GRACE =
      option(
              "clients.reconnect-grace",
              ValueTypes.duration("0s", "1h"),
              DurationText.exact(ShardOptions.defaults().reconnectGraceNanos()))
          .help(
              "Time that a client has to reconnect after its connection breaks. It is SUSPECT"
                  + " meanwhile. Longer: tolerates restarts and roaming. Shorter: crashes are found"
                  + " sooner.");
  public static final Setting<Boolean> CLIENTS_REDIRECT =
      option("clients.redirect", ValueTypes.truth(), "true")
          .help(
              "Tell connected clients which node to use. Turn it off behind a load balancer"
                  + " or NAT, where clients cannot reach the nodes' own addresses.");
  public static final Setting<Duration> CLIENTS_DEAD_RETENTION =
      option(
              "clients.dead-retention",
              ValueTypes.duration("0s", "7d"),
              DurationText.exact(ShardOptions.defaults().deadRetentionNanos()))
          .help(
              "How long a DEAD or LEFT client stays listed. Expected clients, DEAD jobs and "
                  + "clients with an open alert stay longer. Each listed client takes memory.");
  static final Setting<Secret> CLIENTS_SECRET =
      option("clients.secret", ValueTypes.hex(), "")
          .help(
              "Key that authenticates UDP heartbeats, the same on all nodes. Empty: derived from "
                  + "the cluster id in the gossip keys, or else random and kept in `node.data-dir`."
                  + " It may be empty only on loopback, with `auth.open`, or on a single node that "
                  + "has `node.data-dir` and no gossip keys.");
  static final Setting<String> CLIENTS_SECRET_FILE =
      option("clients.secret-file", ValueTypes.path(), "")
          .help(
              "File to use instead of `clients.secret`. Keys on further lines are accepted "
                  + "too, for rotation.");

  static final Setting<List<String>> PROFILES_CUSTOM =
      option("profiles.custom", ValueTypes.profiles(ProfileSettings.CUSTOM_MAX), "")
          .help(
              "Names of your own profiles. Each starts with the defaults of `service`. Add "
                  + "new names at the end, in the same order on all nodes.");

  static {
    ProfileSettings.NAMES.forEach(name -> OPTIONS.addAll(ProfileSettings.of(name)));
  }

  static final Setting<LogFormat> LOG_FORMAT =
      option("log.format", ValueTypes.choice(LogFormat.class), "text")
          .help("Format of the log on stderr: `text` for people, `json` for collectors.");
  static final Setting<LogLevel> LOG_LEVEL =
      option("log.level", ValueTypes.choice(LogLevel.class), "info")
          .help(
              "Detail of the log. `warn` omits verdict changes. `trace` adds the info lines"
                  + " of Hazelcast, Vert.x and Netty.");
  public static final Setting<Boolean> EVENTS_PRINT =
      option("events.print", ValueTypes.truth(), "false")
          .alias("--print-events")
          .help("Print one JSON line to stdout for each verdict change.");
  public static final Setting<Integer> EVENTS_CAPACITY =
      option("events.capacity", ValueTypes.integer(16, 1_000_000), "16384")
          .help(
              "How many recent events a node keeps in memory for the event stream and "
                  + "webhooks, at 500 bytes each. With more, a reader can be away longer without "
                  + "missing any.");

  static final Setting<List<Url>> WEBHOOKS_URLS =
      option("webhooks.urls", ValueTypes.urls(16), "")
          .help(
              "URLs that get every event at least once, with an optional `user:password@`. Give"
                  + " all nodes the same list. The flag takes only URLs without a secret.");
  static final Setting<Secret> WEBHOOKS_SECRET =
      option("webhooks.secret", ValueTypes.hex(), "")
          .help("Key that signs webhooks, the same on all nodes. Needed with `webhooks.urls`.");
  static final Setting<String> WEBHOOKS_SECRET_FILE =
      option("webhooks.secret-file", ValueTypes.path(), "")
          .help("File to use instead of `webhooks.secret`.");

  private Settings() {}

  /** Returns all settings, including those of the given custom profiles. */
  static List<Setting<?>> with(List<String> profiles) {
    List<Setting<?>> all = new ArrayList<>(OPTIONS);
    profiles.forEach(name -> all.addAll(ProfileSettings.of(name)));
    return List.copyOf(all);
  }

  /** Returns all built-in settings in documentation order. */
  public static List<Setting<?>> all() {
    return List.copyOf(OPTIONS);
  }

  /** Looks up a setting. Accepts any valid custom profile name. */
  public static Optional<Setting<?>> byName(String name) {
    return OPTIONS.stream()
        .filter(option -> option.name().equals(name))
        .findFirst()
        .or(() -> ProfileSettings.byName(name));
  }

  /** All settings except the fields of profiles. */
  public static List<Setting<?>> general() {
    return OPTIONS.stream()
        .filter(option -> ProfileSettings.profileOf(option.name()).isEmpty())
        .toList();
  }

  /** Removes the tokens and the settings with secrets from the environment of a child process. */
  public static void removeSecrets(Map<String, String> environment) {
    environment.keySet().removeAll(List.of("PHIAL_TOKEN", "PHIAL_AGENT_TOKEN"));
    for (Setting<?> option : OPTIONS) {
      String text = environment.getOrDefault(option.environmentName(), "");
      if (option.kind().holdsSecrets() || !Secret.hideIn(text).equals(text)) {
        environment.remove(option.environmentName());
      }
    }
  }

  /** Returns the name of the setting that an unknown one may be meant for. */
  static Optional<String> similar(String unknown, Function<Setting<?>, String> spelling) {
    return OPTIONS.stream()
        .map(spelling)
        .filter(name -> EditDistance.distance(name, unknown) <= TYPOS_MAX)
        .min(Comparator.comparingInt(name -> EditDistance.distance(name, unknown)));
  }

  /** Suggests a similar name for an unknown setting, or points to the reference. */
  static String advice(String unknown, Function<Setting<?>, String> spelling) {
    return similar(unknown, spelling)
        .map(name -> "; did you mean " + name + "?")
        .orElse("; docs/reference/settings.md lists the settings");
  }

  private static <T> Setting<T> option(String name, ValueType<T> kind, String defaultText) {
    Setting<T> option = new Setting<>(name, kind, defaultText);
    OPTIONS.add(option);
    return option;
  }
}
