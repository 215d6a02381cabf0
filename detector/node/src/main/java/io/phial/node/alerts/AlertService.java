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
import io.phial.node.logging.RateLimitedLog;
import io.phial.node.owner.Mutes;
import io.phial.node.owner.SavedValue;
import io.phial.node.store.ClusterBackend;
import io.phial.node.store.SharedLog;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the alerts on one node, and keeps a copy of them on every node. Thread-safe.
 *
 * <p>The live node with the lowest id evaluates. Its question of each second tells the others so. A
 * node that is no longer asked takes over, so the choice needs no store, and each side of a
 * partition evaluates. Nodes fetch the copy with the highest version from each other.
 */
public final class AlertService {
  private static final Logger LOG = LoggerFactory.getLogger(AlertService.class);
  private static final String NAME = "alerts";
  private static final String RETIRE = "alert-retire";
  private static final long TICK_MILLIS = 1_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** A node waits this long to be asked, and as long again for each live node with a lower id. */
  private static final long SILENCE_NANOS = 5 * Nanos.SECOND;

  /** For this long, a node that is alone may be the first of a cluster that restarts. */
  private static final long ALONE_NANOS = 3_600 * Nanos.SECOND;

  /**
   * All that the next evaluating node needs.
   *
   * @param version the time of the last change, if the whole cluster was seen. Otherwise it only
   *     grows by one, so a node that was cut off cannot replace the alerts of the others.
   */
  record Copy(long version, List<Row> rows, Map<String, Notifier.State> told) {
    Copy {
      rows = List.copyOf(rows);
      told = Map.copyOf(told);
    }
  }

  /** The arguments of {@link AlertTable#retire}. */
  record Retirement(List<String> keys, String client) {}

  /** The last sign of the evaluating node. */
  private record Evaluator(String node, long version, boolean isPartial, long atNanos) {}

  private final Vertx vertx;
  private final String selfId;
  private final long steadyMillis;
  private final ClusterBackend cluster;
  private final Survey survey;
  private final SavedValue file;
  private final Delivery delivery;
  private final Mutes mutes;
  private final long startNanos = System.nanoTime();
  private final RateLimitedLog log = new RateLimitedLog(LOG);
  private final Queue<Retirement> retirements = new ArrayBlockingQueue<>(1_024);
  private volatile Copy copy = new Copy(0, List.of(), Map.of());
  private volatile Evaluator evaluator = new Evaluator("", 0, true, 0);
  private volatile long askedNanos;
  private volatile boolean isEvaluating;
  private volatile long timer = -1;

  // Only one turn runs at a time, and only turns use these.
  private Future<?> turn = Future.succeededFuture();
  private AlertTable table;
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
      MeterRegistry meters) {
    this.vertx = vertx;
    this.selfId = config.node().id();
    this.steadyMillis = config.alertsCloseAfter().toMillis();
    this.cluster = cluster;
    this.survey = survey;
    this.mutes = mutes;
    this.file = file;
    this.delivery = delivery;
    table = new AlertTable(steadyMillis, List.of());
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
    cluster.bus().serve(NAME, none -> encoded());
    cluster.bus().serve(RETIRE, body -> queue(Json.decode(body.getBytes(), Retirement.class)));
    return file.read().compose(this::adopt).otherwiseEmpty();
  }

  /** Starts to evaluate or to follow. Call once this node has joined. */
  public void start() {
    askedNanos = System.nanoTime();
    timer = vertx.setPeriodic(TICK_MILLIS, id -> turn = turn.isComplete() ? nextTurn() : turn);
  }

  /** Leaves the evaluation to another node. */
  public void stop() {
    vertx.cancelTimer(timer);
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
    Evaluator last = evaluator;
    return new AlertsAnswer(
        last.isPartial || System.nanoTime() - last.atNanos > SILENCE_NANOS, rows);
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
    long lower = survey.peers().stream().filter(peer -> peer.compareTo(selfId) < 0).count();
    boolean wasEvaluating = isEvaluating;
    isEvaluating = lower == 0 || System.nanoTime() - askedNanos > (lower + 1) * SILENCE_NANOS;
    Future<?> work;
    if (!isEvaluating) {
      delivery.rest();
      work = fetch(evaluator.node, evaluator.version);
    } else if (wasEvaluating) {
      work = evaluate();
    } else {
      LOG.info("this node evaluates the alerts");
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
    return version <= copy.version
        ? Future.succeededFuture(false)
        : cluster.bus().request(node, NAME, Buffer.buffer(), TIMEOUT).compose(this::adopt);
  }

  /** Continues from a copy if it is newer, and returns whether it was. */
  private Future<Boolean> adopt(Buffer json) {
    return vertx.executeBlocking(
        () -> {
          Copy other = json.length() == 0 ? copy : Json.decode(json.getBytes(), Copy.class);
          if (other.version <= copy.version) {
            return false;
          }
          table = new AlertTable(steadyMillis, other.rows);
          delivery.restore(other.told);
          copy = other;
          return true;
        },
        false);
  }

  private Future<?> evaluate() {
    var question =
        new Survey.Question(
            selfId, copy.version, evaluator.isPartial, table.watched(), table.toExplain());
    return survey
        .ask(question)
        .compose(
            result ->
                fetch(result.newestNode(), result.newestVersion())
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
    Copy next = new Copy(copy.version, table.rows(), delivery.state());
    if (!next.equals(copy)) {
      boolean mayLackNodes =
          present.isPartial()
              || (survey.peers().isEmpty() && System.nanoTime() - startNanos < ALONE_NANOS);
      copy =
          new Copy(Math.max(copy.version + 1, mayLackNodes ? 0 : nowMillis), next.rows, next.told);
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
