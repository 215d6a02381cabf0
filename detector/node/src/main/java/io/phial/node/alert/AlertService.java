package io.phial.node.alert;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.core.alert.HealthSurvey;
import io.phial.core.alert.Incident;
import io.phial.core.alert.NodeProblem;
import io.phial.node.admin.AvailabilityQuery;
import io.phial.node.admin.Mutes;
import io.phial.node.alert.AlertEvaluator.Retirement;
import io.phial.node.api.AlertsResponse;
import io.phial.node.api.Json;
import io.phial.node.auth.Rights;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.NodeBus;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.logging.RateLimitedLog;
import io.phial.node.replication.ReplicatedStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the {@link AlertEvaluator} with the other nodes and the API. Thread-safe. */
public final class AlertService {
  private static final Logger LOG = LoggerFactory.getLogger(AlertService.class);
  private static final String RETIRE = "alert-retire";
  private static final String WAKE = "alert-wake";
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final Vertx vertx;
  private final String selfId;
  private final long steadyMillis;
  private final ClusterBackend cluster;
  private final HealthSurveyCollector survey;
  private final AlertSender sender;
  private final AvailabilityQuery availability;
  private final Mutes mutes;
  private final LongSupplier eventCount;
  private final AlertEvaluator evaluator;
  private final RateLimitedLog log = new RateLimitedLog(LOG);
  private volatile long timer = -1;
  private volatile Future<?> turn = Future.succeededFuture();

  /** Creates the service without starting it. */
  public AlertService(
      Vertx vertx,
      NodeConfig config,
      ClusterBackend cluster,
      HealthSurveyCollector survey,
      Mutes mutes,
      ReplicatedStore replicatedStore,
      AlertSender sender,
      AvailabilityQuery availability,
      LongSupplier eventCount,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.selfId = config.node().id();
    this.steadyMillis = config.get(Settings.ALERTS_CLOSE_AFTER).toMillis();
    this.cluster = cluster;
    this.survey = survey;
    this.mutes = mutes;
    this.sender = sender;
    this.availability = availability;
    this.eventCount = eventCount;
    evaluator =
        new AlertEvaluator(
            selfId,
            steadyMillis,
            config.auth().isEnabled(),
            sender,
            replicatedStore,
            new NodePort());
    for (Alert.Kind kind : Alert.Kind.values()) {
      Gauge.builder("phial.alerts.open", () -> open().filter(r -> r.alert().kind() == kind).count())
          .tag("kind", kind.name())
          .register(meters);
    }
    Gauge.builder("phial.alerts.evaluating", () -> evaluator.isEvaluating() ? 1 : 0)
        .register(meters);
  }

  /** Reads the facts and answers other nodes. Call before the view store starts. */
  public Future<?> load() {
    survey.serve(evaluator::onQuestion);
    NodeBus bus = cluster.bus();
    bus.serve(RETIRE, body -> queue(Json.decode(body.getBytes(), Retirement.class)));
    bus.serve(
        WAKE,
        none -> {
          evaluator.onWake();
          return Future.succeededFuture(Buffer.buffer());
        });
    return evaluator.load();
  }

  /** Starts to evaluate or to follow. Call once this node has joined. */
  public void start() {
    evaluator.start();
    timer = vertx.setPeriodic(AlertEvaluator.TICK_MILLIS, id -> tick());
  }

  private void tick() {
    if (turn.isComplete()) {
      turn = nextTurn();
    } else {
      evaluator.onTick();
    }
    survey.onSecond();
  }

  private Future<?> nextTurn() {
    return evaluator
        .turn()
        .onFailure(cause -> log.warn("", "cannot update the alerts: " + cause, System.nanoTime()));
  }

  /** Saves what the receivers have accepted, for the node that evaluates next. Never fails. */
  public Future<?> stop() {
    vertx.cancelTimer(timer);
    return turn.transform(done -> limited(evaluator.settled()))
        .transform(done -> limited(evaluator.stop()));
  }

