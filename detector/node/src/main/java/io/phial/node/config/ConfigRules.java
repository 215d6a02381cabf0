package io.phial.node.config;

import io.phial.Endpoint;
import io.phial.common.Secret;
import io.phial.core.spec.Profile;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.KeyRing;
import io.phial.membership.wire.SealKind;
import io.phial.node.config.ClientProtocolSettings.Ports;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks constraints between settings and builds the {@link NodeConfig}. */
final class ConfigRules {

  /**
   * Where a setting was given.
   *
   * @param shown its value as messages may show it
   */
  record Origin(Place place, String shown) {}

  private final Map<String, Object> values;
  private final Map<String, Origin> origins;
  private final Map<String, String> environment;
  private final boolean needsSecrets;
  private final List<String> problems;
  private final List<String> warnings;

  /**
   * Takes values that were already validated individually.
   *
   * @param values by option name
   * @param needsSecrets false if a file with secrets may be missing
   * @param problems collects errors
   * @param warnings collects warnings
   */
  ConfigRules(
      Map<String, Object> values,
      Map<String, Origin> origins,
      Map<String, String> environment,
      boolean needsSecrets,
      List<String> problems,
      List<String> warnings) {
    this.values = values;
    this.origins = origins;
    this.environment = environment;
    this.needsSecrets = needsSecrets;
    this.problems = problems;
    this.warnings = warnings;
  }

  /** Returns the configuration, or null if it has added a problem. Reads the secret files. */
  @Nullable NodeConfig checkAndBuild() {
    check();
    if (!problems.isEmpty()) {
      // Nothing can be built, but the errors of these files belong in the same run.
      AlertSettings.read(this);
      declared();
      return null;
    }
    NodeConfig config = build();
    return problems.isEmpty() ? config : null;
  }

  private void check() {
    checkAddresses();
    checkPorts();
    checkJoin();
    checkTls();
    atLeast(Settings.MEMBER_STABILITY, Settings.MEMBER_INTERVAL);
    atLeast(Settings.CLIENTS_DEAD_PHI, Settings.CLIENTS_SUSPECT_PHI);
    profileNames().forEach(this::checkProfile);
    exclusive(Settings.CLIENTS_SECRET, Settings.CLIENTS_SECRET_FILE);
    exclusive(Settings.GOSSIP_KEYS, Settings.GOSSIP_KEYS_FILE);
    exclusive(Settings.WEBHOOKS_SECRET, Settings.WEBHOOKS_SECRET_FILE);
    if (!of(Settings.WEBHOOKS_URLS).isEmpty()
        && of(Settings.WEBHOOKS_SECRET).isEmpty()
        && of(Settings.WEBHOOKS_SECRET_FILE).isEmpty()) {
      violated(Settings.WEBHOOKS_URLS, "used together with webhooks.secret or its file");
    }
    if (of(Settings.GOSSIP_SEAL) != SealKind.PLAIN && !hasKeys() && expectsOthers()) {
      violated(
          Settings.GOSSIP_KEYS,
          "set to join other nodes (run 'phial keygen'), unless gossip.keys-file is set"
              + " or gossip.seal is plain");
    }
    // Last, so that the commands in its message are all that is left to do.
    if (problems.isEmpty()) {
      AuthSettings.read(this).check(this, problems, warnings);
    }
  }

  private void exclusive(Setting<Secret> secret, Setting<String> file) {
    if (!of(secret).isEmpty() && !of(file).isEmpty()) {
      violated(file, "empty when " + secret + " is given");
    }
  }

  /** A TLS port needs both a certificate and a key. */
  private void checkTls() {
    boolean cert = !of(Settings.TLS_CERT).isEmpty();
    boolean key = !of(Settings.TLS_KEY).isEmpty();
    if (cert != key) {
      violated(
          cert ? Settings.TLS_KEY : Settings.TLS_CERT,
          "set because TLS needs both a certificate and a key");
    }
    for (Setting<Integer> port :
        List.of(
            Settings.TCP_TLS_PORT,
            Settings.HTTP_TLS_PORT,
            Settings.WEBSOCKET_TLS_PORT,
            Settings.MQTT_TLS_PORT)) {
      if (of(port) != ClientProtocolSettings.OFF && !(cert && key)) {
        violated(port, "off when tls.cert and tls.key are not given");
      }
    }
  }

