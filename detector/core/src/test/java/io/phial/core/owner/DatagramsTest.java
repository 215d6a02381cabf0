package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.goodbye;
import static io.phial.core.owner.ClusterFixture.udp;
import static io.phial.core.report.Reply.APPLIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.owner.ClusterFixture.Store;
import io.phial.core.placement.Slots;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.SessionTickets;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the sessions of datagram clients, across restarts and takeovers. */
class DatagramsTest {
  private final ClusterFixture f = new ClusterFixture();

  private int beats(int session, int count) {
    for (int i = 1; i <= count; i++) {
      f.pass(990);
      f.n3.beat(session, i);
    }
    return session;
  }

  @Test
  void shouldGiveASessionThatCarriesTheSlotAndKeepIt() {
    int session = f.n3.register(udp(1));
    assertThat(Slots.slotOfSession(session)).isEqualTo(Slots.slotOf(ID));
    assertThat(f.n1.register(udp(1))).isEqualTo(session);
    assertThat(f.records.get(ID).spec().session()).isEqualTo(session);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldCountTheBeatsOfANewSessionThatBeginsInTheBatchOfTheOldOne(boolean hasTickets) {
    int old = beats(f.n1.register(udp(1)), 100);
    int[] sessions = {old, f.n1.register(udp(1))};
    long[] tickets =
        IntStream.of(sessions)
            .mapToLong(session ->
                hasTickets ? ClusterFixture.SECRET.ticket(ID, session) : SessionTickets.NONE)
            .toArray();
    f.n1.owner.onLocalBeats(sessions, tickets, new int[] {101, 1}, 2, f.now);
    for (int sequence = 2; sequence < 30; sequence++) {
      f.pass(990);
      f.n1.beat(sessions[1], sequence);
    }
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldTellTheAccessNodeOfAnUnknownSession() {
    f.n3.beat(Slots.session(Slots.slotOf(ID), 77), 1);
    assertThat(f.n3.notices).containsExactly(Status.UNKNOWN);
    assertThat(f.n1.notices).isEmpty();
  }

  @Test
  void shouldDropAndCountABeatForAForeignSlot() {
    int session = f.n3.register(udp(1));
    f.adopt(f.drained(), f.n3);
    f.n3.send(new Report.Beat(new Sender.Datagram(session, 0, 1), new byte[0]));
    assertThat(f.n1.owner.dropped()).isOne();
    assertThat(f.n3.notices).isEmpty();
  }

  @Test
  void shouldKeepTheNewestPayloadAndRefuseItsReplay() {
    int session = f.n3.register(udp(1));
    for (int sequence : new int[] {1, 2, 1, 2}) {
      f.n3.send(
          new Report.Beat(
              new Sender.Datagram(session, 0, sequence), new byte[] {(byte) ('0' + sequence)}));
    }
    f.n3.send(new Report.Beat(new Sender.Datagram(session, 0, 1), new byte[] {'1'}));
    assertThat(f.n1.payload).isEqualTo("2");
    assertThat(f.n1.snapshot().beats()).isEqualTo(2);
  }

  @Test
  void shouldNotEndASilenceWithAnEarlierBeat() {
    int session = f.n3.register(udp(1));
    assertThat(f.n3.quiet(session, 5, 30_000)).containsExactly(APPLIED);
    f.n1.beat(session, 4);
    f.pass(30_000);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.pass(10_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @ParameterizedTest
  @CsvSource({"0, 1, ALIVE", "0, 2, DEAD", "2000, 1, DEAD"})
  void shouldEndASilenceWithAnyHelloButACopy(int afterMillis, int incarnation, Verdict end) {
    int session = f.n3.register(udp(1));
    assertThat(f.n3.quiet(session, 1, 60_000)).containsExactly(APPLIED);
    f.pass(afterMillis);
    f.n3.register(udp(incarnation));
    f.pass(30_000);
    assertThat(f.verdict()).isEqualTo(end);
  }

  @Test
  void shouldNotLetAnOldGoodbyeEndANewIncarnation() {
    int session = beats(f.n3.register(udp(1)), 1);
    f.n3.goodbye(session, 2);
    int next = beats(f.n3.register(udp(1)), 1);
    f.n3.goodbye(session, 2);
    f.n3.goodbye(next, 1);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(f.n3.goodbye(next, 2)).containsExactly(APPLIED);
    assertThat(f.verdict()).isEqualTo(LEFT);
  }

  @Test
  void shouldNotReviveWhoLeftWithALateHello() {
    int session = beats(f.n3.register(udp(7)), 1);
    f.n3.goodbye(session, 3);
    for (int late = 0; late < 3; late++) {
      f.n2.register(udp(7 - late));
      f.n2.beat(session, 2);
      f.pass(30_000);
    }
    int late = f.n3.register(udp(7));
    f.n3.goodbye(late, 2);
    f.n3.beat(late, 1);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldHearWhoLeftAndBeatsAgainWithTheSameIncarnation() {
    f.n3.goodbye(beats(f.n3.register(udp(7)), 10), 11);
    ClientSpec slower = udp(7).withSession(0, 20 * SECOND);
    int next = f.n3.register(slower);
    assertThat(f.n3.register(slower)).isEqualTo(next);
    assertThat(f.verdict()).isEqualTo(LEFT);
    for (int i = 1; i < 5; i++) {
      f.n3.beat(next, i);
      f.pass(20_000);
    }
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT, ALIVE);
    f.pass(240_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldBelieveAtOnceWhoComesBackWithAHigherIncarnationOrNone() {
    for (long incarnation : new long[] {8, 0}) {
      f.n3.goodbye(beats(f.n3.register(udp(7)), 1), 2);
      assertThat(f.verdict()).isEqualTo(LEFT);
      f.n3.register(udp(incarnation));
      assertThat(f.verdict()).isEqualTo(ALIVE);
    }
  }

  @Test
  void shouldHearARestartWithoutAnIncarnationOrWithALowerOne() {
    for (long incarnation : new long[] {0, 10}) {
      int before = beats(f.n3.register(udp(700 * incarnation)), 30);
      int session = f.n3.register(udp(incarnation));
      assertThat(f.n3.register(udp(incarnation))).isEqualTo(session).isNotEqualTo(before);
      beats(session, 20);
      f.n3.notices.clear();
      f.n3.beat(before, 31);
      assertThat(f.n3.notices).containsExactly(Status.UNKNOWN);
    }
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldBelieveTheNextDatagramAfterAGoodbyeOverHttp() {
    int session = f.n3.register(udp(1));
    f.n2.request(goodbye());
    f.n3.beat(session, 1);
    f.n2.request(goodbye());
    f.n3.quiet(session, 2, 1_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT, ALIVE, LEFT, ALIVE);
  }

  @Test
  void shouldAskForANewSessionWhenABeatAfterATakeoverMayBeAReplay() {
    int session = f.n3.register(udp(1));
    f.n3.request(goodbye());
    f.kill(f.n1);
    f.n3.beat(session, 1);
    assertThat(f.verdict()).isEqualTo(LEFT);
    assertThat(f.n3.notices).containsExactly(Status.UNKNOWN);
    f.n3.beat(f.n3.register(udp(1)), 1);
    assertThat(f.verdict()).isEqualTo(ALIVE);
  }

  @Test
  void shouldHearBothSessionsUntilTheNewOneIsUsed() {
    int session = f.n3.register(udp(1));
    f.kill(f.n1);
    int next = f.n3.register(udp(1));
    assertThat(next).isEqualTo(Slots.sessionAfter(session));
    beats(session, 10);
    assertThat(f.n3.register(udp(1))).as("the answer was lost").isEqualTo(next);
    beats(next, 1);
    f.n3.goodbye(session, 11);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldHearTheNewSessionFirstAtTheNextOwner() {
    int session = beats(f.n3.register(udp(1)), 3);
    int next = f.n3.register(udp(1));
    f.store = Store.SLOW;
    f.kill(f.n1);
    f.n3.beat(next, 1);
    f.store = Store.UP;
    f.pass(10);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    f.n3.beat(session, 4);
    assertThat(f.n3.notices).containsExactly(Status.UNKNOWN);
  }

  @Test
  void shouldRenewASessionBeforeItsCounterEndsDespiteLoss() {
    SplittableRandom random = new SplittableRandom(3);
    ClientSpec spec = udp(1).withSession(0, 50 * MILLI);
    int first = f.n1.register(spec);
    int session = first;
    int sequence = 0;
    int renewals = 0;
    for (int i = 0; i < 80_000; i++) {
      f.pass(40);
      sequence++;
      if (random.nextInt(5) > 0) {
        f.n1.beat(session, sequence);
      }
      if (f.n1.notices.remove(Status.UNKNOWN) && random.nextInt(5) > 0) {
        session = f.n1.register(spec);
        sequence = 0;
        renewals++;
      }
    }
    assertThat(renewals).isEqualTo(2);
    assertThat(f.verdicts()).doesNotContain(DEAD);
    for (int old = 1; old < 10; old++) {
      f.pass(1_000);
      f.n1.beat(first, old);
      f.n1.beat(session, old);
    }
    assertThat(f.verdict()).as("recorded beats hide no death").isEqualTo(DEAD);
  }

  @Test
  void shouldNotEndAClientByALateGoodbyeThatItsHttpBeatsMayHaveOvertaken() {
    int session = f.n3.register(udp(1));
    f.everySecond(3, () -> f.n2.request(ClusterFixture.http(udp(0))));
    Report goodbye = new Report.Goodbye(new Sender.Datagram(session, SessionTickets.NONE, 1), "");
    f.n3.request(goodbye, 2 * SECOND);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.n3.request(goodbye);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }
}
