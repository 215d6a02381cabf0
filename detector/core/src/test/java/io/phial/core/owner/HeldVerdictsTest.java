package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.Verdict.SUSPECT;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.goodbye;
import static io.phial.core.owner.ClusterFixture.http;
import static io.phial.core.owner.ClusterFixture.id;
import static io.phial.core.owner.ClusterFixture.success;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.core.owner.ClusterFixture.udp;
import static io.phial.core.report.Reply.APPLIED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.sun.management.ThreadMXBean;
import io.phial.Transport;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.owner.ClusterFixture.Connection;
import io.phial.core.report.Reply;
import io.phial.core.routing.RoutedConnection;
import io.phial.core.routing.Router;
import io.phial.core.spec.ClientSpec;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests verdicts while the reports of another node are overdue. */
class HeldVerdictsTest {
  private final ClusterFixture f = new ClusterFixture();

  @Test
  void shouldHoldVerdictsAndLearnNothingFromLateBeats() {
    Connection client = f.n3.connect(tcp(1));
    f.everySecond(30, client::beat);
    f.cut(f.n3, f.n1);
    f.cut(f.n3, f.n2);
    f.everySecond(10, client::beat);
    f.heal();
    f.everySecond(3, client::beat);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThat(f.n1.snapshot().beats()).isEqualTo(44);
    ClusterFixture undisturbed = new ClusterFixture();
    undisturbed.everySecond(43, undisturbed.n3.connect(tcp(1))::beat);
    assertThat(millisUntilDead(f)).isLessThan(millisUntilDead(undisturbed) + 1_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldNotPublishASuspicionThatAGoodbyeHasRefutedBehindTheFence(boolean connectsAgain) {
    Connection client = f.n1.connect(tcp(1));
    f.everySecond(5, client::beat);
    f.n1.isFrozen = true;
    f.pass(2_500);
    f.n1.isFrozen = false;
    client.close();
    if (connectsAgain) {
      f.n3.connect(tcp(1));
    }
    f.n3.request(goodbye());
    f.pass(10_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldTellOfAStreamThatStaysSilentAndJudgeTheOthersFifteenSecondsLate() {
    String other = ClusterFixture.id(1);
    Connection client = f.n3.connect(tcp(1));
    f.everySecond(30, client::beat);
    f.n3.isFrozen = true;
    f.pass(20_000);
    f.n1.register(udp(other, 1));
    f.pass(40_000);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThat(f.verdicts(other)).containsExactly(ALIVE, SUSPECT, DEAD);
    assertThat(f.n1.owner.shard().blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.LATE_REPORTS, 1, true));

    f.kill(f.n3);
    f.pass(3_000);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    f.pass(10_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.lastEvent().isPartial()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldTellOfALongStallUnlessOtherNodesHaveJudgedItsClients(boolean wasReplaced) {
    f.n1.isFrozen = true;
    f.pass(90_000);
    f.n1.isFrozen = false;
    if (wasReplaced) {
      f.n1.takeover.releaseAll();
    }
    f.pass(500);
    assertThat(f.n1.owner.shard().blindness(f.now))
        .filteredOn(it -> it.cause() == BlindCause.STALL)
        .hasSize(wasReplaced ? 0 : 1);
  }

  /** An operator may have forgotten the client while this node was away. */
  @ParameterizedTest
  @CsvSource({"true, true", "false, true", "true, false"})
  void shouldHoldADeadFromItsDiskBackFromTheAlertsUntilAStartedNodeIsRefilled(
      boolean isJob, boolean isRefilled) {
    f.n3.request(isJob ? success() : http(udp(1)));
    f.pass(40_000);
    f.n1.isFrozen = true;
    f.mayLackStates = true;
    ClusterFixture.Node restarted = f.start("n1");
    f.adopt(f.view);
    f.pass(10_000);
    var shard = restarted.owner.shard();
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(shard.isDeadByOldRecord(shard.rowOf(ID), f.now)).isTrue();

    f.mayLackStates = !isRefilled;
    f.pass(isRefilled ? 100 : 36_000);
    assertThat(shard.isDeadByOldRecord(shard.rowOf(ID), f.now)).isFalse();

    f.mayLackStates = true;
    f.pass(100);
    assertThat(shard.isDeadByOldRecord(shard.rowOf(ID), f.now)).isFalse();
  }

  @Test
  void shouldSayThatItCannotTellWhileNoNodeHasAView() {
    for (var node : List.of(f.n1, f.n2, f.n3)) {
      node.takeover.releaseAll();
      node.router.onOwnDeath(f.now);
    }
    f.pass(50_000);
    assertThat(f.n1.owner.shard().blindness(f.now))
        .extracting(ProlongedBlindness::cause)
        .containsExactly(BlindCause.TAKEOVER);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldNotJudgeByOldRecordsWhileARunningNodeCannotPassOnItsReports(boolean isJob) {
    String heard = id(1);
    f.n3.request(isJob ? success() : http(udp(1)));
    f.n3.request(http(udp(heard, 1)));
    f.stranded.add("n1");
    f.adopt(f.next("n2", "n3"), f.n1);
    f.pass(5_000);
    f.n3.request(http(udp(heard, 1)));
    f.pass(120_000);

    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThat(f.verdicts(heard)).endsWith(DEAD);
    assertThat(f.n2.owner.shard().blindness(f.now))
        .flatExtracting(ProlongedBlindness::overdue)
        .extracting(ProlongedBlindness.Overdue::id)
        .containsExactly(ID);

    f.stranded.clear();
    f.pass(40_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(f.n2.owner.shard().blindness(f.now)).isEmpty();
  }

  @Test
  void shouldNotJudgeByOldRecordsIfSuchANodeIsInTheFirstViewAfterAStart() {
    f.n3.request(http(udp(1)));
    f.n1.isFrozen = true;
    f.stranded.add("n2");
    ClusterFixture.Node restarted = f.start("n1");
    f.adopt(f.view);
    f.pass(120_000);

    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThat(restarted.owner.shard().blindness(f.now))
        .flatExtracting(ProlongedBlindness::overdue)
        .extracting(ProlongedBlindness.Overdue::id)
        .containsExactly(ID);
  }

  @Test
  void shouldKnowWhichNodesHaveAnOlderViewOrNone() {
    f.pass(2_000);
    long epoch = f.view.epoch();
    assertThat(f.n3.router.peerEpochs()).containsEntry("n2", epoch);
    f.n2.router.onOwnDeath(f.now);
    f.pass(2_000);
    assertThat(f.n3.router.peerEpochs()).containsEntry("n2", 0L);
    f.adopt(f.view.withEpoch(f.view.epoch() + 1), f.n1);
    f.pass(6_000);
    assertThat(f.n3.router.peerEpochs()).isEqualTo(Map.of("n1", epoch, "n2", epoch + 1));
    assertThat(f.n1.router.isViewOutdated(f.now)).isTrue();
  }

  @Test
  void shouldJudgeNobodyWhileItSendsClientsAwayForAnOutdatedView() {
    f.everySecond(30, () -> f.n1.request(http(udp(1))));
    Connection other = f.n3.connect(new ClientSpec(id(1), 0, 1, Transport.TCP, SECOND, false));
    f.adopt(f.view.withEpoch(f.view.epoch() + 1), f.n1);
    f.everySecond(
        60,
        () -> {
          other.beat();
          f.n1.request(http(udp(1)));
        });
    assertThat(f.n1.router.isRefusing(f.now)).isTrue();
    assertThat(f.verdicts()).doesNotContain(DEAD);
    assertThat(f.n1.owner.shard().blindness(f.now))
        .anyMatch(it -> it.cause() == BlindCause.TAKEOVER);
  }

  @Test
  void shouldNotHoldVerdictsForAnIdleStream() {
    f.n3.request(goodbye());
    f.pass(11_000);
    assertThat(List.of(f.n1, f.n2, f.n3)).allMatch(node -> node.router.isIdle());
    f.n3.isFrozen = true;
    f.n1.register(udp(1));
    f.pass(10_000);
    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldTakeADetourAroundALinkThatIsCutInEitherDirection() {
    Connection client = f.n3.connect(tcp(1));
    for (Runnable cut : List.<Runnable>of(() -> f.cut(f.n3, f.n1), () -> f.cut(f.n1, f.n3))) {
      cut.run();
      f.everySecond(30, client::beat);
      List<Reply> replies = client.quiet(2_500);
      f.pass(1_500);
      assertThat(replies).containsExactly(APPLIED);
      f.heal();
      f.everySecond(10, client::beat);
      assertThat(f.n3.router.streams(f.now)).allMatch(stream -> stream.relay() == null);
    }
    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThat(f.n2.outcomes).contains(Router.Outcome.RELAYED);
  }

  @Test
  void shouldTellOfLateReportsWhenThereIsNoDetour() {
    f.kill(f.n2);
    Connection client = f.n3.connect(tcp(1));
    f.everySecond(5, client::beat);
    f.cut(f.n3, f.n1);
    f.pass(1_500);
    assertThat(f.n3.router.streams(f.now)).contains(new Router.StreamState("n1", null, true));
    f.heal();
    f.pass(2_000);
    assertThat(f.n3.router.streams(f.now)).noneMatch(Router.StreamState::isLate);
  }

  @Test
  void shouldOpenAStreamThroughTheThirdNode() {
    f.cut(f.n3, f.n1);
    f.cut(f.n1, f.n3);
    Connection client = f.n3.connect(tcp(1));
    f.everySecond(20, client::beat);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldSendClientsToTheOwnerWhenThereIsNoThirdNode() {
    f.kill(f.n2);
    Connection client = f.n3.connect(tcp(1));
    f.cut(f.n3, f.n1);
    f.everySecond(3, client::beat);
    assertThat(client.calls).containsExactly("owner not reached");
    assertThat(f.n3.router.isRefusing(f.now)).isTrue();
    Connection next = f.n1.connect(tcp(1));
    f.heal();
    f.everySecond(10, next::beat);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    assertThat(f.n3.router.isRefusing(f.now)).isFalse();
  }

  @Test
  void shouldAllocateNothingForLocalBeats() {
    RoutedConnection connection = f.n1.connect(tcp(1)).routed;
    int[] sessions = {f.n1.register(udp(ClusterFixture.id(1), 1))};
    long[] tickets = {ClusterFixture.SECRET.ticket(ClusterFixture.id(1), sessions[0])};
    int[] sequences = {0};
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long bytes = 0;
    for (int i = 1; i <= 600; i++) {
      f.pass(1_000);
      sequences[0] = i;
      long before = threads.getCurrentThreadAllocatedBytes();
      connection.onBeat(f.now);
      f.n1.owner.onLocalBeat(ID, connection.number(), f.now);
      f.n1.owner.onLocalBeats(sessions, tickets, sequences, 1, f.now);
      bytes += i > 300 ? threads.getCurrentThreadAllocatedBytes() - before : 0;
    }
    // One object for each beat would be 4,800 bytes or more.
    assertThat(bytes).isLessThan(2_000);
    assertThat(f.n1.saves).isEqualTo(2);
  }

  private static long millisUntilDead(ClusterFixture cluster) {
    long lastNanos = cluster.now;
    cluster.pass(30_000);
    assertThat(cluster.verdict()).isEqualTo(DEAD);
    return (cluster.lastEvent().change().atNanos() - lastNanos) / 1_000_000;
  }
}