  private List<String> profileNames() {
    List<String> names = new ArrayList<>(ProfileSettings.NAMES);
    names.addAll(of(Settings.PROFILES_CUSTOM));
    return names;
  }

  private void checkProfile(String name) {
    Setting<Duration> shortest = ProfileSettings.option(name, ProfileSettings.INTERVAL_MIN);
    atLeast(ProfileSettings.option(name, ProfileSettings.INTERVAL_MAX), shortest);
    atLeast(
        ProfileSettings.option(name, ProfileSettings.DEAD_PHI),
        ProfileSettings.option(name, ProfileSettings.SUSPECT_PHI));
    atLeast(ProfileSettings.option(name, ProfileSettings.DETECTION_TARGET), shortest);
    Setting<Duration> ceiling = ProfileSettings.option(name, ProfileSettings.SILENCE_MAX);
    if (!of(ceiling).isZero() && of(ceiling).toSeconds() < 10) {
      violated(ceiling, "0s or at least 10s");
    }
  }

  private boolean hasKeys() {
    return !of(Settings.GOSSIP_KEYS).isEmpty() || !of(Settings.GOSSIP_KEYS_FILE).isEmpty();
  }

  private boolean expectsOthers() {
    String advertise = of(Settings.NODE_ADVERTISE);
    String host = advertise.isEmpty() ? of(Settings.NODE_BIND) : advertise;
    Endpoint self = new Endpoint(host, of(Settings.GOSSIP_PORT));
    return join().stream().anyMatch(node -> !node.equals(self));
  }

  /** True for a node that shares no secret with another one, and can save what it generates. */
  boolean keepsOwnSecrets() {
    return !expectsOthers()
        && !hasKeys()
        && view() == ViewStoreKind.EMBEDDED
        && !of(Settings.NODE_DATA_DIR).isEmpty();
  }

  /** Skips the warning for a single node where it needs no action. */
  private void warnUnlessAlone(String warning) {
    if (expectsOthers() || !(ValueTypes.isLoopback(of(Settings.NODE_BIND)) || keepsOwnSecrets())) {
      warnings.add(warning);
    }
  }

  private List<Endpoint> join() {
    int port = of(Settings.GOSSIP_PORT);
    return of(Settings.JOIN).stream().map(host -> ValueTypes.endpoint(host, port)).toList();
  }

  /** The Hazelcast port of a node follows from its gossip port. */
  private void checkJoin() {
    int distance = of(Settings.HAZELCAST_PORT) - of(Settings.GOSSIP_PORT);
    for (Endpoint node : join()) {
      int hazelcast = node.port() + distance;
      if (view() == ViewStoreKind.HAZELCAST && (hazelcast < 1 || hazelcast > 65_535)) {
        String bound =
            String.format(
                Locale.ROOT,
                "hosts with a Hazelcast port of 1 to 65535 (gossip port %+d)",
                distance);
        problems.add(new Violation(Settings.JOIN.name(), bound, node.toString()).message());
      }
    }
  }

  private void checkAddresses() {
    String advertise = of(Settings.NODE_ADVERTISE);
    boolean isGiven = !advertise.isEmpty();
    if (isGiven && ValueTypes.isWildcard(advertise)) {
      violated(Settings.NODE_ADVERTISE, "an address that others can reach");
    }
    if (!isGiven && ValueTypes.isWildcard(of(Settings.NODE_BIND))) {
      violated(
          Settings.NODE_ADVERTISE,
          "an address that others can reach when node.bind is " + of(Settings.NODE_BIND));
    }
  }

  /** Sockets of one protocol on one address cannot share a port; 0 means any free one. */
  private void checkPorts() {
    distinct(
        List.of(
            gossipBindPort(),
            Settings.HAZELCAST_PORT,
            Settings.HAZELCAST_BUS_PORT,
            Settings.TCP_PORT,
            Settings.HTTP_PORT,
            Settings.WEBSOCKET_PORT,
            Settings.MQTT_PORT,
            Settings.HEALTH_PORT,
            Settings.TCP_TLS_PORT,
            Settings.HTTP_TLS_PORT,
            Settings.WEBSOCKET_TLS_PORT,
            Settings.MQTT_TLS_PORT));
    distinct(List.of(gossipBindPort(), Settings.UDP_PORT));
    if (new Ports(of(Settings.HTTP_PORT), of(Settings.HTTP_TLS_PORT)).isOff()) {
      violated(Settings.HTTP_PORT, "a port unless http.tls-port is set");
    }
  }

