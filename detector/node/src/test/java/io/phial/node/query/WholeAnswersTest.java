package io.phial.node.query;

import static io.phial.node.owner.ShardsFixture.idOf;
import static io.phial.node.owner.ShardsFixture.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.node.NodeFixture;
import io.phial.node.api.ClientsQuery;
import io.phial.node.api.NodeQueries.UndecidedException;
import io.phial.node.auth.Rights;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.database.SavedNodeState;
import io.phial.node.events.EventJournal;
import io.phial.node.events.EventJournal.Stamped;
import io.phial.node.events.EventOrigin;
import io.phial.node.events.StatusFeed;
import io.phial.node.events.StatusFeed.Status;
import io.phial.node.events.StatusFeed.Statuses;
import io.phial.node.events.VerdictEvent;
import io.phial.node.owner.ShardsFixture;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A cluster-wide result is complete only if every node that may have clients responded. */
class WholeAnswersTest {
  private static final Duration SOON = Duration.ofMillis(20);

  private final Vertx vertx = Vertx.vertx();
  private final RecordingViewStore store = new RecordingViewStore();
  private final ShardsFixture first = new ShardsFixture("n1", store);
  private final ShardsFixture second = new ShardsFixture("n2", store);
  private final View view = ShardsFixture.view("n1", "n2");
  private final String theirs = idOf(view, "n2", 0);
  private List<PeerStatus> members = List.of();
  private final ClusterQueries queries = queries(first);
  private final EventJournal journal = new EventJournal(8);
  private final ClusterStatusFeed status = new ClusterStatusFeed(journal, queries);

  private ClusterQueries queries(ShardsFixture parts) {
    return new ClusterQueries(
        vertx,
        "test",
        parts.slotOwners,
        parts.shards,
        new ClusterBackend(store, parts.bus, null),
        ShardsFixture.members(this::gossip),
        () -> SavedNodeState.NONE,
        List::of);
  }

  private GossipLoop.Snapshot gossip() {
    return new GossipLoop.Snapshot(members, false, true, 1);
  }

  @AfterEach
  void close() throws Exception {
    NodeFixture.await(vertx.close());
  }

  private void join() {
    members =
        Stream.of("n1", "n2")
            .map(id ->
                new PeerStatus(node(id), 1, PeerState.ALIVE, 0, 0, 0, true, true, false, false, ""))
            .toList();
  }

  private <T> T answer(Future<T> question) {
    for (int i = 0; i < 4; i++) {
      first.pass(SOON);
      second.pass(SOON);
    }
    assertThat(question.isComplete()).isTrue();
    return question.result();
  }

  private void assertWhole(boolean isWhole, String... ids) {
    var one = answer(queries.find(theirs));
    assertThat(Stream.ofNullable(one.row()).map(row -> row.id())).containsExactly(ids);
    assertThat(one.isWhole()).isEqualTo(isWhole);
    Statuses all = answer(status.page("", 10));
    assertThat(all.statuses()).extracting(Status::id).containsExactly(ids);
    assertThat(all.isWhole()).isEqualTo(isWhole);
    assertThat(answer(status.page("", 0)).isWhole()).isEqualTo(isWhole);
    for (Future<?> absent : List.of(queries.client("nobody", false), queries.trace("nobody"))) {
      assertThat(answer(absent)).isEqualTo(isWhole ? Optional.empty() : null);
      assertThat(absent.cause() instanceof UndecidedException).isEqualTo(!isWhole);
    }
  }

  @Test
  void shouldBeWholeOnceAllNodesOfTheViewAnswer() {
    queries(second).serve();
    second.adopt(view);
    second.register(ShardsFixture.udp(theirs));
    assertWhole(false);
    first.adopt(view);
    assertWhole(false);
    join();
    assertWhole(false);
    first.bus.others.put("n2", second.bus);
    assertWhole(true, theirs);
  }

  @Test
  void shouldNotBeWholeWhileClientsAreTakenOver() {
    first.adopt(view);
    join();
    first.bus.others.put("n2", second.bus);
    queries(second).serve();
    assertWhole(false);
    store.holding = true;
    second.adopt(view);
    assertWhole(false);
    store.answer();
    assertWhole(true);
  }

  /** Asks through new queries, which have no earlier answers to reuse. */
  private void assertAllPartial(boolean isPartial) {
    queries(second).serve();
    first.bus.others.put("n2", second.bus);
    first.pass(SOON);
    second.pass(SOON);
    ClusterQueries fresh = queries(first);
    Rights tenant = new Rights("a", List.of(), List.of("shop/"), false, 0);
    var everyone = new ClientsQuery(null, 9, "", false);
    assertThat(
            Map.of(
                "summary", answer(fresh.summary(Rights.ALL)).partial(),
                "a tenant's summary", answer(fresh.summary(tenant)).partial(),
                "groups", answer(fresh.groups("", 9, Rights.ALL)).partial(),
                "a group's total", answer(fresh.groups("shop", 0, Rights.ALL)).partial(),
                "clients", answer(fresh.clients(everyone)).partial()))
        .allSatisfy((query, partial) -> assertThat(partial).as(query).isEqualTo(isPartial));
  }

  @Test
  void shouldMarkEveryAnswerWhileRecordsAreLoading() {
    join();
    first.adopt(view);
    store.holding = true;
    second.adopt(view);
    assertAllPartial(true);
    store.answer();
    assertAllPartial(false);
  }

  @Test
  void shouldMarkEveryAnswerWhileASlotHasNoOwner() {
    join();
    first.adopt(view);
    second.adopt(view);
    second.adopt(ShardsFixture.after(view, "n1"));
    assertAllPartial(true);
    assertWhole(false);
  }

  @Test
  void shouldMarkEveryAnswerWhileASlotHasTwoOwners() {
    join();
    first.adopt(view);
    second.adopt(ShardsFixture.after(view, "n2"));
    assertAllPartial(true);
  }

  @Test
  void shouldMarkALocalListOnlyWhileItsOwnNodeLoads() {
    var own = new ClientsQuery(null, 9, "", true);
    assertThat(answer(queries.clients(own)).partial()).isTrue();
    store.holding = true;
    first.adopt(view);
    assertThat(answer(queries.clients(own)).partial()).isTrue();
    assertThat(answer(queries.client("nobody", true))).as("fails").isNull();
    store.answer();
    first.turn();
    assertThat(answer(queries.clients(own)).partial()).isFalse();
  }

  @Test
  void shouldNotTakeForAChangeWhatCameLate() {
    journal.load(List.of(), 0);
    long begin = status.position();
    journal.add(List.of(new Stamped(change(2, "ALIVE"), 2)), 2);
    journal.add(List.of(new Stamped(change(1, "DEAD"), 1)), 3);
    StatusFeed.Changes changes = status.read(begin, 9);
    assertThat(changes.changes()).extracting(Status::verdict).containsOnly("ALIVE");
    assertThat(status.read(changes.next(), 9).next()).isEqualTo(changes.next());
  }

  private static VerdictEvent change(long number, String to) {
    return new VerdictEvent(1, VerdictEvent.Kind.CLIENT, "c", "SUSPECT", to, "why", 0, 0)
        .withOrigin(new EventOrigin("n2", 1, number, 1, false));
  }
}
