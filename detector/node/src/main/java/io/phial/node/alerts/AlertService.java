package io.phial.node.alerts;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.Nanos;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.AlertTable.Row;
import io.phial.core.alert.Notifier;
import io.phial.node.api.AlertsAnswer;
import io.phial.node.api.Json;
import io.phial.node.auth.Rights;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.expect.Mutes;
import io.phial.node.logging.RateLimitedLog;
import io.phial.node.owner.SavedValue;
import io.phial.node.store.ClusterBackend;
import io.phial.node.store.SharedLog;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the alerts on one node, and keeps a copy of them on every node. Thread-safe.
 *
 * <p>The live node with the lowest id evaluates. Its questions tell the others so. A node that is
 * no longer asked takes over, so the choice needs no store, and each side of a partition evaluates.
 * Nodes fetch the copy with the highest version from each other.
 */
public final class AlertService {
  private static final Logger LOG = LoggerFactory.getLogger(AlertService.class);
  private static final String NAME = "alerts";
  private static final String RETIRE = "alert-retire";
  private static final long TICK_MILLIS = 1_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** Questions are this far apart once nothing has happened for a while. They cost traffic. */
  private static final long IDLE_NANOS = 20 * Nanos.SECOND;

  private static final long BUSY_NANOS = 20 * Nanos.SECOND;

  /** A node waits this much longer to be asked, for each live node with a lower id. */
  private static final long SILENCE_NANOS = 5 * Nanos.SECOND;

  /** For this long, a node that is alone may be the first of a cluster that restarts. */
  private static final long ALONE_NANOS = 3_600 * Nanos.SECOND;

  /** A replaced copy adds no alert that opened longer ago. */
  private static final long MERGED_MILLIS_MAX = 86_400_000;

  /**
   * All that the next evaluating node needs.
   *
   * @param version the time of the last change, if the whole cluster was seen. Otherwise it only
   *     grows by one, so a node that was cut off cannot replace the alerts of the others.
   * @param node the one that made the last change
   */
  record Copy(long version, String node, List<Row> rows, Map<String, Notifier.State> told) {
    Copy {
      rows = List.copyOf(rows);
      told = Map.copyOf(told);
    }

    /**
     * Adds the alerts that a node opened while it did not see the whole cluster. Its view of groups
     * and nodes is outdated, so those count only if a receiver waits for their end. What it told
     * the receivers always counts.
     */
    Copy with(Copy other, long nowMillis) {
      List<Row> both = new ArrayList<>(rows);
      for (Row row : other.rows) {
        Alert alert = row.alert();
        if (alert.openedAtMillis() > Math.max(other.version, nowMillis - MERGED_MILLIS_MAX)
            && rows.stream().noneMatch(own -> own.alert().key().equals(alert.key()))
            && (alert.kind().isAboutClients()
                || other.told.values().stream().anyMatch(state -> state.hasHeard(alert)))) {
          both.add(row);
        }
      }
      Map<String, Notifier.State> heard = new HashMap<>(told);
      other.told.forEach((name, state) -> heard.merge(name, state, Notifier.State::with));
      boolean isBehind =
          told.keySet().stream().anyMatch(name -> told.get(name).isBehind(heard.get(name)));
      return both.size() == rows.size() && !isBehind ? this : new Copy(version, node, both, heard);
    }
  }

  /** The arguments of {@link AlertTable#retire}. */
  record Retirement(List<String> keys, String client) {}

  /** The last sign of the evaluating node. */
  private record Evaluator(String node, long version, boolean isPartial, long atNanos) {}

  private final Vertx vertx;
  private final String selfId;
  private final long steadyMillis;
  private final boolean areTenantsApart;
  private final ClusterBackend cluster;
  private final Survey survey;
  private final SavedValue file;
  private final Delivery delivery;
  private final Mutes mutes;
  private final LongSupplier eventCount;
  private final long startNanos = System.nanoTime();
  private final RateLimitedLog log = new RateLimitedLog(LOG);
  private final Queue<Retirement> retirements = new ArrayBlockingQueue<>(1_024);
  private final Queue<Copy> replaced = new ArrayBlockingQueue<>(16);
  private volatile Copy copy = new Copy(0, "", List.of(), Map.of());
  private volatile Evaluator evaluator = new Evaluator("", 0, true, 0);
  private volatile long askedNanos;
  private volatile boolean isEvaluating;
  private volatile long timer = -1;

