package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.Verdict.SUSPECT;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.tcp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.owner.ClusterFixture.Connection;
import io.phial.core.owner.ClusterFixture.Store;
import io.phial.core.report.Caller;
import io.phial.core.report.Report;
import io.phial.protocol.FailedCheck;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a client's clocks and events continue across moves, restarts and partitions. */
class ContinuityTest {
  private final ClusterFixture f = new ClusterFixture();

  @ParameterizedTest
  @EnumSource(names = {"DEAD", "LEFT"})
  void shouldKeepCountingRetentionAndSilence(Verdict end) {
    Connection client = f.n3.connect(tcp(1));
    var _ = end == LEFT ? client.goodbye() : client.fail();
    client.close();
    f.pass(200_000);
    f.adopt(f.drained());
    f.pass(200_000);
    f.kill(f.n2);
    f.pass(195_000);
    assertThat(f.verdict()).isEqualTo(end);
    assertThat(f.owner().snapshot().silenceNanos() / SECOND).isEqualTo(595);
    f.pass(10_000);
    assertThat(f.verdict()).isNull();
  }

  @Test
  void shouldHandOverADeadClientThatOnlyItsAgentKeepsListed() {
    failChecks(70);
    f.adopt(f.drained());
    failChecks(10);
    assertThat(f.verdicts()).containsExactly(DEAD);
  }

  private void failChecks(int times) {
    FailedCheck check = new FailedCheck(FailedCheck.State.FAILED, 0, "404");
    for (int i = 0; i < times; i++) {
      f.pass(10_000);
      f.n3.request(new Report.ProbeFailed(tcp(1), Caller.UNKNOWN, check));
    }
  }

  @Test
  void shouldContinueFromDeadAndIgnoreTheCloseOfTheOldConnection() {
    Connection old = f.n3.connect(tcp(1));
    f.pass(100_000);
    f.store = Store.SLOW;
    f.kill(f.n1);
    Connection young = f.n2.connect(tcp(1));
    f.store = Store.UP;
    f.everySecond(2, young::beat);
    old.beat();
    old.close();
    f.everySecond(5, young::beat);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD, ALIVE);
    assertThat(f.lastEvent().change().from()).isEqualTo(DEAD);
    f.pass(20_000);
    assertThat(f.verdict()).as("the long silence has taught nothing").isEqualTo(DEAD);
  }

  @Test
  void shouldPublishNothingWhenTheNodeOfAHealthyClientRestarts() {
    Connection first = f.n1.connect(tcp(1));
    first.close(Report.Closed.Cause.RELEASED);
    f.adopt(f.drained());
    Connection second = f.n3.connect(tcp(1));
    f.kill(f.n1);
    f.everySecond(5, second::beat);
    f.start("n1");
    f.gossip();
    f.adopt(f.next("n1", "n2", "n3"));
    f.everySecond(5, second::beat);
    f.kill(f.n2);
    f.everySecond(20, second::beat);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }
}
