package io.phial.node.replication;

import static io.phial.common.Nanos.MILLI;

import io.phial.Verdict;
import io.phial.core.PayloadText;
import io.phial.core.clock.MajorityWallClock;
import io.phial.core.job.Job;
import io.phial.core.owner.JobReport;
import io.phial.core.placement.Slots;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.LastVerdict;
import io.phial.core.record.MalformedRecordException;
import io.phial.core.replication.Row;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.spec.Schedule;
import io.phial.protocol.ClientIds;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores each job as a few facts, and its runs as history. Thread-safe, but one thread at a time
 * must save and take any one job.
 *
 * <ul>
 *   <li>The fact {@code job} is its record. Only a report moves its clock to the present. So the
 *       latest run supersedes any verdict that another node has drawn from an earlier one, and "has
 *       not run yet" supersedes nothing. Its generation counts how often it was retired. It also
 *       lists the {@link OpenStarts}, because runs that overlap count from the first.
 *   <li>The fact {@code failure} lasts until a success reaches a node that knows of it, or that
 *       later finds it clearly older. So if the order of two runs is unknown, the failure wins.
 *   <li>The fact {@code result} is the last end of a run. A start supersedes the record, also at a
 *       node that has missed that end, so the next owner corrects the record by it.
 *   <li>The fact {@code unalerted} lasts from a failed run until an alert has it, even if the next
 *       run succeeds.
 * </ul>
 */
public final class JobStore {
  /** The kind of the history's rows about runs. */
  public static final String RUN = "run";

  /** The kind of the facts about failed runs that no alert has yet. */
  public static final String UNALERTED = "unalerted";

  /** The kind of a job's record. */
  public static final String JOB = "job";

  /** The kind of a job's failure. */
  public static final String FAILURE = "failure";

  /** The kind of the last end of a job's run. */
  public static final String RESULT = "result";

  /** The kind of the fact that an operator has purged a prefix. */
  public static final String PURGE = "cleared";

  private static final List<String> KINDS = List.of(FAILURE, RESULT, JOB);

  /** The key of the clock of the last result that a record includes, or of its {@link #origin}. */
  private static final String AFTER = "afterClock";

  /** The key of the logical clock at which a row was written, if its own clock is older. */
  private static final String WRITTEN = "writtenClock";

  /** The key of the logical clock of the expectation by which silence has made a job DEAD. */
  private static final String EXPECTED = "expectedClock";

  /** The key of the logical clock of that verdict. Both stay until a run ends. */
  private static final String JUDGED = "judgedClock";

  /** The key that says that another node called the job DEAD, because it knew of no start. */
  private static final String MISSED = "missed";

  /** The key of the step of the wall clock between a record and the merged row that has it. */
  private static final String STEP = "stepMillis";

  /** The key of the logical clock at which a job was registered after a removal. */
  private static final String REGISTERED = "registeredClock";

  /** The key of the logical clock of an operator's last removal or purge before that. */
  private static final String FORGOTTEN = "forgottenClock";

  /** The key of the generation of the job that a result or failure was taken for. */
  private static final String OF_JOB = "jobGeneration";

  private static final long REPEAT_MICROS = Report.AGE_NANOS_MAX / 1_000;

  /** Beyond this, a node that returns can add the start of a forgotten job to its successor. */
  private static final int REMOVALS_MAX = 1 << 14;

  /** A prime, so that instants a round time apart have different remainders. */
  private static final long SPREAD_MICROS = 997;

  /** A result cannot be refused, so it must stay small. */
  private static final int ENDED_RUNS_MAX = 8;

  /** Two records of the same report differ by rounding. */
  private static final long ROUNDING_MILLIS = 1_000;

  /**
   * How far a DEAD moves the clock. It must supersede what other nodes have drawn from the same
   * run.
   */
  private static final long DEAD_STEP_MICROS = 1_000;

  /** What the facts say about a job whose owner is up to date with them. */
  @SuppressWarnings("ArrayRecordComponent") // It is compared only by isLike.
  private record Known(byte[] withoutTimes, long lastSeenMillis) {
    static Known of(ClientRecord record) {
      var bare = new ClientRecord(record.spec(), "", record.verdict(), 0, new byte[0]);
      return new Known(
          ClientRecordCodec.encode(bare.withLast(record.last())), record.lastSeenEpochMillis());
    }

    boolean isLike(Known other) {
      return Arrays.equals(withoutTimes, other.withoutTimes)
          && Math.abs(lastSeenMillis - other.lastSeenMillis) < ROUNDING_MILLIS;
    }
  }

  /** When a run succeeded, by the logical clock and in this disk's running time. */
  private record Success(long clock, long runningMillis) {}

  /** The fact of a failed run, and when that run ended in this disk's running time. */
  private record Failure(Row.Text text, long runningMillis) {}