  // Only one turn runs at a time, and only turns use these.
  private volatile Future<?> turn = Future.succeededFuture();
  private AlertTable table;

  /** Only the first live node joins the copies. Any other evaluates until that one asks again. */
  private boolean isFirst;

  private AlertTable.@Nullable Present last;
  private long lastNanos;
  private long lastEventCount;
  private long busyNanos;
  private Future<Long> onDisk = Future.succeededFuture(0L);
  private Future<Long> inStore = Future.succeededFuture(0L);

  /** Creates the service without starting it. */
  public AlertService(
      Vertx vertx,
      NodeConfig config,
      ClusterBackend cluster,
      Survey survey,
      Mutes mutes,
      SavedValue file,
      Delivery delivery,
      LongSupplier eventCount,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.selfId = config.node().id();
    this.steadyMillis = config.get(Settings.ALERTS_CLOSE_AFTER).toMillis();
    this.cluster = cluster;
    this.survey = survey;
    this.areTenantsApart = config.auth().isEnabled();
    this.mutes = mutes;
    this.file = file;
    this.delivery = delivery;
    this.eventCount = eventCount;
    table = new AlertTable(steadyMillis, areTenantsApart, List.of());
    for (Alert.Kind kind : Alert.Kind.values()) {
      Gauge.builder("phial.alerts.open", () -> open().filter(r -> r.alert().kind() == kind).count())
          .tag("kind", kind.name())
          .register(meters);
    }
    Gauge.builder("phial.alerts.evaluating", () -> isEvaluating ? 1 : 0).register(meters);
  }

  /** Reads the data directory and answers other nodes. Call before the store starts. */
  public Future<?> load() {
    survey.serve(this::onQuestion, () -> copy.version);
    cluster
        .bus()
        .serve(
            NAME,
            own ->
                vertx
                    .executeBlocking(
                        () ->
                            own.length() > 0
                                && replaced.offer(Json.decode(own.getBytes(), Copy.class)),
                        false)
                    .compose(taken -> encoded()));
    cluster.bus().serve(RETIRE, body -> queue(Json.decode(body.getBytes(), Retirement.class)));
    return file.read().compose(this::adopt).otherwiseEmpty();
  }

  /** Starts to evaluate or to follow. Call once this node has joined. */
  public void start() {
    askedNanos = System.nanoTime();
    timer = vertx.setPeriodic(TICK_MILLIS, id -> turn = turn.isComplete() ? nextTurn() : turn);
  }

  /** Saves what the receivers have accepted, for the node that evaluates next. Never fails. */
  public Future<?> stop() {
    vertx.cancelTimer(timer);
    return turn.transform(done -> limited(Future.join(delivery.answered(), onDisk, inStore)))
        .transform(
            done -> {
              if (isEvaluating) {
                recordLastAnswers();
                save();
              }
              return limited(Future.join(onDisk, inStore));
            });
  }

