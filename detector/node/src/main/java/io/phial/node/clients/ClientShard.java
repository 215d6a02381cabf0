package io.phial.node.clients;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.VerdictChange;
import io.phial.node.sockets.EventLoopYield;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;
import org.jctools.queues.MpscArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link Shard} and its clients' connections on one event loop. Work arrives as tasks in a
 * bounded queue, which is drained in batches. A full queue rejects and counts tasks, so a slow
 * shard cannot grow the heap.
 */
final class ClientShard extends VerticleBase {
  private static final Logger LOG = LoggerFactory.getLogger(ClientShard.class);
  private static final int DRAIN_MAX = 2048;

  /**
   * Time limit per turn on the shared event loop. 2,048 tasks usually take 1 to 2 ms, but
   * registrations in a cold JVM on a busy machine took seconds.
   */
  private static final long TURN_NANOS_MAX = 50_000_000L;

  /** Tasks per clock check. One task can hold a frame of beats that each change a verdict. */
  private static final int LOOK_AT_CLOCK = 8;

  /** After this long, judging resumes even though queued tasks may hold beats. */
  private static final long BEHIND_NANOS_MAX = 5_000_000_000L;

  private static final long SWEEP_NANOS = 1_000_000_000L;

  /** A tick this late means that the process paused and beats may be unread. */
  private static final long PAUSE_NANOS = 5_000_000L;

  /** Work that runs on the shard's thread. */
  @FunctionalInterface
  interface Task {
    /** Runs the task. All tasks of a batch get the same time. */
    void run(ClientShard clients, long nowNanos);
  }

  /** Receives verdict changes on the shard's thread, after their task. May use the shard. */
  @FunctionalInterface
  interface Sinks {
    /** Handles one change. */
    void onVerdict(ClientShard clients, VerdictChange change, long nowNanos);
  }

  /** The executor of a shard. Passes the current time to each task. */
  interface Loop {
    /** Schedules a task. Thread-safe. */
    void run(LongConsumer task);

    /**
     * Schedules a task with a delay. Thread-safe.
     *
     * @param millis at least 1
     */
    void later(long millis, LongConsumer task);
  }

  private final ShardOptions options;
  private final Sinks sinks;
  private final Shard shard;
  private final IdQuotas.ShardQuotas quotas;
  private final Map<String, ConnectedClient> connections = new HashMap<>();
  private final Map<String, PendingVerdict> asking = new HashMap<>();
  private final Map<String, Future<?>> claiming = new HashMap<>();
  private final LatestPayloads words;
  private final VerdictHistories histories;
  private final EarlyBeats earlyBeats;
  private final DuplicateIds duplicates;
  private final PendingRefutations refutations = new PendingRefutations();
  private final ShardGauges gauges = new ShardGauges();
  private final ShardBeatBatch beats = new ShardBeatBatch();
  private final ArrayDeque<VerdictChange> changes = new ArrayDeque<>();
  private final MpscArrayQueue<Task> inbox;
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final Counter overflow;
  private volatile @Nullable Loop loop;
  private volatile boolean started;
  private long sweptNanos = System.nanoTime();
  private long nothingWaitedNanos = System.nanoTime();
  private boolean behind;

  /** The timer of the next tick. */
  private long ticking;

  /** The shard is empty and ticks only often enough to detect stalls. */
  private boolean resting;

  /** Number of takeover loads in progress. */
  private int loading;

  private @Nullable View caughtUp;

  ClientShard(
      ShardOptions options,
      IdQuotas.ShardQuotas quotas,
      int payloadsMax,
      long historyBytesMax,
      int queueMax,
      Sinks sinks,
      MeterRegistry meters) {
    this.options = options;
    this.words = new LatestPayloads(payloadsMax, meters);
    this.histories = new VerdictHistories(historyBytesMax, meters);
    this.earlyBeats = new EarlyBeats(meters);
    this.duplicates = new DuplicateIds(meters);
    this.inbox = new MpscArrayQueue<>(queueMax);
    this.sinks = sinks;
    this.quotas = quotas;
    this.shard =
        new Shard(options, quotas, (row, change) -> changes.add(change), System.nanoTime());
    this.overflow = Counter.builder("phial.shard.inbox.overflow").register(meters);
  }

  @Override
  public Future<?> start() {
    loop = new EventLoop();
    started = true;
    armTick();
    schedule();
    return Future.succeededFuture();
  }

  /** Returns the shard. Shard thread only. */
  Shard shard() {
    return shard;
  }

  /** Returns the client's current connection to this node, or null. Shard thread only. */
  @Nullable ConnectedClient connection(String id) {
    return connections.get(id);
  }

  Map<String, ConnectedClient> connections() {
    return connections;
  }

