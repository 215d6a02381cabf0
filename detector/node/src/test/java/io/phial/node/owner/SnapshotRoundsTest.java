package io.phial.node.owner;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.node.config.NodeConfig;
import io.phial.node.gossip.GossipLoop;
import io.phial.node.store.RecordingStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests saving and restoring client snapshots. */
@Timeout(60)
class SnapshotRoundsTest {
  private static final int SLICES = 64;

  @TempDir Path directory;

  private final Vertx vertx = Vertx.vertx();
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture parts = new ShardsFixture("n1", store);
  private WarmRestart warm;
  private Path file;

  @BeforeEach
  void start() throws Exception {
    View view = ShardsFixture.view("n1");
    parts.adopt(view);
    for (int i = 0; i < 5; i++) {
      parts.register(ShardsFixture.udp(ShardsFixture.idOf(view, "n1", i)));
    }
    file = directory.resolve("clients.snapshot");
    warm = restarted();
  }

  @AfterEach
  void stop() throws Exception {
    await(vertx.close());
  }

  private WarmRestart restarted() throws Exception {
    return restarted(parts);
  }

  private WarmRestart restarted(ShardsFixture node) throws Exception {
    NodeConfig config =
        ShardsFixture.config(Map.of("node.id", "n1", "node.data-dir", directory.toString()));
    WarmRestart next =
        new WarmRestart(
            vertx, config, node.shards, store, () -> GossipLoop.Snapshot.NONE, node.meters);
    await(next.load());
    return next;
  }

  private void round() {
    for (int i = 0; i < SLICES; i++) {
      warm.step();
      parts.turn();
    }
  }

  /** A round is skipped if it ends while the previous file is still being written. */
  private int written() throws Exception {
    until(
        "the snapshot is written",
        () -> {
          round();
          return Files.exists(file);
        });
    return new SnapshotFile(file, 100).read((index, entry) -> entry).entries().size();
  }

  @Test
  void shouldWriteNoFileThatLacksAPart() throws Exception {
    assertThat(written()).isEqualTo(5);
    until(
        "the failure is counted",
        () -> {
          parts.shards.all().forEach(SnapshotRoundsTest::overload);
          round();
          return parts.count("phial.snapshots.failed") > 0;
        });
    assertThat(written()).isEqualTo(5);
  }

  @Test
  void shouldKeepTheSnapshotWhileTheShardsHaveNotLoadedTheirClients() throws Exception {
    written();
    saveAll(warm, parts);
    ShardsFixture loading = new ShardsFixture("n1", new RecordingStore());
    saveAll(restarted(loading), loading);
    assertThat(new SnapshotFile(file, 100).read((index, entry) -> entry).entries()).hasSize(5);
  }

  private static void saveAll(WarmRestart files, ShardsFixture node) throws Exception {
    Future<?> saved = files.saveAll();
    until(
        "the last write",
        () -> {
          node.turn();
          return saved.isComplete();
        });
  }

  private static void overload(ShardLoop shard) {
    while (shard.offer((asked, now) -> {})) {
      // Fill to capacity.
    }
  }

  @Test
  void shouldNameTheEraThatTheStoreHas() throws Exception {
    await(warm.revive());
    store.marks.put("era", "another".getBytes(StandardCharsets.US_ASCII));
    written();
    assertThat(restarted().memory().era()).isEqualTo("another");
  }

  @Test
  void shouldRestoreTheClientsWhenTheStoreFailsAtFirst() throws Exception {
    written();
    store.records.clear();
    store.failing = true;
    var revived = restarted().revive();
    store.failing = false;
    assertThat(await(revived)).isTrue();
    assertThat(store.records).hasSize(5);
  }

  @Test
  void shouldTellTheOthersOnlyWhenTheyCanSeeTheRecords() throws Exception {
    written();
    store.records.clear();
    store.waiting = 3;
    assertThat(await(restarted().revive())).isTrue();
    assertThat(store.records).hasSize(5);
    assertThat(store.waiting).isZero();
  }
}
