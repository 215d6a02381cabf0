package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Evidence;
import io.phial.core.registry.PastVerdict;
import io.phial.core.registry.Shard;
import io.phial.core.report.Report;
import io.phial.node.events.VerdictEvent;
import io.phial.node.store.RecordingStore;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class VerdictHistoriesTest {
  private static final String ID = "pump";
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture first = new ShardsFixture("n1", store);
  private final ShardsFixture second = new ShardsFixture("n2", store);
  private final View view = ShardsFixture.view("n1");

  @BeforeEach
  void start() {
    first.adopt(view);
  }

  private static List<PastVerdict> history(ShardsFixture node) {
    return node.shards.ofId(ID).histories().of(ID);
  }

  private void takeOver() {
    second.adopt(ShardsFixture.after(view, "n2"));
  }

  private static PastVerdict past(long at, Verdict verdict) {
    return new PastVerdict(
        at, verdict, verdict == Verdict.ALIVE ? Evidence.REGISTERED : Evidence.SILENCE, "why");
  }

  @Test
  void shouldKeepTheTimeAndCauseOfADeathAcrossATakeover() {
    first.report(new Report.Failure(first.connect(ShardsFixture.tcp(ID), "").from(), "signal 9"));
    first.pass(Duration.ofSeconds(3));
    takeOver();
    VerdictEvent death = first.events.get(1);
    assertThat(death.reason()).endsWith("signal 9");
    assertThat(history(second))
        .isEqualTo(history(first))
        .hasSize(2)
        .endsWith(
            new PastVerdict(
                death.atEpochMillis(), Verdict.DEAD, Evidence.REPORTED, death.reason()));
  }

  @Test
  void shouldNotPreferWhatANodeRemembersFromItsLastTimeAsOwner() {
    first.register(ShardsFixture.udp(ID));
    View away = ShardsFixture.after(view, "n2");
    first.adopt(away);
    second.adopt(away);
    second.pass(Duration.ofSeconds(30));
    first.adopt(ShardsFixture.after(away, "n1"));
    assertThat(history(first)).isEqualTo(history(second)).hasSize(3);
  }

  @Test
  void shouldKeepTheLastFiveAndNotCountAHandover() {
    int session = first.register(ShardsFixture.udp(ID));
    for (int beat = 1; beat <= 2; beat++) {
      first.pass(Duration.ofSeconds(90));
      first.datagramBeat(session, beat);
      first.turn();
    }
    new RecordCheckpointer(first.shards, store).writeAll();
    first.turn();
    takeOver();
    second.datagramBeat(session, 3);
    second.turn();
    assertThat(history(second))
        .isEqualTo(history(first))
        .extracting(past -> past.verdict().name())
        .containsExactly("DEAD", "ALIVE", "SUSPECT", "DEAD", "ALIVE");
  }

  @Test
  void shouldFollowAClientToAnotherNode() {
    first.report(new Report.Goodbye(first.connect(ShardsFixture.tcp(ID), "").from(), ""));
    takeOver();
    second.connect(new ClientSpec(ID, 0, 2, Transport.TCP, 0, false), "");
    assertThat(history(second))
        .extracting(past -> past.verdict().name())
        .containsExactly("ALIVE", "LEFT", "ALIVE");
  }

  @Test
  void shouldAcceptAReportedDeathRightAfterATakeover() {
    first.connect(ShardsFixture.tcp(ID), "");
    takeOver();
    Shard shard = second.shards.ofId(ID).shard();
    shard.onGone(shard.rowOf(ID), "", second.nowNanos);
    assertThat(shard.snapshot(shard.rowOf(ID), second.nowNanos).reason())
        .isEqualTo("reported a failure");
    assertThat(shard.isOutOfSight(shard.rowOf(ID))).isFalse();
  }

  @Test
  void shouldKeepNothingForMostOfALargeHealthyFleet() {
    VerdictHistories table = new VerdictHistories(Long.MAX_VALUE, first.meters);
    for (int i = 0; i < VerdictHistories.REGISTRATIONS_MAX; i++) {
      table.add("c" + i, past(i, Verdict.ALIVE));
    }
    table.add(ID, past(1, Verdict.ALIVE));
    assertThat(table.of(ID)).isEmpty();
    table.merge(ID, List.of(past(Long.MAX_VALUE, Verdict.DEAD)), Verdict.ALIVE);
    assertThat(table.of(ID))
        .extracting(PastVerdict::verdict)
        .containsExactly(Verdict.DEAD, Verdict.ALIVE);
  }

  @Test
  void shouldPreferDeathsWhenFullAndFreeTheRoomOfForgottenClients() {
    VerdictHistories table = new VerdictHistories(300, first.meters);
    table.add("a", past(1, Verdict.SUSPECT));
    table.add("b", past(2, Verdict.SUSPECT));
    assertThat(table.of("b")).isEmpty();
    table.add("b", past(3, Verdict.DEAD));
    assertThat(table.of("a")).isEmpty();
    assertThat(table.of("b")).hasSize(1);
    table.sweep(id -> false);
    table.add("c", past(4, Verdict.SUSPECT));
    assertThat(table.of("c")).hasSize(1);
    assertThat(first.count("phial.histories.forgotten")).isEqualTo(2);
  }

  @Test
  void shouldNotLetOneTenantDisplaceOrLockOutAnother() {
    var histories = new VerdictHistories(20_000, new SimpleMeterRegistry());
    histories.add("bank/old", past(1, Verdict.DEAD));
    for (int i = 0; i < 1_000; i++) {
      histories.add("shop/" + i, past(2, Verdict.DEAD));
    }
    histories.add("bank/new", past(3, Verdict.SUSPECT));

    assertThat(histories.of("bank/old")).hasSize(1);
    assertThat(histories.of("bank/new")).hasSize(1);
    assertThat(histories.of("shop/0")).isEmpty();
  }
}
