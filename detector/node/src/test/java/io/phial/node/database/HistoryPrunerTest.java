package io.phial.node.database;

import static io.phial.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.replication.DiskState;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.SequenceRange;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.sqlite.ProgressHandler;

/** Prunes a real database in memory. A row is born one millisecond after the one before it. */
@Timeout(60)
class HistoryPrunerTest {
  private static final Duration RETENTION = Duration.ofDays(90);
  private static final long BYTES_MAX = 8_000_000;

  private final Vertx vertx = Vertx.vertx();
  private final Database database = new Database(vertx, "", new SimpleMeterRegistry());
  private final SqliteDisk disk = new SqliteDisk(database, "n1");
  private final HistoryPruner pruner = new HistoryPruner(RETENTION, BYTES_MAX);
  private final List<Row> unwritten = new ArrayList<>();
  private long now;

  @BeforeEach
  void open() throws Exception {
    await(database.open());
  }

  @AfterEach
  void close() throws Exception {
    await(database.close());
    await(vertx.close());
  }

  private void add(ReplicationLane lane, String kind, String subject, String state) {
    now++;
    var text = new Row.Text(kind, subject, state, " ".repeat(200));
    unwritten.add(new Row(lane.stream(1), now, 0, now, now, now, "n1", text));
  }

  private void addMany(ReplicationLane lane, String kind, String state, int count) {
    for (int i = 0; i < count; i++) {
      add(lane, kind, "id-" + now, state);
    }
  }

  private void write() throws Exception {
    await(disk.write(new DiskState(now, now, List.of(), unwritten, List.of(), List.of())));
    unwritten.clear();
  }

  private void prune() throws Exception {
    write();
    while (await(disk.prune(pruner, now))) {}
  }

  private long number(String query) throws Exception {
    return Long.parseLong(Disks.ask(database, query));
  }

  private long bytes() throws Exception {
    return (number("PRAGMA page_count") - number("PRAGMA freelist_count")) * 4_096;
  }

  private String rows() throws Exception {
    return Disks.ask(
        database, "SELECT group_concat(subject || ' ' || state, ', ' ORDER BY clock) FROM history");
  }

  @Test
  void shouldKeepOnlyWhatIsStillTheCaseOfAnOldHistory() throws Exception {
    add(ReplicationLane.FACTS, "job", "daily", "ALIVE");
    add(ReplicationLane.FACTS, "job", "retired", Row.REMOVED);
    add(ReplicationLane.HISTORY, "run", "daily", "failed");
    add(ReplicationLane.HISTORY, "run", "daily", "succeeded");
    add(ReplicationLane.HISTORY, "run", "retired", "succeeded");
    add(ReplicationLane.VERDICTS, "client", "up", "ALIVE");
    add(ReplicationLane.VERDICTS, "client", "down", "ALIVE");
    add(ReplicationLane.VERDICTS, "client", "down", "DEAD");
    long lastOld = now;
    prune();
    assertThat(disk.keptSince().millisOf(IdRanges.ALL)).isZero();

    now += RETENTION.toMillis();
    add(ReplicationLane.VERDICTS, "client", "new", "DEAD");
    prune();
    assertThat(rows()).isEqualTo("daily succeeded, up ALIVE, new DEAD");
    assertThat(disk.keptSince().millisOf(IdRanges.ALL)).isEqualTo(lastOld);
    assertThat(pruner.problems()).isEmpty();

    add(ReplicationLane.HISTORY, "run", "daily", "failed");
    now += Duration.ofDays(1).toMillis();
    prune();
    assertThat(rows()).isEqualTo("up ALIVE, new DEAD, daily failed");
  }

  @Test
  void shouldBeDueAsSoonAsAFloodHasWrittenAnEighthOfTheSize() throws Exception {
    var due = disk.nextPruning(pruner).future();
    addMany(ReplicationLane.HISTORY, "run", "failed", 100);
    write();
    assertThat(due.isComplete()).isFalse();

    addMany(ReplicationLane.HISTORY, "run", "failed", 5_000);
    write();
    assertThat(due.isComplete()).isTrue();
  }

