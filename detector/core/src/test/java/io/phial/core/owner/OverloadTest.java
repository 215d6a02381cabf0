package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.core.owner.ClusterFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.report.Caller;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Input;
import org.junit.jupiter.api.Test;

/** What one node drops or refuses is blind time at the owner, for the clients of that input. */
class OverloadTest {
  private final ClusterFixture f = new ClusterFixture();

  private void shed(Input input, int seconds) {
    for (int i = 0; i < 4 * seconds; i++) {
      f.pass(250);
      f.n3.router.onShed(input, f.now - SECOND / 4, f.now);
    }
  }

  private void beatFor(int seconds, int session) {
    for (int i = 1; i <= seconds; i++) {
      f.pass(1_000);
      f.n3.beat(session, i);
    }
  }

  @Test
  void shouldPostponeAVerdictWhileAnotherNodeDropsItsInputAndSaySo() {
    beatFor(20, f.n3.register(udp(1)));
    shed(Input.DATAGRAMS, 60);
    assertThat(f.verdicts()).doesNotContain(DEAD);
    assertThat(f.n1.owner.shard().blindness(f.now))
        .extracting(ProlongedBlindness::cause)
        .containsExactly(BlindCause.DROPPED);
    f.pass(11_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotPostponeTheVerdictsOfOtherInputs() {
    f.n3.connect(tcp(1)).close();
    shed(Input.DATAGRAMS, 4);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldAllowForShortDropsThatHitEachBeat() {
    f.n3.beat(f.n3.register(udp(1).withSession(0, 10 * SECOND)), 1);
    for (int i = 0; i < 40; i++) {
      f.pass(10_000);
      f.n3.router.onShed(Input.DATAGRAMS, f.now - SECOND / 10, f.now);
    }
    assertThat(f.verdicts()).doesNotContain(DEAD);
  }

  @Test
  void shouldWaitForAClientThatMayHaveMissedItsWelcomeWhileRegistrationsAreRefused() {
    f.n3.register(udp(1));
    f.n2.router.onShed(Input.REGISTRATIONS, f.now, f.now + 30 * SECOND);
    f.pass(40_000);
    assertThat(f.verdicts()).doesNotContain(DEAD);
    f.pass(15_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotWaitForAClientThatHasBeatenWhileRegistrationsAreRefused() {
    beatFor(20, f.n3.register(udp(1)));
    shed(Input.REGISTRATIONS, 10);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldWaitForAClientThatHasRestartedAndWasToldToRegisterLater() {
    beatFor(20, f.n3.register(udp(1)));
    f.n2.router.onRefused(ID, f.now + 30 * SECOND, f.now);
    f.pass(40_000);
    assertThat(f.verdicts()).doesNotContain(DEAD);
    f.pass(15_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldWaitForAllDatagramClientsIfTooManyWereRefusedToNameThem() {
    beatFor(20, f.n3.register(udp(1)));
    for (int i = 0; i < 100_000; i++) {
      f.n2.router.onRefused("fleet/" + i, f.now + 30 * SECOND, f.now);
    }
    f.pass(30_000);
    assertThat(f.verdicts()).doesNotContain(DEAD);
    f.pass(25_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldWaitForAClientThatHungUpDuringALongPauseWhileConnectionsQueue() {
    var client = f.n3.connect(tcp(1));
    f.everySecond(20, client::beat);
    var closed = new Report.Closed(client.routed.sender(), Report.Closed.Cause.LOST);
    f.n1.owner.onDelivery(new Delivery("n3", 0, closed, f.now, 70 * SECOND), f.now);
    f.everySecond(30, () -> f.n1.owner.shard().blind().onAdmissionBehind(SECOND, f.now));
    assertThat(f.verdicts()).containsExactly(ALIVE, Verdict.SUSPECT);
  }

  @Test
  void shouldWaitForAClientWithAFixedTimeoutWhileItsConnectionQueues() {
    var client = f.n3.connect(tcp(1).withGrace(3 * SECOND));
    f.everySecond(5, client::beat);
    client.close();
    f.everySecond(30, () -> f.n1.owner.shard().blind().onAdmissionBehind(SECOND, f.now));
    assertThat(f.verdicts()).doesNotContain(DEAD);
  }

  @Test
  void shouldDropARegistrationWhoseCallerIsAboutToGiveUp() {
    var register = new Report.Register(udp(1), Caller.UNKNOWN);
    f.n1.owner.onDelivery(new Delivery("n3", 7, register, f.now - 2 * SECOND, 0), f.now);
    assertThat(f.verdict()).isNull();
  }

  @Test
  void shouldWriteNothingForAClientThatOnlyRegistersAgain() {
    beatFor(3, f.n3.register(udp(1)));
    var saved = f.records.get(ID);
    assertThat(f.n2.register(udp(1))).isNotZero();
    assertThat(f.records.get(ID)).isSameAs(saved);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }
}
