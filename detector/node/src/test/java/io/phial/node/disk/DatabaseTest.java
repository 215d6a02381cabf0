package io.phial.node.disk;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Verdict;
import io.phial.core.registry.ClientRecord;
import io.phial.node.config.StartException;
import io.phial.node.owner.ShardsFixture;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the database and its tables on real files. */
@Timeout(60)
class DatabaseTest {
  private static final int PAGE_BYTES = 4_096;

  private final Vertx vertx = Vertx.vertx();
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private Path directory;
  private Database database;
  private SavedClients clients;
  private SavedFacts facts;

  @BeforeEach
  void start(@TempDir Path parent) throws Exception {
    directory = parent.resolve("odd name?mode=ro#%20");
    open();
  }

  @AfterEach
  void stop() throws Exception {
    await(database.close());
    await(vertx.close());
  }

  private void open() throws Exception {
    database = new Database(vertx, directory.toString(), meters);
    await(database.open());
    clients = new SavedClients(vertx, database, 5_000);
    facts = new SavedFacts(database, "mutes");
  }

  private void reopen() throws Exception {
    await(database.close());
    open();
  }

  private static ClientRecord record(String id, Verdict verdict) {
    return new ClientRecord(ShardsFixture.udp(id), "n1", verdict, 5, new byte[25]);
  }

  private List<String> saved() throws Exception {
    return await(clients.read(any -> true)).stream()
        .map(record -> record.spec().id() + " " + record.verdict())
        .toList();
  }

  private List<String> savedFacts() throws Exception {
    return await(facts.read(Function.identity()));
  }

  @Test
  void shouldKeepTheLastChangeOfEachRow() throws Exception {
    clients.put(record("a", Verdict.ALIVE));
    await(clients.putNow(record("a", Verdict.LEFT)));
    clients.putNow(record("b", Verdict.LEFT));
    clients.put(record("b", Verdict.ALIVE));
    clients.put(record("c", Verdict.ALIVE));
    clients.delete("c");
    await(clients.flush());
    await(facts.replace(Map.of("x", "1", "y", "2")));
    await(facts.replace(Map.of("y", "3")));
    var row = new SavedNodeState.Row(ShardsFixture.node("n1"), "ALIVE", 7);
    SavedNodeState state = new SavedNodeState(7, "era", 1, List.of(row));
    await(state.write(database));

    reopen();
    assertThat(saved()).containsExactly("a LEFT", "b ALIVE");
    assertThat(savedFacts()).containsExactly("3");
    assertThat(await(SavedNodeState.read(database))).isEqualTo(state);
    assertThat(database.problems()).isEmpty();
  }

  @Test
  void shouldWriteAChangeThatNobodyWaitsFor() throws Exception {
    clients.put(record("a", Verdict.ALIVE));
    until("it is saved", () -> !saved().isEmpty());
  }

  @Test
  void shouldRefuseASecondUserOfTheDirectory() throws Exception {
    reopen();
    Database second = new Database(vertx, directory.toString(), meters);
    assertThatThrownBy(() -> await(second.open()))
        .hasCauseInstanceOf(StartException.class)
        .hasMessageContaining("is in use by another node");
    await(facts.replace(Map.of("x", "1")));
  }

  @Test
  void shouldLeaveTheDatabaseOfALaterVersionUntouched() throws Exception {
    await(database.close());
    Disks.ask(directory, "PRAGMA user_version = 99");
    byte[] before = Files.readAllBytes(directory.resolve("phial.db"));
    assertThatThrownBy(this::open).hasMessageContaining("later version of Phial (schema 99");
    assertThat(directory.resolve("phial.db")).hasBinaryContent(before);
  }

  @Test
  void shouldConfirmNothingWhileWritesFailAndCatchUpAfterwards() throws Exception {
    Disks.fail(database, true);
    Future<Void> statement = clients.putNow(record("a", Verdict.LEFT));
    assertThatThrownBy(() -> await(facts.replace(Map.of("x", "1"))))
        .hasMessageContaining("READONLY");
    until("two problems", () -> database.problems().size() == 2);
    assertThat(statement.isComplete()).isFalse();
    clients.put(record("a", Verdict.ALIVE));

    Disks.fail(database, false);
    await(statement);
    await(clients.flush());
    await(facts.replace(Map.of("x", "1")));
    assertThat(saved()).containsExactly("a ALIVE");
    assertThat(savedFacts()).containsExactly("1");
    assertThat(database.problems()).isEmpty();
  }

  @Test
  void shouldBoundAndShowWhatWaitsForADiskThatHangs() throws Exception {
    clients = new SavedClients(vertx, database, 2);
    CountDownLatch hang = Disks.hang(database);
    List<Future<Void>> writes =
        IntStream.range(0, 6).mapToObj(i -> clients.putNow(record("c" + i, Verdict.LEFT))).toList();
    assertThat(writes.subList(0, 5)).noneMatch(Future::isComplete);
    assertThat(writes.get(5).cause()).hasMessage("the disk is behind");
    assertThat(database.problems()).singleElement().asString().contains("cannot write its clients");
    hang.countDown();
    await(Future.all(writes.subList(0, 5)));
  }

