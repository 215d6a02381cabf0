package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.metric;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.node.cli.CommandLineFixture;
import io.phial.node.kubernetes.InstallationCheck;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What two nodes show to the users of the chart. The first one decides on ejections. */
@Timeout(120)
class KubernetesSightTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final List<PhialNode> NODES = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    NODES.addAll(NodeFixture.two(Map.of("node.machine", "m1")));
    for (PhialNode node : NODES) {
      until("whole answers", () -> !json(node, "/v1/summary").path("partial").asBoolean(true));
    }
  }

  @AfterAll
  static void stop() throws Exception {
    for (PhialNode node : NODES) {
      await(node.stop());
    }
  }

  private static Phial connect(String id) throws Exception {
    Phial client =
        NodeFixture.connectWithGrace(id, Transport.TCP, Duration.ofSeconds(1), NODES.getFirst());
    NodeFixture.untilLast(NODES.getFirst(), id, "ALIVE");
    return client;
  }

  private static String phial(String arguments) {
    var command = new CommandLineFixture();
    var environment = Map.of("PHIAL_NODE", NODES.getLast().info().http().toString());
    assertThat(command.run(environment, arguments.split(" ", -1))).as(command.errors()).isZero();
    return command.output().replaceAll("\\s+", " ");
  }

  /** Asks as a sidecar does, until the node that does not decide shows this state. */
  private static void ask(String id, String state, String shown) throws Exception {
    PhialNode node = NODES.getLast();
    String path = id.replace("/", "%2F");
    URI uri =
        URI.create("http://" + node.info().http() + "/v1/ejections/" + path + "?state=" + state);
    var request = HttpRequest.newBuilder(uri).PUT(HttpRequest.BodyPublishers.noBody()).build();
    until(
        id + " " + shown,
        () ->
            HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200
                && json(node, "/v1/clients/" + path).at("/ejection/state").asText().equals(shown));
  }

  private static List<String> history(String id) throws Exception {
    return json(NODES.getLast(), "/v1/history?kind=ejection&subject=" + id)
        .findValuesAsText("state")
        .reversed();
  }

  @Test
  void shouldShowEjectionsAtEveryNode() throws Exception {
    try (var _ = connect("shop/web/a");
        var _ = connect("shop/web/b");
        var _ = connect("shop/web/c")) {
      ask("shop/web/a", "dead", "ejected");
      ask("shop/web/a", "dead", "ejected");
      ask("shop/web/b", "dead", "refused");
      assertThat(phial("clients shop/web")).contains("shop/web/a ALIVE ejected");
      assertThat(phial("clients shop/web/b")).contains("ejection refused: at most half");
      assertThat(phial("explain shop/web/a")).contains("out of its Service since");
      assertThat(metric(NODES.getLast(), "phial_ejection_pods{state=\"ejected\"}")).isOne();

      ask("shop/web/a", "well", "");
      until("both ends", () -> history("shop/web/b").equals(List.of("refused", "ended")));
      assertThat(history("shop/web/a")).containsExactly("ejected", "ended");
      assertThat(phial("history shop/web --kind ejection")).contains("has stopped asking");
      assertThat(metric(NODES.getFirst(), "phial_ejection_changes_total{state=\"ejected\"}"))
          .isOne();
    }
  }

  @Test
  void shouldShowAPodThatIsKept() throws Exception {
    try (var _ = connect("shop/single/a")) {
      ask("shop/single/a", "dead", "kept");
      assertThat(phial("explain shop/single/a")).contains("because no pod of its group is well");
    }
  }

  @Test
  void shouldNameTheMachineThatTheNodesShare() throws Exception {
    until("the problem", () -> phial("members").contains("2 of 2 nodes share the machine m1"));
  }

  /** Runs the program of {@code helm test}, and returns its last line. */
  private static String check(int replicas, int seconds, boolean passes) throws Exception {
    var node = NODES.getLast().info();
    var plan =
        JsonObject.of("nodes", node.tcp() + ":" + node.http().port(), "id", "phial/helm-test/pod")
            .put("replicas", replicas)
            .put("seconds", seconds)
            .put("hasAccess", true)
            .put("hasController", true);
    List<String> lines = new ArrayList<>();
    assertThat(new InstallationCheck(plan.encode(), lines::add).run())
        .as("%s", lines)
        .isEqualTo(passes);
    return lines.getLast();
  }

  @Test
  void shouldPassTheChartsTestOnlyWithAMajorityAndAController() throws Exception {
    assertThat(check(5, 0, false)).startsWith("FAILED: no majority");
    try (Phial controller = connect("_kubernetes/controller")) {
      assertThat(check(3, 45, true)).isEqualTo("ok: the controller is ALIVE");
      controller.gone("cannot list pods");
    }
    assertThat(check(2, 3, false)).startsWith("FAILED: ");
    NodeFixture.untilLast(NODES.getFirst(), "phial/helm-test/pod", "LEFT");
    assertThat(NodeFixture.told(NODES.getFirst(), "phial/helm-test/pod").toString())
        .doesNotContain("DEAD");
  }
}
