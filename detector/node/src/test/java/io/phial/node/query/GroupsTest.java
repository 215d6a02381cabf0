package io.phial.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.record.ClientRecord;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.node.NodeFixture;
import io.phial.node.api.GroupsResponse;
import io.phial.node.api.GroupsResponse.Group;
import io.phial.node.auth.Rights;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.database.SavedNodeState;
import io.phial.node.owner.ShardsFixture;
import io.phial.protocol.FailedCheck;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Counts groups on two nodes with two shards each. */
class GroupsTest {
  private final Vertx vertx = Vertx.vertx();
  private final RecordingViewStore store = new RecordingViewStore();
  private final ShardsFixture first = new ShardsFixture("n1", store);
  private final ShardsFixture second = new ShardsFixture("n2", store);
  private final View view = ShardsFixture.view("n1", "n2");
  private final ClusterQueries queries = queries(first);
  private boolean isStarted;

  private ClusterQueries queries(ShardsFixture parts) {
    List<PeerStatus> members =
        Stream.of("n1", "n2")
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
                    ""))
            .toList();
    return new ClusterQueries(
        vertx,
        "test",
        parts.slotOwners,
        parts.shards,
        new ClusterBackend(store, parts.bus, null),
        ShardsFixture.members(() -> new GossipLoop.Snapshot(members, false, true, 1)),
        () -> SavedNodeState.NONE,
        List::of);
  }

  @BeforeEach
  void join() {
    first.adopt(view);
    second.adopt(view);
    queries(second).serve();
    first.bus.others.put("n2", second.bus);
  }

  @AfterEach
  void close() throws Exception {
    NodeFixture.await(vertx.close());
  }

  private static ClientSpec spec(String id) {
    return ShardsFixture.udp(id).withSession(0, Duration.ofHours(1).toNanos());
  }

  private Shard shard(String id) {
    return (view.owner(Slots.slotOf(id)).id().equals("n1") ? first : second)
        .shards
        .ofId(id)
        .shard();
  }

  /** Takes a client over, which leaves it UNKNOWN unless it is DEAD or LEFT. */
  private void restore(String id, Verdict verdict) {
    long now = System.currentTimeMillis();
    var record = new ClientRecord(spec(id), "n3", verdict, now, new byte[0]);
    shard(id).restore(record, 0, System.nanoTime(), now);
  }

  private void alive(String... ids) {
    Stream.of(ids).forEach(id -> shard(id).register(spec(id), System.nanoTime()));
  }

  private GroupsResponse groups(String prefix, int limit, String... readable) throws Exception {
    if (!isStarted) {
      isStarted = true;
      NodeFixture.await(first.start(vertx));
      NodeFixture.await(second.start(vertx));
    }
    Rights rights = new Rights("", List.of(), List.of(readable), false, 0);
    return NodeFixture.await(queries.groups(prefix, limit, rights));
  }

  @Test
  void shouldListTheNextLevelWorstFirst() throws Exception {
    alive("shop/a", "shop/db/0", "shop/web", "shop/web/0", "shop/webhook/0", "shopping/0");
    restore("shop/webhook/1", Verdict.DEAD);
    restore("shop/web/1", Verdict.ALIVE);
    restore("shop/web/2", Verdict.LEFT);
    shard("shop/web/3")
        .onProbeFailed(
            spec("shop/web/3"),
            new FailedCheck(FailedCheck.State.STARTING, 0, "refused"),
            System.nanoTime());

    GroupsResponse shop = groups("shop/", 9, "*");

    assertThat(shop.partial()).isFalse();
    assertThat(shop.groups())
        .map(group -> group.id() + " " + group.live() + " " + group.leaf())
        .containsExactly(
            "shop/webhook 1 false", "shop/web 3 false", "shop/db 1 false", "shop/a 1 true");
    assertThat(groups("shop", 9, "*")).isEqualTo(shop);
    Group web = groups("shop/web", 0, "*").total();
    assertThat(web.clients()).isEqualTo(shop.groups().get(1).clients());
    assertThat(web.count(Verdict.UNKNOWN)).isEqualTo(2);
    assertThat(groups("", 9, "*").groups()).map(Group::id).containsExactly("shop", "shopping");
    assertThat(groups("sho*", 9, "*").groups()).map(Group::id).containsExactly("shop", "shopping");
  }

  @Test
  void shouldFindTheWorstOfManyGroupsAndCountItExactly() throws Exception {
    // A scan runs backwards, so it meets this client when healthy groups have filled its table.
    restore("z/dead", Verdict.DEAD);
    for (int i = 0; i < 20; i++) {
      alive("z/" + i);
    }
    for (int i = 0; i < 3000; i++) {
      alive("device-" + i + "/power");
    }

    GroupsResponse top = groups("", 10, "*");

    assertThat(top.groups()).hasSize(10);
    assertThat(top.groups().get(0).id()).isEqualTo("z");
    assertThat(top.groups().get(0).live()).isEqualTo(20);
    assertThat(top.rest().live()).isEqualTo(3000 - 9);
    assertThat(top.total().live()).isEqualTo(3020);
  }

  @Test
  void shouldCountOnlyWhatTheCallerMayRead() throws Exception {
    alive("shop/web/0", "shop/webhook/0", "bank/0");

    assertThat(groups("", 9, "*").total().live()).isEqualTo(3);
    assertThat(groups("", 9, "shop/web").total().live()).isEqualTo(1);
    assertThat(groups("shop/", 9, "shop/web").groups()).map(Group::id).containsExactly("shop/web");
    assertThat(groups("bank", 9, "shop/web").total().hasNoClients()).isTrue();
  }

  @Test
  void shouldBePartialWhenANodeDoesNotAnswer() throws Exception {
    first.bus.others.clear();
    assertThat(groups("", 9, "*").partial()).isTrue();
  }

  @Test
  void shouldBePartialDuringATakeover() throws Exception {
    store.holding = true;
    second.adopt(ShardsFixture.after(view, "n2"));
    assertThat(groups("", 9, "*").partial()).isTrue();
  }

  @Test
  void shouldKeepFewListsAndNotLetThemDisplaceTotals() throws Exception {
    groups("", 0, "*");
    var counts = new PrefixCounts(queries, "n1", first.bus);
    for (int i = 0; i < 300; i++) {
      var query = new GroupCounts.Query("p" + i, List.of("*"), i % 2 == 0 ? null : Set.of(), false);
      NodeFixture.await(counts.groups(query, 9));
    }
    assertThat(counts).extracting("lists", InstanceOfAssertFactories.MAP).hasSize(128);
    assertThat(counts).extracting("totals", InstanceOfAssertFactories.MAP).hasSize(150);
  }
}
