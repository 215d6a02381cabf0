package io.phial.node.owner;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import io.phial.core.alert.FailureScan;
import io.phial.core.health.HealthEvaluator;
import io.phial.core.owner.Owner;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.node.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jctools.queues.varhandle.MpscVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link Owner} and its shard on one event loop. Work arrives as tasks in bounded queues,
 * so a slow shard cannot grow the heap.
 *
 * <p>A turn gives each queue a slice of time, in this order: commands, reports, registrations,
 * queries. So none starves, and reports get the most. Between two turns, the loop reads its sockets
 * and gives the verdicts that are due.
 */
public final class ShardLoop {
  private static final Logger LOG = LoggerFactory.getLogger(ShardLoop.class);

  /** The slice of the reports, and that of the verdicts. */
  private static final long SLICE_NANOS = 25_000_000L;

  private static final long SHORT_SLICE_NANOS = SLICE_NANOS / 3;

  /** The size of the queues of registrations and of queries. */
  private static final int WAITING_MAX = 4_096;

  private static final long SWEEP_NANOS = 1_000_000_000L;

  /** A tick this late means that the process paused and beats may be unread. */
  private static final long PAUSE_NANOS = 5_000_000L;

  /** Work that runs on the shard's thread. */
  @FunctionalInterface
  public interface Task {
    /** Runs the task, with a time that is not before it was queued. */
    void run(ShardLoop clients, long nowNanos);
  }

  private final ShardOptions options;
  private final OwnerActions host;
  private final Owner owner;
  private final Shard shard;
  private final HealthEvaluator health;
  private final FailureScan failures;
  private final LongSupplier watermark;
  private final Loop loop;
  private final ShardGauges gauges;
  private final MpscVarHandleArrayQueue<Task> inbox;
  private final Queue<Task> commands = new ConcurrentLinkedQueue<>();
  private final Queue<Task> registrations = new MpscVarHandleArrayQueue<>(WAITING_MAX);
  private final Queue<Task> queries = new MpscVarHandleArrayQueue<>(WAITING_MAX);
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final AtomicReference<@Nullable EventExecutor> batching = new AtomicReference<>();
  private final Counter overflow;
  private volatile boolean started;
  private long sweptNanos;

  /** The time up to which all reports have been applied. */
  private long watermarkNanos;

  /** When a later watermark was queued behind the reports, or null if none is waiting there. */
  private volatile @Nullable Long markedNanos;

  /** The number of the timer that counts. */
  private long ticks;

  /** The shard is empty and ticks only often enough to detect stalls. */
  private boolean resting;

  /**
   * Creates the loop without starting it.
   *
   * @param watermark returns the time up to which all reports have been queued
   */
  ShardLoop(
      Loop loop,
      ShardOptions options,
      int queueMax,
      Function<ShardLoop, OwnerActions> hosts,
      LongSupplier watermark,
      MeterRegistry meters) {
    this.loop = loop;
    this.gauges = new ShardGauges(loop);
    sweptNanos = loop.nowNanos();
    watermarkNanos = sweptNanos;
    this.options = options;
    this.watermark = watermark;
    this.inbox = new MpscVarHandleArrayQueue<>(queueMax);
    this.overflow = meters.counter("phial.shard.inbox.overflow");
    this.host = hosts.apply(this);
    this.owner = host.newOwner(options);
    this.shard = owner.shard();
    this.health = host.newHealth(shard);
    this.failures = host.newScan(shard, health);
  }

  void start() {
    started = true;
    loop.later(0, this::armTick);
    schedule();
  }

  long nowNanos() {
    return loop.nowNanos();
  }

  /** Returns the owner. Shard thread only. */
  public Owner owner() {
    return owner;
  }

  /** Returns the shard. Shard thread only. */
  public Shard shard() {
    return shard;
  }

  /** Returns the clients' latest payloads. Shard thread only. */
  public LatestPayloads payloads() {
    return host.payloads;
  }

  /** Returns the clients' last verdicts. Shard thread only. */
  public LastVerdicts lastVerdicts() {
    return host.lastVerdicts;
  }

  /** Returns the ids that several senders use. Shard thread only. */
  public DuplicateIds duplicates() {
    return host.duplicates;
  }

  /** Returns the health of the clients. */
  public HealthEvaluator health() {
    return health;
  }

  /** Returns the search for failing clients. Shard thread only. */
  public FailureScan failures() {
    return failures;
  }

  boolean hasLackedRoom() {
    return host.hasLackedRoom();
  }

  ShardGauges gauges() {
    return gauges;
  }

  /**
   * Queues a task.
   *
   * @return false if the queue is full; the rejection is counted
   */
  public boolean offer(Task task) {
    return offer(inbox, task);
  }

  /** As {@link #offer}, for work that waits for the reports. */
  public boolean offerRegistration(Task task) {
    return offer(registrations, task);
  }

  private boolean offer(Queue<Task> queue, Task task) {
    if (!queue.offer(task)) {
      overflow.increment();
      return false;
    }
    schedule();
    return true;
  }

