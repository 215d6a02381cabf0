package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.get;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.metric;
import static io.phial.node.NodeFixture.told;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.node.config.LogFormat;
import io.phial.node.config.LogLevel;
import io.phial.node.config.NodeConfig;
import io.phial.node.logging.Logging;
import io.vertx.core.Future;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node beside a real Mosquitto. */
@Timeout(120)
class BrokerConnectorTest {
  private final int port = freePort();
  private final List<Program> programs = new ArrayList<>();
  private final List<PhialNode> nodes = new ArrayList<>();
  @TempDir private Path dir;

  @BeforeEach
  void needMosquitto() {
    Program.need("/usr/sbin/mosquitto", "mosquitto");
    Program.need("mosquitto_sub", "mosquitto-clients");
  }

  @AfterEach
  void stop() throws Exception {
    programs.forEach(Program::close);
    await(Future.join(nodes.stream().map(PhialNode::stop).toList()));
  }

  private Program run(String command) throws IOException {
    Program program = Program.start(List.of("sh", "-c", "cd '" + dir + "' && exec " + command));
    programs.add(program);
    return program;
  }

  private Program broker(String more) throws Exception {
    Files.writeString(
        dir.resolve("conf"), "user root\nlistener " + port + " 127.0.0.1\n" + more + "\n");
    Program broker = run("/usr/sbin/mosquitto -c conf");
    until("Mosquitto to run", () -> broker.output().contains(" running"));
    return broker;
  }

  private PhialNode node(Map<String, String> more) throws Exception {
    Map<String, String> settings = new HashMap<>(more);
    settings.putIfAbsent("mqtt.broker.url", "mqtt://127.0.0.1:" + port);
    settings.putIfAbsent(
        "mqtt.broker.topics", "tele/{id}/# interval=1m, +/{id}/+/# interval=learn");
    settings.putIfAbsent("mqtt.broker.will-topics", "tele/{id}/LWT");
    PhialNode node = new PhialNode(config("n" + nodes.size(), settings), "test");
    nodes.add(node);
    await(node.start());
    return node;
  }

  private static void untilConnected(PhialNode node) throws Exception {
    until("the connection", () -> metric(node, "phial_broker_connected") == 1);
  }

  private void publish(String arguments) throws Exception {
    assertThat(run("mosquitto_pub -q 1 -p " + port + " -t " + arguments).exit()).isZero();
  }

  /** Starts a device with a last will that prints all messages. */
  private Program device(String id) throws Exception {
    Program device =
        run(
            "mosquitto_sub -v -t '#' --will-retain --will-payload Offline --will-topic tele/"
                + id
                + "/LWT -p "
                + port);
    untilPrinted(device, "phial/connector/status online");
    return device;
  }

  private static void untilPrinted(Program program, String text) throws Exception {
    until(text, () -> program.output().contains(text));
  }

  @Test
  void shouldFollowADeviceFromItsFirstMessageUntilItIsForgotten() throws Exception {
    broker("allow_anonymous true");
    publish("tele/old/STATE -r -m 1");
    publish("tele/old/LWT -r -m Offline");
    publish("phial/clients/ghost/status -r -m stale");
    PhialNode node = node(Map.of("clients.dead-retention", "1s"));
    Program watcher = device("watcher");
    Program plug = device("plug");
    publish("tele/plug/STATE -m 1");
    untilPrinted(watcher, "phial/clients/plug/status {\"id\":\"plug\",\"verdict\":\"ALIVE\"");

    assertThat(json(node, "/v1/clients").findValuesAsText("id")).containsExactly("plug");
    plug.signal("KILL");
    untilPrinted(watcher, "\"verdict\":\"DEAD\"");

    untilPrinted(watcher, "phial/clients/plug/status (null)");
    Program late = device("late");
    publish("end -m end");
    untilPrinted(late, "end end");
    assertThat(late.output()).doesNotContain("phial/clients/");
  }