  /**
   * The details of the fact {@code result}.
   *
   * @param successMillis in Unix time; 0 after a failure. For a job that has missed its first run,
   *     it is the start of the schedule.
   * @param startMillis of the first run after that success, in Unix time; or 0
   * @param runs the clock at which each of the latest named runs ended, by incarnation
   */
  private record Result(long clock, long successMillis, long startMillis, Map<Long, Long> runs) {
    static final Result NONE = new Result(0, 0, 0, Map.of());

    static Result of(@Nullable Row row) {
      return Objects.requireNonNullElse(
          row == null ? null : RowJsonParser.read(row, Result::read), NONE);
    }

    private static Result read(JsonObject json) {
      JsonObject ends = json.getJsonObject("runs", JsonObject.of());
      Map<Long, Long> runs = new HashMap<>();
      ends.fieldNames().forEach(run -> runs.put(Long.valueOf(run), ends.getLong(run)));
      return new Result(
          json.getLong("clock", 0L), json.getLong("success", 0L), json.getLong("start", 0L), runs);
    }

    Result afterStep(long millis) {
      return new Result(
          clock,
          successMillis == 0 ? 0 : successMillis + millis,
          startMillis == 0 ? 0 : startMillis + millis,
          runs);
    }

    /** Leaves out the runs whose reports nobody repeats any more. */
    JsonObject toJson() {
      JsonObject ends = JsonObject.of();
      runs.entrySet().stream()
          .filter(run -> run.getKey() != 0 && clock - run.getValue() < REPEAT_MICROS)
          .sorted(Map.Entry.<Long, Long>comparingByValue().reversed())
          .limit(ENDED_RUNS_MAX)
          .forEach(run -> ends.put(run.getKey().toString(), run.getValue()));
      return JsonObject.of(
          "clock", clock, "success", successMillis, "start", startMillis, "runs", ends);
    }
  }

  private final ReplicatedStore replicatedStore;
  private final Map<String, Known> known = new ConcurrentHashMap<>();

  /** The jobs that were known, until another node changed them. */
  private final Set<String> outdated = ConcurrentHashMap.newKeySet();

  /** The last success that this process has saved of each job that is not retired. */
  private final Map<String, Success> successes = new ConcurrentHashMap<>();

  /** The failures that this process has saved, until they end. */
  private final Map<String, Failure> failures = new ConcurrentHashMap<>();

  /** The last row of each job that is not retired. The row that supersedes it may know less. */
  private final Map<String, Row> lastRows = new ConcurrentHashMap<>();

  /** The clock of the last result that the owner has, of each job that is not retired. */
  private final Map<String, Long> resultClocks = new ConcurrentHashMap<>();

  /** The clocks of the latest removals of jobs, which a purge of any prefix can drop. */
  private final Map<String, Long> removalClocks = new LinkedHashMap<>();

  private final long retentionMillis;

  /**
   * Creates the job store.
   *
   * @param retentionNanos for how long a retired job stays registered
   * @param onChange gets the jobs that other nodes have changed; their owner must take them again
   */
  public JobStore(
      ReplicatedStore replicatedStore, long retentionNanos, Consumer<List<String>> onChange) {
    this.replicatedStore = replicatedStore;
    this.retentionMillis = retentionNanos / MILLI;
    replicatedStore.listen(rows -> {
      Set<String> ids = new LinkedHashSet<>();
      for (Row row : rows) {
        boolean hasChanged = row.text().kind().equals(JOB) && reconcile(row);
        if (hasChanged || (isAboutJob(row) && !replicatedStore.isOwn(row))) {
          ids.add(row.text().subject());
        }
        if (row.text().kind().equals(FAILURE)) {
          repeatLaterFailure(row.text().subject());
        }
      }
      ids.forEach(this::endEarlierFailure);
      rows.stream()
          .filter(row -> row.isRemoval() && row.text().kind().equals(JOB))
          .map(row -> row.text().subject())
          .filter(id -> !contains(id))
          .forEach(id -> {
            successes.remove(id);
            resultClocks.remove(id);
          });
      if (!ids.isEmpty()) {
        ids.stream().filter(known::containsKey).forEach(outdated::add);
        ids.forEach(known::remove);
        onChange.accept(List.copyOf(ids));
      }
    });
  }

  /** Returns whether a row is one of the facts that make up a job. */
  public static boolean isAboutJob(Row row) {
    return KINDS.contains(row.text().kind());
  }

  /**
   * Returns the jobs in some slots, unless they were retired longer ago than they stay registered.
   */
  public List<String> idsIn(BitSet slots) {
    long bornMillisMin = replicatedStore.runningMillis() - retentionMillis;
    return replicatedStore.facts(JOB).stream()
        .filter(job -> !job.isRemoval() || job.bornMillis() > bornMillisMin)
        .map(job -> job.text().subject())
        .filter(id -> slots.get(Slots.slotOf(id)))
        .sorted()
        .toList();
  }

