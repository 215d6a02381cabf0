package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.core.owner.ClusterFixture.goodbye;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.protocol.FailedCheck.State.CANCELLED;
import static io.phial.protocol.FailedCheck.State.FAILED;
import static io.phial.protocol.FailedCheck.State.SILENT;
import static io.phial.protocol.FailedCheck.State.STARTING;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.health.Health;
import io.phial.core.health.HealthEvaluator;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.shard.Shard;
import io.phial.protocol.CheckResults;
import io.phial.protocol.FailedCheck;
import org.junit.jupiter.api.Test;

/** Tests what an agent's failed checks do to a client. */
class FailedChecksTest {
  private final ClusterFixture f = new ClusterFixture();

  private void down(long incarnation, FailedCheck.State state) {
    FailedCheck check = new FailedCheck(state, state == STARTING ? 60_000 : 0, "404");
    assertThat(f.n3.request(new Report.ProbeFailed(tcp(incarnation), Caller.UNKNOWN, check)))
        .containsExactly(Reply.APPLIED);
  }

  private static Health healthIn(Shard shard) {
    var health = new HealthEvaluator(shard, id -> null, id -> new byte[0], dropped -> {});
    return health.of(shard.rowOf(ClusterFixture.ID), ClusterFixture.ID, 0);
  }

  @Test
  void shouldIgnoreARecordingOfOldResults() {
    int session = f.n3.register(ClusterFixture.udp(1));
    var results = new CheckResults(64, 0x5555, 1_000, "503");
    f.n3.beat(session, 1);
    f.n3.beat(session, 2);

    f.n3.send(new Report.Checks(new Sender.Datagram(session, 0, 1), results));
    assertThat(healthIn(f.n1.owner.shard())).isNotEqualTo(Health.KEEPS_FAILING);
    f.n3.send(new Report.Checks(new Sender.Datagram(session, 0, 2), results));
    assertThat(healthIn(f.n1.owner.shard())).isEqualTo(Health.KEEPS_FAILING);
  }

  @Test
  void shouldBeUnknownUntilTheProgramAnswers() {
    down(1, STARTING);
    f.pass(59_000);
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    assertThat(f.n1.snapshot().reason()).isEqualTo("starting: 404");
    f.everySecond(10, f.n3.connect(tcp(2))::beat);
    down(1, FAILED);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldKeepTheFirstLimitWhenAgentsDieAndRestart() {
    down(1, STARTING);
    f.pass(50_000);
    down(2, STARTING);
    f.pass(25_000);
    assertThat(f.verdicts()).containsExactly(SUSPECT, DEAD);
    assertThat(f.lastEvent().change().reason()).isEqualTo("never came up: 404");
  }

  @Test
  void shouldKeepTheLimitAcrossATakeover() {
    down(1, STARTING);
    f.kill(f.n1);
    f.pass(55_000);
    down(1, STARTING);
    assertThat(f.n2.snapshot().reason()).isEqualTo("starting: 404");
    f.pass(30_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldStayDeadAndListedWhateverLaterAgentsReport() {
    down(1, FAILED);
    for (int minute = 0; minute < 12; minute++) {
      down(2 + minute, minute % 2 == 0 ? STARTING : CANCELLED);
      f.pass(60_000);
      assertThat(f.verdict()).isEqualTo(DEAD);
    }
    assertThat(f.verdicts()).containsExactly(DEAD);
  }

  @Test
  void shouldStayListedWhileTheClientRepeatsItsFailure() {
    f.n3.request(ClusterFixture.http(ClusterFixture.udp(1)));
    for (int minute = 0; minute < 12; minute++) {
      f.pass(60_000);
      assertThat(f.n3.request(new Report.Failure(new Sender.Named(ClusterFixture.ID), "blocked")))
          .containsExactly(Reply.APPLIED);
    }
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotCountAStartingProgramAsLiveAfterATakeoverAndANewAgent() {
    down(1, STARTING);
    f.kill(f.n1);
    f.pass(3_000);
    down(2, STARTING);
    Shard shard = f.n2.owner.shard();
    assertThat(healthIn(shard)).isEqualTo(Health.STARTING);
  }

  @Test
  void shouldJudgeASilentProgramThatTheClusterHasForgotten() {
    down(1, SILENT);
    f.pass(15_000);
    assertThat(f.lastEvent().change().reason()).isEqualTo("its agent's check fails: 404");
    f.n3.connect(tcp(1));
    assertThat(f.verdicts()).containsExactly(SUSPECT, DEAD, ALIVE);
  }

  @Test
  void shouldListALeftClientAgainOnlyForItsNextRun() {
    f.n3.connect(tcp(2));
    f.n3.request(goodbye());
    down(1, STARTING);
    down(2, SILENT);
    assertThat(f.verdict()).isEqualTo(LEFT);
    down(3, STARTING);
    down(4, CANCELLED);
    down(4, STARTING);
    down(5, FAILED);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT, UNKNOWN, LEFT, UNKNOWN, DEAD);
  }

  @Test
  void shouldRememberAcrossATakeoverThatAProgramNeverAnswered() {
    down(1, STARTING);
    f.kill(f.n1);
    f.pass(3_000);
    Shard shard = f.n2.owner.shard();
    assertThat(healthIn(shard)).isEqualTo(Health.STARTING);
    f.pass(90_000);
    assertThat(f.lastEvent().change().reason()).startsWith("never came up");
  }
}