  @Test
  void shouldBlameTheBrokerForItsRestartAndPublishAgain() throws Exception {
    Program broker = broker("allow_anonymous true");
    PhialNode node = node(Map.of("mqtt.broker.publish", "*"));
    device("plug");
    publish("tele/plug/STATE -m 1");
    untilLast(node, "plug", "ALIVE");
    try (Phial direct = NodeFixture.connect("a/b+#", Transport.TCP, Duration.ofMinutes(1), node)) {
      until("the registration", () -> direct.awaitRegistered(Duration.ofSeconds(1)));
      broker.signal("TERM");
      broker.exit();
      untilLast(node, "plug", "UNKNOWN");
      assertThat(json(node, "/v1/clients/plug").get("reason").asText()).contains("broker is away");
      broker("allow_anonymous true");
      Program watcher = device("watcher");
      untilPrinted(watcher, "\"plug\",\"verdict\":\"UNKNOWN\"");
      untilPrinted(watcher, "a%2Fb%2B%23/status {\"id\":\"a/b+#\",\"verdict\":\"ALIVE\"");
    }
    publish("tele/plug/LWT -r -m Online");
    untilLast(node, "plug", "ALIVE");
    assertThat(told(node, "plug"))
        .containsExactly("UNKNOWN ALIVE", "ALIVE UNKNOWN", "UNKNOWN ALIVE");
  }

  /** Starts a node with the settings of the guide. */
  private PhialNode zigbeeNode() throws Exception {
    Map<String, String> settings =
        Map.of(
            "mqtt.broker.topics",
            "{id}/bridge/# interval=10m, zigbee2mqtt/{id...} interval=25h",
            "mqtt.broker.will-topics",
            "{id}/bridge/state payload={\"state\":\"offline\"} online={\"state\":\"online\"}, zigbee2mqtt/{id...}/availability payload={\"state\":\"offline\"} online={\"state\":\"online\"}",
            "mqtt.broker.ignore-topics",
            "zigbee2mqtt/bridge/request/#, zigbee2mqtt/.../set/#, zigbee2mqtt/.../get/#, zigbee2mqtt/.../action");
    assertThat(Files.readString(Path.of("../../docs/guides/mqtt.md"))).contains(settings.values());
    PhialNode node = node(settings);
    untilConnected(node);
    return node;
  }

  private void availability(String id, String state) throws Exception {
    publish("zigbee2mqtt/" + id + "/availability -r -m '{\"state\":\"" + state + "\"}'");
  }

  private static void untilLeftOut(PhialNode node, String reason, int count) throws Exception {
    String name = "phial_broker_left_out_total{reason=\"" + reason + "\"}";
    until(name, () -> metric(node, name) == count);
  }

  @Test
  void shouldWatchIdsOfSeveralLevelsAndLeaveOutSharedTopics() throws Exception {
    broker("allow_anonymous true");
    PhialNode node = zigbeeNode();
    for (String topic :
        List.of("bridge/request/restart", "door/set", "hall/lamp/set/state", "door/get")) {
      publish("zigbee2mqtt/" + topic + " -m 1");
    }
    availability("kitchen/light", "online");
    publish("zigbee2mqtt/kitchen/light -m 1");
    availability("kitchen/light", "offline");
    untilLast(node, "kitchen/light", "DEAD");
    assertThat(json(node, "/v1/clients").findValuesAsText("id")).containsExactly("kitchen/light");
    untilLeftOut(node, "ignored", 4);
  }

  @Test
  void shouldWatchTheZigbeeBridgeAsOneClient() throws Exception {
    broker("allow_anonymous true");
    PhialNode node = zigbeeNode();
    for (String topic : List.of("bridge/health", "bridge/logging", "bridge/response/x", "lamp")) {
      publish("zigbee2mqtt/" + topic + " -m 1");
    }
    untilLast(node, "lamp", "ALIVE");
    publish("zigbee2mqtt/bridge/state -r -m '{\"state\":\"offline\"}'");

    untilLast(node, "zigbee2mqtt", "DEAD");
    assertThat(json(node, "/v1/clients").findValuesAsText("id"))
        .containsExactlyInAnyOrder("lamp", "zigbee2mqtt");
  }

