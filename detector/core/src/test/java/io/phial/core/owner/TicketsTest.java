package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.udp;
import static io.phial.core.report.Reply.APPLIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.owner.ClusterFixture.Node;
import io.phial.core.owner.ClusterFixture.Store;
import io.phial.core.placement.Slots;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests recorded datagrams, and an attacker whose own tickets are for the victim's session. */
class TicketsTest {
  private final ClusterFixture f = new ClusterFixture();

  private int session = f.n3.register(udp(1));

  private Sender.Datagram own(int sequence) {
    return new Sender.Datagram(session, ClusterFixture.SECRET.ticket(ID, session), sequence);
  }

  private void announce(int sequence, int millis) {
    f.n3.request(new Report.Quiet(own(sequence), millis));
  }

  private void attack(Node node) {
    for (int held : List.of(session, Slots.sessionAfter(session))) {
      var from = new Sender.Datagram(held, ClusterFixture.SECRET.ticket("attacker", held), 10);
      node.beat(from);
      node.request(new Report.Quiet(from, 3_600_000));
      node.request(new Report.Goodbye(from, ""));
    }
  }

  @Test
  void shouldChangeNothingForAnEarlierHolderOfTheSession() {
    f.n1.beat(own(1));
    attack(f.n1);
    attack(f.n3);
    f.pass(20_000);
    attack(f.n1);
    attack(f.n3);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
    assertThat(f.n3.notices).contains(Status.UNKNOWN);
    f.n1.beat(own(2));
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(f.n3.request(new Report.Goodbye(own(3), ""))).containsExactly(APPLIED);
  }

  @Test
  void shouldCountOnlyTheClientsOwnEarlyBeats() {
    f.store = Store.SLOW;
    f.kill(f.n1);
    attack(f.n2);
    f.store = Store.UP;
    f.pass(10);
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    f.store = Store.SLOW;
    f.kill(f.n2);
    f.n3.beat(own(1));
    f.store = Store.UP;
    f.pass(10);
    assertThat(f.verdict()).isEqualTo(ALIVE);
  }

  @Test
  void shouldNotReviveADeadClientWithRecordingsAfterATakeover() {
    f.n3.beat(own(5));
    f.n1.checkpoint();
    f.n3.beat(own(6));
    f.kill(f.n1);
    f.pass(20_000);
    announce(4, 3_600_000);
    f.n2.beat(own(6));
    f.n3.beat(own(6));
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.n3.notices).contains(Status.UNKNOWN);
    assertThat(f.n3.register(udp(1))).isEqualTo(Slots.sessionAfter(session));
    assertThat(f.verdict()).isEqualTo(ALIVE);
  }

  @Test
  void shouldNotEndASilenceWithRecordingsDuringOrAfterATakeover() {
    f.n3.beat(own(1));
    announce(2, 1_000);
    f.n3.beat(own(3));
    announce(4, 3_600_000);
    f.store = Store.SLOW;
    f.kill(f.n1);
    f.n2.beat(own(1));
    f.store = Store.UP;
    announce(2, 1_000);
    f.n3.beat(own(3));
    f.pass(30_000);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.n3.beat(own(5));
    f.pass(20_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.n3.notices).isEmpty();
  }

  @Test
  void shouldNotHideADeathWithRecordingsFromBeforeTheCheckpoint() {
    f.n3.beat(own(30));
    f.n1.checkpoint();
    f.kill(f.n1);
    f.n2.checkpoint();
    f.kill(f.n2);
    announce(1, 3_600_000);
    for (int sequence = 2; sequence <= 30; sequence++) {
      f.n3.beat(own(sequence));
      f.pass(1_000);
    }
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldNotApplyTheCounterOfAnEarlierSession() {
    f.n3.beat(own(100));
    session = f.n3.register(udp(2));
    f.kill(f.n1);
    f.n3.beat(own(1));
    assertThat(f.verdict()).isEqualTo(ALIVE);
  }
}