  /** Returns whether an id is that of a job that is not retired. */
  public boolean contains(String id) {
    return replicatedStore.present(JOB, id) != null;
  }

  /** Returns why there is no room for a job, or null. One that is registered has room. */
  public @Nullable String refusal(String id) {
    return contains(id) ? null : replicatedStore.quota().refusal(id);
  }

  /**
   * Returns a job's record for its owner, or null if it has none or was retired long ago.
   *
   * @param expected the schedule that an operator has set, which the record may lack; or null
   */
  public @Nullable ClientRecord take(String id, @Nullable Schedule expected) {
    outdated.remove(id);
    known.remove(id);
    Row job = replicatedStore.fact(JOB, id);
    Row failure = isOfPredecessor(FAILURE, id) ? null : replicatedStore.present(FAILURE, id);
    if (job == null
        || (job.isRemoval() && replicatedStore.runningMillis() - job.bornMillis() > retentionMillis)
        || isPurged(replicatedStore, id)) {
      return null;
    }
    ClientRecord record = decode(job);
    if (record != null && !job.isRemoval()) {
      record = corrected(record, job, expected);
    }
    ClientRecord failed = failure == null ? null : decode(failure);
    if (record != null && failed != null && !record.isOver()) {
      record =
          record
              .with(Verdict.DEAD, failed.last(), record.statedEpochMillis())
              .withLog(failed.log());
    }
    if (record != null && !job.isRemoval()) {
      known.put(id, Known.of(record));
    }
    return record;
  }

  /** Corrects a record by the result, the starts and the edit that its writer did not know. */
  private ClientRecord corrected(ClientRecord record, Row job, @Nullable Schedule expected) {
    String id = record.spec().id();
    Row end = resultRow(id);
    Result result = Result.of(end).afterStep(stepMillis(end) - stepMillis(job));
    long afterClock = detail(job, AFTER, 0);
    resultClocks.put(id, Math.max(afterClock, result.clock));
    if (record.startedEpochMillis() == 0) {
      return record;
    }
    // A start that stands for dropped ones may be dated before the success that has ended those.
    long firstMillis =
        Math.max(result.successMillis, startsOf(job).firstMillis(record.startedEpochMillis()));
    boolean hasMissedEdit = expected != null && hasMissedEdit(job);
    // A DEAD for a missed run is wrong exactly if some node took that run's start in time.
    boolean isInDoubt =
        result.clock == afterClock
            && (hasMissedEdit || detail(job, record.isOver() ? STEP : MISSED, -1) != -1);
    if (result.successMillis != 0 && (result.clock > afterClock || isInDoubt)) {
      return Job.afterSuccess(
          record, expected, result.successMillis, result.startMillis, firstMillis);
    }
    boolean isLate = record.lastSeenEpochMillis() - firstMillis >= ROUNDING_MILLIS;
    LastVerdict last = record.last();
    boolean mayNotHaveHung = hasMissedEdit && last != null && last.atEpochMillis() > firstMillis;
    return OpenStarts.areIn(job) && (record.isOver() ? mayNotHaveHung : isLate)
        ? Job.afterEarlierStart(
            record, expected, Math.min(firstMillis, record.startedEpochMillis()))
        : record;
  }

  private @Nullable Row resultRow(String id) {
    return isOfPredecessor(RESULT, id) ? null : replicatedStore.present(RESULT, id);
  }

  /**
   * Returns whether a cut-off node has taken a result or failure for an earlier job of this id. The
   * generation alone cannot tell, because that node may have missed the new registration too. A
   * failure between the removal and that registration counts, as it would have on a single node.
   */
  private boolean isOfPredecessor(String kind, String id) {
    Row end = replicatedStore.present(kind, id);
    Row job = replicatedStore.fact(JOB, id);
    return end != null
        && job != null
        && detail(end, OF_JOB, 0) < job.generation()
        && end.clock() < detail(job, kind.equals(FAILURE) ? FORGOTTEN : REGISTERED, 0);
  }

  /** Returns whether a job was forgotten and registered again, and has no run or verdict yet. */
  public static boolean isNewSuccessor(ReplicatedStore store, String id) {
    Row job = store.present(JOB, id);
    return job != null
        && detail(job, FORGOTTEN, 0) != 0
        && job.text().state().equals(Verdict.UNKNOWN.name());
  }

  /** Returns the starts in a job's row that neither a result nor a purge has ended. */
  private OpenStarts startsOf(Row job) {
    String id = job.text().subject();
    long endClock = Math.max(detail(job, AFTER, 0), Result.of(resultRow(id)).clock);
    // A purge may leave no removal, so the job's next life has the same generation.
    var starts = new OpenStarts(Math.max(endClock, purgeClock(replicatedStore, id)));
    starts.addAll(job, 0);
    return starts;
  }