  @Test
  void shouldTreatMessagesThatTheBrokerDropsAsAMonitoringGap() throws Exception {
    Program broker = broker("allow_anonymous true");
    Files.writeString(dir.resolve("flood"), ("x".repeat(8_000) + "\n").repeat(3_000));
    try (StallingLink link = new StallingLink(port)) {
      PhialNode node =
          node(
              Map.of(
                  "mqtt.broker.url", "mqtt://127.0.0.1:" + link.port(),
                  "mqtt.broker.topics", "meters/{id} interval=4s grace=2s, tele/{id}/# interval=1h",
                  "mqtt.broker.will-topics", "tele/{id}/LWT online=Online"));
      untilConnected(node);
      publish("tele/plug/STATE -m 1");
      publish("tele/plug/LWT -r -m Offline");
      untilLast(node, "plug", "DEAD");
      publish("meters/gas -m 1");
      untilLast(node, "gas", "ALIVE");

      link.stall();
      assertThat(run("mosquitto_pub -p " + port + " -t tele/cam/x -l <flood").exit()).isZero();
      untilPrinted(broker, "being dropped");
      publish("meters/gas -m 1");
      publish("tele/plug/LWT -r -m Online");
      until("four more pings", () -> link.bytesSentInStall() >= 8);
      link.resume();

      until(
          "the retained state",
          () -> metric(node, "phial_broker_left_out_total{reason=\"retained\"}") > 0);
      publish("tele/plug/STATE -m 1");
      untilLast(node, "plug", "ALIVE");
      untilLast(node, "gas", "DEAD");
      assertThat(json(node, "/v1/clients/gas").get("reason").asText())
          .contains("messages were lost");
    }
  }

  @Test
  void shouldNotCountRepeatedStateWhileTheGatewayCallsADeviceOffline() throws Exception {
    broker("allow_anonymous true");
    availability("old", "offline");
    PhialNode node = zigbeeNode();
    publish("zigbee2mqtt/door -m 1");
    availability("door", "offline");
    publish("zigbee2mqtt/door -m 1");
    untilLast(node, "door", "DEAD");
    publish("zigbee2mqtt/door -r -m 1");
    publish("zigbee2mqtt/old -m 1");
    untilLeftOut(node, "offline", 3);
    availability("door", "online");
    untilLast(node, "door", "ALIVE");
    assertThat(told(node, "door"))
        .containsExactly("UNKNOWN ALIVE", "ALIVE SUSPECT", "SUSPECT DEAD", "DEAD ALIVE");
    assertThat(told(node, "old")).isEmpty();
  }

  @Test
  void shouldPublishOnlyTheVerdictsOfItsDevicesByDefault() throws Exception {
    broker("allow_anonymous true");
    PhialNode node =
        node(
            Map.of(
                "mqtt.broker.topics",
                "tele/{id}/# interval=1m",
                "probe.targets",
                "db tcp://127.0.0.1:1 interval=200ms"));
    Program watcher = device("watcher");
    untilLast(node, "db", "DEAD");
    publish("tele/db/STATE -m 1");
    publish("tele/plug/STATE -m 1");

    untilPrinted(watcher, "{\"id\":\"plug\",\"verdict\":\"ALIVE\"");
    publish("phial/clients/db/status -r -m stale");
    untilPrinted(watcher, "phial/clients/db/status (null)");
    assertThat(watcher.output()).doesNotContain("\"id\":\"db\"", "plug/status (null)");
  }

  @Test
  void shouldKeepToItsPrefixesAndShowWhatItRefuses() throws Exception {
    broker("allow_anonymous true");
    String targets = "db tcp://127.0.0.1:1, home/db tcp://127.0.0.1:1, shop/db tcp://127.0.0.1:1";
    PhialNode node =
        node(
            Map.of(
                "mqtt.broker.prefix", "home/",
                "mqtt.broker.publish", "home/,shop/",
                "probe.targets", targets.replace(":1", ":1 interval=200ms timeout=100ms")));
    Program watcher = device("watcher");
    untilLast(node, "db", "DEAD");
    untilLast(node, "home/db", "DEAD");
    publish("tele/db/STATE -m 1");
    publish("tele/plug/STATE -m 1");
    untilPrinted(watcher, "{\"id\":\"home/plug\",\"verdict\":\"ALIVE\"");
    untilPrinted(watcher, "{\"id\":\"shop/db\",\"verdict\":\"DEAD\"");
    until("the problem", () -> get(node, "/v1/nodes").body().contains("something else watches"));
    assertThat(told(node, "home/db")).noneMatch(change -> change.endsWith("ALIVE"));
    assertThat(watcher.output()).doesNotContain("\"id\":\"db\"");
    publish("phial/clients/db/status -r -m stale");
    untilPrinted(watcher, "phial/clients/db/status (null)");
  }

