package io.phial.node.owner;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.core.registry.ClientRecordCodec;
import io.phial.node.config.NodeConfig;
import io.phial.node.gossip.GossipLoop;
import io.phial.node.store.RecordingStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests restarts from snapshots that are damaged or hold more clients than the limit. */
@Timeout(60)
class SnapshotRecoveryTest {
  private static final int CLIENTS = 150;
  private static final String LOST = "phial.snapshots.records.lost";

  @TempDir Path directory;

  private final Vertx vertx = Vertx.vertx();
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture parts = new ShardsFixture("n1", store);
  private Path file;

  @BeforeEach
  void start() {
    View view = ShardsFixture.view("n1");
    parts.adopt(view);
    for (int i = 0; i < CLIENTS; i++) {
      parts.register(ShardsFixture.udp("client-" + i));
    }
    file = directory.resolve("clients.snapshot");
  }

  @AfterEach
  void stop() throws Exception {
    await(vertx.close());
  }

  private WarmRestart started(int clientsMax) throws Exception {
    NodeConfig config =
        ShardsFixture.config(
            Map.of(
                "node.id",
                "n1",
                "node.data-dir",
                directory.toString(),
                "clients.max",
                Integer.toString(clientsMax)));
    WarmRestart warm =
        new WarmRestart(
            vertx, config, parts.shards, store, () -> GossipLoop.Snapshot.NONE, parts.meters);
    await(warm.load());
    return warm;
  }

  private void save(int clientsMax) throws Exception {
    Future<?> saved = started(clientsMax).saveAll();
    until(
        "the snapshot is saved",
        () -> {
          parts.turn();
          return saved.isComplete();
        });
  }

  private int restored(int clientsMax) throws Exception {
    store.records.clear();
    store.marks.clear();
    await(started(clientsMax).revive());
    return store.records.size();
  }

  private byte[] damage() throws Exception {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 0x10;
    Files.write(file, bytes);
    return bytes;
  }

  @Test
  void shouldSaveAndRestoreANodeThatIsFullAfterATakeover() throws Exception {
    save(100);
    assertThat(parts.count("phial.snapshots.failed")).isZero();
    assertThat(restored(100)).isEqualTo(CLIENTS);
    assertThat(directory.toFile().list())
        .containsOnly("nodes.snapshot", "clients.snapshot", "clients.journal");
  }

  @Test
  void shouldRestoreWhatFitsWhenTheLimitIsLower() throws Exception {
    save(CLIENTS);
    assertThat(restored(40)).isEqualTo(60);
    assertThat(parts.count(LOST)).isEqualTo(90);
    assertThat(directory.resolve("clients.snapshot.kept-1")).hasSameBinaryContentAs(file);
  }

  @Test
  void shouldLoseOnlyTheDamagedRecord() throws Exception {
    save(CLIENTS);
    damage();
    WarmRestart warm = started(CLIENTS);
    store.records.clear();
    store.marks.clear();
    await(warm.revive());
    assertThat(store.records).hasSize(CLIENTS - 1);
    assertThat(warm.problems()).singleElement().asString().contains("clients.snapshot is damaged");
    assertThat(parts.count(LOST)).isEqualTo(1);
  }

  @Test
  void shouldLoseOnlyTheRecordThatDoesNotDecode() throws Exception {
    save(CLIENTS);
    restored(CLIENTS);
    List<byte[]> entries = new ArrayList<>();
    entries.add(new byte[] {99});
    store.records.values().forEach(record -> entries.add(ClientRecordCodec.encode(record)));
    new SnapshotFile(file, CLIENTS + 1).write(1, entries);
    assertThat(restored(2 * CLIENTS)).isEqualTo(CLIENTS);
    assertThat(parts.count(LOST)).isEqualTo(1);
  }

  @Test
  void shouldKeepADamagedFileBeyondTheNextSnapshot() throws Exception {
    save(CLIENTS);
    byte[] damaged = damage();
    restored(CLIENTS);
    save(CLIENTS);
    assertThat(directory.resolve("clients.snapshot.kept-1")).hasBinaryContent(damaged);
  }

  @Test
  void shouldKeepTheIncarnationWhenASavedNodeDoesNotDecode() throws Exception {
    List<byte[]> entries = new ArrayList<>(new SavedNodeState(7, "era", 1, List.of()).encode());
    entries.add(new byte[] {1});
    new SnapshotFile(directory.resolve("nodes.snapshot"), 2).write(1, entries);
    assertThat(started(CLIENTS).memory().incarnation()).isEqualTo(7);
  }
}