  /** Returns whether an operator has removed a job. A full node's removal has no record. */
  public static boolean isForgotten(ReplicatedStore store, String id) {
    Row job = store.fact(JOB, id);
    return job != null
        && job.isRemoval()
        && (!job.text().details().equals("{}") || isPurged(store, id));
  }

  /** Returns whether a job has reported a run after another row was written. */
  public static boolean hasRunSince(ReplicatedStore store, String id, Row other) {
    Row job = store.present(JOB, id);
    return job != null && job.clock() > other.clock();
  }

  /** Returns whether a job is removed, and an operator has purged its prefix since. */
  private static boolean isPurged(ReplicatedStore store, String id) {
    Row job = store.fact(JOB, id);
    // A removal with clock 0 has replaced no row, so it may repeat one that the purge has dropped.
    return job != null
        && job.isRemoval()
        && purgeClock(store, id) > (job.clock() == 0 ? 0 : detail(job, WRITTEN, job.clock()));
  }

  /** Returns the logical clock of the last purge of a prefix that selects an id, or 0. */
  private static long purgeClock(ReplicatedStore store, String id) {
    return store.facts(PURGE).stream()
        .filter(purge -> ClientIds.hasPrefix(id, purge.text().subject()))
        .mapToLong(Row::clock)
        .max()
        .orElse(0);
  }

  /** Returns the nanoseconds since each of a job's latest runs ended, by incarnation. */
  public Map<Long, Long> endedRuns(String id) {
    Row job = replicatedStore.present(JOB, id);
    Map<Long, Long> ages = new HashMap<>();
    for (var run : Result.of(resultRow(id)).runs.entrySet()) {
      long ageMicros = Math.abs(replicatedStore.clock() - run.getValue());
      // If a crash has lost the other rows of a run, its repeat must count.
      if (job != null && run.getValue() <= job.clock() && ageMicros < REPEAT_MICROS) {
        ages.put(run.getKey(), 1_000 * ageMicros);
      }
    }
    return ages;
  }

  /**
   * Returns how far the time of day has surely stepped since a job's record was written: negative
   * for a step back, and 0 if there was none. Two clocks that do not step with it bound the
   * record's age. The logical one dates the write, or the report that came just before it. The
   * running time lacks the time in which no node ran.
   */
  public long clockStepMillis(String id) {
    return stepMillis(replicatedStore.present(JOB, id));
  }

  private long stepMillis(@Nullable Row row) {
    if (row == null) {
      return 0;
    }
    long ageMillisMin = replicatedStore.runningMillis() - row.bornMillis();
    long ageMillisMax = (replicatedStore.clock() - detail(row, WRITTEN, row.clock())) / 1_000;
    long ageMillis = replicatedStore.epochMillis() - writtenMillis(row);
    long stepMillis = ageMillis - Math.max(ageMillisMin, Math.min(ageMillis, ageMillisMax));
    return Math.abs(stepMillis) > MajorityWallClock.APART_MILLIS_MAX ? stepMillis : 0;
  }

  /** Returns when a job's row was written, by the wall clock that its record was made with. */
  private static long writtenMillis(Row job) {
    return job.atMillis() - detail(job, STEP, 0);
  }

  private static long detail(Row job, String key, long absent) {
    return Objects.requireNonNullElse(RowJsonParser.read(job, json -> json.getLong(key)), absent);
  }

