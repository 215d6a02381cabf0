package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.phial.Verdict;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.record.ClientRecord;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.shard.Shard;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ExpectedClientsTest {
  private final ClusterFixture f = new ClusterFixture();

  private void expectFor(int seconds, ClusterFixture.Node... nodes) {
    f.everySecond(
        seconds,
        () ->
            List.of(nodes)
                .forEach(node -> node.owner.expect(Set.of(ID), Map.of(), 5 * SECOND, f.now)));
  }

  @Test
  void shouldDeclareAClientDeadOnceAndOnlyAtItsOwner() {
    expectFor(5, f.n1, f.n2, f.n3);
    assertThat(f.verdicts()).isEmpty();
    expectFor(10, f.n1, f.n2, f.n3);
    assertThat(f.verdicts()).containsExactly(DEAD);
    assertThat(f.lastEvent().judge()).isEqualTo("n1");
    assertThat(f.lastEvent().isPartial()).isFalse();
  }

  @Test
  void shouldSaySoWhenABrokerThatComesAndGoesProlongsTheWait() {
    Shard shard = f.n1.owner.shard();
    shard.broker().enable(f.now);
    // Each new connection gives the devices 12 s, so the blind time is nearly all of the time.
    for (int quarter = 0; quarter < 4 * 55; quarter++) {
      shard.broker().onConnected(1 + quarter / (4 * 12 + 3), f.now, f.now);
      f.n1.owner.expect(Set.of(ID), Map.of(), 5 * SECOND, f.now);
      f.pass(250);
    }
    assertThat(f.verdicts()).isEmpty();
    assertThat(shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .contains(tuple(BlindCause.BROKER_AWAY, 1, false));
    assertThat(shard.blindness(f.now))
        .flatMap(ProlongedBlindness::overdue)
        .map(ProlongedBlindness.Overdue::id)
        .containsExactly(ID);
  }

  @Test
  void shouldNameAnOverdueClientButWaitForItWhenItsOwnerWasDownMeanwhile() {
    f.downSinceExpectedNanos = 60 * SECOND;
    Shard shard = f.n1.owner.shard();
    expectFor(4, f.n1);
    assertThat(f.verdicts()).isEmpty();
    assertThat(shard.blindness(f.now))
        .flatMap(ProlongedBlindness::overdue)
        .map(ProlongedBlindness.Overdue::id)
        .containsExactly(ID);
    expectFor(4, f.n1);
    assertThat(f.verdicts()).containsExactly(DEAD);
    assertThat(shard.blindness(f.now)).isEmpty();
  }

  @Test
  void shouldKeepTheVerdictAndItsReasonAcrossATakeover() {
    expectFor(8, f.n1, f.n2);
    f.kill(f.n1);
    expectFor(8, f.n2);
    Shard shard = f.n2.owner.shard();
    assertThat(shard.snapshot(shard.rowOf(ID), f.now).reason())
        .isEqualTo("is expected, but no heartbeat has arrived");
    assertThat(f.verdicts()).containsExactly(DEAD);
  }

  @Test
  void shouldAccuseNobodyWhileImpaired() {
    f.n1.owner.impaired(true, f.now);
    expectFor(10, f.n1);
    assertThat(f.verdicts()).isEmpty();
  }

  @Test
  void shouldKeepAClientListedOnlyWhileItIsExpected() {
    expectFor(700, f.n1);
    assertThat(f.verdicts()).containsExactly(DEAD);
    f.n1.owner.expect(Set.of(), Map.of(), SECOND, f.now);
    f.pass(61_000);
    assertThat(f.verdict()).isNull();
  }

  @Test
  void shouldBelieveTheFactAboutAJobThatANodeBringsLate() {
    expectFor(8, f.n1);
    long beforeMillis = f.n1.epochMillisAt(f.now) - 9_000;
    var job = ClusterFixture.job(ClusterFixture.udp(1));
    f.receive(new ClientRecord(job, "n3", ALIVE, beforeMillis, new byte[0]));
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(f.verdicts()).as("the node's EventService corrects that").containsExactly(DEAD);
  }

  @Test
  void shouldPublishTheFailureOfAClientThatNeverCame() {
    expectFor(8, f.n1);
    f.n3.request(new Report.Failure(new Sender.Named(ID), "no database"));
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.lastEvent().change().reason()).isEqualTo("reported a failure: no database");
  }

  @Test
  void shouldRetireAClientOnlyWhileItIsDead() {
    Report retire = Report.Goodbye.retire(ID);
    expectFor(8, f.n1);
    f.n3.request(ClusterFixture.http(ClusterFixture.udp(1)));
    assertThat(f.n3.request(retire)).containsExactly(Reply.Status.OUTDATED);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    f.pass(30_000);
    assertThat(f.n3.request(retire)).containsExactly(Reply.APPLIED);
    assertThat(f.verdict()).isEqualTo(Verdict.LEFT);
  }
}
