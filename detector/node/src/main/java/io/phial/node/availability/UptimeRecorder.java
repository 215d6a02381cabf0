package io.phial.node.availability;

import static io.phial.common.Nanos.MILLI;

import io.phial.common.Nanos;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.shard.Shard;
import io.phial.node.database.HistoryReader;
import io.phial.node.replication.Peers;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.RowJsonParser;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes to the history when this node ran, when it was blind, and when it dropped history. Each
 * row is about the time from its detail {@code since} until its own time. {@link UnknownPeriods}
 * reads them. Thread-safe.
 *
 * <p>Nobody can write that the whole cluster was down, and a node that crashed may never return. So
 * the rows prove that a node was running, and any time without a proof is unknown. A node writes a
 * proof when it stops, once a day, and whenever another node reports a start or a blind time. After
 * a crash, the next process on its disk writes the last one. A proof also names the blind times
 * that go on, so that a crash cannot turn them into watched time.
 */
public final class UptimeRecorder {
  /** The kind of these rows. Their subject is the id of a node. */
  public static final String KIND = HistoryReader.UPTIME;

  /** The longest time between two proofs of a running node. */
  public static final long PROOF_MILLIS = TimeUnit.DAYS.toMillis(1);

  static final String STARTED = "started";
  static final String RUNNING = "running";
  static final String STOPPED = "stopped";
  static final String CRASHED = "crashed";
  static final String BLIND = "blind";
  static final String LOST = "lost";
  static final Set<String> PROOFS = Set.of(STARTED, RUNNING, STOPPED, CRASHED);

  /** The reason of the blind time before a node has loaded its first slots. */
  static final String STARTING = "this node was starting";

  private static final long TICK_MILLIS = 1_000;

  /** Shards report once a second, so shorter blind times and shorter pauses in one are noise. */
  private static final long BLIND_MILLIS_MIN = 3_000;

  /** A proof names a blind time this long after it began, at the latest. */
  private static final long NAMED_MILLIS = BLIND_MILLIS_MIN + 2 * TICK_MILLIS;

  /** A blind time that goes on is written again when its length has doubled, within these. */
  private static final long REPEAT_MILLIS_MIN = 30_000;

  private static final long REPEAT_MILLIS_MAX = TimeUnit.HOURS.toMillis(1);
  private static final long CLOCK_STEP_MILLIS_MIN = 5_000;

  /** A shard was blind between two instants of the monotonic clock. */
  public record Blind(BlindCause cause, long sinceNanos, long untilNanos) {
    /** Returns a shard's blind times that have reached beyond an instant. Shard thread only. */
    public static List<Blind> since(Shard shard, long lastNanos, long nowNanos) {
      Map<BlindCause, Long> sinceNanos = shard.blind().causesAfter(lastNanos);
      // Reports that are still missing have no lasting period.
      if (shard.blindness(nowNanos).stream()
          .anyMatch(it -> it.isOngoing() && it.cause() == BlindCause.LATE_REPORTS)) {
        sinceNanos.putIfAbsent(BlindCause.LATE_REPORTS, nowNanos - BlindPeriods.ALERT_AFTER_NANOS);
      }
      return sinceNanos.entrySet().stream()
          .map(it -> new Blind(it.getKey(), it.getValue(), nowNanos))
          .toList();
    }

    /** Returns the time that covers this one and another of the same cause. */
    public Blind with(Blind other) {
      return new Blind(
          cause,
          other.sinceNanos - sinceNanos < 0 ? other.sinceNanos : sinceNanos,
          other.untilNanos - untilNanos > 0 ? other.untilNanos : untilNanos);
    }
  }

  private final ReplicatedStore replicatedStore;
  private final String selfId;
  private final Supplier<List<Blind>> shards;
  private final Map<BlindCause, Blind> blind = new EnumMap<>(BlindCause.class);
  private final Map<BlindCause, Long> writtenUntilNanos = new EnumMap<>(BlindCause.class);

  /** When each blind time began that the last proof names. */
  private Map<BlindCause, Long> ongoingSinceNanos = Map.of();

  /** Since when the rows of a running node have not arrived, or null. */
  private @Nullable Long strandedSinceNanos;

  private List<String> stranded = List.of();

  private volatile boolean isRestart;
  private boolean isRunning;
  private boolean isProofDue;
  private long sinceMillis;
  private long provenMillis;
  private long tickMillis;
  private long tickNanos;

  /**
   * Creates the recorder. Do so before the replicated store loads.
   *
   * @param shards returns the blind times since its last call
   */
  public UptimeRecorder(
      ReplicatedStore replicatedStore, String selfId, Supplier<List<Blind>> shards) {
    this.replicatedStore = replicatedStore;
    this.selfId = selfId;
    this.shards = shards;
    replicatedStore.listen(this::onRows);
  }

