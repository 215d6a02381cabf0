package io.phial.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.membership.net.GossipLoop;
import io.phial.node.replication.ReplicatedStoresFixture.Node;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two of three nodes leave in order. The third crashes, and the two return without it. */
class QuorumMembersTest {
  private final ReplicatedStoresFixture f = new ReplicatedStoresFixture();
  private List<Node> returned = List.of();

  @BeforeEach
  void returnWithoutTheNodeThatStayed() {
    for (Node node : start("n1", "n2", "n3")) {
      if (!node.id.equals("n3")) {
        f.await(node.replicatedStore.leave());
      }
      f.await(node.replicatedStore.whenSaved());
      node.kill();
    }
    returned = start("n1", "n2");
  }

  @Test
  void shouldNotOutvoteTheOnlyNodeWithTheLatestFacts() {
    assertReturnedNodesWait();
  }

  private void assertReturnedNodesWait() {
    for (Node node : returned) {
      assertThat(node.replicatedStore.nodes().isCaughtUp()).isFalse();
      assertThatThrownBy(() -> f.await(node.replicatedStore.read(ReplicatedStore.Quorum.MAJORITY)))
          .hasMessageContaining("if n3 will not return");
    }
  }

  @Test
  void shouldCountAgainOnceThatNodeIsBack() {
    assertThat(start("n3").get(0).replicatedStore.nodes().ids()).containsExactly("n1", "n2", "n3");
  }

  @Test
  void shouldCountAgainOnceThatNodeIsDeclaredGone() {
    returned.get(0).replicatedStore.remove(QuorumMembers.KIND, "n3", "ann");
    f.pass(5_000);
    for (Node node : returned) {
      assertThat(node.replicatedStore.nodes().ids()).containsExactly("n1", "n2");
      f.await(node.replicatedStore.read(ReplicatedStore.Quorum.MAJORITY));
    }
  }

  /** It may run behind a partition, and have later runs of a job. */
  @Test
  void shouldTakeAMemberForAwayThatAMajorityHasNotMetSinceItsStart() {
    QuorumMembers members = start("n3").get(0).replicatedStore.nodes();
    var gossip = new GossipLoop.Snapshot(List.of(), false, true, 1);

    assertThat(members.withMajority(gossip, Set.of("n1")).away()).containsExactly("n2");
    assertThat(members.withMajority(gossip, Set.of("n1", "n2")).away()).isEmpty();
  }

  /** Gossip lists the node for a day, so its alert would open again. */
  @Test
  void shouldRememberThatANodeIsGoneWhenOtherRemovalsAreDropped() {
    ReplicatedStore store = returned.get(0).replicatedStore;
    store.remove(QuorumMembers.KIND, "n3", "ann");
    f.pass(5_000);
    store.expire(store.runningMillis());
    f.pass(30_000);

    assertThat(returned)
        .extracting(it -> it.replicatedStore.nodes().whoDeclaredGone("n3"))
        .containsOnly("ann");
  }

  @Test
  void shouldNotOutvoteThatNodeWithTheHelpOfAnEmptyDisk() {
    Node empty = startEmptyAndCutOff();
    assertThatThrownBy(() -> f.await(empty.replicatedStore.read(ReplicatedStore.Quorum.MAJORITY)))
        .hasMessageContaining("new disk");

    empty.isCutOff = false;
    f.pass(5_000);

    assertThat(empty.replicatedStore.hasMajority()).isFalse();
    assertReturnedNodesWait();
  }

  @Test
  void shouldFoundAClusterWhenNoSeedEverAnswers() {
    Node empty = startEmptyAndCutOff();
    f.pass(300_000);
    assertThat(empty.replicatedStore.nodes().isCaughtUp()).isTrue();
  }

  private Node startEmptyAndCutOff() {
    Node empty = f.node("n4");
    empty.hasSeeds = true;
    empty.isCutOff = true;
    empty.start();
    f.pass(5_000);
    return empty;
  }

  private List<Node> start(String... ids) {
    List<Node> nodes = Stream.of(ids).map(id -> f.node(id).start()).toList();
    f.pass(5_000);
    return nodes;
  }
}