  /**
   * Saves a job, and returns the rows that must be durable before its reports are acknowledged.
   *
   * @param reports those since its last save
   */
  public List<Row> save(ClientRecord whole, List<JobReport> reports) {
    String id = whole.spec().id();
    // The history has the log too. The fact has it only for the alert of the next owner.
    ClientRecord record =
        replicatedStore.quota().hasPlenty(id) ? whole : whole.withLog(ClientRecord.NO_LOG);
    Row before = replicatedStore.fact(JOB, id);
    boolean isListed = before != null && !before.isRemoval();
    boolean isRetired = record.verdict() == Verdict.LEFT;
    Known now = Known.of(record);
    Known last = known.get(id);
    // An owner that has yet to take a change of another node has only its reports to add.
    boolean isDeclared =
        record.verdict() == Verdict.UNKNOWN || (last == null && !outdated.contains(id));
    boolean isNews =
        isRetired
            ? isListed || before == null
            : isListed ? last != null && !now.isLike(last) : isDeclared;
    if (reports.isEmpty() && !isNews) {
      return KINDS.stream()
          .flatMap(kind -> Stream.ofNullable(replicatedStore.fact(kind, id)))
          .toList();
    }
    long step = record.verdict() == Verdict.DEAD ? DEAD_STEP_MICROS : 1;
    long nextClock = before == null || !isListed ? 0 : before.clock() + step;
    // A report that has waited out a partition must not supersede the runs that another node has
    // taken.
    long clock =
        reports.isEmpty()
            ? nextClock
            : Math.max(
                last == null && before != null && !replicatedStore.isOwn(before) ? 0 : nextClock,
                clockOfReport(record));
    List<Row> rows = new ArrayList<>();
    JobReport end = reports.stream().filter(JobReport::isEnd).reduce((a, b) -> b).orElse(null);
    if (end != null && !isRetired) {
      resultClocks.merge(id, clock, Math::max);
    } else if (!isListed && !isRetired) {
      resultClocks.put(id, origin(id));
      if (before == null) {
        // The generations begin anew, so they cannot tell that a result is an earlier job's.
        replicatedStore.remove(RESULT, id, "");
      }
    }
    JsonObject json =
        JsonObject.of(
            "record", ClientRecordCodec.encode(record), AFTER, resultClocks.getOrDefault(id, 0L));
    if (before != null && !isRetired && (!isListed || before.generation() > 0)) {
      json.put(REGISTERED, isListed ? detail(before, REGISTERED, 0) : replicatedStore.clock());
      json.put(
          FORGOTTEN,
          isForgotten(replicatedStore, id)
              ? Math.max(detail(before, WRITTEN, before.clock()), purgeClock(replicatedStore, id))
              : detail(before, FORGOTTEN, 0));
    }
    if (record.startedEpochMillis() != 0 && !isRetired) {
      var starts = new OpenStarts(resultClocks.getOrDefault(id, 0L));
      if (before != null && isListed && end == null && OpenStarts.areIn(before)) {
        long leadMillis = record.startedEpochMillis() - reportMillis(before);
        starts.addAll(before, reports.isEmpty() ? 0 : boundedLead(leadMillis, before, clock));
      }
      if (!reports.isEmpty()) {
        // An end among these reports has the same clock, and came first. A run counts from the
        // arrival of its start here.
        starts.add(
            clock + 1, Math.min(0, record.startedEpochMillis() - replicatedStore.epochMillis()));
      }
      starts.writeTo(json);
    }
    if (record.verdict() == Verdict.DEAD && before != null && end == null) {
      if (reports.isEmpty() && !isDead(before)) {
        json.put(EXPECTED, expectedClock(id)).put(JUDGED, replicatedStore.clock());
      } else if (detail(before, JUDGED, 0) != 0) {
        Stream.of(EXPECTED, JUDGED).forEach(key -> json.put(key, detail(before, key, 0)));
      }
    }
    // Without a report, the row's clock does not tell when it was written.
    String details =
        (reports.isEmpty() ? json.put(WRITTEN, replicatedStore.clock()) : json).encode();
    boolean isLatest = end != null && clock >= nextClock - step;
    if (end != null && end.step() == Step.SUCCESS) {
      long reportClock = clockOfReport(record);
      successes.put(id, new Success(reportClock, runningMillisAt(reportClock)));
    }
    long generation = before == null ? 0 : before.generation() + (isListed ? 0 : 1);
    if (end != null && end.step() == Step.FAILURE && !isRetired) {
      Row failure =
          writeFailure(
              record, "", generation == 0 ? details : json.put(OF_JOB, generation).encode());
      failures.put(id, new Failure(failure.text(), runningMillisAt(clockOfReport(record))));
      rows.add(failure);
    } else if (isLatest
        && replicatedStore.isRejoining()
        && !replicatedStore.mayHaveBeenReplaced()) {
      // The partition has healed, so this success follows any failure that is still on its way.
      rows.add(writeFailure(record, Row.REMOVED, "{}"));
    } else if (isLatest || isRetired || !isListed) {
      rows.addAll(endFailure(record));
    }
    if (isRetired) {
      replicatedStore.remove(UNALERTED, id, "");
      replicatedStore.remove(RESULT, id, "");
    } else if (reports.stream().anyMatch(run -> run.step() == Step.FAILURE)) {
      rows.add(replicatedStore.declare(new Row.Text(UNALERTED, id, "", details)));
    }
    String state = isRetired ? Row.REMOVED : record.verdict().name();
    rows.add(replicatedStore.write(new Row.Text(JOB, id, state, details), generation, clock));
    if (!reports.isEmpty() && !isRetired) {
      // This comes last, because it makes a repeat of the run void.
      rows.addAll(writeResult(record, before, reports, end, clock));
    }
    // After a start, the owner may still lack a failure that another node has.
    if (isRetired) {
      known.remove(id);
    } else if (last != null || !isListed || end != null) {
      known.put(id, now);
    }
    reports.stream().filter(JobReport::isEnd).forEach(run -> rows.add(append(id, run)));
    return List.copyOf(rows);
  }

