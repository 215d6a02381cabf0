package io.phial.node.clients;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.SharedCapacity;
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
 * Runs one {@link Shard} on one event loop, together with the connections whose clients it judges.
 * Everything crosses over here as a task in a bounded queue, drained in batches; beyond the bound a
 * task is refused and counted, so that a slow shard never grows the heap.
 */
final class ClientShard extends VerticleBase {
  private static final Logger LOG = LoggerFactory.getLogger(ClientShard.class);
  private static final int DRAIN_MAX = 2048;

  /**
   * Others wait for the loop too. Usually 2,048 tasks take a millisecond or two, but registrations
   * in a young process on a busy machine took seconds.
   */
  private static final long TURN_NANOS_MAX = 50_000_000L;

  /** A task can be a whole frame of beats that each change a verdict. */
  private static final int LOOK_AT_CLOCK = 8;

  /** After this time clients are judged although tasks wait that may hold their beats. */
  private static final long BEHIND_NANOS_MAX = 5_000_000_000L;

  private static final long SWEEP_NANOS = 1_000_000_000L;

  /** A tick that is so late comes after a pause of the process, during which beats have come. */
  private static final long PAUSE_NANOS = 5_000_000L;

  /** Something to do on the shard's own thread. */
  @FunctionalInterface
  interface Task {
    /** Runs with the time read once for the whole batch. */
    void run(ClientShard clients, long nowNanos);
  }

  /**
   * Takes verdict changes after the task that caused them, on the shard's thread; may use the
   * shard.
   */
  @FunctionalInterface
  interface Sinks {
    /** Takes one change. */
    void onVerdict(ClientShard clients, VerdictChange change, long nowNanos);
  }

  /** Where a shard runs; tasks get the time at which they run. */
  interface Loop {
    /** Runs a task soon; any thread. */
    void run(LongConsumer task);

    /**
     * Runs a task after a while; any thread.
     *
     * @param millis at least 1
     */
    void later(long millis, LongConsumer task);
  }

  private final ShardOptions options;
  private final Sinks sinks;
  private final Shard shard;
  private final Map<String, ConnectedClient> connections = new HashMap<>();
  private final Map<String, PendingVerdict> asking = new HashMap<>();
  private final Map<String, Future<?>> claiming = new HashMap<>();
  private final LatestPayloads words;
  private final EarlyBeats earlyBeats;
  private final ShardBeatBatch beats = new ShardBeatBatch();
  private final ArrayDeque<VerdictChange> changes = new ArrayDeque<>();
  private final MpscArrayQueue<Task> inbox;
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final Counter overflow;
  private volatile @Nullable Loop loop;
  private volatile boolean started;
  private volatile int sizeSeen;
  private volatile long heldBackSeen;
  private volatile long commonCausesSeen;
  private volatile long repeatedSeen;
  private volatile int loadStepsSeen;
  private volatile double busySeen;
  private volatile long intervalsChangedSeen;
  private @Nullable EventLoopLoad load;
  private long sweptNanos = System.nanoTime();
  private long nothingWaitedNanos = System.nanoTime();
  private boolean behind;

  /** The timer of the next tick. */
  private long ticking;

  /** The shard holds nobody: it only has to notice when it stands still, and ticks rarely. */
  private boolean resting;

  /** Tasks of takeover under way. */
  private int loading;

  private @Nullable View caughtUp;

