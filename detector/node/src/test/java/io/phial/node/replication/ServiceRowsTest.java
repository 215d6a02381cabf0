package io.phial.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.Slots;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.node.replication.ReplicatedStoresFixture.Node;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how the states of services get from one disk to the next owner. */
final class ServiceRowsTest {
  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private final Node n1 = stores.node("n1").start();
  private final Node n2 = stores.node("n2").start();

  private Row write(Node node, String id, String state, long version) {
    Row row =
        node.replicatedStore.append(
            ReplicationLane.VERDICTS, version, new Row.Text(Row.SERVICE, id, state, "{}"), 1);
    stores.pass(20);
    return row;
  }

  private List<String> read(Node node) {
    stores.await(node.replicatedStore.refresh());
    return stores
        .await(node.replicatedStore.readStates(IntStream.range(0, Slots.COUNT).toArray()))
        .rows()
        .stream()
        .map(row -> row.text().subject() + " " + row.text().state())
        .sorted()
        .toList();
  }

  @Test
  void shouldKeepTheHigherVersionWhicheverDiskStartsFirst() {
    write(n1, "a", "ALIVE", 4);
    stores.pass(1_000);
    n1.kill();
    stores.await(
        n2.replicatedStore.awaitDurable(
            List.of(write(n2, "a", "LEFT", 11)), ReplicatedStore.Quorum.TWO_OR_ONE));
    n2.kill();
    Node first = stores.node("n1").start();
    write(first, "a", "DEAD", 6);
    Node second = stores.node("n2").start();
    assertThat(read(first)).isEqualTo(read(second)).containsExactly("a LEFT");
  }

  @Test
  void shouldNotWaitForTheHistoryOnAnEmptyDisk() {
    IntStream.range(0, 20_000)
        .forEach(i -> n1.replicatedStore.append(new Row.Text("run", "job", "", "{}")));
    write(n1, "a", "ALIVE", 4);
    stores.pass(2_000);
    Node empty = stores.node("n3").start();
    assertThat(read(empty)).containsExactly("a ALIVE");
    assertThat(empty.replicatedStore.completeClock()).isZero();
  }

  @Test
  void shouldReadFromOtherNodesWhileItsDiskHangs() {
    write(n1, "a", "ALIVE", 4);
    stores.pass(1_000);
    n2.disk.hangs = true;
    assertThat(read(n2)).containsExactly("a ALIVE");
  }

  @Test
  void shouldHoldNewServicesBackForASlowDiskButNotForOneThatHangs() {
    n1.disk.hangs = true;
    write(n1, "a", "ALIVE", 4);
    assertThat(n1.replicatedStore.isDiskBehind()).isFalse();
    stores.pass(1_400);
    assertThat(n1.replicatedStore.isDiskBehind()).isTrue();
    stores.pass(10_000);
    assertThat(n1.replicatedStore.isDiskBehind()).isFalse();
  }

  @Test
  void shouldNotLetAnOldDiskReviveAServiceThatWasPruned() {
    write(n2, "gone", "ALIVE", 4);
    write(n2, "stays", "ALIVE", 4);
    stores.pass(1_000);
    n2.isCutOff = true;
    write(n2, "unshared", "ALIVE", 4);
    write(n1, "gone", Row.REMOVED, 11);
    stores.pass(1_000);
    n2.kill();
    stores.skip(8 * 86_400_000L);
    stores.pass(3_700_000);
    assertThat(read(n1)).containsExactly("stays ALIVE");

    Node old = stores.node("n2");
    AtomicInteger reloads = new AtomicInteger();
    old.replicatedStore.whenStatesAreDiscarded(reloads::incrementAndGet);
    assertThat(read(old.start())).containsExactly("stays ALIVE", "unshared ALIVE");
    stores.pass(30_000);
    assertThat(reloads).hasValue(1);
    assertThat(read(n1)).containsExactly("stays ALIVE", "unshared ALIVE");
    n1.kill();
    assertThat(read(stores.node("n2").start())).containsExactly("stays ALIVE", "unshared ALIVE");
  }

  @Test
  void shouldNotReviveAPrunedServiceThroughANodeThatIsRefillingItsDisk() {
    write(n2, "gone", "ALIVE", 4);
    write(n2, "stays", "ALIVE", 4);
    stores.pass(1_000);
    n2.kill();
    write(n1, "gone", Row.REMOVED, 11);
    stores.skip(8 * 86_400_000L);
    stores.pass(3_700_000);
    Node refilling = stores.node("n3").start();
    stores.pass(2);
    n1.isOnBus = false;

    Node old = stores.node("n2").start();
    stores.pass(10_000);
    n1.isOnBus = true;
    stores.pass(30_000);

    assertThat(read(old)).isEqualTo(read(refilling)).containsExactly("stays ALIVE");
  }

  @Test
  void shouldBeRejoiningUntilItHasTheRowsOfTheOtherSide() {
    stores.node("n3").start();
    stores.pass(5_000);
    n2.isCutOff = true;
    n2.isOnBus = false;
    write(n1, "a", "LEFT", 11);
    stores.pass(5_000);
    assertThat(n1.replicatedStore.isRejoining()).isFalse();

    n2.isCutOff = false;
    assertThat(n1.replicatedStore.isRejoining()).isTrue();
    stores.pass(3_000);
    assertThat(n1.replicatedStore.mayHaveBeenReplaced()).isFalse();
    assertThat(n2.replicatedStore.mayHaveBeenReplaced()).isTrue();

    n2.isOnBus = true;
    stores.pass(7_000);
    assertThat(List.of(n1, n2)).noneMatch(node -> node.replicatedStore.isRejoining());
  }

  @Test
  void shouldKnowWhoseRowsItLacksAfterItHasStoppedWaiting() {
    stores.pass(5_000);
    n2.isCutOff = true;
    n2.isOnBus = false;
    stores.pass(5_000);
    n2.isCutOff = false;
    stores.pass(60_000);
    assertThat(n1.replicatedStore.isRejoining()).isFalse();
    assertThat(n1.replicatedStore.unmergedNodes()).containsExactly("n2");

    n2.isOnBus = true;
    stores.pass(7_000);
    assertThat(n1.replicatedStore.unmergedNodes()).isEmpty();
  }

  @Test
  void shouldRememberWhoseRowsDidNotArriveBeforeItWentAway() {
    stores.pass(5_000);
    n2.isCutOff = true;
    stores.pass(30_000);
    assertThat(n1.replicatedStore.uncopiedNodes()).isEmpty();

    n2.isOnBus = false;
    n2.isCutOff = false;
    stores.pass(10_000);
    n2.isCutOff = true;
    stores.pass(30_000);
    assertThat(n1.replicatedStore.uncopiedNodes()).containsExactly("n2");

    n2.isOnBus = true;
    n2.isCutOff = false;
    stores.pass(7_000);
    assertThat(n1.replicatedStore.uncopiedNodes()).isEmpty();
  }

  @Test
  void shouldKnowWhoseRowsDoNotArriveAlthoughGossipHasAlwaysReachedIt() {
    stores.pass(5_000);
    n2.isOnBus = false;
    stores.pass(30_000);
    assertThat(n1.replicatedStore.strandedNodes()).containsExactly("n2");
    assertThat(n1.replicatedStore.mayLackHistory()).isTrue();

    n2.isOnBus = true;
    stores.pass(7_000);
    assertThat(n1.replicatedStore.strandedNodes()).isEmpty();
    assertThat(n1.replicatedStore.mayLackHistory()).isFalse();
  }
}
