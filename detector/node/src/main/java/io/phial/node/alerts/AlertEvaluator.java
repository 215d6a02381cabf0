package io.phial.node.alerts;

import io.phial.common.Nanos;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertClock;
import io.phial.core.alert.AlertCopy;
import io.phial.core.alert.AlertCopy.Stamped;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.AlertTable.Row;
import io.phial.core.alert.Notifier;
import io.phial.core.alert.Problem;
import io.phial.core.alert.Survey;
import io.phial.node.memory.Memory;
import io.phial.node.memory.Notices;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the alerts on one node, and keeps a copy of them on every node. It reaches the world
 * only through its {@link Port}, so the simulator runs it too. Thread-safe.
 *
 * <p>The live node with the lowest id evaluates. Its questions tell the others so. A node that is
 * no longer asked takes over, so the choice needs no store, and each side of a partition evaluates.
 * It saves its copy as a fact, and all nodes continue from the copy with the highest version.
 */
public final class AlertEvaluator {
  private static final Logger LOG = LoggerFactory.getLogger(AlertEvaluator.class);

  /** Questions are this far apart once nothing has happened for a while. They cost traffic. */
  private static final long IDLE_NANOS = 20 * Nanos.SECOND;

  private static final long BUSY_NANOS = 20 * Nanos.SECOND;

  /** A node waits this much longer to be asked, for each live node with a lower id. */
  private static final long SILENCE_NANOS = 5 * Nanos.SECOND;

  /** Messages wait this long for a live node's copy. While the store is away, none comes. */
  private static final long COMPARE_NANOS = 10 * Nanos.SECOND;

  /** Ticks that are further apart mean that this node stood still, and another may have sent. */
  private static final long STALL_NANOS = 2 * Nanos.SECOND;

  /** A node that stood in during a stall needs this long to notice its end, and to hand over. */
  private static final long HANDOVER_NANOS = 3 * Nanos.SECOND;

  /** For this long, a node that is alone may be the first of a cluster that restarts. */
  private static final long ALONE_NANOS = 3_600 * Nanos.SECOND;

  /** The clocks and the other nodes. Requests must complete or fail within seconds. */
  public interface Port {
    /** Reads the monotonic clock. */
    long nowNanos();

    /** Reads the wall clock. */
    long epochMillis();

    /** Returns the other nodes that are likely to answer. */
    List<String> peers();

    /** Returns a number that changes with every verdict in the cluster. */
    long eventCount();

    /** Returns whether this node has blind time to report. */
    boolean isBlind();

    /** Asks all nodes. Each of the others calls {@link AlertEvaluator#onQuestion}. */
    Future<Survey> ask(Survey.Question question);

    /** Calls {@link AlertEvaluator#onWake} on another node. The call may be lost. */
    void wake(String node);

    /** Returns which of these alerts the receivers must not hear about. */
    Predicate<Alert> muted(List<Row> rows);

    /** Runs work that is too long for an event loop. */
    <T> Future<T> compute(Callable<T> work);
  }

  /** The arguments of {@link AlertTable#retire}. */
  public record Retirement(List<String> keys, String client) {}

  /** The last sign of the evaluating node. */
  private record Sign(String node, long version, boolean isPartial, long atNanos) {}

  private final String selfId;
  private final long steadyMillis;
  private final boolean areTenantsApart;
  private final Port port;
  private final Delivery delivery;
  private final AlertClock clock;
  private final long startNanos;
  private final Queue<Retirement> retirements = new ArrayBlockingQueue<>(1_024);
  private final Memory memory;
  private final AlertFacts facts;
  private volatile AlertCopy copy = AlertCopy.EMPTY;
  private volatile Sign evaluator = new Sign("", 0, true, 0);
  private volatile List<Problem> wrongClocks = List.of();
  private volatile long askedNanos;
  private volatile long resumedNanos;
  private volatile boolean hasStalled;
  private long tickNanos;
  private volatile boolean isEvaluating;
  private volatile boolean isWoken;