  @Test
  void shouldNotKeepAClientAliveWhoseDeathWasPrunedOnTheSameDay() throws Exception {
    var hourly = new HistoryPruner(Duration.ofHours(1), BYTES_MAX);
    add(ReplicationLane.VERDICTS, "client", "up", "ALIVE");
    for (String state : List.of("ALIVE", "DEAD")) {
      add(ReplicationLane.VERDICTS, "client", "down", state);
      write();
      now += Duration.ofHours(2).toMillis();
      while (await(disk.prune(hourly, now))) {}
    }
    assertThat(rows()).isEqualTo("up ALIVE");
  }

  @Test
  void shouldNotKeepAClientAliveWhoseDeathWasDisplacedByAFlood() throws Exception {
    for (String state : List.of("ALIVE", "DEAD")) {
      add(ReplicationLane.VERDICTS, "client", "down", state);
      addMany(ReplicationLane.VERDICTS, "client", "DEAD", 30_000);
      prune();
    }
    assertThat(number("SELECT count(*) FROM history WHERE subject = 'down'")).isZero();
  }

  @Test
  void shouldLetAFloodOfVerdictsDisplaceNoRun() throws Exception {
    addMany(ReplicationLane.HISTORY, "run", "failed", 30_000);
    prune();
    long runs = number("SELECT count(*) FROM history");
    assertThat(runs).isBetween(15_000L, 29_000L);

    addMany(ReplicationLane.VERDICTS, "client", "DEAD", 30_000);
    prune();
    assertThat(number("SELECT count(*) FROM history WHERE kind = 'run'")).isEqualTo(runs);
    assertThat(number("SELECT max(born_ms) FROM history")).isEqualTo(now);
    assertThat(bytes()).isLessThanOrEqualTo(BYTES_MAX);
    assertThat(pruner.problems()).singleElement().asString().contains("history.megabytes-max");
  }

  @Test
  void shouldTakeFromTheLargestTenantAndItsChangesLast() throws Exception {
    add(ReplicationLane.HISTORY, "change", "shop/job", "");
    for (int i = 0; i < 6_000; i++) {
      add(ReplicationLane.VERDICTS, "client", "bank/" + i, "DEAD");
    }
    for (ReplicationLane lane : List.of(ReplicationLane.HISTORY, ReplicationLane.VERDICTS)) {
      for (int i = 0; i < 40_000; i++) {
        add(lane, lane == ReplicationLane.HISTORY ? "run" : "client", "shop/job", "DEAD");
      }
      prune();
    }

    assertThat(bytes()).isBetween(BYTES_MAX * 3 / 4, BYTES_MAX);
    assertThat(number("SELECT count(*) FROM history WHERE subject LIKE 'bank/%'")).isEqualTo(6_000);
    assertThat(number("SELECT count(*) FROM history WHERE kind = 'change'")).isOne();
    assertThat(disk.keptSince().millisOf(IdRanges.ofPrefixes(List.of("bank/")))).isZero();
    for (String prefix : List.of("shop/job", "shop", "sh*", "")) {
      assertThat(disk.keptSince().millisOf(IdRanges.ofPrefixes(List.of(prefix)))).isPositive();
    }
    assertThat(pruner.problems()).singleElement().asString().contains("the tenant shop");
  }

  @Test
  void shouldLetAFloodOfChangesDisplaceNoVerdictWithinTheirShare() throws Exception {
    addMany(ReplicationLane.VERDICTS, "client", "DEAD", 20);
    addMany(ReplicationLane.HISTORY, "change", "", 40_000);
    prune();

    assertThat(bytes()).isLessThanOrEqualTo(BYTES_MAX);
    assertThat(number("SELECT count(*) FROM history WHERE kind = 'client'")).isEqualTo(20);
  }