  private static Future<?> limited(Future<?> work) {
    return work.timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).otherwiseEmpty();
  }

  /** Receivers answer after the step that sent. Without this, the next node would send again. */
  private void recordLastAnswers() {
    Map<String, Notifier.State> told = delivery.state();
    if (last != null && !told.equals(copy.told)) {
      copy = new Copy(copy.version + 1, selfId, copy.rows, told);
    }
  }

  /** Sends a test message to each receiver. Fails while the node starts and could send no alert. */
  public Future<List<Delivery.TestResult>> test() {
    return timer < 0 ? Future.failedFuture("the node is starting") : delivery.test();
  }

  /** Returns the open alerts that a caller may read, from this node's copy. */
  public AlertsAnswer list(Rights rights) {
    List<AlertsAnswer.Row> rows = new ArrayList<>();
    for (Row row : open().toList()) {
      Alert alert = row.alert();
      if (alert.kind() != Alert.Kind.PHIAL && !rights.mayRead(alert.subject())) {
        List<String> own = row.clients().stream().filter(rights::mayRead).toList();
        alert = own.isEmpty() ? null : alert.partOf(own);
      }
      if (alert != null) {
        Long closesAt = row.steadyAtMillis() == 0 ? null : row.steadyAtMillis() + steadyMillis;
        long mutedUntil = mutes.until(row, System.currentTimeMillis());
        rows.add(AlertsAnswer.Row.of(alert, closesAt, mutedUntil == 0 ? null : mutedUntil));
      }
    }
    rows.sort(Comparator.comparingLong(AlertsAnswer.Row::openedAt).reversed());
    Evaluator sign = evaluator;
    return new AlertsAnswer(
        sign.isPartial || System.nanoTime() - sign.atNanos > IDLE_NANOS + SILENCE_NANOS, rows);
  }

  /**
   * Gives up on a client, a group, a fold or a node, as far as the caller may.
   *
   * @param name an id or a prefix; {@code *} is the fold without a prefix
   * @return whether an alert stands for it
   */
  public Future<Boolean> retire(String name, Rights rights) {
    Set<String> subjects = Set.of(name.equals("*") ? "" : name, name + "/");
    String client = rights.mayExpect(name) ? name : "";
    List<String> keys = new ArrayList<>();
    boolean isWatched = false;
    for (Row row : copy.rows) {
      Alert alert = row.alert();
      String scope = alert.kind() == Alert.Kind.PHIAL ? "" : alert.subject();
      if (alert.isOpen() && subjects.contains(alert.subject()) && rights.mayExpect(scope)) {
        keys.add(alert.key());
      }
      isWatched |= row.clients().contains(client);
    }
    if (keys.isEmpty() && !isWatched) {
      return Future.succeededFuture(false);
    }
    var retirement = new Retirement(keys, client);
    Buffer body = Buffer.buffer(Json.encode(retirement));
    return (isEvaluating
            ? queue(retirement)
            : cluster.bus().request(evaluator.node, RETIRE, body, TIMEOUT))
        .map(true);
  }

  private Future<Buffer> queue(Retirement retirement) {
    return isEvaluating && retirements.offer(retirement)
        ? Future.succeededFuture(Buffer.buffer())
        : Future.failedFuture("node " + selfId + " cannot change the alerts now");
  }

  private Stream<Row> open() {
    return copy.rows.stream().filter(r -> r.alert().isOpen() && r.alert().openedAtMillis() != 0);
  }

  private void onQuestion(Survey.Question question) {
    if (question.node().compareTo(selfId) < 0) {
      askedNanos = System.nanoTime();
      evaluator =
          new Evaluator(question.node(), question.version(), question.wasPartial(), askedNanos);
    }
  }

  private Future<?> nextTurn() {
    for (Copy other = replaced.poll(); other != null; other = replaced.poll()) {
      Copy both = copy.with(other, System.currentTimeMillis());
      if (!both.equals(copy)) {
        restore(both);
        copy = new Copy(copy.version + 1, selfId, both.rows, both.told);
      }
    }
    long lower = survey.peers().stream().filter(peer -> peer.compareTo(selfId) < 0).count();
    isFirst = lower == 0;
    boolean wasEvaluating = isEvaluating;
    isEvaluating = isFirst || System.nanoTime() - askedNanos > IDLE_NANOS + lower * SILENCE_NANOS;
    Future<?> work;
    if (!isEvaluating) {
      if (wasEvaluating) {
        recordLastAnswers();
      }
      delivery.rest();
      work = fetch(evaluator.node, evaluator.version);
    } else if (wasEvaluating) {
      work = evaluate();
    } else {
      LOG.info("this node evaluates the alerts");
      last = null;
      work = readStore().transform(read -> evaluate());
    }
    return work.andThen(done -> save())
        .onFailure(cause -> log.warn("", "cannot update the alerts: " + cause, System.nanoTime()));
  }

  private Future<Boolean> readStore() {
    return cluster
        .store()
        .readMark(NAME)
        .timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .compose(mark -> adopt(Buffer.buffer(mark.orElse(new byte[0]))));
  }

  private Future<Boolean> fetch(String node, long version) {
    if (version <= copy.version) {
      return Future.succeededFuture(false);
    }
    // A node that has stopped evaluating hands over what only it may know.
    boolean handsOver = !isEvaluating && selfId.equals(copy.node);
    return (handsOver ? encoded() : Future.succeededFuture(Buffer.buffer()))
        .compose(own -> cluster.bus().request(node, NAME, own, TIMEOUT))
        .compose(this::adopt);
  }

  /** Continues from a copy if it is newer, and returns whether it was. */
  private Future<Boolean> adopt(Buffer json) {
    return vertx.executeBlocking(
        () -> {
          Copy other = json.length() == 0 ? copy : Json.decode(json.getBytes(), Copy.class);
          if (other.version <= copy.version) {
            return false;
          }
          if (isEvaluating && selfId.equals(copy.node)) {
            replaced.offer(copy);
          }
          restore(other);
          copy = other;
          return true;
        },
        false);
  }

  private void restore(Copy from) {
    table = new AlertTable(steadyMillis, areTenantsApart, from.rows);
    delivery.restore(from.told);
    last = null;
  }

  private Future<?> evaluate() {
    long nowNanos = System.nanoTime();
    long events = eventCount.getAsLong();
    AlertTable.Present known = last;
    if (known == null
        || known.isPartial()
        || !known.conditions().isEmpty()
        || events != lastEventCount
        || !retirements.isEmpty()
        || survey.peers().isEmpty()) {
      busyNanos = nowNanos;
    } else if (nowNanos - busyNanos > BUSY_NANOS && nowNanos - lastNanos < IDLE_NANOS) {
      return vertx.executeBlocking(() -> step(known), false);
    }
    lastNanos = nowNanos;
    lastEventCount = events;
    var question =
        new Survey.Question(
            selfId, copy.version, evaluator.isPartial, table.watched(), table.toExplain());
    return survey
        .ask(question)
        .compose(
            result ->
                fetch(result.newestNode(), isFirst ? result.newestVersion() : 0)
                    .otherwise(false)
                    .compose(
                        // The answers are about the clients of the table that was replaced.
                        isReplaced ->
                            vertx.executeBlocking(
                                () -> isReplaced || step(result.present()), false)));
  }

  private boolean step(AlertTable.Present present) {
    long nowMillis = System.currentTimeMillis();
    for (Retirement next = retirements.poll(); next != null; next = retirements.poll()) {
      table.retire(next.keys, next.client, nowMillis);
    }
    table.step(present, nowMillis);
    List<Row> rows = table.rows();
    delivery.step(rows, mutes.apply(rows, nowMillis), Survey.canJudge(present), nowMillis);
    table.dropClosed(delivery::isSettled, nowMillis);
    last = present;
    Copy next = new Copy(copy.version, copy.node, table.rows(), delivery.state());
    if (!next.equals(copy)) {
      busyNanos = System.nanoTime();
      boolean mayLackNodes =
          present.isPartial()
              || !isFirst
              || (survey.peers().isEmpty() && System.nanoTime() - startNanos < ALONE_NANOS);
      copy =
          new Copy(
              Math.max(copy.version + 1, mayLackNodes ? 0 : nowMillis),
              selfId,
              next.rows,
              next.told);
    }
    evaluator = new Evaluator(selfId, copy.version, present.isPartial(), System.nanoTime());
    return true;
  }

  /** Starts the writes that are due. No turn waits for them, and a later one repeats a failure. */
  private void save() {
    long version = copy.version;
    if (isBehind(onDisk)) {
      onDisk = encoded().compose(file::write).map(version);
    }
    if (isEvaluating && isBehind(inStore)) {
      // A copy that is too large for the store still reaches all nodes and their disks.
      inStore =
          encoded()
              .compose(
                  json ->
                      json.length() > SharedLog.MARK_BYTES_MAX
                          ? Future.<Void>succeededFuture()
                          : cluster.store().writeMark(NAME, version, json.getBytes()))
              .map(version);
    }
  }

  private boolean isBehind(Future<Long> write) {
    return write.failed() || (write.succeeded() && write.result() != copy.version);
  }

  private Future<Buffer> encoded() {
    Copy now = copy;
    return vertx.executeBlocking(() -> Buffer.buffer(Json.encode(now)), false);
  }
}