  // Only one turn runs at a time, and only turns use these.
  private AlertTable table;

  /** Only the first live node joins the copies. Any other evaluates until that one asks again. */
  private boolean isFirst;

  private @Nullable Survey last;
  private boolean wasCalm;
  private boolean isBehindOthers;
  private long behindSinceNanos;
  private long lastNanos;
  private long lastEventCount;
  private long busyNanos;
  private long savedVersion;

  /**
   * Creates the evaluator without starting it.
   *
   * @param steadyMillis how long an alert's subject must be well before it closes
   * @param areTenantsApart true if a new alert waits only for further ones of its own tenant
   */
  public AlertEvaluator(
      String selfId,
      long steadyMillis,
      boolean areTenantsApart,
      Delivery delivery,
      Memory memory,
      Port port) {
    this.memory = memory;
    this.facts = new AlertFacts(memory, selfId);
    this.selfId = selfId;
    this.steadyMillis = steadyMillis;
    this.areTenantsApart = areTenantsApart;
    this.delivery = delivery;
    this.port = port;
    delivery.onTold((receiver, alert) -> memory.append(Notices.told(alert, receiver)));
    startNanos = port.nowNanos();
    tickNanos = startNanos;
    resumedNanos = startNanos;
    clock = new AlertClock(startNanos, port.epochMillis());
    table = new AlertTable(steadyMillis, areTenantsApart, List.of());
  }

  /** Continues from the facts. Call once the memory has loaded, before {@link #start}. */
  public Future<?> load() {
    return follow();
  }

  /** Starts to wait for the questions of another node. Call once this node has joined. */
  public void start() {
    askedNanos = port.nowNanos();
  }

  /** Returns this node's copy of the alerts. */
  public AlertCopy copy() {
    return copy;
  }

  /** Returns what turns a time of the alerts into one of the wall clock, if it is added. */
  public long toEpochMillis() {
    return clock.toEpochMillis(port.nowNanos(), port.epochMillis());
  }

  /** Returns whether this node evaluates the alerts. */
  public boolean isEvaluating() {
    return isEvaluating;
  }

  /** Returns the id of the evaluating node, as far as this one knows. */
  public String evaluatingNode() {
    return evaluator.node;
  }

  /** Returns whether the copy may be out of date. */
  public boolean isPartial() {
    Sign sign = evaluator;
    return sign.isPartial || port.nowNanos() - sign.atNanos > IDLE_NANOS + SILENCE_NANOS;
  }

  /** Returns the wall clocks that differ. Only the evaluating node compares them. */
  public List<Problem> wrongClocks() {
    return isEvaluating ? wrongClocks : List.of();
  }

  /** Notes that another node is at work. */
  public void onQuestion(Survey.Question question) {
    if (question.node().compareTo(selfId) < 0) {
      askedNanos = port.nowNanos();
      evaluator = new Sign(question.node(), question.version(), question.wasPartial(), askedNanos);
    }
  }

  /** Notes that another node has news that no event announces. */
  public void onWake() {
    isWoken = true;
  }

  /** Queues a retirement for the next turn, and returns whether this node could take it. */
  public boolean retire(Retirement retirement) {
    return isEvaluating && retirements.offer(retirement);
  }

  /** Notes that this node runs. Call once a second while a turn is still running. */
  public synchronized void onTick() {
    long nowNanos = port.nowNanos();
    if (nowNanos - tickNanos > STALL_NANOS) {
      resumedNanos = nowNanos;
      hasStalled = true;
      isWoken = true;
    }
    tickNanos = nowNanos;
  }

