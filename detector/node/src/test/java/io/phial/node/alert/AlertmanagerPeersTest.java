package io.phial.node.alert;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert;
import io.phial.node.NodeFixture;
import io.phial.node.Program;
import io.phial.node.config.AlertAnnotations;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends to a real Alertmanager with two peers. Only Phial's time is virtual. */
class AlertmanagerPeersTest {
  @TempDir Path directory;
  private final Vertx vertx = Vertx.vertx();
  private final List<Integer> ports = List.of(NodeFixture.freePort(), NodeFixture.freePort());
  private final List<Integer> gossipPorts = List.of(NodeFixture.freePort(), NodeFixture.freePort());
  private final Map<Integer, Program> peers = new HashMap<>();
  private final List<String> sent = new CopyOnWriteArrayList<>();
  private SenderFixture phial;

  @AfterEach
  void stop() throws Exception {
    peers.values().forEach(Program::close);
    NodeFixture.await(vertx.close());
  }

  private void start() throws Exception {
    Program.need("prometheus-alertmanager", "prometheus-alertmanager");
    startPeer(0);
    startPeer(1);
    var http = new HttpTransport(vertx);
    phial =
        new SenderFixture(
            ports.stream()
                .map(port -> "http://127.0.0.1:" + port + " format=alertmanager")
                .collect(Collectors.joining(", ")),
            (receiver, body) -> {
              sent.add(body);
              return http.post(receiver, body);
            });
  }

  private void startPeer(int number) throws Exception {
    Path config =
        Files.writeString(
            directory.resolve("config.yaml"), "{route: {receiver: a}, receivers: [{name: a}]}");
    peers.put(
        number,
        Program.start(
            List.of(
                "prometheus-alertmanager",
                "--config.file=" + config,
                "--storage.path=" + directory.resolve("peer" + number),
                "--cluster.listen-address=127.0.0.1:" + gossipPorts.get(number),
                "--cluster.advertise-address=127.0.0.1:" + gossipPorts.get(number),
                "--cluster.peer=127.0.0.1:" + gossipPorts.get(1 - number),
                "--web.listen-address=127.0.0.1:" + ports.get(number))));
    NodeFixture.until("Alertmanager", () -> isUp(number));
  }

  private boolean isUp(int number) {
    try {
      return firing(number).isEmpty();
    } catch (IOException _) {
      return false;
    }
  }

  private List<Map<String, Object>> firing(int number) throws IOException {
    var url = URI.create("http://127.0.0.1:" + ports.get(number) + "/api/v2/alerts").toURL();
    try (var body = url.openStream()) {
      return new JsonArray(new String(body.readAllBytes(), UTF_8))
          .stream().map(it -> ((JsonObject) it).getJsonObject("labels").getMap()).toList();
    }
  }

  @Test
  void shouldNeedOnlyOnePeerAndLetTheOtherCatchUp() throws Exception {
    start();
    peers.remove(1).close();
    phial.open("over", "silent");
    phial.open("web", "silent");
    phial.pass(60);
    phial.close("over");
    phial.pass(240);
    assertThat(firing(0)).singleElement().extracting("id").isEqualTo("web");
    assertThat(phial.watchdogCalls).isEqualTo(5);
    assertThat(phial.sender.problems()).isEmpty();
    assertThat(phial.meters.counter("phial.alerts.requests", "result", "failed").count()).isZero();

    phial.pass(660);
    assertThat(phial.watchdogCalls).isEqualTo(16);
    assertThat(phial.sender.problems())
        .singleElement()
        .asString()
        .contains("but a peer of it does");

    startPeer(1);
    phial.pass(20);
    assertThat(firing(1)).isEqualTo(firing(0));
    assertThat(phial.sender.problems()).isEmpty();

    peers.remove(0).close();
    peers.remove(1).close();
    phial.pass(120);
    int calls = phial.watchdogCalls;
    phial.pass(120);
    assertThat(phial.watchdogCalls).isEqualTo(calls);
    assertThat(phial.sender.problems()).hasSize(2);
  }

  @Test
  void shouldKeepTheLabelsUntilTheEndAndRepeatThat() throws Exception {
    start();
    phial.sender.notes(id -> new AlertAnnotations("", "", "", Map.of("team", "shop")));
    phial.put(Alert.Kind.MANY, "web/", "", "m1", true, 0);
    phial.pass(10);
    List<Map<String, Object>> opened = firing(0);
    assertThat(opened.getFirst()).containsEntry("team", "shop").doesNotContainKey("machine");

    phial.failOver();
    phial.put(Alert.Kind.MANY, "web/", "", "", true, 0);
    phial.pass(70);
    assertThat(firing(0)).isEqualTo(opened);

    phial.put(Alert.Kind.MANY, "web/", "", "", false, 0);
    phial.pass(70);
    assertThat(firing(0)).hasSize(1);
    assertThat(firing(0).getFirst())
        .containsEntry("team", "shop")
        .containsEntry("severity", "critical");

    phial.put(Alert.Kind.MANY, "web/", "", "", false, phial.nowMillis);
    phial.pass(10);
    assertThat(firing(0)).isEmpty();
    sent.clear();
    phial.pass(900);
    assertThat(sent).hasSizeBetween(2 * 4, 2 * 5).allMatch(body -> body.contains("\"closed\""));
    assertThat(firing(1)).isEmpty();
  }

  @Test
  void shouldNotRepeatTheEndOfAnAlertThatIsOpenAgain() throws Exception {
    start();
    phial.open("web", "silent");
    phial.pass(10);
    phial.close("web");
    phial.pass(10);
    phial.open("web", "silent");
    sent.clear();
    phial.pass(300);
    assertThat(sent).noneMatch(body -> body.contains("\"closed\""));
    assertThat(firing(0)).hasSize(1);
  }
}
