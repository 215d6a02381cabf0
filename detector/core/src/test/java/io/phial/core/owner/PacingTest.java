package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.http;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.core.owner.ClusterFixture.udp;
import static io.phial.core.report.Reply.APPLIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.owner.ClusterFixture.Connection;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import org.junit.jupiter.api.Test;

/** Tests the intervals and refusals with which a busy owner slows its clients down. */
class PacingTest {
  private final ClusterFixture f = new ClusterFixture();

  private static ClientSpec following(ClientSpec spec) {
    return spec.withProfile("adaptive", SECOND)
        .withPreferences(new IntervalPreferences(true, true, 0, false, 0));
  }

  private void load(int steps) {
    f.owner().owner.shard().pacing().loadSteps(steps);
  }

  /** Beats over HTTP at the interval of each reply, and returns the last one. */
  private int follow(int times) {
    int millis = 0;
    for (int i = 0; i < times; i++) {
      millis = ((Reply.Applied) f.n3.request(http(following(udp(1)))).get(0)).intervalMillis();
      f.pass(millis - 10);
    }
    return millis;
  }

  private Connection slowedDown() {
    Connection client = f.n3.connect(following(tcp(1)));
    load(3);
    for (int i = 0; i < 8 && client.calls.isEmpty(); i++) {
      f.everySecond(1, client::beat);
    }
    return client;
  }

  @Test
  void shouldNeverAccuseAConnectionForTheIntervalThatItWasGiven() {
    Connection client = slowedDown();
    assertThat(f.records.get(ID).spec().intervalNanos()).isEqualTo(4 * SECOND);
    for (int i = 0; i < 10; i++) {
      f.pass(3_990);
      client.beat();
    }
    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThat(client.calls).hasSizeBetween(1, 4).containsOnly("interval 4000");
  }

  @Test
  void shouldGiveTheIntervalAgainWhenTheRecordIsLost() {
    Connection client = slowedDown();
    client.calls.clear();
    f.records.clear();
    f.kill(f.n1);
    f.pass(100);
    assertThat(client.calls).containsExactly("interval 1000");
  }

  @Test
  void shouldPassAnIntervalToTheAccessNodeOfADatagramClient() {
    int session = f.n3.register(following(udp(1)));
    load(3);
    for (int i = 1; i <= 4 && f.n3.notices.isEmpty(); i++) {
      f.pass(990);
      f.n3.beat(session, i);
    }
    assertThat(f.n3.notices).containsExactly(new Reply.Applied(0, 4_000));
    assertThat(f.records.get(ID).spec().intervalNanos()).isEqualTo(4 * SECOND);
  }

  @Test
  void shouldRegisterWithAnIntervalThatTheOwnerCanBear() {
    load(3);
    Reply reply = f.n3.request(new Report.Register(following(udp(1)), Caller.UNKNOWN)).get(0);
    assertThat(((Reply.Applied) reply).intervalMillis()).isEqualTo(4_000);
    f.pass(15_000);
    assertThat(f.verdicts()).doesNotContain(DEAD);
  }

  @Test
  void shouldPutTheIntervalIntoTheReplyToABeat() {
    assertThat(follow(10)).isEqualTo(1_000);
    load(3);
    assertThat(follow(10)).isEqualTo(4_000);
    int saves = f.n1.saves;
    assertThat(follow(10)).isEqualTo(4_000);
    assertThat(f.n1.saves).isEqualTo(saves);
    load(0);
    assertThat(follow(12)).isEqualTo(1_000);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldLearnThePaceOfWhoRepeatsAnIntervalThatItDoesNotKeep() {
    for (int i = 0; i < 30; i++) {
      if (i == 20) {
        f.events.clear();
        f.n1.saves = 0;
      }
      assertThat(f.n1.request(http(udp(0)))).containsExactly(APPLIED);
      f.pass(12_000);
    }
    assertThat(f.events).isEmpty();
    assertThat(f.n1.saves).isZero();
  }

  @Test
  void shouldAlwaysAdmitAKnownClient() {
    f.n3.request(http(udp(1)));
    f.n1.admission = new Reply.Refused("busy", 900);
    assertThat(f.n3.request(http(udp(ClusterFixture.id(1), 1)))).containsExactly(f.n1.admission);
    assertThat(f.n3.request(http(udp(1).withSession(0, 5 * SECOND)))).containsExactly(APPLIED);
  }
}