  /**
   * Returns the logical clock before which no run belongs to a job that is registered now. An
   * earlier job of that id has the same generation if its removal has been dropped. Later runs may
   * be those of this job, across a partition.
   */
  private long origin(String id) {
    long clock = replicatedStore.clock();
    synchronized (removalClocks) {
      // Two registrations must differ, also after the same removal.
      return Math.max(earliestOrigin(), removalClocks.getOrDefault(id, 0L) + clock % SPREAD_MICROS);
    }
  }

  private long earliestOrigin() {
    return replicatedStore.clock() - 1_000 * ReplicatedStore.SHORT_REMOVAL_MILLIS;
  }

  private void noteRemoval(Row job) {
    long earliestClock = earliestOrigin();
    synchronized (removalClocks) {
      Long before = removalClocks.remove(job.text().subject());
      removalClocks.put(job.text().subject(), Math.max(job.clock(), before == null ? 0 : before));
      var clocks = removalClocks.values().iterator();
      while (clocks.hasNext()
          && (clocks.next() < earliestClock || removalClocks.size() > REMOVALS_MAX)) {
        clocks.remove();
      }
    }
  }

  private List<Row> writeResult(
      ClientRecord record,
      @Nullable Row jobBefore,
      List<JobReport> reports,
      @Nullable JobReport end,
      long clock) {
    String id = record.spec().id();
    Row before = replicatedStore.fact(RESULT, id);
    Result last = Result.of(resultRow(id));
    long startMillis = record.startedEpochMillis();
    Result next;
    if (end != null) {
      Map<Long, Long> runs = new HashMap<>(last.runs);
      reports.forEach(run -> runs.put(run.incarnation(), clock));
      // A start is dated by when a node read it, so a success that has waited must be too.
      long readMillis =
          record.statedEpochMillis() == 0
              ? record.lastSeenEpochMillis()
              : Math.min(record.statedEpochMillis(), record.lastSeenEpochMillis());
      long successMillis = end.step() == Step.SUCCESS ? readMillis : 0;
      next = new Result(clock, successMillis, startMillis, runs);
    } else if (last.successMillis != 0 && last.startMillis == 0) {
      long successMillis = last.successMillis + stepMillis(before);
      next = new Result(last.clock, successMillis, startMillis, last.runs);
    } else if (last.clock == 0 && jobBefore != null && hasMissedRun(jobBefore)) {
      // A start erases since when the first run was due. That DEAD may have to be judged again.
      next =
          new Result(detail(jobBefore, AFTER, 0), reportMillis(jobBefore), startMillis, Map.of());
    } else {
      return List.of();
    }
    long generation = before == null ? 0 : before.generation() + (resultRow(id) == null ? 1 : 0);
    // A start must not supersede a later result that this node has missed.
    long rowClock = next.clock + (end == null ? 1 : 0);
    JsonObject json =
        end == null ? next.toJson().put(WRITTEN, replicatedStore.clock()) : next.toJson();
    Row job = replicatedStore.fact(JOB, id);
    if (job != null && job.generation() > 0) {
      json.put(OF_JOB, job.generation());
    }
    return List.of(
        replicatedStore.write(new Row.Text(RESULT, id, "", json.encode()), generation, rowClock));
  }

  /**
   * The report's time is the generation, so a success that ends its repeat ends a late copy too.
   */
  private Row writeFailure(ClientRecord record, String state, String details) {
    Row before = replicatedStore.fact(FAILURE, record.spec().id());
    long generation = Math.max(clockOfReport(record), before == null ? 0 : before.generation() + 1);
    return replicatedStore.write(
        new Row.Text(FAILURE, record.spec().id(), state, details),
        generation,
        replicatedStore.clock());
  }

  /**
   * Another owner may have the same report, and date it a little later. So this also ends such a
   * failure, if it came clearly before the record's report.
   */
  private List<Row> endFailure(ClientRecord record) {
    String id = record.spec().id();
    Row failure = replicatedStore.fact(FAILURE, id);
    if (failure == null || failure.isRemoval()) {
      return Stream.ofNullable(failure).toList();
    }
    long roundingMicros = 1_000 * ROUNDING_MILLIS;
    long leadMicros = clockOfReport(record) - roundingMicros - failure.generation();
    long generation = failure.generation() + Math.max(0, Math.min(leadMicros, roundingMicros));
    var text = new Row.Text(FAILURE, id, Row.REMOVED, "{}");
    return List.of(replicatedStore.write(text, generation, replicatedStore.clock()));
  }

