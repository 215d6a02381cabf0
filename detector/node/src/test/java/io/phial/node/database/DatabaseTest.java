package io.phial.node.database;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.core.replication.DiskState;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.SequenceRange;
import io.phial.core.replication.SequenceRangeSet;
import io.phial.node.config.StartException;
import io.phial.node.owner.ShardsFixture;
import io.phial.node.replication.ServiceStatePage;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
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
  private SqliteDisk facts;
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
    facts = new SqliteDisk(database, "n1");
  }

  private void reopen() throws Exception {
    await(database.close());
    open();
  }

  private Row state(String id, String record, long version) {
    var text = new Row.Text(Row.SERVICE, id, record.isEmpty() ? Row.REMOVED : "", "{}", "", record);
    return new Row(
        ReplicationLane.VERDICTS.stream(1), ++lastRow, version, lastRow % 3, 1, 0, "", text);
  }

  private List<Row> states() throws Exception {
    List<Row> rows = new ArrayList<>();
    for (int slot = 0; slot < Slots.COUNT; ) {
      ServiceStatePage page = await(facts.states(IntStream.range(slot, Slots.COUNT).toArray()));
      rows.addAll(page.rows());
      slot += page.slots();
    }
    return rows;
  }

  private void writeServices(int count) throws Exception {
    await(
        write(
            List.of(),
            IntStream.range(0, count)
                .mapToObj(i -> state("c" + i, "bmVlZGxl".repeat(10), 4))
                .toArray(Row[]::new)));
  }

  private Row fact(String subject, String details) {
    var text = new Row.Text("mute", subject, "", details);
    return new Row(ReplicationLane.FACTS.stream(1), ++lastRow, 1, 1, 1, 1, "n1", text);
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
  void shouldAskForTheFullFlushThatMacOsNeeds() throws Exception {
    Database.Work<Boolean> isFull =
        connection -> {
          try (var statement = connection.createStatement();
              var row =
                  statement.executeQuery(
                      "SELECT * FROM pragma_fullfsync, pragma_checkpoint_fullfsync")) {
            return row.next() && row.getBoolean(1) && row.getBoolean(2);
          }
        };

    assertThat(await(database.read(isFull, false))).isTrue();
  }

  @Test
  void shouldFailButNotThrowOnceTheNodeHasStopped() throws Exception {
    await(database.close());
    await(vertx.close());

    assertThat(writeFact("late").failed()).isTrue();
  }

  @Test
  void shouldNotLetAWallClockThatIsAheadMoveTheLogicalClock() throws Exception {
    long dayAgoMillis = System.currentTimeMillis() - 86_400_000;
    var last = new SqliteDisk.LastProcess("n1", dayAgoMillis - 1, dayAgoMillis);
    var state = new DiskState(dayAgoMillis * 1_000, 1, List.of(), List.of(), List.of(), List.of());
    await(database.write("facts", connection -> SqliteDisk.write(connection, state, last)));

    // Only the other nodes can tell whether a day has passed.
    assertThat(await(facts.load()).clock()).isEqualTo(state.clock());
  }

  @Test
  void shouldKeepTheLastChangeOfEachRow() throws Exception {
    await(write(List.of(), fact("x", "1"), fact("y", "2")));
    await(write(List.of(fact("x", "1")), fact("y", "3")));
    var row = new SavedNodeState.SavedNode(ShardsFixture.node("n1"), "ALIVE", 7);
    SavedNodeState state = new SavedNodeState(7, 1, List.of(row));
    await(state.write(database));

    reopen();
    assertThat(savedFacts()).containsExactly("3");
    assertThat(await(SavedNodeState.read(database))).isEqualTo(state);
    assertThat(database.problems()).isEmpty();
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
  void shouldShowThatWritesFailUntilOneSucceeds() throws Exception {
    Disks.fail(database, true);
    assertThatThrownBy(() -> await(writeFact("1"))).hasMessageContaining("READONLY");
    assertThat(database.problems()).hasSize(1);
    Disks.fail(database, false);
    await(writeFact("1"));
    assertThat(savedFacts()).containsExactly("1");
    assertThat(database.problems()).isEmpty();
  }

  @Test
  void shouldMergeStatesAsRowsDo() throws Exception {
    Random random = new Random(1);
    List<Row> rows = new ArrayList<>();
    Map<List<String>, Row> winners = new HashMap<>();
    for (int i = 0; i < 2_000; i++) {
      rows.add(
          state(
              "c" + random.nextInt(400),
              random.nextInt(4) == 0 ? "" : "AAAA",
              4 + random.nextInt(3)));
      winners.merge(rows.get(i).serviceKey(), rows.get(i), Row::merge);
    }
    Collections.shuffle(rows, random);
    await(write(List.of(), rows.toArray(Row[]::new)));
    assertThat(states()).containsExactlyInAnyOrderElementsOf(winners.values());
  }

  @Test
  void shouldGiveOtherNodesAStateWithItsVerdictAndAfterThatIsPruned() throws Exception {
    var text = new Row.Text("client", "a", "ALIVE", "{}", "", "AAAA");
    Row verdict = new Row(ReplicationLane.VERDICTS.stream(1), 1, 4, 1, 1, 1, "n1", text);
    await(write(List.of(), verdict));
    assertThat(await(facts.read(SequenceRange.of(verdict)))).containsExactly(verdict);
    Disks.ask(database, "DELETE FROM history");
    assertThat(await(facts.read(SequenceRange.of(verdict)))).containsExactly(state("a", "AAAA", 4));
    await(
        facts.write(
            new DiskState(
                1,
                1,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(SequenceRange.of(verdict)))));
    assertThat(states()).isEmpty();
  }

  @Test
  void shouldMigrateTheDatabaseOfTheLastReleaseWhollyOrNotAtAll() throws Exception {
    await(database.close());
    Path file = directory.resolve("phial.db");
    Files.write(
        file, Files.readAllBytes(Path.of("src/test/resources/frozen/node-0.2.0/data/phial.db")));
    int clients = Integer.parseInt(Disks.ask(directory, "SELECT count(*) FROM clients"));
    Disks.ask(
        directory,
        "CREATE TRIGGER late BEFORE DELETE ON clients BEGIN SELECT raise(ABORT, 'no room'); END");
    byte[] before = Files.readAllBytes(file);
    assertThatThrownBy(this::open).hasMessageContainingAll("cannot migrate", "no room");
    assertThat(file).hasBinaryContent(before);

    Disks.ask(directory, "DROP TRIGGER late");
    Disks.ask(directory, "INSERT INTO clients VALUES ('bad', 'DEAD', x'63')");
    open();
    assertThat(states())
        .isNotEmpty()
        .hasSize(clients)
        .allMatch(SequenceRangeSet.of(await(facts.load()).held())::contains);
    assertThat(database.problems()).singleElement().asString().contains("1 of its clients");
  }

  @Test
  void shouldNotLetOneBadRowBlockAnother() throws Exception {
    Disks.ask(database, "INSERT INTO nodes VALUES ('bad', 'ALIVE', 1, x'63')");
    await(write(List.of(), fact("x", "1"), fact("y", "no JSON")));
    reopen();
    assertThat(savedFacts()).containsExactlyInAnyOrder("1", "no JSON");
    assertThat(await(SavedNodeState.read(database))).isEqualTo(SavedNodeState.NONE);
    assertThat(database.problems()).hasSize(1).allMatch(it -> it.contains("(rows lost: 1)"));
    assertThat(meters.counter("phial.disk.rows.lost").count()).isOne();
  }

  @Test
  void shouldKeepADamagedDatabaseAsideAndSaveWhatIsReadable() throws Exception {
    await(writeFact("1"));
    writeServices(3_000);
    await(database.close());
    byte[] bytes = Files.readAllBytes(directory.resolve("phial.db"));
    int middle =
        new String(bytes, ISO_8859_1).indexOf("needle", bytes.length / 2) / PAGE_BYTES * PAGE_BYTES;
    Arrays.fill(bytes, middle, middle + PAGE_BYTES, (byte) 0);
    Files.write(directory.resolve("phial.db"), bytes);

    open();
    assertThat(database.problems()).singleElement().asString().contains("phial.db was damaged");
    assertThat(directory.resolve("phial.db.damaged-1")).hasBinaryContent(bytes);
    assertThat(savedFacts()).containsExactly("1");
    assertThat(states())
        .hasSizeBetween(2_900, 2_999)
        .allMatch(SequenceRangeSet.of(await(facts.load()).held())::contains);
  }

  @Test
  void shouldClaimOnlyTheRowsThatItHasSalvaged() throws Exception {
    long runs = ReplicationLane.HISTORY.stream(1);
    var text = new Row.Text("run", "job", "failed", "needle" + " ".repeat(1_000));
    List<Row> rows =
        IntStream.rangeClosed(1, 100)
            .mapToObj(i -> new Row(runs, i, 0, i, 1, 1, "n1", text))
            .toList();
    var held =
        List.of(
            new SequenceRange(runs, 1, 100),
            new SequenceRange(ReplicationLane.FACTS.stream(1), 1, 50));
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
    SequenceRangeSet claimed = SequenceRangeSet.of(state.held());
    List<Row> left = await(facts.read(new SequenceRange(runs, 1, 100)));
    assertThat(left).hasSizeBetween(90, 99);
    assertThat(rows.stream().filter(claimed::contains)).containsExactlyElementsOf(left);
    assertThat(state.rows()).singleElement().matches(claimed::contains);
    assertThat(claimed.ranges(ReplicationLane.FACTS.stream(1))).isEmpty();
  }

  @Test
  void shouldRepairALargeHistoryAfterItsDamageHasShown() throws Exception {
    long runs = ReplicationLane.HISTORY.stream(1);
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
    assertThatThrownBy(() -> await(facts.read(new SequenceRange(runs, 1, 500)))).isNotNull();
    assertThat(database.problems()).singleElement().asString().contains("restart this node");
    reopen();
    assertThat(await(facts.read(new SequenceRange(runs, 1, 500)))).hasSize(499);
  }

  @Test
  void shouldSaveWhatIsReadableOfAFileThatIsTooShort() throws Exception {
    await(writeFact("1"));
    writeServices(1_000);
    await(database.close());
    byte[] bytes = Files.readAllBytes(directory.resolve("phial.db"));
    Files.write(directory.resolve("phial.db"), Arrays.copyOf(bytes, bytes.length - PAGE_BYTES));
    open();
    assertThat(savedFacts()).containsExactly("1");
    assertThat(states()).hasSizeBetween(900, 999);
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

  @Test
  void shouldOfferAStateToOtherNodesThatChangedDuringItsBackup() throws Exception {
    await(database.close());
    directory = directory.resolveSibling("restored");
    Row late = state("a", "AAAA", 4);
    DatabaseRestore.create(
        directory,
        new DatabaseRestore.Origin("n1", 1, RetentionWatermarks.ALWAYS, DiskState.EMPTY),
        new ArrayDeque<>(List.of(late))::poll);
    open();

    assertThat(await(facts.load()).held()).containsExactly(SequenceRange.of(late));
  }
}