  private Setting<Integer> gossipBindPort() {
    return of(Settings.GOSSIP_BIND_PORT) == 0 ? Settings.GOSSIP_PORT : Settings.GOSSIP_BIND_PORT;
  }

  private void distinct(List<Setting<Integer>> ports) {
    for (int i = 0; i < ports.size(); i++) {
      for (Setting<Integer> earlier : ports.subList(0, i)) {
        int port = of(ports.get(i));
        if (port > 0 && port == of(earlier)) {
          violated(ports.get(i), "different from " + earlier.name());
        }
      }
    }
  }

  private <T extends Comparable<T>> void atLeast(Setting<T> option, Setting<T> least) {
    if (of(option).compareTo(of(least)) < 0) {
      violated(option, "at least " + least.name() + " (" + origin(least).shown() + ")");
    }
  }

  private Origin origin(Setting<?> option) {
    return Objects.requireNonNull(origins.get(option.name()));
  }

  void violated(Setting<?> option, String bound) {
    Origin origin = origin(option);
    String problem = new Violation(option.name(), bound, origin.shown()).message();
    refuse(origin.place().line() > 0 ? origin.place().describe(problem) : problem);
  }

  /** As {@link #violated}, for a setting that names a file with secrets. */
  void unusableFile(Setting<String> option, String bound) {
    if (isNeeded(of(option))) {
      violated(option, bound);
    }
  }

  private boolean isNeeded(String secretFile) {
    return needsSecrets || new File(secretFile).canRead();
  }

  void refuse(String problem) {
    problems.add(problem);
  }

  /** Joins the three lists of expectations, and reads their secrets. */
  private DeclaredSet declared() {
    Map<String, DeclaredExpectation> byId = new LinkedHashMap<>();
    for (var list : List.of(Settings.EXPECTATIONS, Settings.EXPECT_IDS, Settings.PROBE_TARGETS)) {
      for (DeclaredExpectation one : of(list)) {
        if (byId.putIfAbsent(one.id(), one) != null) {
          refuse(
              one.place()
                  .describe(
                      one.id()
                          + " must be in only one of expectations, expect.ids and probe.targets"));
        } else if (one.hasMask()) {
          refuse(
              one.place()
                  .describe(
                      one.id()
                          + ": the settings need the real secret or query, not the mask "
                          + Secret.MASK));
        }
      }
    }
    return new DeclaredSet(DeclaredSet.SETTINGS, List.copyOf(byId.values()), of(Settings.MUTES))
        .withSecrets(
            one -> {
              String file = PrivateFiles.expandHome(one.secretFile(), environment);
              return isNeeded(file) ? Path.of(file) : null;
            },
            problems);
  }

  private NodeConfig build() {
    NodeConfig.Gossip gossip = gossip();
    return new NodeConfig(
        Map.copyOf(values),
        node(),
        new NodeConfig.Cluster(
            join(), view(), DerivedLimits.operationTimeout(of(Settings.MEMBER_STABILITY))),
        gossip,
        http(),
        AuthSettings.read(this),
        protocols(),
        clients(secrets(gossip.keys())),
        new NodeConfig.Log(
            of(Settings.LOG_FORMAT),
            of(Settings.LOG_LEVEL),
            of(Settings.LOG_LEVEL) == LogLevel.TRACE ? LogLevel.INFO : LogLevel.WARN),
        new NodeConfig.Webhooks(
            of(Settings.WEBHOOKS_URLS),
            webhookSecret(),
            DerivedLimits.WEBHOOK_TIMEOUT,
            DerivedLimits.WEBHOOK_PAUSE_MAX),
        AlertSettings.read(this),
        declared());
  }

  /** Resolves {@code auto}: a node without {@code join} runs standalone. */
  private ViewStoreKind view() {
    ViewStoreKind given = of(Settings.CLUSTER_VIEW);
    if (given != ViewStoreKind.AUTO) {
      return given;
    }
    return of(Settings.JOIN).isEmpty() ? ViewStoreKind.EMBEDDED : ViewStoreKind.HAZELCAST;
  }

