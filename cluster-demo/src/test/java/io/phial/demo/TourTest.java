package io.phial.demo;

import static io.phial.demo.VerdictEvent.NODE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the tour's checks against idle processes, prepared verdicts and fake APIs. */
@Timeout(120)
class TourTest {
  private static final long SOON = System.currentTimeMillis() + 3_600_000;

  @AutoClose private final DemoCluster cluster = new DemoCluster(ClusterSpec.defaults());
  private final List<FakeApi> apis = new ArrayList<>();
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final Narrator narrator = new Narrator(new PrintStream(out, true, UTF_8), false);
  private final Tour tour = new Tour(cluster, narrator, Duration.ZERO);

  @BeforeEach
  void startIdleNodes() throws Exception {
    cluster.open();
    for (DemoNode node : cluster.nodes()) {
      node.member.start(List.of("sleep", "600"));
      apis.add(new FakeApi(node.ports().http()));
    }
    apis.forEach(api -> api.clients("", 0, 2, false));
  }

  @AfterEach
  void stopApis() {
    apis.forEach(FakeApi::close);
  }

  private void say(String observer, String id, String verdict, long atMillis) {
    var event = new VerdictEvent(atMillis, NODE, id, "ALIVE", verdict, "why", observer);
    cluster.verdicts().add(ObservedVerdict.now(observer, event));
  }

  /** Runs this step and an empty one. Returns all output. */
  private String play(boolean passes, Tour.Body body) throws InterruptedException {
    tour.run("first", "do it", body);
    tour.run("second", "do nothing", step -> {});
    assertThat(tour.summarize()).as(() -> out.toString(UTF_8)).isEqualTo(passes);
    return out.toString(UTF_8).replace('"', '\'');
  }

  @Test
  void shouldReportEachSurvivorAndTheSlowest() throws Exception {
    say("n1", "n3", "LEFT", 1_507);
    say("n2", "n3", "LEFT", 1_500);

    assertThat(play(true, step -> step.awaitVerdict(Tour.SURVIVORS, "n3", "LEFT", 1_000)))
        .contains("first: do it", "  n2: leftMs=500 leftReason=why")
        .contains(
            "{'ok':true,'falseDead':0,'clientsLost':0,'steps':[{'step':'first','ok':true,'leftMs':507");
  }

  @Test
  void shouldFailWhenASurvivorSaidItOnlyBeforeTheFault() throws Exception {
    cluster.health().ill(NODE, "n3", 0);
    say("n1", "n3", "DEAD", SOON);
    say("n2", "n3", "DEAD", 1);

    assertThat(play(false, step -> tour.breakNode(step, cluster.node("n3"), false)))
        .contains("FAILED: n2 did not see n3 DEAD within 0 s", "'notReached':['second']")
        .doesNotContain("n1 did not");
  }

  @Test
  void shouldFailWhenTheHealthyAreDeclaredDead() throws Exception {
    assertThat(play(false, step -> say("n1", "n2", "DEAD", SOON)))
        .contains("FAILED: 1 false DEAD verdicts: n1 at", "'falseDead':1");
  }

  @Test
  void shouldFailWhenANodeDoesNotListAClient() throws Exception {
    apis.get(1).clients("", 0, 1, false);

    assertThat(play(false, step -> assertThat(step.awaitAlive(List.of("c0", "c1"), 0)).isOne()))
        .contains("1 clients not ALIVE on all nodes: c1=not listed on n2");
  }

  @Test
  void shouldFailWhenTheResumedNodeKeepsItsIncarnation() throws Exception {
    List.of("n1", "n2").forEach(observer -> say(observer, "n3", "ALIVE", SOON));
    apis.forEach(api -> api.put("/v1/nodes", "{'nodes':[{'id':'n3','state':'ALIVE'}]}"));

    assertThat(play(false, step -> tour.resumeNode(step, cluster.node("n3"))))
        .contains("expected n3 ALIVE with a new incarnation on n1");
  }

  @Test
  void shouldFailWhenALeavingNodeDoesNotEnd() throws Exception {
    cluster.node("n3").process().end(Duration.ZERO);

    assertThat(play(false, step -> tour.leaveNode(step, cluster.node("n3"))))
        .contains("n3 did not end by itself; exit code 137");
  }
}