  /** Evaluates or follows. Call once a second, unless the last turn is still running. */
  public Future<?> turn() {
    onTick();
    long lower = port.peers().stream().filter(peer -> peer.compareTo(selfId) < 0).count();
    long unaskedNanos = port.nowNanos() - askedNanos;
    if (lower == 0 && !isFirst) {
      facts.takeAgain();
    }
    isFirst = lower == 0;
    boolean wasEvaluating = isEvaluating;
    isEvaluating = isFirst || unaskedNanos > IDLE_NANOS + lower * SILENCE_NANOS;
    Future<?> work;
    if (!isEvaluating) {
      delivery.rest();
      if (port.isBlind() && unaskedNanos > 2 * Nanos.SECOND && !evaluator.node.isEmpty()) {
        port.wake(evaluator.node);
      }
      Future<?> answered =
          wasEvaluating ? settled().andThen(done -> recordLastAnswers()) : Future.succeededFuture();
      work = answered.compose(done -> save()).compose(saved -> follow());
    } else if (wasEvaluating) {
      work = (isFirst ? follow() : Future.succeededFuture()).compose(current -> evaluate());
    } else {
      LOG.info("this node evaluates the alerts");
      last = null;
      isBehindOthers = false;
      work = follow().compose(current -> evaluate());
    }
    return work.eventually(this::save);
  }

  /** Completes when the running requests have. They never fail. */
  public Future<?> settled() {
    return delivery.answered();
  }

  /** Saves what the receivers have accepted, for the node that evaluates next. */
  public Future<?> stop() {
    if (isEvaluating) {
      recordLastAnswers();
    }
    return save().compose(saved -> facts.whenKept());
  }

  /** Receivers answer after the step that sent. Without this, the next node would send again. */
  private void recordLastAnswers() {
    Map<String, Notifier.State> told = delivery.state();
    if (last != null && !told.equals(copy.told())) {
      copy = new AlertCopy(copy.version() + 1, selfId, copy.rows(), told);
    }
  }

  /**
   * Continues from the copy with the highest version. The first live node also merges the others
   * into it, which come from nodes that were cut off. Returns whether this node's copy has changed.
   */
  private Future<Boolean> follow() {
    return !facts.hasNew()
        ? Future.succeededFuture(false)
        : port.compute(
            () -> {
              long version = copy.version();
              facts.takeNew().forEach(this::adopt);
              return copy.version() != version;
            });
  }

  private void adopt(AlertFacts.Saved saved) {
    AlertCopy other = saved.stamped().copy();
    boolean merges = isEvaluating && isFirst;
    if (other.version() > copy.version()) {
      if (saved.isFresh()) {
        clock.follow(saved.stamped().clockMillis(), port.nowNanos());
      } else {
        long ageMillis = port.epochMillis() - saved.stamped().epochMillis();
        clock.resume(saved.stamped().clockMillis(), ageMillis, port.nowNanos());
      }
      AlertCopy own = copy;
      restore(other);
      copy = other;
      savedVersion = other.version();
      if (merges && selfId.equals(own.node())) {
        merge(own);
      }
    } else if (merges && !other.equals(copy)) {
      merge(other);
    }
  }

  private void merge(AlertCopy other) {
    AlertCopy both = copy.with(other, clock.millis(port.nowNanos()));
    if (!both.equals(copy)) {
      restore(both);
      copy = new AlertCopy(copy.version() + 1, selfId, both.rows(), both.told());
    }
  }

  private void restore(AlertCopy from) {
    table = new AlertTable(steadyMillis, areTenantsApart, from.rows());
    delivery.restore(from.told());
    last = null;
  }

  private Future<?> evaluate() {
    long nowNanos = port.nowNanos();
    long events = port.eventCount();
    Survey known = last;
    if (known == null
        || !wasCalm
        || isWoken
        || port.isBlind()
        || events != lastEventCount
        || !retirements.isEmpty()
        || port.peers().isEmpty()) {
      busyNanos = nowNanos;
    } else if (nowNanos - busyNanos > BUSY_NANOS && nowNanos - lastNanos < IDLE_NANOS) {
      return port.compute(() -> step(known));
    }
    isWoken = false;
    lastNanos = nowNanos;
    lastEventCount = events;
    var question =
        new Survey.Question(selfId, copy.version(), evaluator.isPartial, table.interest());
    return port.ask(question)
        .compose(
            survey ->
                fetchNewest(survey)
                    // The answers are about the clients of the table that was replaced.
                    .compose(isReplaced -> port.compute(() -> isReplaced || step(survey))));
  }