  /**
   * Writes the end of the process that used this disk before, unless it did so itself.
   *
   * @param latest the last rows about its node, newest first
   * @param seenAtMillis when it last wrote to the disk
   */
  public void onPrevious(List<Row> latest, long seenAtMillis) {
    Row last =
        latest.stream().filter(row -> PROOFS.contains(row.text().state())).findFirst().orElse(null);
    isRestart = last != null;
    Long since = last == null ? null : sinceMillis(last);
    if (last != null && since != null && Set.of(STARTED, RUNNING).contains(last.text().state())) {
      String reason = "it did not shut down; this is when it last wrote to its disk";
      // The disk goes by this machine's clock, which may have been ahead of the proof's.
      long ranUntilMillis = last.atMillis() + replicatedStore.runningMillis() - last.bornMillis();
      long atMillis = Math.max(Math.min(seenAtMillis, ranUntilMillis), last.atMillis());
      if (last.atMillis() <= replicatedStore.epochMillis()) {
        // A clock that was ahead must not prove the future, which would hide later downtime.
        atMillis = Math.min(atMillis, replicatedStore.epochMillis());
      }
      append(row(last.text().subject(), CRASHED, details(since, reason), atMillis));
      // A restart is blind from before its first proof, and may have had no time to say so.
      boolean wasRestarting =
          atMillis - since < NAMED_MILLIS
              && latest.stream()
                  .anyMatch(it ->
                      PROOFS.contains(it.text().state())
                          && !Objects.equals(since, sinceMillis(it)));
      for (BlindCause cause : BlindCause.values()) {
        Long fromMillis =
            RowJsonParser.read(
                last, it -> it.getJsonObject(BLIND, JsonObject.of()).getLong(cause.name()));
        if (fromMillis == null && cause == BlindCause.IMPAIRED && wasRestarting) {
          fromMillis = since - 1;
        }
        if (fromMillis != null) {
          append(row(last.text().subject(), BLIND, details(cause, fromMillis, since), atMillis));
        }
      }
    }
  }

  static @Nullable Long sinceMillis(Row row) {
    return RowJsonParser.read(row, details -> details.getLong("since"));
  }

  /** Writes the start, and begins to record. */
  public synchronized void start() {
    isRunning = true;
    tickNanos = replicatedStore.loop().nowNanos();
    tickMillis = replicatedStore.epochMillis();
    sinceMillis = tickMillis;
    prove(STARTED);
    replicatedStore.loop().every(TICK_MILLIS, this::tick);
    replicatedStore.loop().every(TICK_MILLIS, this::followStranded);
  }

  private synchronized void followStranded() {
    List<String> before = stranded;
    stranded = replicatedStore.strandedNodes();
    if (!before.stream().allMatch(replicatedStore::reaches)) {
      // That node may never return with its verdicts.
      strandedTime().map(this::row).ifPresent(this::append);
    }
    if (stranded.isEmpty()) {
      strandedSinceNanos = null;
    } else if (strandedSinceNanos == null) {
      strandedSinceNanos = replicatedStore.loop().nowNanos() - Peers.TIMEOUT_MILLIS * MILLI;
    }
  }

  private Optional<Blind> strandedTime() {
    return Optional.ofNullable(strandedSinceNanos)
        .filter(sinceNanos -> tickNanos - sinceNanos >= NAMED_MILLIS * MILLI)
        .map(sinceNanos -> new Blind(BlindCause.LATE_REPORTS, sinceNanos, tickNanos));
  }

  /** Writes the stop, if there was a start. */
  public synchronized void stop() {
    if (isRunning) {
      tick();
      blind.values().forEach(this::write);
      strandedTime().map(this::row).ifPresent(this::append);
      prove(STOPPED);
      isRunning = false;
    }
  }

  /** Returns the rows that this node would write to cover the time until now. */
  public synchronized List<Row> unwritten() {
    tick();
    List<Row> rows = new ArrayList<>();
    if (isRunning) {
      rows.add(proof(RUNNING));
      blind.values().stream().filter(UptimeRecorder::isLong).forEach(one -> rows.add(row(one)));
      // This row is not written if the missing verdicts arrive, because they then fill the time.
      strandedTime().map(this::row).ifPresent(rows::add);
    }
    return rows;
  }

  private synchronized void onRows(List<Row> rows) {
    for (Row row : rows) {
      isProofDue |=
          row.text().kind().equals(KIND)
              && (row.text().state().equals(BLIND) || isBeginning(row))
              && !replicatedStore.isOwn(row)
              && row.atMillis() >= provenMillis;
    }
  }

  /** A node begins a new proof when it starts, and after a step of its clock. */
  private static boolean isBeginning(Row row) {
    return Objects.equals(sinceMillis(row), row.atMillis());
  }

