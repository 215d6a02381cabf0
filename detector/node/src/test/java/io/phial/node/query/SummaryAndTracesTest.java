package io.phial.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.placement.View;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.node.NodeFixture;
import io.phial.node.api.SummaryResponse;
import io.phial.node.api.TraceResponse;
import io.phial.node.auth.Rights;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.database.SavedNodeState;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.owner.ShardsFixture;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SummaryAndTracesTest {
  private static final long SECOND = 1_000_000_000L;

  private final Vertx vertx = Vertx.vertx();
  private final RecordingViewStore store = new RecordingViewStore();
  private final View view = ShardsFixture.view("n1", "n2", "n3");
  private final ShardsFixture first = new ShardsFixture("n1", store);
  private final ShardsFixture second = new ShardsFixture("n2", store);
  private final ShardsFixture third = new ShardsFixture("n3", store);
  private final ClusterQueries queries = start(first);
  private final ClusterSummary summary =
      new ClusterSummary(
          first.bus,
          "test",
          queries,
          () -> NodeSummary.of("n1", first.shards, members(first), List.of()));

  private static MembershipSource members(ShardsFixture node) {
    List<PeerStatus> all =
        Stream.of("n1", "n2", "n3")
            .map(id ->
                new PeerStatus(
                    ShardsFixture.node(id),
                    1,
                    PeerState.ALIVE,
                    0,
                    0,
                    0,
                    true,
                    true,
                    false,
                    false,
                    "why"))
            .toList();
    return ShardsFixture.members(() -> new GossipLoop.Snapshot(all, node.id.equals("n3"), true, 1));
  }

  private ClusterQueries start(ShardsFixture node) {
    var started =
        new ClusterQueries(
            vertx,
            "test",
            node.slotOwners,
            node.shards,
            new ClusterBackend(store, node.bus, null),
            members(node),
            () -> SavedNodeState.NONE,
            () -> List.of("problem of " + node.id));
    started.serve();
    node.adopt(view);
    node.register(ShardsFixture.udp(ShardsFixture.idOf(view, node.id, 0)).withGrace(9 * SECOND));
    node.pass(Duration.ofMillis(20));
    return started;
  }

  @BeforeEach
  void link() {
    start(second);
    start(third);
    first.bus.others.putAll(Map.of("n2", second.bus, "n3", third.bus));
  }

  @AfterEach
  void close() throws Exception {
    NodeFixture.await(vertx.close());
  }

  @Test
  void shouldShareOneRoundAmongViewers() throws Exception {
    first.bus.asked.clear();
    SummaryResponse answer = NodeFixture.await(summary.get(0));
    assertThat(NodeFixture.await(summary.get(1))).isSameAs(answer);
    assertThat(first.bus.asked).containsExactly("n2 summary", "n3 summary");
    assertThat(answer.clients()).hasSize(5).containsEntry(Verdict.ALIVE, 3L);
    assertThat(answer.nodes().get(1).impaired()).isNull();
    assertThat(answer.nodes().get(2).impaired()).startsWith("why");
    assertThat(answer.nodes().get(2).problems()).containsExactly("problem of n3");
  }

  @Test
  void shouldAnswerWithoutAFrozenNodeOnceItsReportIsOld() throws Exception {
    NodeFixture.await(summary.get(0));
    third.bus.serve("summary", request -> Promise.<Buffer>promise().future());
    assertThat(NodeFixture.await(summary.get(SECOND)).nodes().get(2).answered()).isTrue();

    SummaryResponse answer = NodeFixture.await(summary.get(3 * SECOND));
    assertThat(answer.partial()).isTrue();
    assertThat(answer.clients()).containsEntry(Verdict.ALIVE, 2L);
    assertThat(answer.nodes().get(2).answered()).isFalse();
    assertThat(answer.nodes().get(2).clients()).isNull();
  }

  @Test
  void shouldAskThroughAnotherNodeWhenALinkIsCut() throws Exception {
    first.bus.others.remove("n3");
    second.bus.others.put("n3", third.bus);
    assertThat(NodeFixture.await(summary.get(0)).nodes().get(2).peers())
        .extracting(SummaryResponse.Peer::id)
        .containsExactly("n1", "n2");
  }

  @Test
  void shouldCountOnlyWhatTheCallerMayRead() throws Exception {
    List<String> read = List.of(ShardsFixture.idOf(view, "n2", 0));
    Future<SummaryResponse> asked = queries.summary(new Rights("a", List.of(), read, false, 0));
    List.of(first, second, third).forEach(ShardsFixture::turn);
    SummaryResponse answer = NodeFixture.await(asked);
    assertThat(answer.clients()).hasSize(5).containsEntry(Verdict.ALIVE, 1L);
    assertThat(answer.nodes())
        .extracting(SummaryResponse.Node::clients)
        .containsExactly(0L, 1L, 0L);
    assertThat(answer.mistakes()).isNull();
    assertThat(answer.beatsPerSecond()).isNull();
  }

  @Test
  void shouldReadATraceFromTheOwner() {
    Future<Optional<TraceResponse>> known = queries.trace(ShardsFixture.idOf(view, "n2", 0));
    Future<Optional<TraceResponse>> unknown = queries.trace("nobody");
    // The second round reads the trace, and confirms that no slot could hide the unknown client.
    List.of(first, second, third, first, second, third).forEach(ShardsFixture::turn);

    TraceResponse trace = known.result().orElseThrow();
    assertThat(trace.beats()).containsExactly(trace.since());
    assertThat(trace.graceMs()).isEqualTo(9000);
    assertThat(trace.deadAt()).isEqualTo(trace.since() + 10_000);
    assertThat(unknown.result()).isEmpty();
  }
}
