package io.phial.node.owner;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.membership.net.GossipLoop;
import io.phial.node.config.NodeConfig;
import io.phial.node.disk.Database;
import io.phial.node.disk.Disks;
import io.phial.node.store.RecordingStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the saved clients follow the shards, and how they get back into the store. */
@Timeout(60)
class DiskCheckpointsTest {
  private static final int CLIENTS = 150;
  private static final long HOUR_MILLIS = 3_600_000;

  private final Vertx vertx = Vertx.vertx();
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture node = new ShardsFixture("n1", store);
  private Database database;
  private WarmRestart warm;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    database = new Database(vertx, directory.toString(), node.meters);
    await(database.open());
    node.adopt(ShardsFixture.view("n1"));
    warm = restarted(node, CLIENTS);
    register(0, CLIENTS);
  }

  @AfterEach
  void stop() throws Exception {
    await(database.close());
    await(vertx.close());
  }

  private void register(int from, int until) throws Exception {
    for (int i = from; i < until; i++) {
      node.register(ShardsFixture.udp("client-" + i));
      warm.saved().put(store.records.get("client-" + i));
    }
    await(warm.saved().flush());
  }

  private WarmRestart restarted(ShardsFixture shards, int clientsMax) throws Exception {
    NodeConfig config = ShardsFixture.config(Map.of("clients.max", Integer.toString(clientsMax)));
    WarmRestart next =
        new WarmRestart(
            vertx, config, shards.shards, store, () -> GossipLoop.Snapshot.NONE, database);
    await(next.load());
    next.start(HOUR_MILLIS);
    return next;
  }

  private static void finish(Future<?> work, ShardsFixture shards) throws Exception {
    until(
        "the last write",
        () -> {
          shards.turn();
          return work.isComplete();
        });
  }

  private int saved() throws Exception {
    return Integer.parseInt(Disks.ask(database, "SELECT count(*) FROM clients"));
  }

  private int restored(int clientsMax) throws Exception {
    store.records.clear();
    store.marks.clear();
    await(restarted(node, clientsMax).revive());
    return store.records.size();
  }

  private void dropAll() {
    node.shards.all().forEach(loop -> loop.shard().forEachRow(loop.shard()::drop));
  }

  @Test
  void shouldRefreshTheListedClientsAndDeleteTheOthersOnAllPages() throws Exception {
    warm = restarted(node, 2_000);
    register(CLIENTS, 1_200);
    dropAll();
    register(998, 1_000);
    Disks.ask(database, "UPDATE clients SET verdict = 'outdated'");
    finish(warm.checkpoint(), node);
    assertThat(Disks.ask(database, "SELECT group_concat(id || ' ' || verdict) FROM clients"))
        .isEqualTo("client-998 ALIVE,client-999 ALIVE");
  }

  @Test
  void shouldDeleteNothingWhileTheShardsHaveNotLoadedTheirClients() throws Exception {
    ShardsFixture loading = new ShardsFixture("n1", new RecordingStore());
    finish(restarted(loading, CLIENTS).checkpoint(), loading);
    assertThat(saved()).isEqualTo(CLIENTS);
  }

  @Test
  void shouldDeleteNothingWhileItStops() throws Exception {
    dropAll();
    finish(warm.saveAll(), node);
    finish(warm.checkpoint(), node);
    assertThat(saved()).isEqualTo(CLIENTS);
  }

  @Test
  void shouldRestoreANodeThatIsFullAfterATakeover() throws Exception {
    assertThat(restored(100)).isEqualTo(CLIENTS);
    assertThat(database.problems()).isEmpty();
  }

  @Test
  void shouldRestoreWhatFitsWhenTheLimitIsLower() throws Exception {
    assertThat(restored(40)).isEqualTo(60);
    assertThat(database.problems()).singleElement().asString().contains("rows lost: 90");
  }

  @Test
  void shouldNameTheEraThatTheStoreHas() throws Exception {
    await(warm.revive());
    store.marks.put("era", "another".getBytes(StandardCharsets.US_ASCII));
    finish(warm.checkpoint(), node);
    assertThat(restarted(node, CLIENTS).memory().era()).isEqualTo("another");
  }

  @Test
  void shouldRestoreTheClientsWhenTheStoreFailsAtFirst() throws Exception {
    store.records.clear();
    store.failing = true;
    var revived = restarted(node, CLIENTS).revive();
    store.failing = false;
    assertThat(await(revived)).isTrue();
    assertThat(store.records).hasSize(CLIENTS);
  }

  @Test
  void shouldTellTheOthersOnlyWhenTheyCanSeeTheRecords() throws Exception {
    store.records.clear();
    store.waiting = 3;
    assertThat(await(restarted(node, CLIENTS).revive())).isTrue();
    assertThat(store.records).hasSize(CLIENTS);
    assertThat(store.waiting).isZero();
  }
}
