package io.phial.node.config;

import static io.phial.node.NodeFixture.freePort;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.common.Secret;
import io.phial.node.cli.CommandLineFixture;
import io.phial.node.cli.Main;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sets every secret to a marker, provokes failures, and looks for the marker in all output. */
@Timeout(300)
class SecretLeaksTest {
  /** Valid as hexadecimal digits, as base64 and in a host name. */
  private static final String MARKER = "5ec2e75ec2e7";

  private static final String HEX = MARKER.repeat(3);
  private static final String TOKEN = "eyJhbGciOiJSUzI1NiJ9." + MARKER + "." + MARKER;
  private static final String PEM = "-----BEGIN PRIVATE KEY-----\n" + MARKER + "\n-----END";

  /** In all texts, {@code %M} stands for the marker. */
  private static final String URL = "http://%M:%M@127.0.0.1:%PORT/%M?key=%M";

  /** Their entries mask their own secrets, and are otherwise public. */
  private static final List<Setting<?>> LISTS =
      List.of(Settings.EXPECTATIONS, Settings.MUTES, Settings.EXPECT_IDS, Settings.PROBE_TARGETS);

  private static final Map<String, String> EXAMPLES =
      Map.of(
          "gossip.keys",
          "1:%M%M%MAAAAAAA=,cluster:%M%M00000000",
          "clients.secret",
          HEX,
          "webhooks.secret",
          HEX,
          "mqtt.broker.password",
          "pass-%M!",
          "outbound.https-proxy",
          "http://%M:%M@127.0.0.1:%PORT",
          "outbound.http-proxy",
          "http://%M:%M@127.0.0.1:%PORT",
          "webhooks.urls",
          URL + ", http://%M.phial.invalid/, http://127.0.0.1:1/%M",
          "alerts.receivers",
          URL + " header=X-Key:%M, http://%M.phial.invalid password=%M",
          "alerts.watchdog-url",
          URL + " header=X-Key:%M");

  @TempDir Path folder;
  private final List<Process> processes = new ArrayList<>();

  @AfterEach
  void end() {
    processes.forEach(Process::destroyForcibly);
  }

  static Stream<Setting<?>> secrets() {
    return Settings.all().stream()
        .filter(setting -> setting.kind().holdsSecrets())
        .filter(setting -> !LISTS.contains(setting));
  }

  private static String marked(String text, int port) {
    return text.replace("%M", MARKER).replace("%PORT", Integer.toString(port));
  }

  private static String example(Setting<?> setting) {
    return marked(EXAMPLES.get(setting.name()), 1);
  }

  private static void assertClean(String output) {
    String basic = Base64.getEncoder().encodeToString(MARKER.getBytes(ISO_8859_1));
    assertThat(output.toLowerCase(Locale.ROOT))
        .doesNotContain(MARKER, basic.toLowerCase(Locale.ROOT));
  }

  /** Runs a command in this process, and returns all that it printed. */
  private static String clean(Map<String, String> environment, String... args) {
    CommandLineFixture command = new CommandLineFixture();
    command.run(environment, args);
    assertClean(command.output() + command.errors());
    return command.output() + command.errors();
  }

  @Test
  void shouldHaveAnExampleOfEverySecret() {
    assertThat(secrets().map(Setting::name)).hasSameElementsAs(EXAMPLES.keySet());
    assertThat(Settings.all())
        .filteredOn(setting -> setting.name().matches(".*(password|secret|token|keys)"))
        .allMatch(Setting::isSecret);
  }

  @Test
  void shouldPrintNoSecretWithTheConfiguration() throws Exception {
    Map<String, String> environment = everySecret(1);
    assertClean(ConfigLoader.load(null, environment, Map.of()).toString());
    for (String format : List.of("table", "json", "yaml")) {
      assertThat(clean(environment, "config", "-o", format)).contains(Secret.MASK, "gossip.port");
    }
  }

