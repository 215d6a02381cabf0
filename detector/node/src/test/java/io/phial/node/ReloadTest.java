package io.phial.node;

import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.RecoveryFixture.untilVerdict;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.SettingsSource;
import io.phial.testkit.Chat;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real node follows its file of settings. */
@Timeout(300)
class ReloadTest {
  @TempDir private Path dir;

  private PhialNode node;

  private void write(String text) throws IOException {
    Files.writeString(dir.resolve("phial.yaml"), text);
  }

  private void start() throws Exception {
    Map<String, String> flags =
        new HashMap<>(
            Map.of(
                "node.id",
                "n1",
                "node.data-dir",
                dir.resolve("data").toString(),
                "expect.within",
                "2s"));
    List.of("tcp.port", "udp.port", "http.port").forEach(port -> flags.put(port, "0"));
    flags.put("gossip.port", Integer.toString(NodeFixture.freePort()));
    var source = new SettingsSource(dir.resolve("phial.yaml"), Map.of(), flags);
    node = new PhialNode(source.latest().config(), "test");
    node.follow(source);
    NodeFixture.await(node.start());
  }

  @AfterEach
  void stop() throws Exception {
    NodeFixture.await(node.stop());
  }

  private List<String> expected() throws Exception {
    return json(node, "/v1/expectations").findValuesAsText("id");
  }

  private String problems() throws Exception {
    return json(node, "/v1/nodes").path("problems").toString();
  }

  @Test
  void shouldFollowTheFileButNotAWrongOne() throws Exception {
    try (var chat = new Chat()) {
      write("expect.ids: [billing]");
      start();
      until("an alert", () -> RecoveryFixture.alerts(node).containsKey("billing"));

      write("expect.ids: [billing, 'web min=x']");
      until("a problem", () -> problems().contains("the settings cannot be reloaded"));
      assertThat(expected()).containsExactly("billing");

      write(
          "expect.ids: [billing, backup interval=1h]\nalerts.remind: 1h\nalerts.receivers: "
              + chat.receiver("ops"));
      until("the new receiver to hear", () -> chat.heard().contains("ALERT: billing"));
      assertThat(chat.heard()).contains("/#/clients/billing");
      assertThat(expected()).containsExactly("backup", "billing");
      assertThat(problems())
          .isEqualTo("[\"these changed settings need a restart: alerts.remind\"]");

      write("expect.ids: []");
      untilVerdict(node, "backup", "LEFT");
      until("no alert", () -> RecoveryFixture.alerts(node).isEmpty());
      assertThat(problems()).isEqualTo("[]");
    }
  }

  @Test
  void shouldRetireWhatWasRemovedWhileTheNodeWasDown() throws Exception {
    try (ServerSocket target = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress())) {
      write(
          "expect.ids: [backup interval=1h]\nprobe.targets: db tcp://127.0.0.1:"
              + target.getLocalPort()
              + " interval=1s");
      start();
      untilVerdict(node, "db", "ALIVE");
      // A node that has just stalled registers no job, and would then have none to retire.
      untilVerdict(node, "backup", "UNKNOWN");
      stop();

      write("");
      start();

      untilVerdict(node, "db", "LEFT");
      untilVerdict(node, "backup", "LEFT");
      assertThat(NodeFixture.told(node, "db")).noneMatch(change -> change.endsWith("DEAD"));
    }
  }

  @Test
  void shouldNotAlertAboutMembersThatDiedWhileTheirGroupHadAMinimum() throws Exception {
    write("expect.ids: [web min=1]");
    start();
    RecoveryFixture.call(node, "PUT", "/v1/clients/web/0/beat?interval=1h");
    RecoveryFixture.call(node, "PUT", "/v1/clients/web/1/beat?interval=100ms");
    untilVerdict(node, "web/1", "DEAD");

    write("expect.ids: []");
    until("no minimum", () -> expected().isEmpty());
    RecoveryFixture.call(node, "DELETE", "/v1/clients/web/0/beat?failure=later");

    until("an alert", () -> RecoveryFixture.alerts(node).containsKey("web/0"));
    assertThat(RecoveryFixture.alerts(node)).containsOnlyKeys("web/0");
  }

  @Test
  void shouldAdoptAJobWithItsUrlAndFollowAReplacedSecret() throws Exception {
    write("");
    start();
    String ping = RecoveryFixture.declareJob(node, "backup");
    Path secret = Files.writeString(dir.resolve("secret"), "a".repeat(22));

    write(
        "expectations: [{id: backup, interval: 2h}, {id: sync, interval: 1h, secret-file: "
            + secret
            + "}]");
    until(
        "the first secret",
        () -> RecoveryFixture.status(node, "POST", "/ping/" + "a".repeat(22)) == 200);
    assertThat(RecoveryFixture.status(node, "POST", ping)).isEqualTo(200);
    assertThat(json(node, "/v1/history?kind=change").findValuesAsText("author"))
        .contains("the settings of node n1");

    Files.writeString(secret, "b".repeat(23));
    until(
        "the second secret",
        () -> RecoveryFixture.status(node, "POST", "/ping/" + "b".repeat(23)) == 200);
    assertThat(RecoveryFixture.status(node, "POST", "/ping/" + "a".repeat(22))).isEqualTo(404);

    write("");
    until("no expectation", () -> expected().isEmpty());
  }
}