  private Secret webhookSecret() {
    String file = of(Settings.WEBHOOKS_SECRET_FILE);
    return file.isEmpty()
        ? of(Settings.WEBHOOKS_SECRET)
        : fromFile(Settings.WEBHOOKS_SECRET_FILE, file, 1).get(0);
  }

  private NodeConfig.Node node() {
    String advertise = of(Settings.NODE_ADVERTISE);
    int loops = of(Settings.NODE_EVENT_LOOPS);
    return new NodeConfig.Node(
        of(Settings.NODE_ID),
        of(Settings.NODE_BIND),
        advertise.isEmpty() ? of(Settings.NODE_BIND) : advertise,
        loops == 0 ? Math.min(64, Runtime.getRuntime().availableProcessors()) : loops);
  }

  private NodeConfig.Gossip gossip() {
    return new NodeConfig.Gossip(
        of(Settings.GOSSIP_PORT),
        of(gossipBindPort()),
        of(Settings.GOSSIP_SEAL),
        keys(),
        of(Settings.GOSSIP_KEYS_FILE),
        DerivedLimits.KEYS_RELOAD,
        Duration.ofNanos(GossipLoop.IDLE_NANOS));
  }

  private @Nullable KeyRing keys() {
    if (of(Settings.GOSSIP_SEAL) != SealKind.SEALED) {
      warnings.add(
          "gossip.seal is "
              + origin(Settings.GOSSIP_SEAL).shown()
              + ": anyone who can reach the gossip port can forge messages between nodes");
    }
    if (!of(Settings.GOSSIP_KEYS).isEmpty()) {
      String bound = "keys plus a cluster id (cluster:ID; 'phial keygen' prints both)";
      return shared(KeyRing.parse(of(Settings.GOSSIP_KEYS).text()), Settings.GOSSIP_KEYS, bound);
    }
    String file = of(Settings.GOSSIP_KEYS_FILE);
    if (!file.isEmpty()) {
      return keysFrom(file);
    }
    return of(Settings.GOSSIP_SEAL) == SealKind.PLAIN ? null : ownKey();
  }

  private @Nullable KeyRing keysFrom(String file) {
    try {
      String bound = "a file that includes a cluster id ('phial keygen --file FILE' adds it)";
      return shared(
          KeyRing.parse(PrivateFiles.read(file).text()), Settings.GOSSIP_KEYS_FILE, bound);
    } catch (IllegalArgumentException e) {
      unusableFile(Settings.GOSSIP_KEYS_FILE, fileBound(file, Settings.GOSSIP_KEYS));
      return null;
    }
  }

  /** Requires a cluster id when Hazelcast is used, because it admits members by that id. */
  private KeyRing shared(KeyRing ring, Setting<?> option, String bound) {
    if (view() == ViewStoreKind.HAZELCAST && ring.clusterId().isEmpty()) {
      violated(option, bound);
    }
    return ring;
  }

  /** Generates a temporary key for a standalone node, which keeps other nodes out. */
  private KeyRing ownKey() {
    warnUnlessAlone(
        "no gossip.keys are configured: this node generated a temporary key, so no"
            + " other node can join it; run 'phial keygen' to create a shared key");
    return KeyRing.of(1, random(32)).withCluster(random(KeyRing.CLUSTER_BYTES));
  }

  private static byte[] random(int count) {
    byte[] bytes = new byte[count];
    new SecureRandom().nextBytes(bytes);
    return bytes;
  }

  private NodeConfig.Http http() {
    return new NodeConfig.Http(
        of(Settings.HTTP_PORT),
        of(Settings.HTTP_TLS_PORT),
        DerivedLimits.HTTP_CONNECTIONS,
        NodeConfig.Http.IDLE_TIMEOUT,
        of(Settings.HTTP_QUERY_TIMEOUT),
        DerivedLimits.EVENT_READERS,
        of(Settings.HTTP_EVENT_KEEP_ALIVE),
        Stream.concat(of(Settings.HTTP_CORS_ORIGINS).stream(), publicOrigin()).distinct().toList());
  }

  String publicUrl() {
    return of(Settings.HTTP_PUBLIC_URL).replaceFirst("/+$", "");
  }

