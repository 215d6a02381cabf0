package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.phial.Endpoint;
import io.phial.common.Secret;
import io.phial.core.shard.ShardOptions;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.wire.KeyRing;
import io.phial.membership.wire.SealKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class ConfigLoaderTest {
  @TempDir Path folder;

  private Path file(String yaml) throws IOException {
    return Files.writeString(folder.resolve("phial.yaml"), yaml);
  }

  private static NodeConfig flags(Map<String, String> flags) throws ConfigException {
    return ConfigLoader.load(null, Map.of(), flags).config();
  }

  private static List<String> problems(Map<String, String> flags) {
    ConfigException refused =
        catchThrowableOfType(ConfigException.class, () -> ConfigLoader.load(null, Map.of(), flags));
    assertThat(refused).as("refused").isNotNull();
    return refused.problems();
  }

  private List<String> fileProblems(String yaml) throws IOException {
    Path file = file(yaml);
    ConfigException refused =
        catchThrowableOfType(
            ConfigException.class, () -> ConfigLoader.load(file, Map.of(), Map.of()));
    assertThat(refused).as("refused").isNotNull();
    return refused.problems();
  }

  private static final String KEY = "AAECAwQFBgcICQoLDA0ODw==";

  @Test
  void shouldDemandKeysAsSoonAsThereAreOthers() throws ConfigException {
    String demand =
        "gossip.keys must be set to join other nodes (run 'phial keygen'), unless"
            + " gossip.keys-file is set or gossip.seal is plain, was empty";
    assertThat(problems(Map.of("join", "10.0.0.1"))).containsExactly(demand);
    assertThat(problems(Map.of("join", "127.0.0.1,a"))).containsExactly(demand);

    assertThat(flags(Map.of("join", "127.0.0.1")).gossip().keys()).isNotNull();
    assertThat(flags(Map.of("gossip.seal", "plain", "join", "10.0.0.1")).gossip().keys()).isNull();
    String keys = "7:" + KEY + ",cluster:" + "0a".repeat(16);
    ConfigLoader.Loaded loaded =
        ConfigLoader.load(null, Map.of("PHIAL_GOSSIP_KEYS", keys), Map.of("join", "10.0.0.1"));
    assertThat(loaded.config().gossip().keys()).isEqualTo(KeyRing.parse(keys));
  }

  @Test
  void shouldDemandTheIdOfTheClusterFromNodesThatShareHazelcast() throws Exception {
    Map<String, String> keyed = Map.of("PHIAL_GOSSIP_KEYS", "7:" + KEY);
    Map<String, String> others = Map.of("join", "10.0.0.1");
    assertThatThrownBy(() -> ConfigLoader.load(null, keyed, others))
        .hasMessageContaining(
            "gossip.keys must be keys plus a cluster id (cluster:ID; 'phial keygen'"
                + " prints both), was ******");
    Path file = Files.writeString(folder.resolve("keys"), "7: " + KEY);
    assertThat(problems(Map.of("gossip.keys-file", file.toString(), "cluster.view", "hazelcast")))
        .containsExactly(
            "gossip.keys-file must be a file that includes a cluster id ('phial keygen"
                + " --file FILE' adds it), was "
                + file);
    assertThat(flags(Map.of("cluster.view", "hazelcast")).gossip().keys().clusterId()).hasSize(32);
  }

  @Test
  void shouldNeverShowKeys() throws Exception {
    assertThat(fileProblems("gossip.keys: '7:" + KEY + "='"))
        .singleElement()
        .asString()
        .contains("phial.yaml:1: gossip.keys must be 1 to 16 of id:base64")
        .doesNotContain("AAEC");
    ConfigLoader.Loaded loaded =
        ConfigLoader.load(null, Map.of("PHIAL_GOSSIP_KEYS", "7:" + KEY), Map.of());
    assertThat(loaded.toString()).doesNotContain("AAEC");
  }

  @Test
  void shouldReadKeysFromAFile() throws Exception {
    Path keys = Files.writeString(folder.resolve("keys"), "# ours\n7: " + KEY + "\n");
    assertThat(flags(Map.of("gossip.keys-file", keys.toString())).gossip().keys())
        .isEqualTo(KeyRing.parse("7:" + KEY));
    Files.writeString(keys, "7 " + KEY);
    assertThat(problems(Map.of("gossip.keys-file", keys.toString())))
        .singleElement()
        .asString()
        .startsWith("gossip.keys-file must be a readable file with 1 to 16 of")
        .doesNotContain("AAEC");
  }

  @Test
  void shouldWarnOfPlainTextAndOfAKeyThatNobodyElseHas() throws ConfigException {
    assertThat(ConfigLoader.load(null, Map.of(), Map.of("gossip.seal", "plain")).warnings())
        .anyMatch(warning -> warning.startsWith("gossip.seal is plain: anyone who can reach"));
    assertThat(ConfigLoader.load(null, Map.of(), Map.of()).warnings()).isEmpty();
    var reachable = Map.of("node.bind", "10.0.0.1", "auth.open", "true");
    assertThat(ConfigLoader.load(null, Map.of(), reachable).warnings())
        .anyMatch(warning -> warning.startsWith("no gossip.keys are configured"));
  }

  @Test
  void shouldEmbedTheViewOfANodeThatKnowsNoOther() throws ConfigException {
    assertThat(flags(Map.of("join", "127.0.0.1")).cluster().view())
        .isEqualTo(ViewStoreKind.HAZELCAST);
    assertThat(flags(Map.of("cluster.view", "hazelcast")).cluster().view())
        .isEqualTo(ViewStoreKind.HAZELCAST);
  }

  @Test
  void shouldHaveDefaultsThatAreWithinTheirBounds() throws ConfigException {
    NodeConfig config = flags(Map.of());

    assertThat(config.node().bind()).isEqualTo("127.0.0.1");
    assertThat(config.node().advertise()).isEqualTo("127.0.0.1");
    assertThat(config.node().eventLoops()).isPositive();
    assertThat(config.cluster().view()).isEqualTo(ViewStoreKind.EMBEDDED);
    assertThat(config.gossip().port()).isEqualTo(7946);
    assertThat(config.cluster().join()).isEmpty();
    assertThat(config.gossip().seal()).isEqualTo(SealKind.SEALED);
    assertThat(config.http().port()).isEqualTo(8080);
    assertThat(config.get(Settings.EVENTS_PRINT)).isFalse();
  }

  @Test
  void shouldGiveTheCoreItsOwnDefaults() throws ConfigException {
    // Only a node knows its heap and has to distrust its clients.
    NodeConfig config = flags(Map.of("clients.max", "1000000", "clients.silence-max", "62d"));

    assertThat(CoreOptionsMapper.shard(config))
        .usingRecursiveComparison()
        .ignoringFields("profiles")
        .isEqualTo(ShardOptions.defaults());
    assertThat(CoreOptionsMapper.member(config)).isEqualTo(GossipOptions.defaults());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "member.interval=20ms;member.stability=100ms;member.observers=2;clients.grace-min=0s",
        "member.interval=60s;member.stability=1h;member.observers=16;clients.grace-min=1h",
        "member.suspect-phi=0.5;clients.max=1;clients.suspect-phi=1;clients.dead-phi=1",
        "member.suspect-phi=16;clients.max=50000000;clients.suspect-phi=16;clients.dead-phi=1000"
      })
  void shouldAcceptOnlyWhatTheCoreAccepts(String a, String b, String c, String d)
      throws ConfigException {
    Map<String, String> values = new HashMap<>();
    for (String pair : List.of(a, b, c, d)) {
      int equals = pair.indexOf('=');
      values.put(pair.substring(0, equals), pair.substring(equals + 1));
    }
    NodeConfig config = flags(values);

    assertThat(CoreOptionsMapper.member(config)).isNotNull();
    assertThat(CoreOptionsMapper.shard(config)).isNotNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          gossip.port|70000|gossip.port must be 1 to 65535, was 70000
          gossip.port|0|gossip.port must be 1 to 65535, was 0
          hazelcast.port|0|hazelcast.port must be 1 to 65535, was 0
          tcp.port|-1|tcp.port must be 0 to 65535 or off, was -1
          udp.port|65536|udp.port must be 0 to 65535 or off, was 65536
          http.port|x|http.port must be 0 to 65535 or off, was x
          node.capacity|0|node.capacity must be 1 to 1000, was 0
          node.capacity|1001|node.capacity must be 1 to 1000, was 1001
          node.id|a b|node.id must be 1 to 64 characters of A-Z a-z 0-9 . _ -, was a b
          node.id|''|node.id must be 1 to 64 characters of A-Z a-z 0-9 . _ -, was empty
          node.bind|localhost|node.bind must be a numeric IPv4 or IPv6 address, was localhost
          node.bind|1.2.3|node.bind must be a numeric IPv4 or IPv6 address, was 1.2.3
          cluster.view|redis|cluster.view must be auto, hazelcast or embedded, was redis
          log.level|loud|log.level must be error, warn, info, debug or trace, was loud
          log.format|xml|log.format must be text or json, was xml
          events.print|ja|events.print must be true or false, was ja
          clients.dead-phi|NaN|clients.dead-phi must be 1 to 1000, was NaN
          clients.dead-phi|Infinity|clients.dead-phi must be 1 to 1000, was Infinity
          clients.suspect-phi|0.5|clients.suspect-phi must be 1 to 16, was 0.5
          join|a,-b:7946,c|join must be at most 64 of host or host:port, separated by commas, was -b:7946
          join|10.0.0.1,10.0.0.300|join must be at most 64 of host or host:port, separated by commas, was 10.0.0.300
          join|a:0|join must be at most 64 of host or host:port, separated by commas, was a:0
          join|a:1:2|join must be at most 64 of host or host:port, separated by commas, was a:1:2
          join|a:65536|join must be at most 64 of host or host:port, separated by commas, was a:65536
          """)
  void shouldRefuseWithOptionBoundAndValue(String name, String value, String message) {
    assertThat(problems(Map.of(name, value))).containsExactly(message);
  }

  @ParameterizedTest
  @CsvSource({"10", "10 ms", "-1s", "1.5", "1w", "ten", "''", "0.0001ns", "1e3s", "999999999d"})
  void shouldRefuseBadDurations(String value) {
    assertThat(problems(Map.of("member.interval", value)))
        .singleElement()
        .asString()
        .startsWith("member.interval must be a duration of 20ms to 60s (a number with ns, us")
        .endsWith("was " + (value.isEmpty() ? "empty" : value));
  }

  static Stream<String> names() {
    return Settings.all().stream()
        .filter(option -> !option.isSecret() && option.kind().entries() == null)
        .map(Setting::name);
  }

  @ParameterizedTest
  @MethodSource("names")
  void shouldRefuseNonsenseForEveryOption(String name) {
    assertThat(problems(Map.of(name, "!\0!")))
        .singleElement()
        .asString()
        .startsWith(name + " must be " + Settings.byName(name).orElseThrow().bound() + ", was ")
        .containsAnyOf(", was !", ", was " + Secret.MASK);
  }

  @Test
  void shouldTellEveryProblemAtOnce() {
    assertThat(problems(Map.of("tcp.port", "a", "udp.port", "b", "node.zone", "c d")))
        .hasSize(3)
        .allMatch(problem -> problem.contains(" must be "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          member.stability|500ms|
          member.stability|499ms|member.stability must be at least member.interval (500ms), was 499ms
          http.port|7946|http.port must be different from gossip.port, was 7946
          udp.port|7946|udp.port must be different from gossip.port, was 7946
          tcp.port|5701|tcp.port must be different from hazelcast.port, was 5701
          node.bind|0.0.0.0|node.advertise must be an address that others can reach when node.bind is 0.0.0.0, was empty
          node.advertise|::|node.advertise must be an address that others can reach, was ::
          """)
  void shouldCheckRulesBetweenOptions(String name, String value, String message)
      throws ConfigException {
    if (message == null) {
      assertThat(flags(Map.of(name, value))).isNotNull();
    } else {
      assertThat(problems(Map.of(name, value))).containsExactly(message);
    }
  }

  @ParameterizedTest
  @CsvSource({"clients.dead-phi,clients.suspect-phi"})
  void shouldOrderThresholds(String upper, String lower) {
    assertThat(problems(Map.of(upper, "5", lower, "5.5")))
        .containsExactly(upper + " must be at least " + lower + " (5.5), was 5");
  }

  @Test
  void shouldAllowFreePortsToCoincide() throws ConfigException {
    NodeConfig config = flags(Map.of("tcp.port", "0", "udp.port", "0", "http.port", "0"));

    assertThat(config.get(Settings.TCP_PORT)).isZero();
  }

  @Test
  void shouldRefuseKeysFromTwoPlaces() throws Exception {
    assertThat(fileProblems("gossip: {keys: '7:" + KEY + "', keys-file: ./x}"))
        .singleElement()
        .asString()
        .endsWith(":1: gossip.keys-file must be empty when gossip.keys is given, was ./x");
  }

  @Test
  void shouldLetTheLaterSourceWin() throws Exception {
    Path file = file("gossip:\n  port: 1001\ntcp.port: 1002\nudp:\n  port: 1003\n");
    Map<String, String> environment =
        Map.of("PHIAL_TCP_PORT", "2002", "PHIAL_UDP_PORT", " 2003 ", "PATH", "/bin");

    ConfigLoader.Loaded loaded = ConfigLoader.load(file, environment, Map.of("udp.port", "3003"));

    assertThat(loaded.config().gossip().port()).isEqualTo(1001);
    assertThat(loaded.config().get(Settings.TCP_PORT)).isEqualTo(2002);
    assertThat(loaded.config().get(Settings.UDP_PORT)).isEqualTo(3003);
    assertThat(loaded.settings())
        .contains(
            new EffectiveSetting("gossip.port", "1001", "file " + file),
            new EffectiveSetting("tcp.port", "2002", "environment PHIAL_TCP_PORT"),
            new EffectiveSetting("udp.port", "3003", "flag"),
            new EffectiveSetting("http.port", "8080", "default"));
  }

  @ParameterizedTest
  @MethodSource("names")
  void shouldKnowEveryOptionInTheEnvironment(String name) {
    Setting<?> option = Settings.byName(name).orElseThrow();
    ConfigException refused =
        catchThrowableOfType(
            ConfigException.class,
            () -> ConfigLoader.load(null, Map.of(option.environmentName(), "!\0!"), Map.of()));

    assertThat(refused.problems())
        .singleElement()
        .asString()
        .startsWith(name + " must be ")
        .endsWith("(environment " + option.environmentName() + ")");
  }

  @Test
  void shouldReadListsOfEveryForm() throws Exception {
    String flow = "join: [10.0.0.1, '::1', localhost:7947]\n";
    String block = "join:\n- 10.0.0.1\n- '::1'\n- localhost:7947\n";
    String text = "join: 10.0.0.1, ::1, localhost:7947\n";

    for (String yaml : List.of(flow, block, text)) {
      assertThat(
              ConfigLoader.load(file(yaml), Map.of(), Map.of("gossip.seal", "plain"))
                  .config()
                  .cluster()
                  .join())
          .containsExactly(
              new Endpoint("10.0.0.1", 7946),
              new Endpoint("::1", 7946),
              new Endpoint("127.0.0.1", 7947));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "node-2, node-2, 1001",
    "node-2.example.org:5, node-2.example.org, 5",
    "10.0.0.2, 10.0.0.2, 1001",
    "10.0.0.2:5, 10.0.0.2, 5",
    "fd00::2, fd00::2, 1001",
    "FD00:0:0:0:0:0:0:02, fd00::2, 1001",
    "fd00::2:5, fd00::2:5, 1001",
    "[fd00::2], fd00::2, 1001",
    "[fd00::2]:5, fd00::2, 5"
  })
  void shouldJoinByTheOwnPortWhenNoneIsGiven(String text, String host, int port)
      throws ConfigException {
    Map<String, String> flags =
        Map.of("join", text, "gossip.port", "1001", "cluster.view", "embedded");
    assertThat(
            ConfigLoader.load(null, Map.of("PHIAL_GOSSIP_KEYS", "7:" + KEY), flags)
                .config()
                .cluster()
                .join())
        .containsExactly(new Endpoint(host, port));
  }

  @Test
  void shouldRefuseAHostWhoseHazelcastPortWouldNotExist() throws ConfigException {
    Map<String, String> flags = Map.of("join", "a:2246,a:2245", "gossip.seal", "plain");
    assertThat(problems(flags))
        .containsExactly(
            "join must be hosts with a Hazelcast port of 1 to 65535 (gossip port -2245), was a:2245");
    Map<String, String> embedded = new HashMap<>(flags);
    embedded.put("cluster.view", "embedded");
    assertThat(flags(embedded).cluster().join()).hasSize(2);
  }

  @Test
  void shouldTakeAnEmptyFile() throws Exception {
    assertThat(ConfigLoader.load(file("# nothing\n"), Map.of(), Map.of()).config()).isNotNull();
  }

  @Test
  void shouldRefuseUnknownKeysWithTheNearestName() throws Exception {
    assertThat(fileProblems("node:\n  id: a\ngosip:\n  port: 1\n"))
        .singleElement()
        .asString()
        .endsWith("phial.yaml:4: unknown option gosip.port; did you mean gossip.port?");
    assertThat(problems(Map.of("clients.dead-fi", "9")))
        .containsExactly("unknown option clients.dead-fi; did you mean clients.dead-phi?");
  }

  @Test
  void shouldRefuseAKeyGivenTwice() throws Exception {
    assertThat(fileProblems("gossip:\n  port: 1001\ngossip.port: 1002\n"))
        .singleElement()
        .asString()
        .endsWith("phial.yaml:3: gossip.port must be given once, but is also in line 2");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "[1, 2]|must be a map, was a list",
        "a: [|this is not YAML",
        "a: !!java.net.URL [x]|this is not YAML",
        "gossip: {port: {x: 1}}|gossip.port must be 1 to 65535, was a map",
        "gossip: 5|gossip must be a map of settings",
        "? [a]: b|a key must be a word",
        "a: x\u0001b|this is not YAML"
      })
  void shouldRefuseFilesOfAnotherForm(String yaml, String message) throws Exception {
    assertThat(fileProblems(yaml.replace("\\n", "\n"))).first().asString().contains(message);
  }

  @Test
  void shouldRefuseDeepAndAliasedFiles() throws Exception {
    assertThat(fileProblems("a: ".repeat(1) + "{a: ".repeat(200) + "1" + "}".repeat(200)))
        .isNotEmpty();
    assertThat(fileProblems("x: &x {a: 1}\ny: *x\n")).isNotEmpty();
  }

  @Test
  void shouldRefuseFilesThatCannotBeRead() throws Exception {
    Path missing = folder.resolve("missing.yaml");
    ConfigException refused =
        catchThrowableOfType(
            ConfigException.class, () -> ConfigLoader.load(missing, Map.of(), Map.of()));
    assertThat(refused).hasMessageContaining("missing.yaml must be a file that exists");
    assertThat(fileProblems("#".repeat(YamlReader.BYTES_MAX + 1)))
        .singleElement()
        .asString()
        .contains("must be at most 8 MiB");
  }

  @Test
  void shouldIgnoreServiceLinksOfKubernetes() throws ConfigException {
    ConfigLoader.Loaded loaded =
        ConfigLoader.load(null, Map.of("PHIAL_HTTP_PORT", "tcp://10.0.0.1:8080"), Map.of());

    assertThat(loaded.config().http().port()).isEqualTo(8080);
    assertThat(loaded.warnings())
        .anyMatch(warning -> warning.startsWith("PHIAL_HTTP_PORT is ignored"));
  }

  @Test
  void shouldMapEveryDuration() throws ConfigException {
    NodeConfig config = flags(Map.of("clients.reconnect-grace", "1.5s", "node.stop-timeout", "5s"));

    assertThat(config.get(Settings.CLIENTS_RECONNECT_GRACE)).isEqualTo(Duration.ofMillis(1500));
    assertThat(config.get(Settings.NODE_STOP_TIMEOUT)).isEqualTo(Duration.ofSeconds(5));
  }

  @Test
  void shouldKnowProfilesOfItsOwnAndFurtherOnes() throws Exception {
    NodeConfig config =
        ConfigLoader.load(
                null,
                Map.of("PHIAL_PROFILES_TAXI_INTERVAL_MIN", "3s"),
                Map.of(
                    "profiles.custom", "taxi",
                    "profiles.taxi.ids", "taxi-,cab-",
                    "profiles.game.dead-phi", "7"))
            .config();
    assertThat(config.clients().profiles())
        .extracting(io.phial.core.spec.Profile::name)
        .containsExactly("game", "service", "im", "iot", "taxi");
    assertThat(config.clients().profiles().get(0).deadPhi()).isEqualTo(7);
    var taxi = config.clients().profiles().get(4);
    assertThat(taxi.intervalNanosMin()).isEqualTo(3_000_000_000L);
    assertThat(taxi.idPrefixes()).containsExactly("taxi-", "cab-");
    assertThat(taxi.intervalNanosMax()).as("as service").isEqualTo(10_000_000_000L);
  }

  @Test
  void shouldRefuseWrongProfilesWithOptionBoundAndValue() {
    assertThatThrownBy(() ->
            ConfigLoader.load(
                null,
                Map.of(),
                Map.of("profiles.game.interval-min", "5s", "profiles.iot.dead-phi", "2")))
        .hasMessageContaining(
            "profiles.game.interval-max must be at least profiles.game.interval-min (5s), was 2s")
        .hasMessageContaining(
            "profiles.iot.dead-phi must be at least profiles.iot.suspect-phi (4), was 2");
    assertThatThrownBy(
            () -> ConfigLoader.load(null, Map.of(), Map.of("profiles.taxi.dead-phi", "9")))
        .hasMessageContaining("profiles.custom must list taxi");
    assertThatThrownBy(() -> ConfigLoader.load(null, Map.of(), Map.of("profiles.custom", "iot")))
        .hasMessageContaining("profiles.custom must be at most 11 unique names");
    assertThatThrownBy(
            () -> ConfigLoader.load(null, Map.of(), Map.of("profiles.iot.suspect-phi", "0")))
        .hasMessageContaining("profiles.iot.suspect-phi must be 1 to 16, was 0");
  }

  @Test
  void shouldNotSuggestAnotherProfileForAnUnlistedOne() {
    assertThatThrownBy(
            () -> ConfigLoader.load(null, Map.of("PHIAL_PROFILES_FOO_DEAD_PHI", "9"), Map.of()))
        .hasMessageContaining("profiles.custom");
  }
}
