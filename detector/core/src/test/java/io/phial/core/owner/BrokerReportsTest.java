package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.goodbye;
import static io.phial.core.owner.ClusterFixture.http;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.core.owner.ClusterFixture.udp;
import static io.phial.core.report.Reply.APPLIED;
import static io.phial.core.report.Reply.Status.REPLACED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.phial.Verdict;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.owner.ClusterFixture.Store;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.Schedule;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the MQTT broker speaks only for clients that nothing else watches. */
class BrokerReportsTest {
  private static final ClientSpec DEVICE = udp(0).withPreferences(IntervalPreferences.BROKER);
  private static final Report MESSAGE = new Report.BrokerMessage(DEVICE, true);
  private static final Report WILL = new Report.Will(new Sender.Named(ID), false);

  private final ClusterFixture f = new ClusterFixture();

  enum Watcher {
    TCP,
    HTTP,
    UDP,
    JOB,
    PROBE,
    EXPECTED_JOB
  }

  private void start(Watcher watcher) {
    switch (watcher) {
      case TCP -> f.n3.connect(tcp(1)).close();
      case HTTP -> f.n3.request(http(udp(0)));
      case UDP -> f.n3.register(udp(1));
      case JOB -> f.n3.request(ClusterFixture.success());
      case PROBE -> f.everySecond(4, () -> f.n3.send(ClusterFixture.probed("timeout")));
      case EXPECTED_JOB -> {
        var schedules = Map.of(ID, new Schedule("", "", 20 * SECOND, 10 * SECOND, 0));
        f.n1.owner.expect(Set.of(ID), schedules, SECOND, f.now);
      }
    }
    f.pass(10);
  }

  private void assertRefused() {
    Verdict before = f.verdict();
    assertThat(f.n3.request(MESSAGE)).containsExactly(REPLACED);
    assertThat(f.n3.request(WILL)).containsExactly(REPLACED);
    assertThat(f.verdict()).isEqualTo(before);
  }

  @ParameterizedTest
  @EnumSource
  void shouldNotTouchAClientThatSomethingElseWatches(Watcher watcher) {
    start(watcher);
    assertRefused();
    f.pass(40_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertRefused();
    f.kill(f.n1);
    f.pass(1_000);
    assertRefused();
    f.n3.request(Report.Goodbye.retire(ID));
    assertThat(f.verdict()).isEqualTo(LEFT);
    assertRefused();
  }

  @ParameterizedTest
  @EnumSource
  void shouldLoseAClientToAnyOtherWatcher(Watcher watcher) {
    assertThat(f.n3.request(MESSAGE)).containsExactly(APPLIED);
    f.pass(500);
    start(watcher);
    assertRefused();
    f.kill(f.n1);
    f.pass(1_000);
    assertRefused();
    f.pass(60_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotCountADeviceAsUpWhileItsWillWaited() {
    f.n3.request(MESSAGE);
    f.pass(4_000);
    long willNanos = f.now - 3 * SECOND;
    f.n3.request(MESSAGE, 3 * SECOND);
    f.n3.request(WILL, 3 * SECOND);
    f.pass(15_000);

    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.lastEvent().change().onset().knownUntilNanos() - willNanos).isLessThan(SECOND);
  }

  @Test
  void shouldNotCountADeviceAsUpWhileItsLastMessageWaited() {
    f.n3.request(MESSAGE);
    f.pass(4_000);
    long sentNanos = f.now - 3 * SECOND;
    f.n3.request(MESSAGE, 3 * SECOND);
    f.n3.request(WILL);
    f.pass(15_000);

    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.lastEvent().change().onset().knownUntilNanos() - sentNanos).isLessThan(SECOND);
  }

  @Test
  void shouldNotReviveTheDeadWithAMessageFromAStall() {
    f.n3.request(MESSAGE);
    f.n3.request(WILL);
    f.pass(15_000);
    assertThat(f.verdict()).isEqualTo(DEAD);

    f.n2.request(MESSAGE, 14 * SECOND);
    assertThat(f.verdict()).isEqualTo(DEAD);
    f.n2.request(MESSAGE);
    assertThat(f.verdict()).isEqualTo(Verdict.ALIVE);
  }

  @Test
  void shouldNotTakeAnIdWhoseRecordIsUnread() {
    start(Watcher.TCP);
    f.pass(10_000);
    f.store = Store.AWAY;
    f.kill(f.n1);
    f.everySecond(20, () -> f.n3.request(MESSAGE));
    f.store = Store.UP;
    f.pass(5_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.verdicts()).last().isEqualTo(DEAD);
  }

  @Test
  void shouldListAnExpectedDeviceAndBringItBack() {
    f.everySecond(6, () -> f.n1.owner.expect(Set.of(ID), Map.of(), SECOND, f.now));
    f.kill(f.n1);
    f.pass(1_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    f.n3.request(MESSAGE);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    f.pass(500);
    f.n3.request(goodbye());
    f.n3.request(MESSAGE);
    assertThat(f.verdicts()).containsExactly(DEAD, ALIVE, LEFT, ALIVE);
  }

  @Test
  void shouldNotBlameTheBrokerForASlowStart() {
    Shard shard = joinAfterAMinute();
    f.n2.router.broadcast(new Report.BrokerState(true, 1), f.now);
    f.pass(250);

    assertThat(shard.blindness(f.now)).isEmpty();
  }

  @Test
  void shouldMissTheBrokerFromTheFirstViewOn() {
    Shard shard = joinAfterAMinute();
    f.pass(46_000);

    assertThat(shard.blindness(f.now))
        .extracting(ProlongedBlindness::cause)
        .containsExactly(BlindCause.BROKER_AWAY);
  }

  @Test
  void shouldBlameOnlyTheBrokerIfANodeRestartsWhileThatIsAway() {
    f.n3.request(MESSAGE);
    List.of(f.n1, f.n2, f.n3).forEach(node -> node.owner.shard().broker().enable(f.now));
    f.pass(200_000);
    f.n1.checkpoint();
    Shard shard = f.start("n1").owner.shard();
    shard.broker().enable(f.now);
    f.gossip();
    f.adopt(f.view.withEpoch(f.view.epoch() + 1));
    f.pass(120_000);

    assertThat(shard.blindness(f.now))
        .extracting(ProlongedBlindness::cause, ProlongedBlindness::postponed)
        .containsExactly(tuple(BlindCause.BROKER_AWAY, 1));
  }

  private Shard joinAfterAMinute() {
    Shard shard = f.start("n4").owner.shard();
    shard.broker().enable(f.now);
    f.pass(60_000);
    f.gossip();
    f.adopt(f.next("n1", "n2", "n3", "n4"));
    return shard;
  }
}