  /** Worse verdicts that wait for a check whether the client moved. At most one per client. */
  Map<String, PendingVerdict> asking() {
    return asking;
  }

  /**
   * Newly connected clients with a pending read of their previous record. Their records are not
   * written until it completes, or the read might return this node's own write.
   */
  Map<String, Future<?>> claiming() {
    return claiming;
  }

  /** Returns the clients' latest payloads. Shard thread only. */
  LatestPayloads words() {
    return words;
  }

  /** Returns the clients' last verdicts. Shard thread only. */
  VerdictHistories histories() {
    return histories;
  }

  IdQuotas.ShardQuotas quotas() {
    return quotas;
  }

  DuplicateIds duplicates() {
    return duplicates;
  }

  /** Returns the reusable batch, which is empty between tasks. Shard thread only. */
  ShardBeatBatch beats() {
    return beats;
  }

  PendingRefutations refutations() {
    return refutations;
  }

  ShardGauges gauges() {
    return gauges;
  }

  void loading(int change) {
    loading += change;
    endLoading();
  }

  /** Records that all loads for this view have started. */
  void caughtUp(View view) {
    caughtUp = view;
    endLoading();
  }

  private void endLoading() {
    if (loading == 0) {
      earlyBeats.clear();
    }
  }

  /**
   * Whether an unknown session may belong to a client that is still loading.
   *
   * @param current the current view, which is visible shortly before its takeover begins
   */
  boolean isLoading(@Nullable View current) {
    return loading > 0 || !Objects.equals(current, caughtUp);
  }

  /** Beats that arrived before their clients' records. Shard thread only. */
  EarlyBeats earlyBeats() {
    return earlyBeats;
  }

  /** Builds a client's record, or returns null if the client is unknown. Shard thread only. */
  @Nullable ClientRecord record(String id, String home, long nowNanos) {
    int row = shard.rowOf(id);
    return row == Shard.NONE ? null : record(row, home, nowNanos);
  }

  /** Builds the record of a row, with its history. Shard thread only. */
  ClientRecord record(int row, String home, long nowNanos) {
    long epochMillis =
        shard.jobs().contains(row)
            ? JobBeatWriter.epochMillisAt(nowNanos)
            : System.currentTimeMillis();
    ClientRecord record = shard.record(row, home, nowNanos, epochMillis);
    return record.withHistory(histories.of(record.spec().id()));
  }

  /**
   * Queues a task.
   *
   * @return false if the queue is full; the rejection is counted
   */
  boolean offer(Task task) {
    if (!inbox.offer(task)) {
      overflow.increment();
      return false;
    }
    schedule();
    return true;
  }

  /** Runs a task immediately. Shard thread only. */
  void now(Task task) {
    run(task, System.nanoTime());
  }

  /** True when this is the event loop of the shard. */
  boolean runsOn(Context other) {
    return started && context == other;
  }

  /** The event loop of a started shard. */
  Context loop() {
    if (!started) {
      throw new IllegalStateException("shard must be started");
    }
    return context;
  }

  /**
   * Runs a task that must not be rejected, bypassing the queue. Use it only for work that occurs a
   * few times per view, never for work that clients trigger.
   */
  void command(Task task) {
    requireLoop().run(now -> run(task, now));
  }

  /**
   * Queues a task, or bypasses the queue if it is full. Use it only for tasks that have another
   * bound, such as one per connection.
   */
  void insist(Task task) {
    if (!offer(task)) {
      command(task);
    }
  }

  /**
   * Runs a task on the shard's thread after a delay.
   *
   * @param millis less than 1 counts as 1
   */
  void later(long millis, Task task) {
    requireLoop().later(Math.max(1, millis), now -> run(task, now));
  }

  private Loop requireLoop() {
    Loop own = loop;
    if (own == null) {
      throw new IllegalStateException("shard must be started");
    }
    return own;
  }

  /** Runs the shard on the given loop. Call this instead of deploying it. */
  void runOn(Loop other) {
    loop = other;
  }

  /** Queues a query. Fails if the queue is full. */
  <T> Future<T> ask(BiFunction<ClientShard, Long, T> question) {
    Promise<T> answer = Promise.promise();
    boolean taken =
        offer(
            (clients, now) -> {
              try {
                answer.complete(question.apply(clients, now));
              } catch (RuntimeException e) {
                answer.fail(e);
              }
            });
    if (!taken) {
      answer.fail("shard overloaded");
    }
    return answer.future();
  }

  private void schedule() {
    if (started && scheduled.compareAndSet(false, true)) {
      context.runOnContext(v -> drain(System.nanoTime(), TURN_NANOS_MAX));
    }
  }

