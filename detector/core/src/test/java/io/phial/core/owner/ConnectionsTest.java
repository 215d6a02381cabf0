package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.goodbye;
import static io.phial.core.owner.ClusterFixture.http;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.core.owner.ClusterFixture.udp;
import static io.phial.core.report.Reply.APPLIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.core.owner.ClusterFixture.Connection;
import io.phial.core.report.Message;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.Router;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.ClientIds;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests clients with connections, at their owner and at other nodes. */
class ConnectionsTest {
  private final ClusterFixture f = new ClusterFixture();

  @Test
  void shouldCountTheBeatThatRegistersAClient() {
    f.n3.request(http(udp(1)));
    assertThat(f.n1.snapshot().beats()).isOne();
    f.pass(1_000);
    Connection client = f.n3.connect(tcp(1));
    assertThat(f.n1.snapshot().beats()).isEqualTo(2);
    f.everySecond(1, client::beat);
    assertThat(f.n1.snapshot().beats()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({"REDIRECTED, true, true", "REDIRECTED, false, false", "LOST, true, false"})
  void shouldDoubtTheDeathOfAClientThatWasSentAwayWhileANodeIsAway(
      Report.Closed.Cause cause, boolean isAway, boolean isPartial) {
    Connection client = f.n3.connect(tcp(1));
    f.n1.owner.shard().blind().nodesAway(isAway ? Set.of("n2") : Set.of());
    f.everySecond(10, client::beat);
    client.close(cause);
    f.pass(15_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.lastEvent().isPartial()).isEqualTo(isPartial);
  }

  @Test
  void shouldJudgeAtTheOwnerWhereverTheConnectionIs() {
    Connection client = f.n3.connect(tcp(1));
    f.everySecond(10, client::beat);
    assertThat(f.n3.verdict(ID)).isNull();
    client.close();
    assertThat(f.verdict()).isEqualTo(SUSPECT);
    f.pass(3_100);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
    assertThat(f.events).allMatch(event -> event.judge().equals("n1") && !event.isPartial());
    assertThat(f.records.get(ID).verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldNotAccuseAClientThatGoesOnOverHttp() {
    f.n3.connect(tcp(1)).close();
    f.everySecond(30, () -> f.n2.request(http(udp(1))));
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, ALIVE);
  }

  @Test
  void shouldIgnoreTheEndOfAConnectionThatTheClientHasLeft() {
    for (Runnable other :
        List.<Runnable>of(
            () -> f.n2.request(http(udp(1))),
            () -> f.n2.register(udp(1)),
            () -> f.n2.connect(tcp(1)))) {
      Connection old = f.n3.connect(tcp(1));
      other.run();
      old.close();
    }
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldListenOnlyToTheYoungerConnection() {
    Connection old = f.n3.connect(tcp(1));
    Connection young = f.n2.connect(tcp(1));
    assertThat(old.calls).containsExactly("replaced");
    f.pass(1_000);
    old.beat();
    assertThat(old.quiet(60_000)).containsExactly(Status.REPLACED);
    assertThat(old.goodbye()).containsExactly(Status.REPLACED);
    assertThat(f.n1.snapshot().silenceNanos()).isGreaterThan(SECOND);
    young.close();
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT);
    assertThat(young.calls).isEmpty();
  }

  @Test
  void shouldNotCloseTheYoungerConnectionWhenTheOlderIsReportedLast() {
    f.cut(f.n3, f.n1);
    f.cut(f.n3, f.n2);
    Connection old = f.n3.connect(tcp(1));
    f.pass(300);
    Connection young = f.n1.connect(tcp(1));
    f.heal();
    f.everySecond(5, young::beat);
    assertThat(old.calls).containsExactly("replaced");
    assertThat(young.calls).isEmpty();
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldNotReplaceAConnectionWithOneThatWaitedInAStalledNode() {
    Connection live = f.n2.connect(tcp(1));
    f.everySecond(3, live::beat);
    assertThat(f.n3.connect(tcp(1), 10 * SECOND).calls).containsExactly("node was paused");
    f.everySecond(10, live::beat);
    assertThat(live.calls).isEmpty();
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldEndAnIgnoredConnectionOnWhichTheSameProcessGoesOnBeating() {
    Connection used = f.n3.connect(tcp(1));
    f.pass(100);
    f.n2.connect(tcp(1));
    f.everySecond(3, used::beat);
    assertThat(used.calls).endsWith("node was paused");
  }

  @Test
  void shouldBelieveTheSurvivorOfTwoClientsWithOneId() {
    Connection one = f.n3.connect(tcp(1));
    Connection other = f.n2.connect(tcp(2));
    f.everySecond(
        5,
        () -> {
          one.beat();
          other.beat();
        });
    other.goodbye();
    f.everySecond(10, one::beat);
    f.pass(30_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT, ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldReportASecondDeathThoughTheFirstConnectionIsStillOpen() {
    f.n3.connect(tcp(1));
    f.pass(20_000);
    f.n2.connect(tcp(2)).close();
    f.pass(20_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD, ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldCountOnlyTheSilenceOfARedirectedClient() {
    f.n3.connect(tcp(1)).close(Report.Closed.Cause.REDIRECTED);
    f.pass(500);
    Connection client = f.n1.connect(tcp(1));
    client.quiet(20_000);
    client.close();
    f.pass(20_000);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.pass(20_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldLetAClientWithAKeepAliveRestAfterABurst() {
    Connection client = f.n1.connect(tcp(1));
    client.isKeepAlive = true;
    for (int i = 0; i < 6; i++) {
      f.pass(40);
      client.beat();
    }
    f.pass(950);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.pass(20_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldSaveTheIntervalThatAConnectionDeclaresLater() {
    Connection client = f.n3.connect(tcp(1));
    f.n3.router.open(client.routed, tcp(1).withSession(0, 9 * SECOND), 0, reply -> {}, f.now);
    f.pass(8_000);
    assertThat(f.records.get(ID).spec().intervalNanos()).isEqualTo(9 * SECOND);
    assertThat(client.calls).isEmpty();
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldLetOneTenantTakeOnlyAShareOfTheUnansweredOpenings() {
    ClientSpec looping = new ClientSpec("shop/a", 0, 1, Transport.TCP, SECOND, false);
    List<Reply> refusals = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      var connection = f.new Connection(f.n3, looping, f.now);
      f.n3.router.open(connection.routed, looping, 0, refusals::add, f.now);
    }
    assertThat(f.n3.router.requestsWaiting()).isBetween(40, 50);
    assertThat(refusals).containsOnly(Router.BUSY);

    assertThat(f.n3.connect(tcp(1)).calls).isEmpty();
  }

  @Test
  void shouldWatchAClientWhoseClockWentBack() {
    f.n3.connect(tcp(900)).goodbye();
    f.n3.connect(tcp(5)).fail();
    f.n3.connect(tcp(4));
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT, ALIVE, DEAD, ALIVE);
  }

  @Test
  void shouldReviveTheSameIncarnationOnlyWithABeat() {
    f.n3.connect(tcp(7)).goodbye();
    assertThat(f.n2.connect(tcp(7)).goodbye()).containsExactly(APPLIED);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
    f.n2.connect(tcp(7)).beat();
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT, ALIVE);
  }

  @Test
  void shouldBelieveAnySignOfLifeAfterAGoodbyeOverHttp() {
    Connection client = f.n3.connect(tcp(1));
    for (Runnable sign :
        List.<Runnable>of(
            client::beat,
            () -> client.quiet(20_000),
            client::beat,
            () -> f.n3.send(new Report.Interval(client.routed.sender(), 2_000)),
            () -> f.n3.connect(tcp(2)),
            () -> f.n3.request(http(udp(1))))) {
      assertThat(f.n2.request(goodbye())).containsExactly(APPLIED);
      assertThat(f.verdict()).isEqualTo(LEFT);
      sign.run();
      assertThat(f.verdict()).isEqualTo(ALIVE);
    }
    f.pass(30_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldJudgeAnAnonymousConnectionLocallyAndSaveNothing() {
    String id = ClientIds.ANONYMOUS_PREFIX + "10.0.0.9:1";
    Connection client = f.n3.connect(new ClientSpec(id, 0, 0, Transport.TCP, SECOND, true));
    f.kill(f.n1);
    f.pass(20_000);
    f.n3.send(new Report.Beat(client.routed.sender(), new byte[0]));
    client.close();
    assertThat(client.calls).containsExactly("recovered");
    assertThat(f.verdicts(id)).containsExactly(ALIVE, SUSPECT, DEAD, ALIVE, DEAD);
    assertThat(f.events).allMatch(event -> event.judge().equals("n3"));
    assertThat(f.records).isEmpty();
  }

  @Test
  void shouldNotHastenADeathWhileAStalledNodeHasAConnectionOfUnknownAge() {
    ClientSpec slow = tcp(1).withSession(0, 4 * SECOND);
    Connection first = f.n3.connect(slow);
    f.pass(12_000);
    first.beat();
    first.close();
    var undated = new Report.Open(new Sender.Connected(ID, 7), slow, first, 0, true);
    f.n1.owner.onDelivery(new Message.Delivery("n2", 0, undated, f.now - 10 * SECOND, 0), f.now);
    f.pass(4_000);
    assertThat(f.verdict()).isEqualTo(SUSPECT);
    f.pass(120_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldHastenTheDeathAgainWhenTheConnectionOfUnknownAgeCloses() {
    ClientSpec slow = tcp(1).withSession(0, 4 * SECOND);
    Connection first = f.n3.connect(slow);
    f.pass(12_000);
    first.beat();
    first.close();
    var second = new Sender.Connected(ID, 7);
    var undated = new Report.Open(second, slow, first, 0, true);
    f.n1.owner.onDelivery(new Message.Delivery("n2", 0, undated, f.now - 10 * SECOND, 0), f.now);
    var closed = new Report.Closed(second, Report.Closed.Cause.LOST);
    f.n1.owner.onDelivery(new Message.Delivery("n2", 0, closed, f.now, 0), f.now);
    f.pass(4_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldDescribeItsConnectionsToTheNextOwner() {
    Connection client = f.n3.connect(tcp(1));
    f.kill(f.n1);
    f.pass(100);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    client.beat();
    client.close();
    f.pass(3_100);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
    assertThat(client.calls).isEmpty();
  }

  @Test
  void shouldNotCountTheDescriptionOfASilentConnectionAsABeat() {
    f.n3.connect(tcp(1));
    f.pass(20_000);
    f.kill(f.n1);
    f.pass(20_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldLetTheYoungerConnectionWinAtTheNextOwner() {
    Connection old = f.n2.connect(tcp(1));
    f.n1.isFrozen = true;
    f.pass(500);
    Connection young = f.n3.connect(tcp(1));
    f.kill(f.n1);
    f.everySecond(3, young::beat);
    old.close();
    f.everySecond(10, young::beat);
    assertThat(young.calls).isEmpty();
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldNotKillASlowClientForItsOlderConnectionAfterATakeover() {
    ClientSpec slow = tcp(1).withSession(0, 300 * SECOND);
    Connection old = f.n2.connect(slow);
    f.n3.connect(slow);
    f.pass(70_000);
    f.n1.isFrozen = true;
    old.close();
    f.kill(f.n1);
    f.pass(20_000);
    assertThat(f.verdicts()).doesNotContain(DEAD);
  }

  @Test
  void shouldDescribeItsConnectionsToAnOwnerThatRestarted() {
    Connection client = f.n3.connect(tcp(1));
    f.records.clear();
    f.start("n1");
    f.gossip();
    f.adopt(f.view);
    f.everySecond(10, client::beat);
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(f.verdicts()).containsOnly(ALIVE);
    assertThat(client.calls).isEmpty();
  }

  @Test
  void shouldGiveTheClientsOfADeadAccessNodeTimeToReconnect() {
    Connection client = f.n3.connect(tcp(1));
    f.everySecond(10, client::beat);
    f.n3.isFrozen = true;
    f.pass(5_000);
    f.kill(f.n3);
    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    f.pass(3_000);
    client = f.n2.connect(tcp(1));
    f.everySecond(10, client::beat);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldReportAClientWhoseOwnerFailedBeforeSavingIt() {
    Connection client = f.n3.connect(tcp(1));
    f.n1.isFrozen = true;
    f.records.clear();
    f.everySecond(3, client::beat);
    client.close();
    f.kill(f.n1);
    f.pass(12_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldReportAClientThatDiedWithItsAccessNode() {
    f.n3.connect(tcp(1));
    f.kill(f.n3);
    f.pass(15_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldSendClientsAwayAfterItsOwnDeath() {
    Connection client = f.n3.connect(tcp(1));
    f.n3.takeover.releaseAll();
    f.n3.router.onOwnDeath(f.now);
    client.beat();
    assertThat(client.calls).containsExactly("starting");
    assertThat(f.n3.request(http(udp(1))))
        .containsExactly(new Reply.Refused(Reply.Refused.Cause.UNDELIVERED, "starting", 500));
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldRefuseAConnectionThatNoOwnerHasConfirmedAtItsOwnDeath() {
    f.n1.isFrozen = true;
    Connection client = f.n3.connect(tcp(1));
    assertThat(client.calls).isEmpty();
    f.n3.router.onOwnDeath(f.now);
    assertThat(client.calls).containsExactly("starting");
  }

  @Test
  void shouldKeepAConnectionWhileTheRowsOfTheShardMove() {
    Shard shard = f.n1.owner.shard();
    IntStream.range(0, 40_000).forEach(i -> shard.register(udp("other" + i, 1), f.now));
    Connection client = f.n3.connect(tcp(1).withSession(0, 600 * SECOND));
    int row = shard.rowOf(ID);
    IntStream.range(0, 40_000)
        .filter(i -> i % 100 > 0)
        .forEach(i -> shard.drop(shard.rowOf("other" + i)));
    f.pass(500);
    assertThat(shard.rowOf(ID)).isNotEqualTo(row);
    client.close();
    assertThat(f.verdict()).isEqualTo(SUSPECT);
  }
}
