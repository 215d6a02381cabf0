package io.phial.node.alert;

import io.phial.common.Nanos;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertClock;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.core.alert.HealthSurvey;
import io.phial.core.alert.Incident;
import io.phial.core.alert.NodeProblem;
import io.phial.core.health.Health;
import io.phial.node.admin.AvailabilityQuery;
import io.phial.node.replication.JobStore;
import io.phial.node.replication.NotificationRows;
import io.phial.node.replication.ReplicatedStore;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the alerts on one node, and keeps a copy of them on every node. It does I/O only
 * through its {@link Port}, so the simulator runs it too. Thread-safe.
 *
 * <p>The live node with the lowest id evaluates. Its survey requests tell the others so. A node
 * that is no longer asked takes over, so the choice needs no view store, and each side of a
 * partition evaluates. The {@link AlertStore} carries its work to the others.
 */
public final class AlertEvaluator {
  private static final Logger LOG = LoggerFactory.getLogger(AlertEvaluator.class);

  /** Surveys are this far apart once nothing has happened for a while. They cost traffic. */
  private static final long IDLE_NANOS = 20 * Nanos.SECOND;

  private static final long BUSY_NANOS = 20 * Nanos.SECOND;

  /** A node waits this much longer to be asked, for each live node with a lower id. */
  private static final long SILENCE_NANOS = 5 * Nanos.SECOND;

  /** Messages wait this long for a live node's facts. While the view store is away, none comes. */
  private static final long COMPARE_NANOS = 10 * Nanos.SECOND;

  /** Nodes that start together have loaded their clients by then. */
  private static final long LOADING_NANOS = 15 * Nanos.SECOND;

  /** The time between two ticks. */
  public static final long TICK_MILLIS = 1_000;

  /** Ticks that are further apart mean that this node stalled, and another may have sent. */
  private static final long STALL_NANOS = 2 * TICK_MILLIS * Nanos.MILLI;

  /** A node that took over during a stall needs this long to notice its end, and to hand over. */
  private static final long HANDOVER_NANOS = 3 * Nanos.SECOND;

  /** The clocks and the other nodes. Requests must complete or fail within seconds. */
  public interface Port {
    /** Returns the other nodes that are likely to answer. */
    List<String> peers();

    /** Returns a number that changes with every verdict and every expectation. */
    long eventCount();

    /** Returns whether this node has blind time to report. */
    boolean isBlind();

    /** Asks all nodes. Each of the others calls {@link AlertEvaluator#onQuestion}. */
    Future<HealthSurvey> ask(HealthSurvey.Question question);

    /** Calls {@link AlertEvaluator#onWake} on another node. The call may be lost. */
    void wake(String node);

    /** Returns which of these alerts the receivers must not hear about. */
    Predicate<Alert> muted(List<SavedAlert> rows);

    /** See {@link AvailabilityQuery#incident}. */
    default Future<Optional<Incident>> incident(
        Alert alert, long foundMillis, long wellMillis, long nowMillis) {
      return Future.succeededFuture(Optional.empty());
    }

    /** Runs work that is too long for an event loop. */
    <T> Future<T> compute(Callable<T> work);
  }

  /** The arguments of {@link AlertTable#retire}. */
  public record Retirement(List<String> keys, String client) {}

  /** The last heartbeat of the evaluating node. */
  private record EvaluatorHeartbeat(String node, boolean isPartial, long atNanos) {}

  /** The nodes that another evaluating node did not hear, when it last asked. */
  private record Unheard(List<String> nodes, long atNanos) {}