  private Future<Boolean> fetchNewest(Survey survey) {
    return survey
        .newest()
        .filter(newest -> isFirst && newest.version() > copy.version())
        .map(newest -> memory.refresh().compose(fetched -> follow()))
        .orElse(Future.succeededFuture(false));
  }

  private boolean step(Survey survey) {
    long nowNanos = port.nowNanos();
    long nowMillis = clock.millis(nowNanos);
    for (Retirement next = retirements.poll(); next != null; next = retirements.poll()) {
      table.retire(next.keys, next.client, nowMillis);
    }
    AlertTable.Present present = survey.present();
    table.step(present, nowMillis);
    List<Row> rows = table.rows();
    facts.record(copy.rows(), rows, toEpochMillis());
    if (!waitsForOthers(survey, nowNanos)) {
      delivery.cutOff(survey.coverage() == Survey.Coverage.MINORITY, memory.isCatchingUp());
      if (survey.isIsolated()) {
        delivery.onIsolated(nowMillis);
      }
      delivery.step(rows, port.muted(rows), survey.canTell(), nowMillis, toEpochMillis());
    }
    table.dropClosed(delivery::isSettled, nowMillis);
    last = survey;
    wasCalm = !present.isPartial() && present.conditions().isEmpty();
    wrongClocks = List.copyOf(survey.wrongClocks().values());
    var next = new AlertCopy(copy.version(), copy.node(), table.rows(), delivery.state());
    if (!next.equals(copy)) {
      busyNanos = nowNanos;
      boolean mayLackNodes =
          present.isPartial()
              || !isFirst
              || (port.peers().isEmpty() && nowNanos - startNanos < ALONE_NANOS);
      long version = Math.max(copy.version() + 1, mayLackNodes ? 0 : nowMillis);
      copy = new AlertCopy(version, selfId, next.rows(), next.told());
    }
    evaluator = new Sign(selfId, copy.version(), present.isPartial(), nowNanos);
    return true;
  }

  /**
   * Returns whether a live node may have told the receivers later news. That is so for a node that
   * returns from a pause or a partition, until it has compared its copy with all others.
   */
  private boolean waitsForOthers(Survey survey, long nowNanos) {
    onTick();
    boolean isFromBeforeStall =
        lastNanos - resumedNanos < (hasStalled ? HANDOVER_NANOS : 0) && !port.peers().isEmpty();
    boolean mayBeBehind =
        isFromBeforeStall
            || !survey.silent().isEmpty()
            || survey.newest().filter(newest -> newest.version() > copy.version()).isPresent();
    boolean wasWaiting = isBehindOthers;
    isBehindOthers = mayBeBehind && survey.coverage() != Survey.Coverage.MINORITY;
    if (!wasWaiting || behindSinceNanos - resumedNanos < 0) {
      behindSinceNanos = nowNanos;
    }
    return isBehindOthers && nowNanos - behindSinceNanos < COMPARE_NANOS;
  }

  /** Saves the copy if it has changed. The first live node's then replaces those that it merged. */
  private Future<?> save() {
    boolean replacesOthers = isEvaluating && isFirst && facts.hasTakenOthers();
    if (copy.version() == savedVersion && !replacesOthers) {
      return Future.succeededFuture();
    }
    return port.compute(
        () -> {
          savedVersion = copy.version();
          facts.save(stamped());
          if (replacesOthers) {
            facts.removeTakenOthers();
          }
          return true;
        });
  }

  private Stamped stamped() {
    return new Stamped(copy, clock.millis(port.nowNanos()), port.epochMillis());
  }
}