  /** Runs the queued tasks, all with the same timestamp. Shard thread only. */
  void drain(long nowNanos) {
    drain(nowNanos, Long.MAX_VALUE);
  }

  /** Runs queued tasks for a limited time. The rest runs after the next socket poll. */
  void drain(long nowNanos, long turnNanosMax) {
    try {
      runWaiting(nowNanos, turnNanosMax);
    } finally {
      // If the flag were cleared earlier, a newly offered task would run before the socket poll.
      scheduled.set(false);
      if (!inbox.isEmpty() && started && scheduled.compareAndSet(false, true)) {
        EventLoopYield.run(context, () -> drain(System.nanoTime(), TURN_NANOS_MAX));
      }
    }
  }

  private void runWaiting(long nowNanos, long turnNanosMax) {
    long begunNanos = System.nanoTime();
    for (int i = 1; i <= DRAIN_MAX; i++) {
      Task task = inbox.poll();
      if (task == null) {
        behind = false;
        return;
      }
      run(task, nowNanos);
      if (i % LOOK_AT_CLOCK == 0 && System.nanoTime() - begunNanos > turnNanosMax) {
        behind = true;
        return;
      }
    }
  }

  /** Runs queued tasks for one turn and returns whether the queue is empty. */
  private boolean isDrained(long nowNanos) {
    long begunNanos = System.nanoTime();
    for (long left = TURN_NANOS_MAX; left > 0 && !inbox.isEmpty(); ) {
      drain(nowNanos, left);
      left = TURN_NANOS_MAX - (System.nanoTime() - begunNanos);
    }
    return inbox.isEmpty();
  }

  private void run(Task task, long nowNanos) {
    try {
      task.run(this, nowNanos);
      for (VerdictChange change = changes.poll(); change != null; change = changes.poll()) {
        sinks.onVerdict(this, change, nowNanos);
      }
    } catch (RuntimeException e) {
      LOG.error("shard task failed; the shard keeps running", e);
    }
    if (resting && shard.size() > 0) {
      wake();
    }
  }

  private void wake() {
    resting = false;
    // A timer that has already fired will schedule the next tick itself.
    if (vertx.cancelTimer(ticking)) {
      armTick();
    }
  }

  // Not a periodic timer: after a stall, that would fire all missed ticks in a burst, and they
  // would look punctual.
  private void armTick() {
    resting = shard.size() == 0 && !shard.isSettling();
    long pauseNanos = resting ? restNanos() : options.tickNanos();
    long millis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(pauseNanos));
    long wantedNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    ticking =
        vertx.setTimer(
            millis,
            id -> {
              long lateNanos = System.nanoTime() - wantedNanos;
              gauges.late(lateNanos);
              if (lateNanos > PAUSE_NANOS) {
                // Yield first: a later timer may read the beats that arrived during the pause.
                context.runOnContext(v -> tickAndArm());
              } else {
                tickAndArm();
              }
            });
  }

  /** Idle tick period: short enough to neither look like a stall nor miss one. */
  long restNanos() {
    return Math.max(options.tickNanos(), options.stallNanos() * 4 / 5);
  }

  /** Whether the shard is empty and ticks slowly. Shard thread only. */
  boolean isResting() {
    return resting;
  }

  private void tickAndArm() {
    try {
      tick(System.nanoTime());
    } finally {
      armTick();
    }
  }

  /**
   * Judges the clients that are due. Skips the tick while the backlog exceeds one turn; skipped
   * ticks count as a stall, not as client silence. After a stall, the whole queue is drained first
   * so that every queued beat counts before the stall ends. Shard thread only.
   */
  void tick(long nowNanos) {
    if (!behind && (!shard.isSettling() || isDrained(nowNanos))) {
      nothingWaitedNanos = nowNanos;
    } else if (nowNanos - nothingWaitedNanos < BEHIND_NANOS_MAX) {
      return;
    }
    run((clients, now) -> clients.shard.onTick(now), nowNanos);
    gauges.onTick(shard);
    if (nowNanos - sweptNanos > SWEEP_NANOS) {
      sweptNanos = nowNanos;
      words.sweep(id -> shard.rowOf(id) != Shard.NONE);
      histories.sweep(id -> shard.rowOf(id) != Shard.NONE);
      refutations.sweep(shard);
      gauges.onSecond(shard, nowNanos);
    }
  }

  private final class EventLoop implements Loop {
    @Override
    public void run(LongConsumer task) {
      context.runOnContext(v -> task.accept(System.nanoTime()));
    }

    @Override
    public void later(long millis, LongConsumer task) {
      context.runOnContext(v -> vertx.setTimer(millis, id -> task.accept(System.nanoTime())));
    }
  }
}