  /**
   * Ends a failure that arrives after the success that followed it. The clocks alone cannot tell
   * that, because a node may have started with a wrong one. A row's age needs no wall clock.
   */
  private void endEarlierFailure(String id) {
    Success success = successes.get(id);
    Row failure = replicatedStore.present(FAILURE, id);
    if (success != null
        && failure != null
        && success.runningMillis - failure.bornMillis() > ROUNDING_MILLIS
        && success.clock - failure.generation() > 1_000 * ROUNDING_MILLIS) {
      var text = new Row.Text(FAILURE, id, Row.REMOVED, "{}");
      replicatedStore.write(text, failure.generation(), replicatedStore.clock());
    }
  }

  /**
   * Writes a failure again if the end of an earlier one has superseded it, because a node has
   * started with a wrong clock. As above, the ages of the rows tell that no success has followed.
   */
  private void repeatLaterFailure(String id) {
    Row removal = replicatedStore.fact(FAILURE, id);
    Failure own = removal == null || removal.isRemoval() ? failures.remove(id) : null;
    Row end = resultRow(id);
    if (own == null || removal == null || end == null || !contains(id)) {
      return;
    }
    // A start writes the last result again.
    long endMillis = end.bornMillis() - (detail(end, WRITTEN, end.clock()) - end.clock()) / 1_000;
    if (own.runningMillis - Math.max(removal.bornMillis(), endMillis) > ROUNDING_MILLIS) {
      replicatedStore.write(own.text, removal.generation() + 1, replicatedStore.clock());
    }
  }

  /** Returns the running time at a recent reading of the logical clock. */
  private long runningMillisAt(long clock) {
    return replicatedStore.runningMillis() - (replicatedStore.clock() - clock) / 1_000;
  }

  /** Corrects a job's row after one has come. Returns whether it has written another. */
  private boolean reconcile(Row arrived) {
    String id = arrived.text().subject();
    Row job = replicatedStore.present(JOB, id);
    if (job == null) {
      lastRows.remove(id);
      if (arrived.isRemoval()) {
        noteRemoval(arrived);
      }
      return false;
    }
    Row previous = Objects.requireNonNullElse(lastRows.put(id, job), job);
    if (previous.equals(job) && arrived.equals(job)) {
      return false;
    } else if (!replicatedStore.isOwn(arrived) && isMisjudged(job, previous)) {
      JsonObject details = RowJsonParser.read(previous, json -> json);
      if (details != null) {
        lastRows.put(id, supersede(job, previous.text().state(), details));
        return true;
      }
    }
    return OpenStarts.areIn(job) && mergeStarts(job, List.of(previous, arrived));
  }

  /**
   * Returns whether a row has the same reports as the one before it, but a void verdict, so that
   * the owner must judge the earlier row again. Either it is DEAD by an expectation that had been
   * replaced. Or it makes the reports older than this node has seen them grow, because its writer
   * has started alone with its clock ahead, and has taken that lead for downtime.
   */
  private boolean isMisjudged(Row job, Row previous) {
    if (job.clock() - previous.clock() > 1_000 * ROUNDING_MILLIS
        || !followSameResult(job, previous)
        || !OpenStarts.areSame(job, previous)) {
      return false;
    }
    long ageMillis = replicatedStore.epochMillis() - writtenMillis(previous);
    long watchedMillis = replicatedStore.runningMillis() - previous.bornMillis();
    return Math.abs(ageMillis - watchedMillis) <= MajorityWallClock.APART_MILLIS_MAX
        && ((!isDead(previous) && hasMissedEdit(job))
            || reportMillis(previous) - reportMillis(job) > MajorityWallClock.APART_MILLIS_MAX);
  }

  /** An edit that comes with the DEAD or after it does not undo it, as on a single node. */
  private boolean hasMissedEdit(Row job) {
    long editClock = expectedClock(job.text().subject());
    return isDead(job)
        && detail(job, EXPECTED, Long.MAX_VALUE) < editClock
        && detail(job, JUDGED, 0) - editClock > 1_000 * ROUNDING_MILLIS;
  }

  private long expectedClock(String id) {
    Row expectation = replicatedStore.present(StorageQuota.EXPECTATION, id);
    return expectation == null ? 0 : expectation.clock();
  }

  /** Returns whether a running job was called DEAD before its start, which its writer missed. */
  private boolean undoesDeath(Row job, Row other) {
    if (isDead(job) || !isDead(other) || OpenStarts.areIn(other) || !followSameResult(job, other)) {
      return false;
    }
    ClientRecord dead = decode(other);
    ClientRecord running = decode(job);
    LastVerdict death = dead == null ? null : dead.last();
    if (dead == null || running == null || death == null) {
      return false;
    }
    // An edit may have restarted the schedule, so that the start was in time.
    boolean isEdited =
        expectedClock(job.text().subject()) > detail(job, AFTER, 0)
            || dead.spec().intervalNanos() != running.spec().intervalNanos()
            || !dead.spec().type().equals(running.spec().type());
    return !isEdited && death.atEpochMillis() + stepMillis(other) < reportMillis(job);
  }

