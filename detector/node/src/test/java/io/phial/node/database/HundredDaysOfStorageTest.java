package io.phial.node.database;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static io.phial.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Verdict;
import io.phial.core.owner.JobReport;
import io.phial.core.record.ClientRecord;
import io.phial.core.replication.DiskState;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.node.config.Settings;
import io.phial.node.eventloop.Loop;
import io.phial.node.owner.ShardsFixture;
import io.phial.node.replication.Disk;
import io.phial.node.replication.JobStore;
import io.phial.node.replication.Peers;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ServiceStatePage;
import io.phial.testkit.TableSizes;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the replicated store of one node on a real file, with the default retention and a restart on
 * day 50. The first rows go on day 90, so it simulates 120 days to see what follows.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HundredDaysOfStorageTest {
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
  private static final int DAYS = 120;
  private static final int WRITES_PER_DAY = 3;

  /** Timers fire only this often, so removals are checked every four days instead of every hour. */
  private static final long STEP_MILLIS = 96_000;

  private final Vertx vertx = Vertx.vertx();
  private final Duration retention = ShardsFixture.config(Map.of()).get(Settings.HISTORY_RETENTION);
  private final Map<Integer, Long> pagesByDay = new HashMap<>();
  private final Map<Integer, Map<String, Long>> sizesByDay = new HashMap<>();
  private Node node;
  private long nowMillis;

  /** One process. Its disk answers at once, and omits the writes that only note the time. */
  private final class Node implements Loop, Disk, Peers {
    final Database database;
    final SqliteDisk saved;
    final HistoryPruner pruner = new HistoryPruner(retention, 512_000_000);
    final ReplicatedStore replicatedStore;
    final JobStore jobs;
    private final List<Runnable> timers = new ArrayList<>();

    Node(Path directory, long random) throws Exception {
      database = new Database(vertx, directory.toString(), new SimpleMeterRegistry());
      await(database.open());
      saved = new SqliteDisk(database, "n1");
      replicatedStore =
          new ReplicatedStore(
              new ReplicatedStore.Options("n1", false, 1L << 30, random), this, this, this);
      jobs = new JobStore(replicatedStore, 600 * SECOND, ids -> {});
      Future<Void> loaded = replicatedStore.load();
      pass(STEP_MILLIS);
      await(loaded);
      replicatedStore.start("n1");
    }

    void pass(long millis) {
      for (long endMillis = nowMillis + millis; nowMillis < endMillis; ) {
        nowMillis += STEP_MILLIS;
        List<Runnable> due = List.copyOf(timers);
        timers.clear();
        due.forEach(Runnable::run);
      }
    }

    @Override
    public long nowNanos() {
      return Long.MAX_VALUE + (nowMillis - 30 * DAY_MILLIS) * MILLI;
    }

    @Override
    public long epochMillis() {
      return 1_000_000_000_000L + nowMillis;
    }

    @Override
    public void later(long millis, Runnable task) {
      timers.add(task);
    }

    @Override
    public Future<DiskState> load() {
      return atOnce(saved.load());
    }

    @Override
    public Future<Void> write(DiskState changes) {
      boolean isIdle = changes.held().isEmpty() && changes.expired().isEmpty();
      return isIdle ? Future.succeededFuture() : atOnce(saved.write(changes));
    }

    @Override
    public Future<List<Row>> read(SequenceRange range) {
      return atOnce(saved.read(range));
    }

    @Override
    public Future<List<Row>> latestVerdicts(int countMax) {
      return atOnce(saved.latestVerdicts(countMax));
    }

    @Override
    public Future<ServiceStatePage> states(int[] slots) {
      return atOnce(saved.states(slots));
    }

    @Override
    public Future<ServiceStatePage> states(String peer, int[] slots) {
      throw new AssertionError("there is no peer");
    }

    @Override
    public Future<List<SequenceRange>> removedServices(long bornBeforeMillis) {
      return atOnce(saved.removedServices(bornBeforeMillis));
    }

    @Override
    public List<String> ids() {
      return List.of();
    }

    @Override
    public void publish(RowBatch batch) {
      throw new AssertionError("there is no peer");
    }

    @Override
    public Future<?> store(String peer, RowBatch batch) {
      throw new AssertionError("there is no peer");
    }

    @Override
    public Future<Inventory> ask(String peer, InventoryRequest question) {
      throw new AssertionError("there is no peer");
    }

    @Override
    public Future<RowBatch> fetch(String peer, SequenceRange range) {
      throw new AssertionError("there is no peer");
    }
  }

  private static <T> Future<T> atOnce(Future<T> result) {
    return Future.succeededFuture(result.toCompletionStage().toCompletableFuture().join());
  }

  @BeforeAll
  void play(@TempDir Path directory) throws Exception {
    node = new Node(directory, 1L << 20);
    verdict("db", Verdict.ALIVE);
    // Its node stops on day 50, and no record tells the next process of an anonymous client.
    verdict("tcp:10.0.0.1:40000", Verdict.ALIVE);
    run("yearly", Verdict.DEAD);
    node.pass(STEP_MILLIS);
    run("yearly", Verdict.ALIVE);
    for (int day = 1; day <= DAYS; day++) {
      for (int part = 0; part < WRITES_PER_DAY; part++) {
        work(1_000 + day * WRITES_PER_DAY + part);
        node.pass(DAY_MILLIS / WRITES_PER_DAY);
        while (await(node.saved.prune(node.pruner, node.replicatedStore.runningMillis()))) {}
      }
      pagesByDay.put(day, number("PRAGMA page_count"));
      if (day == 50) {
        await(node.database.close());
        node = new Node(directory, 2L << 20);
      } else if (day == 100 || day == DAYS) {
        sizesByDay.put(day, TableSizes.of(node.replicatedStore, node.jobs));
      }
    }
  }

  @AfterAll
  void close() throws Exception {
    await(node.database.close());
    await(vertx.close());
  }

  /** Regular jobs run. Some services and one job come and go, and their ids never return. */
  private void work(int batch) {
    for (int i = 0; i < 10; i++) {
      run("regular/" + i, i == batch % 10 ? Verdict.DEAD : Verdict.ALIVE);
      verdict("pods/" + batch + "-" + i, Verdict.ALIVE);
      verdict("pods/" + batch + "-" + i, Verdict.DEAD);
      node.replicatedStore.append(
          ReplicationLane.VERDICTS,
          6,
          new Row.Text(Row.SERVICE, "pods/" + batch + "-" + i, Row.REMOVED, "{}"),
          1);
    }
    run("once/" + batch, Verdict.DEAD);
    node.jobs.save(job("once/" + batch, Verdict.LEFT), List.of());
  }

  private void verdict(String id, Verdict verdict) {
    var text = new Row.Text("client", id, verdict.name(), "{}");
    node.replicatedStore.append(ReplicationLane.VERDICTS, text, node.epochMillis());
  }

  private void run(String id, Verdict result) {
    Step step = result == Verdict.ALIVE ? Step.SUCCESS : Step.FAILURE;
    node.jobs.save(
        job(id, result), List.of(new JobReport(step, 0, SECOND, 0, "", "", new byte[0])));
  }

  private ClientRecord job(String id, Verdict verdict) {
    ClientSpec spec = ClientSpec.of(id).withSchedule(new Schedule("@yearly", "", 0, 0, 0));
    return new ClientRecord(spec, "n1", verdict, node.epochMillis(), new byte[0]);
  }

  private long number(String query) throws Exception {
    return Long.parseLong(Disks.ask(node.database, query));
  }

  @Test
  void shouldKeepOfTheOldRowsOnlyThoseThatAreStillTrue() throws Exception {
    String old =
        " FROM history WHERE born_ms < " + (node.replicatedStore.runningMillis() - 90 * DAY_MILLIS);
    assertThat(
            Disks.ask(
                node.database,
                "SELECT group_concat(subject || ' ' || state, ', ' ORDER BY clock)" + old))
        .isEqualTo("db ALIVE, yearly succeeded");
  }

  @Test
  void shouldKeepAllRunsOfTheLast90Days() throws Exception {
    assertThat(number("SELECT count(*) FROM history WHERE subject = 'regular/0'"))
        .isEqualTo(90 * WRITES_PER_DAY);
    assertThat(node.jobs.contains("yearly")).isTrue();
  }

  @Test
  void shouldDropRemovalsAfter90Days() throws Exception {
    long oldestMillis = number("SELECT min(born_ms) FROM facts WHERE state = 'removed'");
    assertThat(node.replicatedStore.runningMillis() - oldestMillis)
        .isBetween(90 * DAY_MILLIS - DAY_MILLIS / WRITES_PER_DAY, 94 * DAY_MILLIS);
    assertThat(sizesByDay.get(DAYS))
        .containsKey("Replica.facts")
        .containsExactlyEntriesOf(sizesByDay.get(100));
  }

  @Test
  void shouldStopGrowingItsFile() {
    long pagesBefore = pagesByDay.get(90) - pagesByDay.get(70);
    // The indexes still need a few pages to settle.
    assertThat(pagesByDay.get(DAYS) - pagesByDay.get(100)).isLessThan(pagesBefore / 10);
  }

  @Test
  void shouldDropTheRemovalsOfServicesAfterAWeek() throws Exception {
    assertThat(node.replicatedStore.runningMillis() - number("SELECT min(born_ms) FROM services"))
        .isBetween(6 * DAY_MILLIS, 11 * DAY_MILLIS);
  }
}