  @Test
  void shouldKeepUpWithWritesThatNeverPause() throws Exception {
    for (int turn = 0; turn < 30; turn++) {
      addMany(ReplicationLane.HISTORY, "run", "failed", 5);
      addMany(ReplicationLane.HISTORY, "change", "", 2_000);
      addMany(ReplicationLane.VERDICTS, "client", "ALIVE", 1_000);
      write();
      await(disk.prune(pruner, now));
    }

    assertThat(bytes()).isLessThan(BYTES_MAX * 3 / 2);
  }

  @Test
  void shouldKeepASmallHistoryWhenOtherTablesAreLargerThanGuessed() throws Exception {
    addMany(ReplicationLane.HISTORY, "run", "failed", 100);
    await(
        database.write(
            "history",
            connection -> {
              DatabaseFile.execute(connection, "CREATE TABLE other AS SELECT zeroblob(9000000)");
              return true;
            }));
    prune();

    assertThat(number("SELECT count(*) FROM history")).isEqualTo(100);
  }

  @Test
  void shouldShrinkTheFileAfterItsLimitWasLowered() throws Exception {
    addMany(ReplicationLane.HISTORY, "run", "failed", 100_000);
    write();
    assertThat(number("PRAGMA page_count") * 4_096).isGreaterThan(3 * BYTES_MAX);

    prune();

    assertThat(number("PRAGMA page_count") * 4_096).isLessThan(BYTES_MAX);
    assertThat(number("SELECT max(born_ms) FROM history")).isEqualTo(now);
  }

  @Test
  void shouldLoadFactsThatRemovalsHaveMadeTooLarge() throws Exception {
    addMany(ReplicationLane.FACTS, "secret", Row.REMOVED, 1_000);
    add(ReplicationLane.FACTS, "job", "daily", "ALIVE");
    var all = new SequenceRange(ReplicationLane.FACTS.stream(1), 1, now);
    await(disk.write(new DiskState(now, now, List.of(), unwritten, List.of(all), List.of())));

    await(disk.dropRemovalsBeyond(1_000_000));
    assertThat(await(disk.load()).rows()).hasSize(1_001);
    await(disk.dropRemovalsBeyond(100_000));

    DiskState loaded = await(disk.load());
    assertThat(loaded.rows()).hasSize(1);
    assertThat(loaded.held()).containsExactly(all);
    assertThat(loaded.expired()).containsExactly(all.until(1_000));
  }

  @Test
  void shouldKeepTheSizeEvenIfAllRowsAreCurrent() throws Exception {
    addMany(ReplicationLane.VERDICTS, "client", "ALIVE", 30_000);
    prune();
    assertThat(bytes()).isBetween(BYTES_MAX * 3 / 4, BYTES_MAX);

    now += Duration.ofDays(1).toMillis();
    prune();
    assertThat(pruner.problems()).isEmpty();
  }

  /**
   * Writes and questions wait for each step. SQLite's instructions do not depend on the machine.
   */
  @Test
  void shouldTakeShortStepsEvenIfAllRowsAreCurrent() throws Exception {
    addMany(ReplicationLane.VERDICTS, "client", "ALIVE", 30_000);
    write();
    var thousands = new AtomicLong();
    var counter =
        new ProgressHandler() {
          @Override
          protected int progress() {
            thousands.incrementAndGet();
            return 0;
          }
        };
    await(
        database.read(
            connection -> {
              ProgressHandler.setHandler(connection, 1_000, counter);
              return true;
            },
            false));

    while (await(disk.prune(pruner, now))) {
      assertThat(thousands.getAndSet(0)).isLessThan(600);
    }
  }

  @Test
  void shouldSkipNoRowWhileTheDiskFails() throws Exception {
    add(ReplicationLane.VERDICTS, "client", "old", "DEAD");
    write();
    now += RETENTION.toMillis() + 1;
    Disks.fail(database, true);
    assertThatThrownBy(() -> await(disk.prune(pruner, now))).hasMessageContaining("READONLY");
    Disks.fail(database, false);
    prune();
    assertThat(number("SELECT count(*) FROM history")).isZero();
  }
}
