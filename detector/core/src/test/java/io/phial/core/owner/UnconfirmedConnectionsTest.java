package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.LEFT;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.tcp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.owner.ClusterFixture.Connection;
import io.phial.core.owner.ClusterFixture.Node;
import io.phial.core.report.Reply;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A new client connects and ends while its owner hangs. Only the next owner can hear of it. */
class UnconfirmedConnectionsTest {
  private final ClusterFixture f = new ClusterFixture();

  /**
   * What else goes wrong.
   *
   * @param hasStalled whether the connection has waited in a stall of its access node
   * @param isSecond whether the client has given up an earlier connection
   * @param isFenced whether the next owner has just paused
   * @param isIncomplete whether that owner lacks the answer of a disk
   */
  record Case(
      boolean isAtNextOwner,
      boolean hasStalled,
      boolean isSecond,
      boolean isFenced,
      boolean isIncomplete) {}

  static Stream<Case> cases() {
    return IntStream.range(0, 32)
        .mapToObj(i -> new Case((i & 1) > 0, (i & 2) > 0, (i & 4) > 0, (i & 8) > 0, (i & 16) > 0));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void shouldReportAHang(Case it) {
    connect(it);
    takeOver(it);
    assertThat(f.verdicts()).endsWith(DEAD);
  }

  @ParameterizedTest
  @MethodSource("cases")
  void shouldReportACrash(Case it) {
    connect(it).close();
    takeOver(it);
    assertThat(f.verdicts()).endsWith(DEAD);
  }

  @ParameterizedTest
  @MethodSource("cases")
  void shouldNotUndoAGoodbye(Case it) {
    List<Reply> replies = connect(it).goodbye();
    takeOver(it);
    if (!(replies.get(0) instanceof Reply.Refused) && replies.get(0) != Reply.Status.OUTDATED) {
      assertThat(f.verdicts()).as("%s", replies).doesNotContain(DEAD);
    }
  }

  @ParameterizedTest
  @MethodSource("cases")
  void shouldReportAHangAfterItsAccessNodeWasDeclaredDead(Case it) {
    Connection client = connect(it);
    access(it).router.onOwnDeath(f.now);
    access(it).router.onOwnDeath(f.now);
    assertThat(client.calls).containsExactly("starting");
    takeOver(it);
    assertThat(f.verdicts()).endsWith(DEAD);
  }

  @Test
  void shouldNotDisturbAClientThatHasMovedOnFromSuchANode() {
    connect(new Case(false, true, false, false, false));
    f.n3.router.onOwnDeath(f.now);
    f.n3.isFrozen = true;
    f.kill(f.n1);
    f.pass(3_000);
    Connection next = f.n2.connect(tcp(2));
    f.n3.isFrozen = false;
    f.gossip();
    f.adopt(f.next("n2", "n3"));
    f.everySecond(30, next::beat);
    assertThat(next.calls).isEmpty();
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  @Test
  void shouldNotAccuseAClientThatHasSaidGoodbyeAtSuchANode() {
    Case it = new Case(false, false, false, false, false);
    connect(it).goodbye();
    f.n3.router.onOwnDeath(f.now);
    takeOver(it);
    assertThat(f.verdicts()).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("cases")
  void shouldReportAHangAfterARestartAtSuchANode(Case it) {
    f.n3.connect(tcp(1)).goodbye();
    f.pass(5_000);
    connect(it, 2);
    access(it).router.onOwnDeath(f.now);
    takeOver(it);
    assertThat(f.verdicts()).endsWith(DEAD);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1, 2})
  void shouldNotReviveAClientThatHasLeftElsewhereSince(long incarnation) {
    f.n1.isFrozen = true;
    f.everySecond(5, f.n3.connect(tcp(Math.min(1, incarnation)))::beat);
    f.n3.router.onOwnDeath(f.now);
    f.n3.isFrozen = true;
    f.kill(f.n1);
    f.pass(3_000);
    f.n2.connect(tcp(incarnation)).goodbye();
    f.n3.isFrozen = false;
    f.gossip();
    f.adopt(f.next("n2", "n3"));
    f.pass(60_000);
    assertThat(f.verdicts()).containsExactly(ALIVE, LEFT);
  }

  @Test
  void shouldNotCallAConnectionReplacedWhoseOpeningWasOnlyRefused() {
    f.everySecond(3, f.n2.connect(tcp(1))::beat);
    f.n1.isFrozen = true;
    List<Reply> replies = f.n3.connect(tcp(1), 5 * SECOND).goodbye();
    f.n1.isFrozen = false;
    f.pass(100);

    // REPLACED would confirm a goodbye that has had no effect.
    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(replies).singleElement().isInstanceOf(Reply.Refused.class);
  }

  @Test
  void shouldNotDisturbAClientThatHasReturnedToSuchANode() {
    connect(new Case(false, false, false, false, false));
    f.n3.router.onOwnDeath(f.now);
    f.store = ClusterFixture.Store.SLOW;
    f.kill(f.n1);
    Connection next = f.n3.connect(tcp(1));
    f.store = ClusterFixture.Store.UP;
    f.pass(1_000);
    assertThat(next.calls).isEmpty();
    f.everySecond(30, next::beat);
    assertThat(f.verdicts()).containsExactly(ALIVE);
  }

  private Node access(Case it) {
    return it.isAtNextOwner ? f.n2 : f.n3;
  }

  private Connection connect(Case it) {
    return connect(it, 1);
  }

  private Connection connect(Case it, long incarnation) {
    Node access = access(it);
    f.n1.isFrozen = true;
    if (it.isSecond) {
      access.connect(tcp(incarnation)).close();
      f.pass(4_000);
    }
    Connection client = access.connect(tcp(incarnation), it.hasStalled ? 3 * SECOND : 0);
    f.everySecond(5, client::beat);
    assertThat(client.calls).isEmpty();
    f.pass(990);
    return client;
  }

  private void takeOver(Case it) {
    f.n2.isFrozen = it.isFenced;
    f.pass(it.isFenced ? 2_100 : 1_000);
    f.n2.isFrozen = false;
    f.doAllAnswer = !it.isIncomplete;
    f.kill(f.n1);
    f.pass(3_000);
    f.doAllAnswer = true;
    f.pass(60_000);
  }
}