  private final String selfId;
  private final long steadyMillis;
  private final boolean areTenantsApart;
  private final Port port;
  private final AlertSender sender;
  private final AlertClock clock;
  private final Queue<Retirement> retirements = new ArrayBlockingQueue<>(1_024);
  private final ReplicatedStore replicatedStore;
  private final AlertStore facts;
  private final IncidentDurations incidents;
  private final Map<String, Unheard> unheardByOthers = new ConcurrentHashMap<>();
  private volatile List<SavedAlert> rows = List.of();
  private volatile EvaluatorHeartbeat evaluator = new EvaluatorHeartbeat("", true, 0);
  private volatile List<NodeProblem> differences = List.of();
  private volatile long joinedNanos;
  private volatile long askedNanos;
  private volatile long resumedNanos;
  private volatile boolean hasStalled;
  private long tickNanos;
  private volatile boolean isEvaluating;
  private volatile boolean isWoken;

  // Only one turn runs at a time, and only turns use these.
  private AlertTable table;

  /** The nodes whose facts this one has fetched since they were last out of its reach. */
  private final Set<String> compared = ConcurrentHashMap.newKeySet();

  private @Nullable HealthSurvey last;
  private List<String> silent = List.of();
  private boolean wasCalm;
  private boolean isBehindOthers;
  private boolean isWaking;
  private long behindSinceNanos;
  private long lastNanos;
  private long lastEventCount;
  private long busyNanos;

  /**
   * Creates the evaluator without starting it.
   *
   * @param steadyMillis see {@link AlertTable#AlertTable}
   * @param areTenantsApart true if a new alert waits only for further ones of its own tenant
   */
  public AlertEvaluator(
      String selfId,
      long steadyMillis,
      boolean areTenantsApart,
      AlertSender sender,
      ReplicatedStore replicatedStore,
      Port port) {
    this.incidents = new IncidentDurations(port::incident);
    this.replicatedStore = replicatedStore;
    this.selfId = selfId;
    this.steadyMillis = steadyMillis;
    this.areTenantsApart = areTenantsApart;
    this.sender = sender;
    this.port = port;
    sender.onTold(
        (receiver, alert) -> replicatedStore.append(NotificationRows.told(alert, receiver)));
    long startNanos = replicatedStore.loop().nowNanos();
    tickNanos = startNanos;
    resumedNanos = startNanos;
    clock = new AlertClock(startNanos, replicatedStore.epochMillis());
    facts = new AlertStore(replicatedStore, clock);
    table = new AlertTable(steadyMillis, areTenantsApart, List.of());
  }

  /** Continues from the facts. Call once the replicated store has loaded, before {@link #start}. */
  public Future<?> load() {
    return follow(false);
  }

  /** Starts to wait for the survey requests of another node. Call once this node has joined. */
  public void start() {
    joinedNanos = replicatedStore.loop().nowNanos();
    askedNanos = joinedNanos;
  }

  /** Returns this node's copy of the alerts. */
  public List<SavedAlert> rows() {
    return rows;
  }

  /** Returns what turns a time of the alerts into one of the wall clock, if it is added. */
  public long toEpochMillis() {
    return clock.toEpochMillis(replicatedStore.loop().nowNanos(), replicatedStore.epochMillis());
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
    EvaluatorHeartbeat heartbeat = evaluator;
    return heartbeat.isPartial
        || replicatedStore.loop().nowNanos() - heartbeat.atNanos > IDLE_NANOS + SILENCE_NANOS;
  }

  /** Returns what a comparison of the nodes shows. Only the evaluating node makes it. */
  public List<NodeProblem> differences() {
    return isEvaluating ? differences : List.of();
  }

  /** Notes that another node evaluates. If it does not hear this one, that does not count. */
  public void onQuestion(HealthSurvey.Question question) {
    unheardByOthers.put(
        question.node(), new Unheard(question.silent(), replicatedStore.loop().nowNanos()));
    if (question.node().compareTo(selfId) < 0 && !question.silent().contains(selfId)) {
      askedNanos = replicatedStore.loop().nowNanos();
      evaluator = new EvaluatorHeartbeat(question.node(), question.wasPartial(), askedNanos);
    }
  }

  /** Notes that another node has changes that no event announces. */
  public void onWake() {
    isWoken = true;
  }

