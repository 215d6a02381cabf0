package io.phial.chaos.scenario;

import static io.phial.harness.Event.Kind.DEAD;
import static io.phial.harness.Event.Kind.SUSPECT;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Event;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class PlaybackTest {
  /** Plays one fault of m1 from 10 s to 20 s, with verdicts such as "12 m2 m1 DEAD". */
  private static Playback play(String fault, String... verdicts) throws Exception {
    Scenario scenario = ScenarioFileTest.with("{at: 10, for: 10, members: [m1], " + fault + "}");
    Playback playback = new Playback(scenario, new Puppet(new ArrayDeque<>(List.of(verdicts))));
    playback.start();
    playback.play();
    return playback;
  }

  @Test
  void shouldTimeTheSlowestObserver() throws Exception {
    Playback run =
        play(
            "fault: freeze",
            "11 m2 m1 SUSPECT",
            "13 m3 m1 DEAD",
            "22 m2 m1 ALIVE",
            "24 m3 m1 ALIVE");
    assertThat(run.detectionTime(0, SUSPECT)).isEqualTo(3);
    assertThat(run.detectionTime(0, DEAD)).isInfinite();
    assertThat(run.recoveryTime()).isEqualTo(4);
    assertThat(run.wrongAboutNodes(SUSPECT) + run.wrongAboutNodes(DEAD)).isZero();
  }

  @Test
  void shouldCountAnEarlierSuspicionOnlyIfItLasts() throws Exception {
    Playback held = play("fault: freeze", "5 m2 m1 SUSPECT", "5 m3 m1 SUSPECT", "22 m3 m1 ALIVE");
    assertThat(held.detectionTime(0, SUSPECT)).isZero();
    Playback ended = play("fault: freeze", "5 m2 m1 SUSPECT", "5 m3 m1 SUSPECT", "11 m3 m1 ALIVE");
    assertThat(ended.detectionTime(0, SUSPECT)).isInfinite();
  }

  @Test
  void shouldCountWhatNoFaultExplains() throws Exception {
    Playback run =
        play(
            "fault: partition",
            "5 m2 m1 SUSPECT",
            "12 m1 m2 SUSPECT",
            "15 m1 m2 DEAD",
            "16 m3 m1 DEAD",
            "50 m2 m1 DEAD");
    assertThat(run.wrongAboutNodes(SUSPECT)).isOne();
    assertThat(run.wrongAboutNodes(DEAD)).isEqualTo(2);
    assertThat(run.recoveryTime()).isInfinite();
  }

  @Test
  void shouldExcuseAPartialDeathOnlyWhileLinksAreCut() throws Exception {
    String[] verdicts = {"15 m1 c-1 PARTIAL", "15 m1 c-2 DEAD", "50 m1 c-3 PARTIAL"};
    assertThat(play("fault: partition", verdicts).wrongAboutClients(DEAD)).isEqualTo(2);
    assertThat(play("fault: freeze", verdicts).wrongAboutClients(DEAD)).isEqualTo(3);
  }

  @Test
  void shouldExcuseNothingWhileOneLinkWorks() throws Exception {
    Playback run = play("fault: block, others: [m2]", "12 m2 m1 SUSPECT", "15 m2 m1 DEAD");
    assertThat(run.wrongAboutNodes(SUSPECT)).isOne();
    assertThat(run.wrongAboutNodes(DEAD)).isOne();
  }

  @Test
  void shouldNotExcuseADeathByAMildFault() throws Exception {
    for (String fault : List.of("throttle, amount: 1", "freeze, survives: true")) {
      Playback run = play("fault: " + fault, "11 m2 m1 SUSPECT", "12 m2 m1 DEAD");
      assertThat(run.wrongAboutNodes(SUSPECT)).isZero();
      assertThat(run.wrongAboutNodes(DEAD)).isOne();
    }
  }

  @Test
  void shouldJudgeOverlappingFaults() throws Exception {
    String then = "fault: freeze}, {for: 5, fault: kill, ";
    Playback late = play(then + "at: 18, members: [m3]", "11 m2 m1 DEAD");
    assertThat(late.detectionTime(0, DEAD)).as("m3 was blind until it stopped").isEqualTo(8);
    Playback next = play(then + "at: 21, members: [m1]", "22 m2 m1 DEAD", "22 m3 m1 DEAD");
    assertThat(next.detectionTime(0, DEAD)).as("the verdicts belong to the kill").isInfinite();
    String cut = "fault: block, others: [m2]}, {at: 10, for: 9, fault: kill, members: [m3]";
    assertThat(play(cut, "15 m2 m1 DEAD").wrongAboutNodes(DEAD)).isZero();
  }

  @Test
  void shouldChargeAWrongDeathToTheFaultBeforeIt() throws Exception {
    String two =
        "fault: loss, amount: 0.3}, {at: 30, for: 5, fault: throttle, amount: 1, members: [m3]";
    Playback run = play(two, "25 m2 m1 DEAD", "31 m1 m3 DEAD", "32 m2 m3 DEAD");

    assertThat(run.wrongDeathsAfter(0)).isOne();
    assertThat(run.wrongDeathsAfter(1)).isEqualTo(2);
  }

  @Test
  void shouldExpectARestartedNodeToReportAgain() throws Exception {
    assertThat(play("fault: kill", "25 m1 m2 ALIVE").recoveryTime()).isInfinite();
  }

  @Test
  void shouldNameTheBestDetector() {
    String table =
        CompareCommand.table(
            Map.of("slow", Map.of("time", Double.POSITIVE_INFINITY), "fast", Map.of("time", 1.0)));
    assertThat(table).contains("never", "1.00").endsWith(" fast\n");
    assertThat(CompareCommand.table(Map.of("only", Map.of("time", 1.0)))).endsWith("1.00\n");
  }

  private static final class Puppet implements Backend {
    private final Queue<String> script;
    private Consumer<String[]> report = words -> {};
    private double now;

    Puppet(Queue<String> script) {
      this.script = script;
    }

    @Override
    public void start(Playback log) {
      report =
          words -> {
            if (words[3].equals("PARTIAL")) {
              log.addPartialDeath(words[1], words[2]);
            } else {
              log.add(words[1], words[2], Event.Kind.valueOf(words[3]));
            }
          };
      List<String> nodes = Scenario.nodeNames(3);
      nodes.forEach(a -> nodes.forEach(b -> log.add(a, b, Event.Kind.ALIVE)));
    }

    @Override
    public double now() {
      return now;
    }

    @Override
    public void runUntil(double time) {
      while (!script.isEmpty() && Double.parseDouble(script.peek().split(" ", 2)[0]) <= time) {
        String[] words = script.remove().split(" ", -1);
        now = Double.parseDouble(words[0]);
        report.accept(words);
      }
      now = time;
    }

    @Override
    public void inject(Scenario.Step step) {}

    @Override
    public long aliveClients(Scenario.Clients group) {
      return 0;
    }
  }
}
