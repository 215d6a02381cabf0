package io.phial.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.membership.net.GossipLoop;
import io.phial.node.NodeFixture;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.database.SavedNodeState;
import io.phial.node.owner.ShardsFixture;
import io.vertx.core.Vertx;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node that is not ready gets no new clients. If no node is ready, no beats arrive. */
class ReadinessTest {
  private final Vertx vertx = Vertx.vertx();
  private final RecordingViewStore store = new RecordingViewStore();
  private final ShardsFixture parts = new ShardsFixture("n1", store);
  private GossipLoop.Snapshot gossip = gossip(false, true);
  private boolean isViewOutdated;
  private final ClusterQueries queries =
      new ClusterQueries(
          vertx,
          "test",
          parts.slotOwners,
          parts.shards,
          new ClusterBackend(store, parts.bus, null),
          ShardsFixture.members(() -> gossip),
          () -> SavedNodeState.NONE,
          () -> List.of("a problem"));

  @BeforeEach
  void start() {
    assertThat(isReady()).isFalse();
    queries.onStarted(() -> isViewOutdated);
  }

  @AfterEach
  void close() throws Exception {
    NodeFixture.await(vertx.close());
  }

  private static GossipLoop.Snapshot gossip(boolean impaired, boolean majority) {
    return new GossipLoop.Snapshot(List.of(), impaired, majority, 1);
  }

  private boolean isReady() {
    return queries.ready().result().isOk();
  }

  @Test
  void shouldNotBeReadyBeforeAViewNamesIt() {
    assertThat(isReady()).isFalse();
    parts.adopt(ShardsFixture.view("n2", "n3"));
    assertThat(isReady()).isFalse();
    parts.adopt(ShardsFixture.view("n1", "n2", "n3"));
    assertThat(isReady()).isTrue();
  }

  @Test
  void shouldStayReadyWhenTheViewStoreIsAwayFromAll() {
    parts.adopt(ShardsFixture.view("n1", "n2", "n3"));
    store.away = true;
    assertThat(isReady()).isTrue();
  }

  @Test
  void shouldLeaveClientsToTheOthersWhileItIsIllAndTheyAreThere() {
    parts.adopt(ShardsFixture.view("n1", "n2", "n3"));
    gossip = gossip(true, true);
    assertThat(isReady()).isFalse();
    gossip = gossip(true, false);
    assertThat(isReady()).as("the last one of three").isTrue();
  }

  @Test
  void shouldNotBeReadyWhileItRefusesAllClients() {
    parts.adopt(ShardsFixture.view("n1", "n2", "n3"));
    isViewOutdated = true;
    assertThat(isReady()).isFalse();
  }
}
