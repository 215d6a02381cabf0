package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.SECOND;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.chaos.checker.Notification;
import io.phial.chaos.checker.ReportedAvailability;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.HealthSurvey;
import io.phial.core.alert.HealthSurvey.Answer;
import io.phial.core.alert.HealthSurvey.Coverage;
import io.phial.core.alert.HealthSurvey.Question;
import io.phial.core.alert.Incident;
import io.phial.core.alert.NodeProblem;
import io.phial.core.alert.ScanResult;
import io.phial.core.placement.Slots;
import io.phial.node.alert.AlertEvaluator;
import io.phial.node.alert.AlertSender;
import io.phial.node.config.AlertReceiver;
import io.phial.node.outbound.ReceiverClient;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import io.phial.node.replication.NotificationRows;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Runs the real {@link AlertEvaluator} and {@link AlertSender} of one node, as {@code AlertService}
 * and {@code HealthSurveyCollector} do. Requests between nodes need Hazelcast.
 */
final class SimAlerts implements AlertEvaluator.Port {
  private final SimProcess process;
  private final AlertEvaluator evaluator;
  private final Map<String, String> logged = new TreeMap<>();
  private Future<?> turn = Future.succeededFuture();
  private boolean isStopping;

  SimAlerts(SimProcess process) {
    this.process = process;
    var delivery =
        new AlertSender(
            process.config(), this::post, () -> "http://page", new SimpleMeterRegistry());
    evaluator =
        new AlertEvaluator(
            process.id,
            process.run.history.closeAfterMillis(),
            false,
            delivery,
            process.replicatedStore,
            this);
  }

  Future<?> load() {
    return evaluator.load();
  }

  void start() {
    evaluator.start();
    process.inbox.every(AlertEvaluator.TICK_MILLIS * Scheduler.MILLI, this::tick);
  }

  private void tick() {
    if (turn.isComplete() && !isStopping) {
      turn = nextTurn();
    } else {
      evaluator.onTick();
    }
  }

  private Future<?> nextTurn() {
    boolean wasEvaluating = evaluator.isEvaluating();
    Future<?> next = evaluator.turn();
    if (wasEvaluating != evaluator.isEvaluating()) {
      process.log(wasEvaluating ? "no longer evaluates the alerts" : "evaluates the alerts");
    }
    return next.onSuccess(done -> logChanges())
        .onSuccess(done -> noteIncidents())
        .onFailure(cause -> {
          if (cause instanceof RuntimeException) {
            process.run.history.nodeFailed(process.id + " cannot update the alerts: " + cause);
          }
        });
  }

  /** Records the lengths that the API lists. */
  private void noteIncidents() {
    long toRunMillis = evaluator.toEpochMillis() - process.run.originMillis();
    for (AlertTable.SavedAlert row : evaluator.rows()) {
      Incident incident = row.incident();
      if (!row.isListed() || !evaluator.isEvaluating() || evaluator.isPartial()) {
        continue;
      }
      if (incident == null || row.alert().kind() == Alert.Kind.PHIAL) {
        process.run.history.withdrawListed(NotificationRows.episodeOf(row.alert()));
      } else {
        process.run.history.addListed(
            NotificationRows.episodeOf(row.alert()),
            ReportedAvailability.Incident.listed(
                row.alert().subject(),
                row.beganAtMillis() + toRunMillis,
                row.recoveredAtMillis() + toRunMillis,
                incident.downMillis(),
                process.run.nowMillis()));
      }
    }
  }

  /** Traces how the evaluating node's alerts change. */
  private void logChanges() {
    if (!process.run.isTraced() || !evaluator.isEvaluating()) {
      return;
    }
    Map<String, String> states = new TreeMap<>();
    states.put("survey", evaluator.isPartial() ? "partial" : "whole");
    for (AlertTable.SavedAlert row : evaluator.rows()) {
      Alert alert = row.alert();
      String state = alert.openedAtMillis() == 0 ? "hidden" : alert.isOpen() ? "open" : "closed";
      states.put("alert " + alert.key(), state + ", " + alert.basis());
    }
    logged.keySet().forEach(key -> states.putIfAbsent(key, "gone"));
    states.forEach((key, state) -> {
      if (!state.equals(logged.put(key, state))) {
        process.log(key + ": " + state);
      }
    });
    logged.values().removeIf("gone"::equals);
  }

  Future<?> stop() {
    isStopping = true;
    return turn.transform(done -> process.bus.limited(evaluator.settled()))
        .transform(done -> process.bus.limited(evaluator.stop()))
        .otherwiseEmpty();
  }