  /** Queues a retirement for the next turn, and returns whether this node could take it. */
  public boolean retire(Retirement retirement) {
    return isEvaluating && retirements.offer(retirement);
  }

  /** Notes that this node runs. Call once a second while a turn is still running. */
  public synchronized void onTick() {
    long nowNanos = replicatedStore.loop().nowNanos();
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
    long nowNanos = replicatedStore.loop().nowNanos();
    unheardByOthers.values().removeIf(it -> nowNanos - it.atNanos > 2 * SILENCE_NANOS);
    long lower = port.peers().stream().filter(peer -> peer.compareTo(selfId) < 0).count();
    long unaskedNanos = nowNanos - askedNanos;
    boolean wasEvaluating = isEvaluating;
    isEvaluating = lower == 0 || unaskedNanos > IDLE_NANOS + lower * SILENCE_NANOS;

    if (!isEvaluating) {
      sender.rest();
      if (port.isBlind() && unaskedNanos > 2 * Nanos.SECOND && !evaluator.node.isEmpty()) {
        port.wake(evaluator.node);
      }
      return (wasEvaluating
              ? settled().compose(done -> port.compute(this::save))
              : Future.succeededFuture())
          .compose(saved -> follow(false));
    } else if (!wasEvaluating) {
      LOG.info("this node evaluates the alerts");
      compared.clear();
      isBehindOthers = false;
    }
    return follow(!wasEvaluating).compose(current -> evaluate());
  }

  /** Completes when the running requests have. They never fail. */
  public Future<?> settled() {
    return sender.answered();
  }

  /** Saves what the receivers have accepted, for the node that evaluates next. */
  public Future<?> stop() {
    return port.compute(() -> isEvaluating && save());
  }

  /** Continues from what other processes have written, and returns whether there was any. */
  private Future<Boolean> follow(boolean isTakingOver) {
    if (!facts.hasUnread() && !isTakingOver) {
      return Future.succeededFuture(false);
    }
    // An answer that came after this would be lost. Its alert would never be closed, or two nodes
    // that evaluate would send its message again and again.
    Future<?> answered =
        isEvaluating
            ? replicatedStore.loop().within(AlertSender.TIMEOUT.toMillis(), settled())
            : Future.succeededFuture();
    return answered.transform(done -> port.compute(() -> readFacts(isTakingOver)));
  }

  private boolean readFacts(boolean isTakingOver) {
    if (isEvaluating && !isTakingOver) {
      // Receivers answer after the step that sent, and must not get that message again.
      save();
    }
    facts.read();
    rows = facts.rows();
    if (isEvaluating) {
      table = new AlertTable(steadyMillis, areTenantsApart, rows);
      sender.restore(facts.told());
      last = null;
    }
    return true;
  }

  private Future<?> evaluate() {
    long nowNanos = replicatedStore.loop().nowNanos();
    long events = port.eventCount();
    HealthSurvey known = last;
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
    var question = new HealthSurvey.Question(selfId, evaluator.isPartial, silent, table.interest());
    return port.ask(question)
        .compose(survey ->
            compare(survey)
                // The answers are about the clients of the table that was replaced.
                .compose(isReplaced -> port.compute(() -> isReplaced || step(survey))));
  }

  /** Fetches the facts of the nodes that are back, and returns whether they had other alerts. */
  private Future<Boolean> compare(HealthSurvey survey) {
    silent = survey.silent();
    List<String> answering =
        survey.answers().stream()
            .map(HealthSurvey.Answer::node)
            .filter(id -> !id.equals(selfId))
            .toList();
    compared.retainAll(isAfterStall() ? List.of() : answering);
    return compared.containsAll(answering)
        ? Future.succeededFuture(false)
        : replicatedStore.refresh().map(compared::addAll).compose(fetched -> follow(false));
  }

  private boolean isAfterStall() {
    return lastNanos - resumedNanos < (hasStalled ? HANDOVER_NANOS : 0) && !port.peers().isEmpty();
  }

