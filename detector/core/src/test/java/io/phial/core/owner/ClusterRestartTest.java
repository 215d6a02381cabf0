package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.core.owner.ClusterFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.report.Caller;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.protocol.FailedCheck;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the minute in which clients may look for a restarted cluster. */
class ClusterRestartTest {
  private final ClusterFixture f = new ClusterFixture();

  @BeforeEach
  void restart() {
    ClientRecord saved =
        new ClientRecord(tcp(1), "n1", ALIVE, f.n1.epochMillisAt(f.now) - 20_000, new byte[0]);
    f.receive(saved, 20_000);
    f.n1.owner.shard().blind().onClusterRestart(0, f.now);
  }

  private void assertDeadAfter(int seconds) {
    f.pass(seconds * 1_000L - 200);
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    f.pass(300);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  private void down(FailedCheck.State state) {
    f.n3.request(new Report.ProbeFailed(tcp(1), Caller.UNKNOWN, new FailedCheck(state, 0, "404")));
  }

  @Test
  void shouldWaitAMinute() {
    assertDeadAfter(60);
  }

  @Test
  void shouldDateABeatFromTheFutureByTheLogicalClock() {
    long beatNanos = f.now - 15 * SECOND;
    long aheadMillis = f.n1.epochMillisAt(beatNanos) + 3_600_000;
    f.receive(new ClientRecord(tcp(1), "n1", ALIVE, aheadMillis, new byte[0]), 15_000);

    assertDeadAfter(60);
    assertThat(f.lastEvent().change().onset().knownUntilNanos() - beatNanos)
        .isBetween(0L, 2 * SECOND);
  }

  /** The state keeps the time of a silence that was announced while the clocks were wrong. */
  @Test
  void shouldNotDateABeatByAnEarlierReportFromTheFuture() {
    long seenMillis = f.n1.epochMillisAt(f.now - SECOND);
    var record = new ClientRecord(tcp(1), "n1", ALIVE, seenMillis, new byte[0]);
    f.receive(record.with(ALIVE, null, seenMillis + 3_600_000), 1_000);

    assertThat(f.n1.snapshot().silenceNanos()).isLessThan(2 * SECOND);
  }

  @Test
  void shouldNotRefuseAFailureBecauseOfAnEarlierReportFromTheFuture() {
    long seenMillis = f.n1.epochMillisAt(f.now - 5 * SECOND);
    var record = new ClientRecord(udp(1), "n1", ALIVE, seenMillis, new byte[0]);
    f.receive(record.with(ALIVE, null, seenMillis + 3_600_000), 5_000);

    f.n3.request(new Report.Failure(new Sender.Named(ID), "out of memory"), SECOND / 4);

    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  /** The new process has connected while the node started, so its opening has waited for 3 s. */
  @ParameterizedTest
  @CsvSource({"DEAD, 3600000", "DEAD, 14000", "LEFT, 3600000"})
  void shouldTakeAnOpeningThatFollowsAnEndFromTheFuture(Verdict end, long aheadMillis) {
    long seenMillis = f.n1.epochMillisAt(f.now - 15 * SECOND) + aheadMillis;
    boolean isDead = end == DEAD;
    long endMillis = seenMillis + (isDead ? 8_000 : 0);
    var last = new LastVerdict(endMillis, end, isDead ? Evidence.SILENCE : Evidence.GOODBYE, "");
    var record = new ClientRecord(tcp(1), "n1", end, seenMillis, new byte[0]);
    f.receive(record.with(end, last, isDead ? 0 : endMillis), 15_000);

    f.n3.connect(tcp(2), 3 * SECOND);

    assertThat(f.verdict()).isEqualTo(ALIVE);
  }

  @Test
  void shouldWaitOnlyForTheRestOfTheMinuteAtTheNextOwner() {
    f.pass(20_000);
    f.n2.owner.shard().blind().onClusterRestart(20 * SECOND, f.now);
    f.kill(f.n1);
    assertDeadAfter(40);
  }

  @Test
  void shouldNotSlowALaterTakeover() {
    f.n2.owner.shard().blind().onClusterRestart(61 * SECOND, f.now);
    f.kill(f.n1);
    f.assertDeadAfterBlind(3_000);
  }

  @Test
  void shouldJudgeAsUsualOnceTheClientHasReturned() {
    f.everySecond(5, f.n3.connect(tcp(1))::beat);
    f.pass(20_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldGoOnWaitingForAClientThatLeavesAfterAnUnansweredBeat() {
    ClusterFixture.Connection first = f.n3.connect(tcp(1));
    first.beat();
    f.pass(1_500);
    first.close();
    f.pass(20_000);
    f.everySecond(5, f.n2.connect(tcp(1))::beat);
    assertThat(f.verdicts()).doesNotContain(DEAD);
  }

  @Test
  void shouldTakeAReportedFailureAtOnce() {
    down(FailedCheck.State.FAILED);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldStartTheUsualGraceAtTheFirstFailedCheck() {
    f.pass(20_000);
    f.everySecond(3, () -> down(FailedCheck.State.SILENT));
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    f.everySecond(15, () -> down(FailedCheck.State.SILENT));
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldWaitForAnExpectedClientWithoutARecord() {
    String id = ClusterFixture.id(1);
    Runnable expect = () -> f.n1.owner.expect(Set.of(id), Map.of(), SECOND, f.now);
    f.everySecond(58, expect);
    assertThat(f.n1.verdict(id)).isNull();
    f.everySecond(5, expect);
    assertThat(f.n1.verdict(id)).isEqualTo(DEAD);
  }
}