  @ParameterizedTest
  @MethodSource("secrets")
  void shouldRefuseASecretInAFlagAndSayWhatToUse(Setting<?> setting) {
    String advice = "use " + setting.environmentName();
    for (String flag : setting.flags()) {
      assertThat(clean(Map.of(), "config", flag, example(setting))).contains(advice);
      clean(Map.of(), "config", flag + "x", example(setting));
      clean(Map.of(), "config", flag + "x=" + example(setting));
    }
    assertThat(clean(Map.of(), "config", "--set", setting + "=" + example(setting)))
        .contains(advice);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "config|--probe-targets|a http://a/?key=%M|use PHIAL_PROBE_TARGETS",
        "config|--probe-targets|a http://u:%M@a/|probe.targets: a: url must",
        "config|--auth-jwks|https://a/keys?key=%M|use PHIAL_AUTH_JWKS",
        "config|--auth-jwks|https://u:%M@a/keys|auth.jwks must be",
        "config|--auth-issuers|https://a=https://b/keys?key=%M|auth.issuers",
        "config|--mqtt-broker-url|mqtt://u:%M/x@a|without credentials",
        "config|--alert-to|http://a/ header=X-Key:%M|use PHIAL_ALERTS_RECEIVERS",
        "config|--clients-secret-file|%M%M%M|must be a path",
        "members|--node|http://u:%M@127.0.0.1:1|PHIAL_TOKEN",
        "members|--node|http://%M@127.0.0.1:1|PHIAL_TOKEN",
        "members|--node|http://127.0.0.1:1/?token=%M|PHIAL_TOKEN",
        "members|--node|localhost:1/?token=%M|PHIAL_TOKEN",
        "members|--token|%M|PHIAL_TOKEN",
        "members|--token-file|" + TOKEN + "|must be a path",
        "members|--ca-file|" + TOKEN + "|must be a path",
        "beat|--id=a|--nodes=tls://u:%M@a:1|--node must be",
        "beat|--id=a|--transport=udp|--session-urls=https://u:%M@a:1|not allowed",
        "token|--read=a|--key=" + PEM + "|--key must be"
      })
  void shouldRefuseOtherArgumentsWithSecrets(String line) {
    List<String> words = new ArrayList<>(List.of(marked(line, 1).split("\\|", -1)));
    String expected = words.remove(words.size() - 1);
    assertThat(clean(Map.of(), words.toArray(String[]::new))).contains(expected);
  }

  @Test
  void shouldTakeAUrlWithoutASecretAsAFlag() {
    assertThat(clean(Map.of(), "config", "--alert-to", "http://am:9093"))
        .contains("alertmanager http://am:9093");
  }

  /** In another setting, only its form can tell that a text is a secret. */
  @ParameterizedTest
  @MethodSource("secrets")
  void shouldQuoteNoSecretThatIsDamagedOrInTheWrongSetting(Setting<?> secret) {
    String key = "1:" + HEX + "AAAAAAA=";
    String url = marked(URL + " header=X-Key:%M", 1);
    for (String value :
        List.of(example(secret), example(secret) + " ^\0", PEM, TOKEN, HEX, key, url)) {
      for (Setting<?> setting :
          value.startsWith(example(secret)) ? List.of(secret) : Settings.all()) {
        try {
          ConfigLoader.load(null, Map.of(setting.environmentName(), value), Map.of());
        } catch (ConfigException e) {
          assertClean(e.getMessage());
        }
      }
      assertThatThrownBy(() ->
              ConfigLoader.load(null, Map.of(secret.environmentName() + "X", value), Map.of()))
          .hasMessageContaining("did you mean")
          .hasMessageNotContaining(MARKER);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"hush!", "/hush+Q==", "//hush/Q"})
  void shouldQuoteNoPasswordThatIsShortOrLooksLikeAPath(String password) {
    for (Setting<?> setting :
        Stream.concat(secrets(), Stream.of(Settings.BROKER_PASSWORD_FILE)).toList()) {
      try {
        var environment =
            new HashMap<>(
                Map.of(
                    "PHIAL_MQTT_BROKER_URL",
                    "mqtt://a",
                    "PHIAL_MQTT_BROKER_TOPICS",
                    "a/{id} interval=1m"));
        environment.put(setting.environmentName(), password);
        ConfigLoader.load(null, environment, Map.of());
      } catch (ConfigException e) {
        assertThat(e.getMessage()).doesNotContain("hush");
      }
    }
  }

  @Test
  void shouldStillNameAMissingFile() {
    String file = folder.resolve("not/mounted").toString();
    assertThat(clean(Map.of("PHIAL_CLIENTS_SECRET_FILE", file), "config")).contains(file);
  }

  @Test
  void shouldRefuseAPrivateKeyInBase64AsAPath() {
    String pem = Base64.getEncoder().encodeToString(PEM.getBytes(ISO_8859_1)) + MARKER;
    for (String key : List.of(pem, "MIIEvQ" + HEX + HEX)) {
      assertThat(clean(Map.of("PHIAL_TLS_KEY", key, "PHIAL_TLS_CERT", "a"), "config"))
          .contains("tls.key must be a path");
    }
  }

  @Test
  void shouldNotRepeatAPasswordInACommandThatCannotStart() throws Exception {
    int port = freePort();
    int tcpPort = freePort();
    Process node = node(new HashMap<>(), port, "--set=tcp.port=" + tcpPort);
    String nodes = "--nodes=127.0.0.1:" + tcpPort;
    for (String start : List.of("PGPASSWORD=", "mysqldump -p")) {
      assertThat(clean(Map.of(), "run", "job", "--every=1h", nodes, "--", start + MARKER))
          .contains("sh -c");
    }
    await(node, () -> ask(port, "GET /v1/clients/job", "").contains("cannot start"));
    assertClean(ask(port, "GET /v1/clients/job", "") + log());
  }

  @Test
  void shouldMakeOldFilesPrivateButLeaveASharedDirectoryAlone() throws IOException {
    Path data = Files.createDirectory(folder.resolve("data"));
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-xr-x"));
    var own = List.of("clients-secret", "phial.db", "phial.db-wal", "phial.db.damaged-2");
    for (String name : Stream.concat(own.stream(), Stream.of("clients.csv")).toList()) {
      Path file = Files.createFile(data.resolve(name));
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    }
    PrivateFiles.prepareDataDirectory(data);
    assertThat(own).allSatisfy(name -> assertThat(mode(data.resolve(name))).isEqualTo("rw-------"));
    assertThat(mode(data.resolve("clients.csv"))).isEqualTo("rw-r--r--");
    assertThat(mode(data)).isEqualTo("rwxr-xr-x");
  }

  @Test
  void shouldQuoteNoPasswordThatStandsForItsFile() {
    Map<String, String> environment =
        Map.of("PHIAL_MQTT_BROKER_URL", "mqtt://a", "PHIAL_MQTT_BROKER_PASSWORD_FILE", MARKER);
    assertThat(clean(environment, "config")).contains("password-file must be a readable");
    assertThat(clean(Map.of("PHIAL_TLS_KEY", PEM), "config")).contains("tls.key must be a path");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mqtt.broker.password: *%M",
        "mqtt.broker.password: !%M!x y",
        "mqtt.broker.password: !!%M y",
        "mqtt.broker.password: \"%M",
        "mqtt.broker.password: \"\\U%M\"",
        "mqtt.broker.password: %M: x",
        "mqtt.broker.password: {%M}",
        "mqtt.broker.pasword: %M",
        "mqtt.broker: {password:%M}",
        "mqtt.broker: {password: a,%M}",
        "mqtt.broker.url: mqtt://a\n  password %M",
        "gossip: {keys: 1:%M,cluster:%M}",
        "%M"
      })
  void shouldQuoteNoSecretFromABrokenFile(String yaml) throws IOException {
    Path file = Files.writeString(folder.resolve("phial.yaml"), marked(yaml, 1));
    assertThat(clean(Map.of(), "config", "--config", file.toString()))
        .containsAnyOf("phial.yaml", "(line 1)");
  }

  @Test
  void shouldQuoteNothingFromAFileOfSecrets() throws IOException {
    Path file = Files.writeString(folder.resolve("damaged"), "^" + HEX);
    for (Setting<?> secret : secrets().toList()) {
      clean(Map.of(secret.environmentName() + "_FILE", file.toString()), "config");
    }
    clean(Map.of("PHIAL_EXPECT_IDS", "a interval=1h secret-file=" + file), "config");
    clean(Map.of(), "keygen", "--file", file.toString());
    clean(Map.of(), "keygen", "--secret", file.toString());
    clean(Map.of(), "members", "--token-file", file.toString());
  }

  @Test
  void shouldNotAddAKeyToAFileThatEveryoneCanRead() throws IOException {
    Path file = Files.createFile(folder.resolve("secret"));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    clean(Map.of(), "keygen", "--secret", file.toString());
    assertThat(mode(file)).isEqualTo("rw-------");
  }

  @Test
  void shouldPassNoSecretToTheCommandOfARun() throws Exception {
    Map<String, String> environment = new HashMap<>();
    secrets().forEach(setting -> environment.put(setting.environmentName(), example(setting)));
    environment.putAll(Map.of("PHIAL_TOKEN", TOKEN, "PHIAL_AGENT_TOKEN", TOKEN, "PHIAL_NODE", "a"));
    environment.put("PHIAL_AUTH_JWKS", "https://a/keys?key=" + MARKER);
    String nodes = "--nodes=tls://u:" + MARKER + "@a:1";
    assertThat(start(environment, "run", "job", nodes, "--", "env").waitFor()).isZero();
    assertThat(log()).contains("NOT WATCHED", "PHIAL_NODE=a");
    assertClean(log());
  }

  @Test
  void shouldShowNoSecretAndStoreNothingReadableWhileEverythingFails() throws Exception {
    Path data = folder.resolve("new/data");
    Path recording = Files.createFile(folder.resolve("arrivals.csv"));
    Files.setPosixFilePermissions(recording, PosixFilePermissions.fromString("rw-rw-rw-"));
    String[] stored = {"--node-data-dir=" + data, "--record=" + recording};
    clean(Map.of(), "keygen", "--tokens", folder.toString());
    String key = folder.resolve("token-key.pem").toString();
    String admin = clean(Map.of(), "token", "--key", key, "--admin", "--read=*").strip();

    try (ServerSocket echo = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      new Thread(() -> echo(echo)).start();
      Map<String, String> environment = everySecret(echo.getLocalPort());
      String keys = marked(",http://127.0.0.1:%PORT/?key=%M", echo.getLocalPort());
      environment.put("PHIAL_AUTH_JWKS", folder.resolve("jwks.json") + keys);
      environment.put("PHIAL_CLUSTER_VIEW", "hazelcast");
      int port = freePort();
      Process node = node(environment, port, stored);
      String ping = "POST /ping/" + HEX;
      await(node, () -> ask(port, ping + "/fail", "").contains(" 200 "));
      StringBuilder answers = new StringBuilder(ask(port, ping + "/nonsense", ""));
      answers.append(ask(port, ping + "x", "")).append(ask(port, "GET /v1/clients", TOKEN));
      answers.append(ask(port, "POST /v1/admin/test-alert", admin));
      for (String failure : List.of("webhook failed", "receiver failed", "cannot load")) {
        await(node, () -> log().contains(failure));
      }
      await(node, () -> ask(port, "GET /v1/clients/probed", admin).contains("DEAD"));
      for (String path : List.of("admin/config", "clients", "alerts", "expectations", "summary")) {
        String answer = ask(port, "GET /v1/" + path, admin);
        assertThat(answer).contains(" 200 ");
        answers.append(answer);
      }
      answers.append(ask(port, "GET /metrics", admin)).append(ask(port, "GET /v1/nodes", admin));
      node.destroy();
      node.waitFor();
      assertClean(answers + log());
      assertThat(log()).doesNotContain(admin);
    }

    // The second start finds damaged files that others can read, and generates a secret.
    try (Stream<Path> files = Files.list(data)) {
      for (Path file : files.toList()) {
        assertThat(mode(file)).as("%s", file).isEqualTo("rw-------");
        Files.writeString(file, "damaged".repeat(100));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-rw-"));
      }
      Path database = data.resolve(PrivateFiles.DATABASE);
      Files.copy(database, Path.of(database + ".damaged-2"), StandardCopyOption.COPY_ATTRIBUTES);
    }
    Process node = node(new HashMap<>(), freePort(), stored);
    node.destroy();
    node.waitFor();
    try (Stream<Path> files = Files.list(data)) {
      assertThat(files)
          .contains(data.resolve("clients-secret"), data.resolve("phial.db.damaged-1"))
          .allSatisfy(file -> assertThat(mode(file)).isEqualTo("rw-------"));
    }
    assertThat(List.of(mode(data), mode(data.getParent()))).containsOnly("rwx------");
    assertThat(mode(recording)).isEqualTo("rw-------");
  }

  /** Returns every secret, and the settings that put it to use with a server at this port. */
  private Map<String, String> everySecret(int port) throws IOException {
    Map<String, String> environment = new HashMap<>();
    secrets().forEach(one -> environment.put(one.environmentName(), EXAMPLES.get(one.name())));
    Path ping = Files.writeString(folder.resolve("ping"), HEX);
    environment.put("PHIAL_EXPECT_IDS", "job interval=1h secret-file=" + ping);
    environment.put("PHIAL_PROBE_TARGETS", "probed http://127.0.0.1:%PORT/?key=%M interval=200ms");
    environment.put("PHIAL_MQTT_BROKER_URL", "mqtt://127.0.0.1:%PORT");
    environment.put("PHIAL_MQTT_BROKER_USERNAME", "phial");
    environment.put("PHIAL_MQTT_BROKER_TOPICS", "tele/{id} interval=1m");
    environment.replaceAll((name, text) -> marked(text, port));
    return environment;
  }

  private Process node(Map<String, String> environment, int port, String... more) throws Exception {
    List<String> args = new ArrayList<>(List.of("node", "--log-level=trace", "--print-events"));
    args.addAll(List.of("--id=n1", "--tcp-port=0", "--udp-port=0", "--http-port=" + port));
    args.addAll(
        List.of(
            "--gossip-port=" + freePort(),
            "--hazelcast-port=" + freePort(),
            "--hazelcast-bus-port=0"));
    args.addAll(List.of(more));
    Process node = start(environment, args.toArray(String[]::new));
    await(node, () -> log().contains("node ready"));
    return node;
  }

  /** Starts the command line with a umask that protects nothing. */
  private Process start(Map<String, String> environment, String... args) throws IOException {
    List<String> command = new ArrayList<>(List.of("sh", "-c", "umask 0; exec \"$@\"", "sh"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Xmx256m", "-cp"));
    command.addAll(List.of(System.getProperty("java.class.path"), Main.class.getName()));
    command.addAll(List.of(args));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(environment);
    processes.add(builder.redirectOutput(folder.resolve("log").toFile()).start());
    return processes.get(processes.size() - 1);
  }

  private String log() throws IOException {
    return Files.readString(folder.resolve("log"), ISO_8859_1);
  }

  private void await(Process node, Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      assertThat(node.isAlive()).as(log()).isTrue();
      Thread.sleep(50);
    }
  }

  private static String mode(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }

  /** Sends a request. The body of a ping is a log that quotes the URL. */
  private static String ask(int port, String line, String token) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      String body = line.contains("/ping/") ? line : "";
      String request =
          line
              + " HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n"
              + (token.isEmpty() ? "" : "authorization: Bearer " + token + "\r\n")
              + ("content-length: " + body.length() + "\r\n\r\n" + body);
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }

  /** Answers with the request's own target, which a parser's error would then quote. */
  private static void echo(ServerSocket server) {
    while (!server.isClosed()) {
      try (Socket socket = server.accept()) {
        socket.setSoTimeout(1_000);
        byte[] request = new byte[4096];
        int count = Math.max(0, socket.getInputStream().read(request));
        String text = new String(request, 0, count, ISO_8859_1).replaceFirst("^(GET|POST) ", "");
        socket.getOutputStream().write(text.getBytes(ISO_8859_1));
      } catch (IOException e) {
        // The node has given up, or the test is over.
      }
    }
  }
}