  /**
   * Like {@link #offer}, but an event loop wakes the shard only after it has read all its sockets.
   * Waking a thread costs more than a beat does.
   */
  public boolean offerInBatch(Task task) {
    EventExecutor caller = ThreadExecutorMap.currentExecutor();
    if (caller != null && !caller.isShuttingDown() && batching.compareAndSet(null, caller)) {
      caller.execute(() -> {
        batching.set(null);
        schedule();
      });
    }
    // Other loops do not rely on the batching one, which might stall.
    return (caller != null && caller.equals(batching.get()) && inbox.offer(task)) || offer(task);
  }

  /** Runs a task immediately. Shard thread only. */
  public void now(Task task) {
    run(task, loop.nowNanos());
  }

  /** Returns the shard's thread. */
  public Loop loop() {
    return loop;
  }

  /**
   * Queues a task that must not be rejected. Commands run in their order, first in a turn. Use it
   * only for work that has another bound.
   */
  public void command(Task task) {
    commands.add(task);
    schedule();
  }

  /** Runs a task on the shard's thread after a delay of at least 1 ms. */
  public void later(long millis, Task task) {
    loop.later(millis, () -> now(task));
  }

  /** Queues a query. Fails if the queue is full. */
  public <T> Future<T> ask(BiFunction<ShardLoop, Long, T> question) {
    Promise<T> answer = Promise.promise();
    boolean taken =
        offer(
            queries,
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
      loop.later(0, this::turn);
    }
  }

  /** Runs queued tasks for a limited time. The rest runs after the next socket poll. */
  void turn() {
    try {
      runSlice(commands, SHORT_SLICE_NANOS);
      runSlice(inbox, SLICE_NANOS);
      runSlice(registrations, SHORT_SLICE_NANOS);
      runSlice(queries, SHORT_SLICE_NANOS);
    } finally {
      // If the flag were cleared earlier, a newly offered task would run before the socket poll.
      scheduled.set(false);
      boolean isDone =
          commands.isEmpty() && inbox.isEmpty() && registrations.isEmpty() && queries.isEmpty();
      if (!isDone && started && scheduled.compareAndSet(false, true)) {
        loop.afterPoll(0, this::turn);
      }
    }
  }

  private void runSlice(Queue<Task> queue, long sliceNanos) {
    long begunNanos = loop.nowNanos();
    for (Task task = queue.poll(); task != null; task = queue.poll()) {
      // With the time of the slice, a beat behind a slow task would count from before it was sent.
      long nowNanos = loop.nowNanos();
      run(task, nowNanos);
      if (nowNanos - begunNanos > sliceNanos) {
        return;
      }
    }
  }

  long waitingNanos(long nowNanos) {
    Long since = markedNanos;
    return since == null ? 0 : nowNanos - since;
  }

  private void run(Task task, long nowNanos) {
    try {
      task.run(this, nowNanos);
    } catch (RuntimeException e) {
      LOG.error("shard task failed; the shard keeps running", e);
    }
    if (resting && shard.size() > 0) {
      armTick();
    }
  }

  // Not a periodic timer: after a stall, that would fire all missed ticks in a burst, and they
  // would look punctual.
  private void armTick() {
    resting = shard.size() == 0 && !shard.isSettling();
    long pauseNanos = resting ? restNanos() : options.tickNanos();
    long wantedNanos = loop.nowNanos() + pauseNanos;
    long number = ++ticks;
    loop.afterPoll(
        pauseNanos,
        () -> {
          if (number != ticks) {
            return;
          }
          long lateNanos = loop.nowNanos() - wantedNanos;
          gauges.late(lateNanos);
          resting = false;
          if (lateNanos > PAUSE_NANOS) {
            // Yield first: a later timer may read the beats that arrived during the pause.
            loop.later(0, this::tickAndArm);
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
      if (batching.get() != null) {
        schedule();
      }
      tick();
    } finally {
      armTick();
    }
  }

  /**
   * Follows the routing's watermark. While tasks wait, it goes through their queues behind them.
   */
  private void followWatermark(long nowNanos) {
    long nextNanos = watermark.getAsLong();
    if (commands.isEmpty() && inbox.isEmpty()) {
      watermarkNanos = nextNanos;
    } else if (markedNanos == null) {
      markedNanos = nowNanos;
      Task mark =
          (own, now) -> {
            watermarkNanos = nextNanos;
            markedNanos = null;
          };
      command((own, now) -> queueBehindReports(mark));
    }
  }

  private void queueBehindReports(Task task) {
    // Other threads may keep the queue full, so make room.
    while (!inbox.offer(task)) {
      run(inbox.remove(), loop.nowNanos());
    }
  }

  /** Judges the clients that are due. Reports that still wait are blind time. Shard thread only. */
  void tick() {
    long nowNanos = loop.nowNanos();
    followWatermark(nowNanos);
    BooleanSupplier hasTime = () -> loop.nowNanos() - nowNanos < SLICE_NANOS;
    run((clients, now) -> owner.onTick(now - watermarkNanos, now, hasTime), nowNanos);
    gauges.onTick(owner);
    if (nowNanos - sweptNanos > SWEEP_NANOS) {
      sweptNanos = nowNanos;
      host.payloads.sweep(id -> shard.rowOf(id) != Shard.NONE);
      host.lastVerdicts.sweep(id -> shard.rowOf(id) != Shard.NONE);
      health.sweep(nowNanos);
      gauges.onSecond(shard, nowNanos);
    }
  }
}