  /** Returns the open alerts, as the API does. */
  List<Notification> list() {
    long nowMillis = process.run.nowMillis();
    return evaluator.rows().stream()
        .filter(AlertTable.SavedAlert::isListed)
        .map(row ->
            Notification.of(
                Notification.Reader.LIST, nowMillis, Notification.News.OPEN, row.alert()))
        .toList();
  }

  private Future<ReceiverClient.Answer> post(AlertReceiver receiver, String body) {
    Promise<ReceiverClient.Answer> answer = Promise.promise();
    if (process.reachesClients() || process.run.areReceiversOnBothSides()) {
      process.log("tells the " + receiver.name());
      process.run.receivers.onRequest(
          receiver.url().uri().getPath(), body, process.run.nowMillis());
      process.inbox.later(
          SECOND / 10, () -> answer.complete(new ReceiverClient.Answer(200, "", 0)));
    } else {
      process.inbox.later(
          AlertSender.TIMEOUT.toNanos(),
          () -> answer.complete(new ReceiverClient.Answer(0, "timeout", 0)));
    }
    return answer.future();
  }

  private <T> Future<T> request(String node, Function<SimAlerts, T> handler) {
    return process.bus.request(node, other -> Future.succeededFuture(handler.apply(other.alerts)));
  }

  @Override
  public Future<HealthSurvey> ask(Question question) {
    List<Future<Answer>> answers = new ArrayList<>();
    answers.add(Future.succeededFuture(answer(question)));
    for (String peer : peers()) {
      answers.add(request(peer, other -> other.onQuestion(question)));
    }
    return Future.join(answers)
        .otherwiseEmpty()
        .map(done -> sum(answers.stream().map(Future::result).filter(Objects::nonNull).toList()));
  }

  private Answer onQuestion(Question question) {
    evaluator.onQuestion(question);
    return answer(question);
  }

  private Answer answer(Question question) {
    List<ScanResult> found = new ArrayList<>();
    for (ShardLoop shard : process.shards.all()) {
      found.add(shard.failures().find(question.interest(), process.clock()));
      while (shard.failures().isScanning()) {
        shard.failures().scanMore(process.clock());
      }
    }
    int slots =
        process.shards.all().stream()
            .mapToInt(shard -> shard.owner().loadedSlots())
            .reduce(Shards::steadySlots)
            .orElse(0);
    List<String> noStore = process.store.isUsable() ? List.of() : List.of("cannot reach the store");
    List<NodeProblem> problems = new ArrayList<>(NodeProblem.Cause.STORE_AWAY.of(noStore));
    problems.addAll(process.replicatedStore.problems());
    problems.addAll(process.routing.problems());
    return new Answer(
        process.id,
        slots,
        process.ownEpochMillis(),
        ScanResult.sum(found),
        problems,
        List.of(),
        List.of());
  }

  private HealthSurvey sum(List<Answer> answers) {
    List<String> silent = new ArrayList<>(peers());
    answers.forEach(answer -> silent.remove(answer.node()));
    SimExpectations.Counts counts = process.expectations.counts();
    boolean isPartial =
        counts.isPartial() || answers.stream().mapToInt(Answer::slots).sum() != Slots.COUNT;
    Coverage seen = isPartial ? Coverage.PARTIAL : Coverage.WHOLE;
    return new HealthSurvey(
        process.id,
        answers,
        silent,
        counts.groups(),
        process.gossip().members(),
        process.replicatedStore.nodes().ids(),
        process.replicatedStore.uncopiedNodes(),
        process.expectations.table.expected(),
        id -> false,
        process.gossip().majority() ? seen : Coverage.MINORITY,
        HealthSurvey.MachineWatch.NONE);
  }

  @Override
  public List<String> peers() {
    return process.nodesAsked().stream().filter(id -> !id.equals(process.id)).sorted().toList();
  }

  @Override
  public long eventCount() {
    return process.events.service.journal().end();
  }

  @Override
  public boolean isBlind() {
    return process.shards.all().stream()
        .anyMatch(shard -> !shard.owner().shard().blindness(process.clock()).isEmpty());
  }

  @Override
  public void wake(String node) {
    request(
        node,
        other -> {
          other.evaluator.onWake();
          return true;
        });
  }

  @Override
  public Predicate<Alert> muted(List<AlertTable.SavedAlert> rows) {
    return process.mutes.apply(rows, process.epochMillis());
  }

  @Override
  public Future<Optional<Incident>> incident(
      Alert alert, long foundMillis, long wellMillis, long nowMillis) {
    return process.availability.incident(alert, foundMillis, wellMillis, nowMillis);
  }

  @Override
  public <T> Future<T> compute(Callable<T> work) {
    try {
      return Future.succeededFuture(work.call());
    } catch (Exception e) {
      return Future.failedFuture(e);
    }
  }
}