  private static Future<?> limited(Future<?> work) {
    return work.timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).otherwiseEmpty();
  }

  /** Returns the problems that only a comparison of the nodes shows, if this node makes it. */
  public List<NodeProblem> differences() {
    return evaluator.differences();
  }

  /**
   * Sends a test message to each receiver that hears only about what the caller may expect, or for
   * an administrator to all. Fails while the node starts and could send no alert.
   */
  public Future<List<AlertSender.TestResult>> test(Rights rights) {
    return timer < 0
        ? Future.failedFuture("the node is starting")
        : sender.test(prefix -> rights.admin() || rights.mayExpect(Mutes.scopeOf(prefix)));
  }

  /** Returns the open alerts that a caller may read, from this node's copy. */
  public AlertsResponse list(Rights rights) {
    List<AlertsResponse.AlertJson> rows = new ArrayList<>();
    long toEpochMillis = evaluator.toEpochMillis();
    for (SavedAlert row : open().toList()) {
      Alert alert = row.alert().withMembers(rights::mayRead);
      if (!alert.kind().isAboutPhial()
          && !rights.mayRead(alert.subject())
          && !alert.hasHit(rights::mayRead)) {
        List<String> own = row.clients().stream().filter(rights::mayRead).toList();
        alert = own.isEmpty() ? null : alert.partOf(own);
      }
      if (alert != null) {
        rows.add(
            AlertsResponse.AlertJson.of(
                alert,
                sender.notesOf(alert),
                row,
                toEpochMillis,
                steadyMillis,
                mutes.covering(row, mutes.epochMillis())));
      }
    }
    rows.sort(Comparator.comparingLong(AlertsResponse.AlertJson::openedAt).reversed());
    return new AlertsResponse(evaluator.isPartial(), rows);
  }

  /**
   * Retires the alerts about a client, a group or a node, or a grouped alert, as far as the caller
   * may.
   *
   * @param name an id or a prefix; {@code *} is the grouped alert without a prefix
   * @return whether an alert exists for it
   */
  public Future<Boolean> retire(String name, Rights rights) {
    Set<String> subjects = Set.of(name.equals("*") ? "" : name, name + "/");
    String client = rights.mayExpect(name) ? name : "";
    List<String> keys = new ArrayList<>();
    boolean isWatched = false;
    for (SavedAlert row : evaluator.rows()) {
      Alert alert = row.alert();
      String scope = alert.kind().isAboutPhial() ? "" : alert.subject();
      if (alert.isOpen() && subjects.contains(alert.subject()) && rights.mayExpect(scope)) {
        keys.add(alert.key());
      }
      isWatched |= row.clients().contains(client);
    }
    return keys.isEmpty() && !isWatched
        ? Future.succeededFuture(false)
        : send(new Retirement(keys, client));
  }

  /**
   * Retires the alerts about a node, but not about a client of that name. Returns whether it has an
   * alert.
   */
  public Future<Boolean> retireNode(String id) {
    List<String> keys =
        evaluator.rows().stream()
            .map(SavedAlert::alert)
            .filter(it -> it.isOpen() && it.kind() == Alert.Kind.PHIAL && it.subject().equals(id))
            .map(Alert::key)
            .toList();
    return keys.isEmpty() ? Future.succeededFuture(false) : send(new Retirement(keys, ""));
  }

  private Future<Boolean> send(Retirement retirement) {
    Buffer body = Buffer.buffer(Json.encode(retirement));
    return (evaluator.isEvaluating()
            ? queue(retirement)
            : cluster.bus().request(evaluator.evaluatingNode(), RETIRE, body, TIMEOUT))
        .map(true);
  }

  private Future<Buffer> queue(Retirement retirement) {
    return evaluator.retire(retirement)
        ? Future.succeededFuture(Buffer.buffer())
        : Future.failedFuture("node " + selfId + " cannot change the alerts now");
  }

  private Stream<SavedAlert> open() {
    return evaluator.rows().stream().filter(SavedAlert::isListed);
  }

  private final class NodePort implements AlertEvaluator.Port {
    @Override
    public List<String> peers() {
      return survey.peers();
    }

    @Override
    public long eventCount() {
      return eventCount.getAsLong();
    }

    @Override
    public boolean isBlind() {
      return survey.isBlind();
    }

    @Override
    public Future<HealthSurvey> ask(HealthSurvey.Question question) {
      return survey.ask(question);
    }

    @Override
    public void wake(String node) {
      cluster.bus().request(node, WAKE, Buffer.buffer(), TIMEOUT).otherwiseEmpty();
    }

    @Override
    public Predicate<Alert> muted(List<SavedAlert> rows) {
      return mutes.apply(rows, mutes.epochMillis());
    }

    @Override
    public Future<Optional<Incident>> incident(
        Alert alert, long foundMillis, long wellMillis, long nowMillis) {
      return availability.incident(alert, foundMillis, wellMillis, nowMillis);
    }

    @Override
    public <T> Future<T> compute(Callable<T> work) {
      return vertx.executeBlocking(work, false);
    }
  }
}
