package io.phial.node.disk;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Verdict;
import io.phial.core.memory.DiskState;
import io.phial.core.memory.Lane;
import io.phial.core.memory.Row;
import io.phial.core.memory.Span;
import io.phial.core.memory.SpanSet;
import io.phial.core.saved.ClientRecord;
import io.phial.node.config.StartException;
import io.phial.node.owner.ShardsFixture;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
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
  private SavedMemory facts;
  private long lastRow;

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
    facts = new SavedMemory(database, "n1");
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

  private Row fact(String subject, String details) {
    var text = new Row.Text("mute", subject, "", details);
    return new Row(Lane.FACTS.stream(1), ++lastRow, 1, 1, 1, 1, "n1", text);
  }

  private Future<Void> write(List<Row> deleted, Row... rows) {
    return facts.write(new DiskState(1, 1, deleted, List.of(rows), List.of(), List.of()));
  }

  private Future<Void> writeFact(String details) {
    return write(List.of(), fact("x", details));
  }

  private List<String> savedFacts() throws Exception {
    return await(facts.load()).rows().stream().map(row -> row.text().details()).toList();
  }

  @Test
  void shouldFailButNotThrowOnceTheNodeHasStopped() throws Exception {
    await(database.close());
    await(vertx.close());

    assertThat(writeFact("late").failed()).isTrue();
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
    await(write(List.of(), fact("x", "1"), fact("y", "2")));
    await(write(List.of(fact("x", "1")), fact("y", "3")));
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
    await(writeFact("1"));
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
    assertThatThrownBy(() -> await(writeFact("1"))).hasMessageContaining("READONLY");
    until("two problems", () -> database.problems().size() == 2);
    assertThat(statement.isComplete()).isFalse();
    clients.put(record("a", Verdict.ALIVE));

    Disks.fail(database, false);
    await(statement);
    await(clients.flush());
    await(writeFact("1"));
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

    Disks.ask(database, "INSERT INTO clients VALUES ('bad', 'DEAD', x'63')");
    Disks.ask(database, "INSERT INTO nodes VALUES ('bad', 'ALIVE', 1, x'63')");
    await(write(List.of(), fact("x", "1"), fact("y", "no JSON")));
    reopen();
    assertThat(saved()).containsExactly("good DEAD");
    assertThat(savedFacts()).containsExactlyInAnyOrder("1", "no JSON");
    assertThat(await(SavedNodeState.read(database))).isEqualTo(SavedNodeState.NONE);
    assertThat(database.problems()).hasSize(2).allMatch(it -> it.contains("(rows lost: 1)"));
    assertThat(meters.counter("phial.disk.rows.lost").count()).isEqualTo(2);
  }

  @Test
  void shouldKeepADamagedDatabaseAsideAndSaveWhatIsReadable() throws Exception {
    await(writeFact("1"));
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
  void shouldClaimOnlyTheRowsThatItHasSalvaged() throws Exception {
    long runs = Lane.HISTORY.stream(1);
    var text = new Row.Text("run", "job", "failed", "needle" + " ".repeat(1_000));
    List<Row> rows =
        IntStream.rangeClosed(1, 100)
            .mapToObj(i -> new Row(runs, i, 0, i, 1, 1, "n1", text))
            .toList();
    var held = List.of(new Span(runs, 1, 100), new Span(Lane.FACTS.stream(1), 1, 50));
    await(facts.write(new DiskState(1, 1, List.of(), rows, held, List.of())));
    await(writeFact("1"));
    await(database.close());
    byte[] bytes = Files.readAllBytes(directory.resolve("phial.db"));
    String all = new String(bytes, ISO_8859_1);
    int page = all.indexOf("needle", (all.indexOf("needle") + all.length()) / 2) / PAGE_BYTES;
    Arrays.fill(bytes, page * PAGE_BYTES, (page + 1) * PAGE_BYTES, (byte) 0);
    Files.write(directory.resolve("phial.db"), bytes);

    open();
    DiskState state = await(facts.load());
    SpanSet claimed = SpanSet.of(state.held());
    List<Row> left = await(facts.read(new Span(runs, 1, 100)));
    assertThat(left).hasSizeBetween(90, 99);
    assertThat(rows.stream().filter(claimed::contains)).containsExactlyElementsOf(left);
    assertThat(state.rows()).singleElement().matches(claimed::contains);
    assertThat(claimed.spans(Lane.FACTS.stream(1))).isEmpty();
  }

  @Test
  void shouldRepairALargeHistoryAfterItsDamageHasShown() throws Exception {
    long runs = Lane.HISTORY.stream(1);
    var text = new Row.Text("run", "job", "failed", "needle" + " ".repeat(3_000));
    List<Row> rows =
        IntStream.rangeClosed(1, 9_000)
            .mapToObj(i -> new Row(runs, i, 0, i, 1, 1, "n1", text))
            .toList();
    await(write(List.of(), rows.toArray(Row[]::new)));
    await(database.close());
    byte[] bytes = Files.readAllBytes(directory.resolve("phial.db"));
    int page = new String(bytes, ISO_8859_1).indexOf("needle", 100 * PAGE_BYTES) / PAGE_BYTES;
    Arrays.fill(bytes, page * PAGE_BYTES, (page + 1) * PAGE_BYTES, (byte) 0);
    Files.write(directory.resolve("phial.db"), bytes);

    open();
    assertThatThrownBy(() -> await(facts.read(new Span(runs, 1, 500)))).isNotNull();
    assertThat(database.problems()).singleElement().asString().contains("restart this node");
    reopen();
    assertThat(await(facts.read(new Span(runs, 1, 500)))).hasSize(499);
  }

  @Test
  void shouldSaveWhatIsReadableOfAFileThatIsTooShort() throws Exception {
    await(writeFact("1"));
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
    await(writeFact("1"));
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
    await(writeFact("1"));
    directory = Disks.crashCopy(database, directory, crashed);
    Files.write(directory.resolve("phial.db"), new byte[0]);
    reopen();
    assertThat(database.problems()).singleElement().asString().contains("was damaged");
  }

  @Test
  void shouldSoonHaveAChangeOutsideItsLog() throws Exception {
    await(writeFact("needle"));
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
    assertThatThrownBy(() -> await(writeFact("1"))).hasMessageContaining("deleted");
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
