package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.common.Nanos;
import io.phial.core.health.Health;
import io.phial.core.report.Caller;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.ProbeResult;
import io.phial.protocol.ProbeResult.Outcome;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CrashLoopsTest {
  private static final String ID = "pump";

  private final ShardsFixture node = new ShardsFixture("n1", new RecordingViewStore());

  @BeforeEach
  void start() {
    node.adopt(ShardsFixture.view("n1"));
  }

  private static ClientSpec run(long incarnation) {
    return new ClientSpec(ID, 0, incarnation, Transport.UDP, Nanos.SECOND, false);
  }

  private void beat(ClientSpec spec) {
    node.report(new Report.DeclaredBeat(spec, Caller.UNKNOWN, "http", new byte[0], 0));
    node.pass(Duration.ofMillis(300));
  }

  private List<String> restarting() {
    node.pass(Duration.ofMillis(1_100));
    return node.shards.restarting();
  }

  @Test
  void shouldShowAClientThatIsBackBeforeItsDeadlineUntilItIsSteady() {
    List.of(1, 2, 3).forEach(incarnation -> beat(run(incarnation)));
    assertThat(restarting()).isEmpty();

    beat(run(4));

    assertThat(restarting()).containsExactly(ID);
    assertThat(node.events(ID)).containsExactly("UNKNOWN ALIVE");
    assertThat(node.shards.ofId(ID).health().describeCrashLoop(ID))
        .isEqualTo("keeps restarting: ended 3 times without a graceful shutdown");
    node.pass(Duration.ofMinutes(9));
    beat(run(4));
    assertThat(restarting()).containsExactly(ID);
    node.pass(Duration.ofMinutes(1));
    assertThat(restarting()).isEmpty();
  }

  @Test
  void shouldNotCountRunsThatEndInOrder() {
    for (int i = 1; i < 6; i++) {
      beat(run(i));
      node.report(new Report.Quiet(new Sender.Named(ID), 100));
      node.pass(Duration.ofMillis(300));
    }
    assertThat(restarting()).isEmpty();
    for (int i = 6; i < 9; i++) {
      beat(run(i));
    }
    assertThat(restarting()).as("after two crashes").isEmpty();
    beat(run(9));
    assertThat(restarting()).containsExactly(ID);

    node.report(new Report.Goodbye(new Sender.Named(ID), ""));

    assertThat(restarting()).isEmpty();
  }

  @Test
  void shouldNotCountTheRunsOfAJob() {
    long minute = 60 * Nanos.SECOND;
    for (int i = 1; i < 6; i++) {
      ClientSpec job = run(i).withSchedule(new Schedule("", "", minute, 0, 0));
      node.report(new Report.Run(job, Caller.UNKNOWN, Report.Run.Step.START, 0, new byte[0]));
    }

    assertThat(restarting()).isEmpty();
  }

  @Test
  void shouldNotCountTwoSendersThatTakeTurns() {
    for (int i = 0; i < 10; i++) {
      node.register(run(1 + i % 2));
      node.pass(Duration.ofMillis(300));
    }

    assertThat(restarting()).isEmpty();
  }

  @Test
  void shouldCountLostConnectionsOnlyWithoutAnIncarnation() {
    for (int i = 0; i < 3; i++) {
      for (int incarnation : List.of(0, 7)) {
        var spec =
            new ClientSpec("c" + incarnation, 0, incarnation, Transport.TCP, Nanos.SECOND, false);
        node.report(new Report.Closed(node.connect(spec, "a:1").from(), Report.Closed.Cause.LOST));
        node.pass(Duration.ofMillis(300));
      }
    }

    assertThat(restarting()).containsExactly("c0");
    assertThat(node.shards.ofId("c0").health().describeCrashLoop("c0"))
        .isEqualTo("keeps restarting or reconnecting: lost its connection 3 times");
  }

  @Test
  void shouldKnowThatADeadProgramIsStillThereOnlyWhileItsAgentReports() {
    beat(run(1));
    for (int i = 0; i < 5; i++) {
      var check = new FailedCheck(FailedCheck.State.SILENT, 0, "no answer");
      node.report(new Report.ProbeFailed(run(1), Caller.UNKNOWN, check));
      node.pass(Duration.ofSeconds(10));
    }
    assertThat(health()).isEqualTo(Health.CHECKS_FAIL);
    node.pass(Duration.ofSeconds(30));
    assertThat(health()).isEqualTo(Health.DEAD);
  }

  private Health health() {
    ShardLoop loop = node.shards.ofId(ID);
    return loop.health().of(loop.shard().rowOf(ID), ID, node.nowNanos);
  }

  @Test
  void shouldCountAClosedPortOnceForEachRun() {
    for (int i = 0; i < 3; i++) {
      assertThat(restarting()).isEmpty();
      for (Outcome outcome : List.of(Outcome.NO_ANSWER, Outcome.PORT_CLOSED)) {
        node.report(new Report.Probed(run(0), ProbeResult.PASSED, 4, 0));
        for (int probe = 0; probe < 5; probe++) {
          node.report(new Report.Probed(run(0), new ProbeResult(outcome, "failed"), 4, 0));
        }
      }
    }

    assertThat(restarting()).containsExactly(ID);
  }
}