  @Test
  void shouldNotLetOneBadRowBlockAnother() throws Exception {
    ClientRecord tooLong = record("bad", Verdict.DEAD).withLog(new byte[100_000]);
    assertThat(clients.putNow(tooLong).failed()).isTrue();
    clients.put(tooLong);
    await(clients.putNow(record("good", Verdict.DEAD)));
    assertThat(database.problems()).singleElement().asString().contains("some clients");

    Disks.ask(database, "INSERT INTO clients VALUES ('bad', 1, 'DEAD', x'63')");
    Disks.ask(database, "INSERT INTO nodes VALUES ('bad', 'ALIVE', 1, x'63')");
    await(facts.replace(Map.of("x", "1", "y", "no number")));
    reopen();
    assertThat(saved()).containsExactly("good DEAD");
    assertThat(await(facts.read(Integer::parseInt))).containsExactly(1);
    assertThat(await(SavedNodeState.read(database))).isEqualTo(SavedNodeState.NONE);
    assertThat(database.problems()).hasSize(3).allMatch(it -> it.contains("(rows lost: 1)"));
    assertThat(meters.counter("phial.disk.rows.lost").count()).isEqualTo(3);
  }

  @Test
  void shouldKeepADamagedDatabaseAsideAndSaveWhatIsReadable() throws Exception {
    await(facts.replace(Map.of("x", "1")));
    IntStream.range(1_000, 4_000).forEach(i -> clients.put(record("c" + i, Verdict.ALIVE)));
    await(clients.flush());
    await(database.close());
    byte[] bytes = Files.readAllBytes(directory.resolve("phial.db"));
    int middle = bytes.length / PAGE_BYTES / 2 * PAGE_BYTES;
    Arrays.fill(bytes, middle, middle + PAGE_BYTES, (byte) 0);
    Files.write(directory.resolve("phial.db"), bytes);

    open();
    assertThat(database.problems()).singleElement().asString().contains("phial.db was damaged");
    assertThat(directory.resolve("phial.db.damaged-1")).hasBinaryContent(bytes);
    assertThat(savedFacts()).containsExactly("1");
    assertThat(saved()).hasSizeBetween(2_900, 2_999).contains("c1000 ALIVE", "c3999 ALIVE");
  }

  @Test
  void shouldSaveWhatIsReadableOfAFileThatIsTooShort() throws Exception {
    await(facts.replace(Map.of("x", "1")));
    IntStream.range(1_000, 2_000).forEach(i -> clients.put(record("c" + i, Verdict.ALIVE)));
    await(clients.flush());
    await(database.close());
    byte[] bytes = Files.readAllBytes(directory.resolve("phial.db"));
    Files.write(directory.resolve("phial.db"), Arrays.copyOf(bytes, bytes.length - PAGE_BYTES));
    open();
    assertThat(savedFacts()).containsExactly("1");
    assertThat(saved()).hasSizeBetween(900, 999);
  }

  @Test
  void shouldGoOnAfterACrashWhileItCopiedADamagedDatabase() throws Exception {
    await(facts.replace(Map.of("x", "1")));
    await(database.close());
    Files.createFile(directory.resolve("phial.db.unsalvaged"));
    Files.move(directory.resolve("phial.db"), directory.resolve("phial.db.damaged-1"));
    open();
    assertThat(database.problems()).hasSize(1);
    assertThat(savedFacts()).containsExactly("1");
    reopen();
    assertThat(database.problems()).isEmpty();
  }

  @Test
  void shouldNotTakeALogWithoutItsDatabaseForANewOne(@TempDir Path crashed) throws Exception {
    await(facts.replace(Map.of("x", "1")));
    directory = Disks.crashCopy(database, directory, crashed);
    Files.write(directory.resolve("phial.db"), new byte[0]);
    reopen();
    assertThat(database.problems()).singleElement().asString().contains("was damaged");
  }

  @Test
  void shouldSoonHaveAChangeOutsideItsLog() throws Exception {
    await(facts.replace(Map.of("x", "needle")));
    until(
        "a checkpoint",
        () -> {
          await(SavedNodeState.NONE.write(database));
          return Files.readString(directory.resolve("phial.db"), ISO_8859_1).contains("needle");
        });
  }

  @Test
  void shouldNotWriteToADatabaseThatWasDeleted() throws Exception {
    Files.delete(directory.resolve("phial.db"));
    assertThatThrownBy(() -> await(facts.replace(Map.of("x", "1"))))
        .hasMessageContaining("deleted");
  }

  @Test
  void shouldKeepOnlyTheLastThreeDamagedFiles() throws Exception {
    for (int round = 1; round <= 4; round++) {
      await(database.close());
      Files.writeString(directory.resolve("phial.db"), ("garbage " + round).repeat(100));
      open();
    }
    await(database.close());
    assertThat(directory.toFile().list()).hasSize(4);
    assertThat(directory.resolve("phial.db.damaged-1")).content().startsWith("garbage 4");
    assertThat(directory.resolve("phial.db.damaged-3")).content().startsWith("garbage 2");
  }
}