  private boolean step(HealthSurvey survey) {
    long nowNanos = replicatedStore.loop().nowNanos();
    facts.settleClock(nowNanos);
    long nowMillis = clock.millis(nowNanos);
    for (Retirement next = retirements.poll(); next != null; next = retirements.poll()) {
      table.retire(next.keys, next.client, nowMillis);
    }
    // A job that was forgotten during a long partition, or purged, is no longer listed as LEFT.
    rows.stream()
        .filter(row -> row.hasJob() && row.unlistedAtMillis() != 0)
        .flatMap(row -> row.clients().stream())
        .filter(id -> JobStore.isForgotten(replicatedStore, id))
        .forEach(id -> table.retire(List.of(), id, nowMillis));
    Map<String, List<String>> silentAtOthers = new HashMap<>();
    unheardByOthers.forEach((node, unheard) -> silentAtOthers.put(node, unheard.nodes));
    AlertTable.Input present = survey.present(facts.failedRuns(), silentAtOthers);
    // A job that was expected again right after its removal may never have been seen LEFT.
    rows.stream()
        .filter(row -> row.hasJob() && !present.isPartial())
        .flatMap(row -> row.clients().stream())
        .filter(id -> present.clients().watched().get(id) == Health.UNCERTAIN)
        .filter(id -> JobStore.isNewSuccessor(replicatedStore, id))
        .forEach(id -> table.retire(List.of(), id, nowMillis));
    incidents.apply(table);
    table.loading(present.isPartial() && nowNanos - joinedNanos < LOADING_NANOS);
    table.step(present, nowMillis);
    List<SavedAlert> next = table.rows();
    facts.record(rows, next, toEpochMillis());
    if (!waitsForOthers(survey, nowNanos)) {
      // The others may have notified of a new failure after a recovery that this node has yet to
      // send.
      sender.cutOff(
          isBehindOthers || survey.coverage() == HealthSurvey.Coverage.MINORITY,
          replicatedStore.isCatchingUp());
      if (survey.isIsolated()) {
        sender.onIsolated(nowMillis);
      }
      sender.step(next, port.muted(next), survey.canTell(), nowMillis, toEpochMillis());
    }
    incidents.measure(next, nowMillis, toEpochMillis());
    table.dropClosed(sender::isSettled, nowMillis);
    last = survey;
    wasCalm = !present.isPartial() && present.conditions().isEmpty();
    differences = survey.differences().stream().map(Map.Entry::getValue).toList();
    rows = table.rows();
    evaluator = new EvaluatorHeartbeat(selfId, present.isPartial(), nowNanos);
    busyNanos = save() ? nowNanos : busyNanos;
    return true;
  }

  /**
   * Returns whether a live node may have sent the receivers a later update. That is so for a node
   * that returns from a pause or a partition, until it has the facts of all others.
   */
  private boolean waitsForOthers(HealthSurvey survey, long nowNanos) {
    onTick();
    boolean mayBeBehind =
        isAfterStall() || !compared.containsAll(port.peers()) || facts.hasUnread();
    boolean wasWaiting = isBehindOthers;
    boolean isCutOff = survey.coverage() == HealthSurvey.Coverage.MINORITY;
    isBehindOthers = mayBeBehind && !isCutOff;
    if (!wasWaiting || behindSinceNanos - resumedNanos < 0) {
      behindSinceNanos = nowNanos;
    }
    // A partition may have healed during a stall. A node that keeps stalling must send all the
    // same.
    isWaking = !isWaking && hasStalled && nowNanos - resumedNanos < TICK_MILLIS * Nanos.MILLI / 2;
    return isBehindOthers ? nowNanos - behindSinceNanos < COMPARE_NANOS : isWaking && isCutOff;
  }

  private boolean save() {
    boolean isCutOff = last != null && last.coverage() == HealthSurvey.Coverage.MINORITY;
    return facts.save(rows, sender.takeProgress(), !evaluator.isPartial, isCutOff);
  }
}