  private static boolean isDead(Row job) {
    return job.text().state().equals(Verdict.DEAD.name());
  }

  private static boolean hasMissedRun(Row job) {
    return detail(job, JUDGED, 0) != 0 && !OpenStarts.areIn(job);
  }

  private static boolean followSameResult(Row job, Row other) {
    return job.generation() == other.generation()
        && detail(job, AFTER, 0) != 0
        && detail(job, AFTER, 0) == detail(other, AFTER, 0);
  }

  private Row supersede(Row job, String state, JsonObject details) {
    String json = details.put(WRITTEN, replicatedStore.clock()).encode();
    var text = new Row.Text(JOB, job.text().subject(), state, json);
    return replicatedStore.write(text, job.generation(), job.clock() + 1);
  }

  /**
   * Adds the starts of other rows to the row that counts. Its writer may have missed them, and
   * would then report a hang late. Also notes their DEAD for a missed run, which a late start must
   * not undo. Returns whether anything was new. The owner corrects the record when it takes it.
   */
  private boolean mergeStarts(Row job, List<Row> others) {
    OpenStarts starts = startsOf(job);
    boolean isNews = false;
    for (Row other : others) {
      if (other.generation() == job.generation() && !other.equals(job) && OpenStarts.areIn(other)) {
        isNews |= starts.addAll(other, leadMillis(other, job));
      }
    }
    boolean isMissed =
        others.stream().anyMatch(other -> undoesDeath(job, other)) && detail(job, MISSED, 0) == 0;
    JsonObject details = isNews || isMissed ? RowJsonParser.read(job, json -> json) : null;
    if (details == null) {
      return false;
    } else if (isMissed) {
      details.put(MISSED, 1);
    }
    starts.writeTo(details.put(STEP, stepMillis(job)));
    supersede(job, job.text().state(), details);
    return true;
  }

  /** Returns by how much the latest start in a superseded row came before that in another. */
  private long leadMillis(Row earlier, Row later) {
    long millis = reportMillis(earlier);
    if (replicatedStore.isOwn(earlier)) {
      // Its age is exact, even if a jump of the logical clock hides a step of the wall clock.
      long ageMillis = replicatedStore.runningMillis() - earlier.bornMillis();
      millis +=
          replicatedStore.epochMillis() - ageMillis - writtenMillis(earlier) - stepMillis(earlier);
    }
    return boundedLead(reportMillis(later) - millis, earlier, later.clock());
  }

  /** The logical clock may jump, but it never shows less time than has passed. */
  private static long boundedLead(long millis, Row earlier, long laterClock) {
    return Math.min(millis, Math.round((laterClock - earlier.clock()) / 1e3));
  }

  /** Returns when the latest report in a job's row was, by the present wall clock. */
  private long reportMillis(Row job) {
    ClientRecord record = decode(job);
    if (record == null) {
      return 0;
    }
    long startedMillis = record.startedEpochMillis();
    return (startedMillis == 0 ? record.lastSeenEpochMillis() : startedMillis) + stepMillis(job);
  }

  private long clockOfReport(ClientRecord record) {
    long statedMillis = record.statedEpochMillis();
    return replicatedStore.clock()
        - (statedMillis == 0
            ? 0
            : 1_000 * Math.max(0, replicatedStore.epochMillis() - statedMillis));
  }

  /** Forgets a job that a full node has dropped. */
  public void remove(String id) {
    known.remove(id);
    KINDS.forEach(kind -> replicatedStore.remove(kind, id, ""));
  }

  private Row append(String id, JobReport run) {
    JsonObject details = new JsonObject();
    if (run.durationNanos() >= 0) {
      details.put("durationMs", run.durationNanos() / MILLI);
    }
    if (run.exitCode() != 0 || run.step() == Step.SUCCESS) {
      details.put("exitCode", run.exitCode());
    }
    if (!run.reason().isEmpty()) {
      details.put("reason", run.reason());
    }
    if (run.log().length > 0) {
      details.put("log", PayloadText.log(run.log()));
    }
    String state = run.step() == Step.SUCCESS ? "succeeded" : "failed";
    return replicatedStore.append(new Row.Text(RUN, id, state, details.encode(), run.caller()));
  }

  /** Returns the record in a fact, or null if it has none. */
  public static @Nullable ClientRecord decode(Row row) {
    if (row.isRemoval() && row.text().details().equals("{}")) {
      return null;
    }
    return RowJsonParser.read(
        row,
        details -> {
          try {
            return ClientRecordCodec.decode(details.getBinary("record"));
          } catch (MalformedRecordException e) {
            throw new IllegalArgumentException(e);
          }
        });
  }
}
