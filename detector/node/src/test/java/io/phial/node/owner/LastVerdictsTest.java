package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.placement.View;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.report.Report;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.events.VerdictEvent;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LastVerdictsTest {
  private static final String ID = "pump";
  private final RecordingViewStore store = new RecordingViewStore();
  private final ShardsFixture first = new ShardsFixture("n1", store);
  private final ShardsFixture second = new ShardsFixture("n2", store);
  private final View view = ShardsFixture.view("n1");

  @BeforeEach
  void start() {
    first.adopt(view);
  }

  private static LastVerdict last(ShardsFixture node) {
    return node.shards.ofId(ID).lastVerdicts().of(ID);
  }

  private void takeOver() {
    second.adopt(ShardsFixture.after(view, "n2"));
  }

  private static LastVerdict past(long at, Verdict verdict) {
    return new LastVerdict(
        at, verdict, verdict == Verdict.ALIVE ? Evidence.REGISTERED : Evidence.SILENCE, "why");
  }

  @Test
  void shouldKeepTheTimeAndCauseOfADeathAcrossATakeover() {
    first.report(new Report.Failure(first.connect(ShardsFixture.tcp(ID), "").from(), "signal 9"));
    first.pass(Duration.ofSeconds(3));
    takeOver();
    VerdictEvent death = first.events.get(1);
    assertThat(death.reason()).endsWith("signal 9");
    assertThat(last(second))
        .isEqualTo(last(first))
        .isEqualTo(
            new LastVerdict(
                death.atEpochMillis(),
                Verdict.DEAD,
                Evidence.REPORTED,
                death.reason(),
                first.events.get(0).atEpochMillis()));
  }

  @Test
  void shouldNotPreferWhatANodeRemembersFromItsLastTimeAsOwner() {
    first.register(ShardsFixture.udp(ID));
    View away = ShardsFixture.after(view, "n2");
    first.adopt(away);
    second.adopt(away);
    second.pass(Duration.ofSeconds(30));
    first.adopt(ShardsFixture.after(away, "n1"));
    assertThat(last(first)).isEqualTo(last(second)).returns(Verdict.DEAD, LastVerdict::verdict);
  }

  @Test
  void shouldNotCountAHandover() {
    int session = first.register(ShardsFixture.udp(ID));
    for (int beat = 1; beat <= 2; beat++) {
      first.pass(Duration.ofSeconds(90));
      first.datagramBeat(session, beat);
      first.turn();
    }

    takeOver();
    second.datagramBeat(session, 3);
    second.turn();
    assertThat(last(second)).isEqualTo(last(first)).returns(Verdict.ALIVE, LastVerdict::verdict);
  }

  @Test
  void shouldFollowAClientToAnotherNode() {
    first.report(new Report.Goodbye(first.connect(ShardsFixture.tcp(ID), "").from(), ""));
    takeOver();
    second.connect(new ClientSpec(ID, 0, 2, Transport.TCP, 0, false), "");
    assertThat(last(second))
        .returns(Verdict.ALIVE, LastVerdict::verdict)
        .returns(first.events.get(0).atEpochMillis(), LastVerdict::firstEpochMillis);
    assertThat(second.events(ID)).containsExactly("LEFT ALIVE");
  }

  @Test
  void shouldAcceptAReportedDeathRightAfterATakeover() {
    first.connect(ShardsFixture.tcp(ID), "");
    takeOver();
    Shard shard = second.shards.ofId(ID).shard();
    shard.onGone(shard.rowOf(ID), "", second.nowNanos);
    assertThat(shard.snapshot(shard.rowOf(ID), second.nowNanos).reason())
        .isEqualTo("reported a failure");
    assertThat(shard.mayBePartitioned(shard.rowOf(ID))).isFalse();
  }

  @Test
  void shouldKeepNothingForMostOfALargeHealthyFleet() {
    LastVerdicts table = new LastVerdicts(Long.MAX_VALUE, first.meters);
    for (int i = 0; i < LastVerdicts.REGISTRATIONS_MAX; i++) {
      table.put("c" + i, past(i, Verdict.ALIVE));
    }
    table.put(ID, past(1, Verdict.ALIVE));
    assertThat(table.of(ID)).isNull();
    table.put(ID, past(2, Verdict.DEAD));
    table.put(ID, past(3, Verdict.ALIVE));
    assertThat(table.of(ID)).isEqualTo(past(3, Verdict.ALIVE));
  }

  @Test
  void shouldPreferDeathsWhenFullAndFreeTheRoomOfForgottenClients() {
    LastVerdicts table = new LastVerdicts(300, first.meters);
    table.put("a", past(1, Verdict.SUSPECT));
    table.put("b", past(2, Verdict.SUSPECT));
    assertThat(table.of("b")).isNull();
    table.put("b", past(3, Verdict.DEAD));
    assertThat(table.of("a")).isNull();
    assertThat(table.of("b")).isNotNull();
    table.sweep(id -> false);
    table.put("c", past(4, Verdict.SUSPECT));
    assertThat(table.of("c")).isNotNull();
    assertThat(first.count("phial.last.verdicts.forgotten")).isEqualTo(2);
  }
}