  private synchronized void tick() {
    if (!isRunning) {
      return;
    }
    long nowNanos = replicatedStore.loop().nowNanos();
    long nowMillis = replicatedStore.epochMillis();
    // The machine has slept, or its clock was set. Either way nobody watched the time in between.
    if (Math.abs(nowMillis - millisOf(nowNanos)) >= CLOCK_STEP_MILLIS_MIN) {
      blind.values().forEach(this::write);
      prove(RUNNING);
      sinceMillis = nowMillis;
      isProofDue = true;
    }
    if (nowNanos - tickNanos >= (TICK_MILLIS + BLIND_MILLIS_MIN) * MILLI) {
      // The node may stop before its shards have reported this.
      blind.merge(
          BlindCause.STALL,
          new Blind(BlindCause.STALL, tickNanos + TICK_MILLIS * MILLI, nowNanos),
          Blind::with);
    }
    tickNanos = nowNanos;
    tickMillis = nowMillis;
    if (isProofDue || nowMillis - provenMillis >= PROOF_MILLIS) {
      prove(RUNNING);
    }
    followBlindness();
    ReplicatedStore.Loss loss = replicatedStore.takeLoss();
    if (loss != null) {
      String reason = "this node dropped history, because its disk did not keep up";
      append(row(selfId, LOST, details(loss.sinceMillis(), reason), loss.untilMillis() + 1));
    }
  }

  private void followBlindness() {
    shards.get().forEach(seen -> blind.merge(seen.cause, seen, Blind::with));
    for (Blind one : List.copyOf(blind.values())) {
      long writtenNanos = writtenUntilNanos.getOrDefault(one.cause, one.sinceNanos);
      long repeatMillis = Math.min((writtenNanos - one.sinceNanos) / MILLI, REPEAT_MILLIS_MAX);
      if (tickNanos - one.untilNanos > BLIND_MILLIS_MIN * MILLI) {
        write(one);
        blind.remove(one.cause);
        writtenUntilNanos.remove(one.cause);
      } else if (one.untilNanos - writtenNanos
          >= Math.max(REPEAT_MILLIS_MIN, repeatMillis) * MILLI) {
        write(one);
      }
    }
    Map<BlindCause, Long> ongoing = new EnumMap<>(BlindCause.class);
    Stream.concat(blind.values().stream().filter(this::needsRow), strandedTime().stream())
        .forEach(one -> ongoing.merge(one.cause, one.sinceNanos, Nanos::earlier));
    if (!ongoing.keySet().equals(ongoingSinceNanos.keySet())) {
      ongoingSinceNanos = ongoing;
      prove(RUNNING);
    }
  }

  /**
   * Every node is blind for a moment when it starts. That matters only after a restart, when the
   * verdicts from before would count for that time.
   */
  private boolean needsRow(Blind one) {
    return isLong(one) && (isRestart || millisOf(one.untilNanos) - sinceMillis >= BLIND_MILLIS_MIN);
  }

  private static boolean isLong(Blind one) {
    return one.untilNanos - one.sinceNanos >= BLIND_MILLIS_MIN * MILLI;
  }

  private void write(Blind one) {
    Long before = writtenUntilNanos.put(one.cause, one.untilNanos);
    boolean isNew = before == null || before != one.untilNanos;
    if (isNew && needsRow(one)) {
      append(row(one));
    }
  }

  private void prove(String state) {
    isProofDue = false;
    provenMillis = tickMillis;
    append(proof(state));
  }

  private Row proof(String state) {
    JsonObject details = JsonObject.of("since", sinceMillis);
    if (state.equals(RUNNING) && !ongoingSinceNanos.isEmpty()) {
      JsonObject ongoing = new JsonObject();
      ongoingSinceNanos.forEach((cause, nanos) -> ongoing.put(cause.name(), millisOf(nanos)));
      details.put(BLIND, ongoing);
    }
    return row(selfId, state, details, tickMillis);
  }

  private Row row(Blind one) {
    JsonObject details = details(one.cause, millisOf(one.sinceNanos), sinceMillis);
    return row(selfId, BLIND, details, millisOf(one.untilNanos));
  }

  private Row row(String node, String state, JsonObject details, long atMillis) {
    return new Row(
        0, 0, 0, 0, 0, atMillis, selfId, new Row.Text(KIND, node, state, details.encode()));
  }

  private static JsonObject details(BlindCause cause, long fromMillis, long startMillis) {
    boolean isStart = cause == BlindCause.IMPAIRED && fromMillis < startMillis;
    return details(fromMillis, isStart ? STARTING : cause.text()).put("cause", cause.name());
  }

  private static JsonObject details(long sinceMillis, String reason) {
    return JsonObject.of("since", sinceMillis, "reason", reason);
  }

  private long millisOf(long nanos) {
    return tickMillis + (nanos - tickNanos) / MILLI;
  }

  private void append(Row draft) {
    replicatedStore.append(ReplicationLane.HISTORY, draft.text(), draft.atMillis());
  }
}