  @Test
  void shouldLeaveRoomForOtherCallers() throws Exception {
    broker("allow_anonymous true");
    PhialNode node = node(Map.of("clients.max", "20", "node.event-loops", "1"));
    untilConnected(node);
    for (int i = 0; i < 20; i++) {
      publish("tele/plug-" + i + " -m 1");
    }
    until("the problem", () -> get(node, "/v1/nodes").body().contains("quota of this tenant"));
    try (Phial direct = NodeFixture.connect("web", Transport.TCP, Duration.ofMinutes(1), node)) {
      until("the registration", () -> direct.awaitRegistered(Duration.ofSeconds(1)));
    }
  }

  @Test
  void shouldLogInOverTlsOnlyWhenTheCertificateNamesTheHost() throws Exception {
    Program.need("openssl", "openssl");
    assertThat(run("openssl req -x509 -nodes -subj /CN=localhost -keyout key -out cert").exit())
        .isZero();
    assertThat(run("mosquitto_passwd -b -c users phial 'open sesame'").exit()).isZero();
    Program broker = broker("certfile cert\nkeyfile key\npassword_file users");
    Map<String, String> settings = new HashMap<>();
    settings.put("mqtt.broker.username", "phial");
    settings.put(
        "mqtt.broker.password-file",
        Files.writeString(dir.resolve("password"), "open sesame\n").toString());
    settings.put("mqtt.broker.ca-file", dir.resolve("cert").toString());
    settings.put("mqtt.broker.url", "mqtts://127.0.0.1:" + port);
    PhialNode wrongHost = node(settings);
    untilPrinted(broker, "OpenSSL Error");
    settings.put("mqtt.broker.url", "mqtts://localhost:" + port);
    untilConnected(node(settings));
    assertThat(metric(wrongHost, "phial_broker_connected")).isZero();
  }

  @Test
  void shouldStayConnectedWhenMessagesAreHuge() throws Exception {
    broker("allow_anonymous true");
    Files.write(dir.resolve("film"), new byte[17 << 20]);
    publish("tele/old -r -f film");
    PhialNode node = node(Map.of());
    untilConnected(node);
    publish("tele/camera -f film");
    publish("tele/plug -m 1");
    untilLast(node, "camera", "ALIVE");
    untilLast(node, "plug", "ALIVE");
    assertThat(told(node, "camera")).containsExactly("UNKNOWN ALIVE");
  }

  @Test
  void shouldLogMissingPermissionsButNeverThePassword() throws Exception {
    Files.writeString(dir.resolve("acl"), "user phial\ntopic read #\n");
    broker("allow_anonymous true\nacl_file acl");
    Path file = Files.writeString(dir.resolve("password"), "sesame");
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    try (Logging logging =
        Logging.configure(
            new NodeConfig.Log(LogFormat.TEXT, LogLevel.DEBUG, LogLevel.DEBUG), log)) {
      untilConnected(
          node(
              Map.of(
                  "mqtt.broker.username", "phial", "mqtt.broker.password-file", file.toString())));
      logging.flush();
      String bytes = Arrays.toString("sesame".getBytes(UTF_8));
      assertThat(
              log.toString(UTF_8)
                  .lines()
                  .filter(line -> line.contains("sesame") || line.contains(bytes)))
          .isEmpty();
      until("the warning", () -> log.toString(UTF_8).contains("read and write phial/#"));
    } finally {
      Logging.configure(new NodeConfig.Log(LogFormat.TEXT, LogLevel.INFO, LogLevel.WARN), log)
          .close();
    }
  }
}
