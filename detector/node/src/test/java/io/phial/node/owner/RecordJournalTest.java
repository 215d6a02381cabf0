package io.phial.node.owner;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientRecordCodec;
import io.phial.core.registry.ClientSpec;
import io.phial.node.store.SharedValueDecoder;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class RecordJournalTest {
  @TempDir Path directory;

  private final Vertx vertx = Vertx.vertx();
  private final List<Boolean> writes = new CopyOnWriteArrayList<>();
  private SnapshotFile file;
  private RecordJournal journal;

  @BeforeEach
  void start() {
    file = new SnapshotFile(directory.resolve("journal"), 3);
    journal = new RecordJournal(vertx, file, result -> writes.add(result.succeeded()));
  }

  @AfterEach
  void stop() throws Exception {
    await(vertx.close());
  }

  private static ClientRecord record(String id, Verdict verdict) {
    ClientSpec spec = new ClientSpec(id, 0, 1, Transport.TCP, 1_000_000_000L, false);
    return new ClientRecord(spec, "n1", verdict, 1, new byte[0]);
  }

  private Future<Void> left(String id) {
    return journal.append(record(id, Verdict.LEFT));
  }

  private List<String> onDisk() {
    return new SnapshotFile(file.path(), Integer.MAX_VALUE)
        .read((index, entry) -> SharedValueDecoder.decode(entry)).entries().stream()
            .map(record -> record.spec().id() + " " + record.verdict())
            .toList();
  }

  @Test
  void shouldAppendOrdinaryChangesOnlyForItsClients() throws Exception {
    await(left("a"));
    journal.appendIfPresent(record("a", Verdict.ALIVE));
    journal.appendIfPresent(record("b", Verdict.ALIVE));
    await(left("c"));
    assertThat(onDisk()).startsWith("a LEFT").containsOnly("a LEFT", "a ALIVE", "c LEFT");
  }

  @Test
  void shouldKeepWhatChangedAfterTheSnapshotWasGathered() throws Exception {
    await(Future.all(left("a"), left("b")));
    Map<String, RecordJournal.Entry> saved = journal.entries();
    journal.refresh("a", ClientRecordCodec.encode(record("a", Verdict.LEFT)));
    journal.appendIfPresent(record("b", Verdict.ALIVE));
    await(journal.forget(saved));
    assertThat(onDisk()).containsExactly("b ALIVE");
  }

  @Test
  void shouldKeepTheRecordsOfThePreviousRun() throws Exception {
    journal.restore("old", ClientRecordCodec.encode(record("old", Verdict.DEAD)));
    await(left("a"));
    assertThat(onDisk()).containsOnly("old DEAD", "a LEFT");
  }

  @Test
  void shouldLoseOnlyATornOrDamagedRecord() throws Exception {
    for (String id : List.of("a", "b", "c", "a")) {
      await(left(id));
    }
    byte[] bytes = Files.readAllBytes(file.path());
    bytes[bytes.length * 2 / 5] ^= 0x10;
    Files.write(file.path(), Arrays.copyOf(bytes, bytes.length - 5));
    assertThat(onDisk()).containsExactly("a LEFT", "c LEFT");
  }

  @Test
  void shouldWaitUntilAFailingDiskWorksAgain() throws Exception {
    await(left("a"));
    Files.delete(file.path());
    Path obstacle = Files.createDirectory(directory.resolve("journal.new"));
    Future<Void> saved = left("b");
    until("a retry has failed too", () -> writes.size() > 2);
    assertThat(saved.isComplete()).isFalse();
    Files.delete(obstacle);
    await(saved);
    assertThat(onDisk()).containsOnly("a LEFT", "b LEFT");
  }

  @Test
  void shouldBoundItsClientsAndWaitingCallers() throws Exception {
    Files.createDirectory(directory.resolve("journal.new"));
    assertThat(List.of(left("a"), left("b"), left("c"))).noneMatch(Future::isComplete);
    assertThat(left("d").failed()).isTrue();
    assertThat(IntStream.range(0, 100_000).anyMatch(i -> left("a").failed())).isTrue();
  }

  @Test
  void shouldShareSyncsAndStayBoundedWithoutSnapshots() throws Exception {
    int count = 3_000;
    journal =
        new RecordJournal(vertx, new SnapshotFile(file.path(), count), result -> writes.add(true));
    for (int round = 0; round < 10; round++) {
      await(Future.all(IntStream.range(0, count).mapToObj(i -> left("c" + i)).toList()));
    }
    assertThat(writes).hasSizeLessThan(10 * count);
    assertThat(onDisk()).hasSizeBetween(count, 5 * count);
  }
}