  ClientShard(
      ShardOptions options,
      SharedCapacity capacity,
      int payloadsMax,
      int queueMax,
      Sinks sinks,
      MeterRegistry meters) {
    this.options = options;
    this.words = new LatestPayloads(payloadsMax, meters);
    this.earlyBeats = new EarlyBeats(meters);
    this.inbox = new MpscArrayQueue<>(queueMax);
    this.sinks = sinks;
    this.shard =
        new Shard(options, capacity, (row, change) -> changes.add(change), System.nanoTime());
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

  /** The shard; only on its own thread. */
  Shard shard() {
    return shard;
  }

  /** The connection that speaks for a client here, or null; only on the shard's thread. */
  @Nullable ConnectedClient connection(String id) {
    return connections.get(id);
  }

  Map<String, ConnectedClient> connections() {
    return connections;
  }

  /**
   * Clients whose worse verdict waits for the answer whether they moved; at most one question for
   * each.
   */
  Map<String, PendingVerdict> asking() {
    return asking;
  }

  /**
   * Clients that just connected, with the question for the record of their former home. No record
   * of theirs is written before the answer: the store might read what this node wrote since.
   */
  Map<String, Future<?>> claiming() {
    return claiming;
  }

  /** What the clients said last; only on the shard's thread. */
  LatestPayloads words() {
    return words;
  }

  /** For beats that come together; empty between tasks, and only on the shard's thread. */
  ShardBeatBatch beats() {
    return beats;
  }

  /** Clients held at the last tick; any thread. */
  int sizeSeen() {
    return sizeSeen;
  }

  /** How often a DEAD was put off for a common cause, until the last tick; any thread. */
  long heldBackSeen() {
    return heldBackSeen;
  }

  /** How often many clients fell silent together, until the last tick; any thread. */
  long commonCausesSeen() {
    return commonCausesSeen;
  }

  /** Datagrams refused because their counter was used, until the last tick; any thread. */
  long repeatedSeen() {
    return repeatedSeen;
  }

  /** Steps of overload of this event loop; any thread. */
  int loadStepsSeen() {
    return loadStepsSeen;
  }

  /** Share of the last second that this event loop was busy; any thread. */
  double busySeen() {
    return busySeen;
  }

  /** Clients told another interval, until the last second; any thread. */
  long intervalsChangedSeen() {
    return intervalsChangedSeen;
  }

  /** Has the loop watch how busy it is, and slow its clients down for it; before the start. */
  void watchLoad(double busyMax) {
    load = new EventLoopLoad(busyMax);
  }

  void loading(int change) {
    loading += change;
    endLoading();
  }

  /** All that this view brings has at least begun to be loaded. */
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
   * True while a session that is not known may be one that is just being loaded.
   *
   * @param current the view in force: it is there a moment before its takeover begins
   */
  boolean isLoading(@Nullable View current) {
    return loading > 0 || !Objects.equals(current, caughtUp);
  }

  /** Beats that came before the records of their clients; only on the shard's thread. */
  EarlyBeats earlyBeats() {
    return earlyBeats;
  }

  /**
   * The record of a client for the cluster, or null when it is not here; only on the shard's
   * thread.
   */
  @Nullable ClientRecord record(String id, String home, long nowNanos) {
    int row = shard.rowOf(id);
    return row == Shard.NONE ? null : shard.record(row, home, nowNanos, System.currentTimeMillis());
  }

  /**
   * Queues a task.
   *
   * @return false when the queue is full: the task was refused and counted
   */
  boolean offer(Task task) {
    if (!inbox.offer(task)) {
      overflow.increment();
      return false;
    }
    schedule();
    return true;
  }

  /** Runs a task at once; only on the shard's thread. */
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
   * Runs a rare task that must not be refused, past the bounded queue. Only for what comes a few
   * times for each view, never for what clients cause.
   */
  void command(Task task) {
    requireLoop().run(now -> run(task, now));
  }

  /**
   * Runs a task that must not be refused in its turn, or past the queue when that is full. Only for
   * tasks that are bounded by something else, as by one for each connection.
   */
  void insist(Task task) {
    if (!offer(task)) {
      command(task);
    }
  }

  /**
   * Runs a task after a while, on the shard's thread.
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

  /** Gives it another loop than the one of its deployment; instead of the start. */
  void runOn(Loop other) {
    loop = other;
  }

  /** Queues a question; fails when the queue is full. */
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

  /** Runs what waits, as of one instant; only on the shard's thread. */
  void drain(long nowNanos) {
    drain(nowNanos, Long.MAX_VALUE);
  }

  /** The same for a limited time; what is left runs after the next look at the sockets. */
  void drain(long nowNanos, long turnNanosMax) {
    try {
      runWaiting(nowNanos, turnNanosMax);
    } finally {
      // Not before: who offers a task meanwhile would have it run before that look.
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

  /** Runs what waits, for one turn; true when nothing is left. */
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
      LOG.error("shard task failed; the shard goes on", e);
    }
    if (resting && shard.size() > 0) {
      wake();
    }
  }

  private void wake() {
    resting = false;
    // One that has fired is about to arm the next.
    if (vertx.cancelTimer(ticking)) {
      armTick();
    }
  }

  // A timer that re-arms itself, not a periodic one: after a stall a periodic timer fires all its
  // missed turns at once, which
  // looks like many ticks on time.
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
              if (load != null) {
                load.late(lateNanos);
              }
              if (lateNanos > PAUSE_NANOS) {
                // Beats that came during the pause may be read by a timer that is due after this
                // one.
                context.runOnContext(v -> tickAndArm());
              } else {
                tickAndArm();
              }
            });
  }

  /** Short enough that no tick in time is taken for a stall, and that no stall is missed. */
  long restNanos() {
    return Math.max(options.tickNanos(), options.stallNanos() * 4 / 5);
  }

  /** True while ticks are rare because there is nobody to judge; only on the shard's thread. */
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
   * Judges what is due; only on the shard's thread. Not while more waits than one turn could run:
   * the ticks left out count as a stall, which is nobody's silence. After a stall all that waits
   * here is run first, in as many turns as it takes, or beats behind the first batch would miss the
   * end of the stall.
   */
  void tick(long nowNanos) {
    if (!behind && (!shard.isSettling() || isDrained(nowNanos))) {
      nothingWaitedNanos = nowNanos;
    } else if (nowNanos - nothingWaitedNanos < BEHIND_NANOS_MAX) {
      return;
    }
    run((clients, now) -> clients.shard.onTick(now), nowNanos);
    sizeSeen = shard.size();
    heldBackSeen = shard.deadHeldBack();
    commonCausesSeen = shard.commonCauses();
    repeatedSeen = shard.repeated();
    if (nowNanos - sweptNanos > SWEEP_NANOS) {
      sweptNanos = nowNanos;
      words.sweep(id -> shard.rowOf(id) != Shard.NONE);
      lookAtLoad(nowNanos);
    }
  }

  private void lookAtLoad(long nowNanos) {
    EventLoopLoad own = load;
    if (own != null) {
      int steps = own.onSecond(nowNanos, shard.pacing().reachNanos());
      if (steps != loadStepsSeen) {
        LOG.info("load steps={} before={} busy={}", steps, loadStepsSeen, own.busy());
      }
      shard.pacing().loadSteps(steps);
      loadStepsSeen = steps;
      busySeen = own.busy();
    }
    intervalsChangedSeen = shard.pacing().changes();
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