  private Stream<String> publicOrigin() {
    return Settings.HTTP_CORS_ORIGINS
        .kind()
        .parse(publicUrl().replaceFirst("(://[^/]*).*", "$1"))
        .stream();
  }

  private ClientProtocolSettings protocols() {
    return new ClientProtocolSettings(
        profiles().stream()
            .mapToInt(Profile::payloadBytesMax)
            .reduce(DerivedLimits.PAYLOAD_BYTES, Math::max),
        new ClientProtocolSettings.Sockets(
            of(Settings.TLS_CERT),
            of(Settings.TLS_KEY),
            of(Settings.TLS_CLIENT_CA),
            DerivedLimits.TLS_RELOAD),
        new Ports(of(Settings.WEBSOCKET_PORT), of(Settings.WEBSOCKET_TLS_PORT)),
        new Ports(of(Settings.MQTT_PORT), of(Settings.MQTT_TLS_PORT)),
        BrokerSettings.read(this));
  }

  private NodeConfig.Clients clients(List<Secret> secrets) {
    int connections = of(Settings.CLIENTS_CONNECTIONS_MAX);
    return new NodeConfig.Clients(
        DerivedLimits.clientsMax(of(Settings.CLIENTS_MAX), DerivedLimits.HEAP_BYTES),
        connections > 0 ? connections : DerivedLimits.connectionsMax(this),
        connections > 0 ? 1 : DerivedLimits.TLS_WEIGHT,
        DerivedLimits.BUSY_MAX,
        secrets.get(0),
        secrets.subList(1, secrets.size()),
        of(Settings.CLIENTS_SECRET_FILE),
        profiles());
  }

  private List<Profile> profiles() {
    return profileNames().stream().map(name -> ProfileSettings.read(name, this)).toList();
  }

  /** Returns the client secrets, with the active one first. */
  private List<Secret> secrets(@Nullable KeyRing keys) {
    Secret given = of(Settings.CLIENTS_SECRET);
    String file = of(Settings.CLIENTS_SECRET_FILE);
    if (!given.isEmpty()) {
      return List.of(given);
    }
    if (!file.isEmpty()) {
      return fromFile(Settings.CLIENTS_SECRET_FILE, file, PrivateFiles.CLIENT_SECRETS_MAX);
    }
    String clusterId = keys != null && hasKeys() ? keys.clusterId() : "";
    warnUnlessAlone(
        "no clients.secret is configured: "
            + (clusterId.isEmpty()
                ? "this node generated its own, which other nodes do not accept and only"
                    + " node.data-dir keeps across restarts"
                : "it is derived from the cluster id in the gossip keys and cannot be rotated")
            + "; run 'phial keygen --secret FILE' and set clients.secret-file");
    if (!clusterId.isEmpty()) {
      // The random cluster id outlives the gossip keys.
      byte[] derived = Secret.of("phial client secret of cluster id " + clusterId).digest();
      return List.of(new Secret(derived, false));
    }
    String directory = of(Settings.NODE_DATA_DIR);
    Path saved = Path.of(directory, PrivateFiles.SAVED_SECRET);
    return !directory.isEmpty() && Files.exists(saved)
        ? fromFile(Settings.NODE_DATA_DIR, saved.toString(), 1)
        : List.of(new Secret(random(32), true));
  }

  /** Reads one secret per line. */
  private List<Secret> fromFile(Setting<String> option, String file, int max) {
    List<Secret> found = PrivateFiles.readKeys(file, max);
    if (!found.isEmpty()) {
      return found;
    }
    String bound = fileBound(file, Settings.CLIENTS_SECRET);
    if (of(option).equals(file)) {
      unusableFile(option, bound);
    } else {
      refuse(new Violation(option.name(), bound, file).message());
    }
    return List.of(Secret.of(""));
  }

  /** Says what an unusable key file lacks: access for this user, or the right content. */
  private static String fileBound(String file, Setting<?> content) {
    return new File(file).canRead()
        ? "a readable file with " + content.bound()
        : "an existing file that the user " + System.getProperty("user.name") + " may read";
  }

  // The cast is safe because the setting's own ValueType parsed the value.
  @SuppressWarnings("unchecked")
  <T> T of(Setting<T> option) {
    return (T) Objects.requireNonNull(values.get(option.name()));
  }
}
