package io.phial.node.alert;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.core.alert.NodeProblem;
import io.phial.core.alert.NotificationScheduler;
import io.phial.node.config.AlertAnnotations;
import io.phial.node.config.AlertReceiver;
import io.phial.node.config.AlertSettings;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.outbound.ReceiverClient;
import io.phial.node.outbound.ReceiverClient.Answer;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends alerts to the receivers and calls the watchdog, while this node evaluates the alerts. Each
 * receiver has its own {@link NotificationScheduler}, so one that is away delays no other.
 * Thread-safe.
 */
public final class AlertSender {
  private static final Logger LOG = LoggerFactory.getLogger(AlertSender.class);

  /** How long a receiver may take to answer. */
  public static final Duration TIMEOUT = Duration.ofSeconds(8);

  private static final long WATCHDOG_MILLIS = 60_000;
  private static final long WATCHDOG_RETRY_MILLIS = 10_000;
  private static final long REJOIN_MILLIS = 20_000;
  private static final long ISOLATED_RETRY_MILLIS = 600_000;
  private static final int WATCHDOG_FAILURES_OF_A_PROBLEM = 4;

  /** The transport to the receivers. Its futures never fail. */
  public interface Transport {
    /** Posts a body to a receiver. */
    Future<Answer> post(AlertReceiver receiver, String body);
  }

  /** What one receiver answered to a test message. */
  public record TestResult(String name, String format, boolean accepted, String answer) {}

  private volatile AlertSettings settings;
  private volatile Function<String, AlertAnnotations> notes = id -> AlertAnnotations.NONE;
  private volatile BiConsumer<String, Alert> onTold = (receiver, alert) -> {};
  private final Transport transport;
  private final boolean areTenantsApart;
  private final String cluster;
  private final Supplier<String> page;
  private final Counter accepted;
  private final Counter failed;
  private final Map<String, NotificationScheduler> schedulers = new HashMap<>();
  private final Map<String, AlertAnnotations> notesAtOpening = new ConcurrentHashMap<>();
  private final Map<String, String> errors = new HashMap<>();
  private final Map<String, Future<?>> lastRequests = new HashMap<>();
  private final Map<String, Long> failedAtMillis = new HashMap<>();
  private final Map<String, Long> failingSinceMillis = new HashMap<>();
  private Map<List<String>, Long> mentioned = new HashMap<>();
  private Map<List<String>, Long> mirrored = new HashMap<>();
  private long isolatedUntilMillis;
  private boolean isSending;
  private long nowMillis;
  private long watchdogCalledMillis;
  private int watchdogFailures;
  private String watchdogError = "";

  /** Creates an idle sender. The URL of this node's page is known only after the start. */
  public AlertSender(
      Vertx vertx, NodeConfig config, Supplier<String> ownPage, MeterRegistry meters) {
    this(config, http(vertx), ownPage, meters);
  }

  /** Creates an idle sender with another transport to the receivers. */
  public AlertSender(
      NodeConfig config, Transport transport, Supplier<String> ownPage, MeterRegistry meters) {
    this.transport = transport;
    settings = config.delivery();
    areTenantsApart = config.auth().isEnabled();
    cluster = config.get(Settings.CLUSTER_NAME);
    page = config.publicUrl().isEmpty() ? ownPage : config::publicUrl;
    accepted = meters.counter("phial.alerts.requests", "result", "accepted");
    failed = meters.counter("phial.alerts.requests", "result", "failed");
    restore(Map.of());
  }

  private static Transport http(Vertx vertx) {
    Map<AlertReceiver, ReceiverClient> clients = new ConcurrentHashMap<>();
    return (receiver, body) -> {
      boolean isText = !receiver.format().isJson;
      Map<String, String> headers = new HashMap<>();
      receiver.headers().forEach((name, value) -> headers.put(name, value.text()));
      headers.putIfAbsent(
          "content-type", isText ? "text/plain; charset=utf-8" : "application/json");
      // A reload may have given the name another URL.
      clients
          .keySet()
          .removeIf(known -> known.name().equals(receiver.name()) && !known.equals(receiver));
      return clients
          .computeIfAbsent(receiver, first -> new ReceiverClient(vertx, first.url(), TIMEOUT))
          .post(headers, Buffer.buffer(body));
    };
  }

  /** Returns what each receiver was told, by its name. */
  public synchronized Map<String, NotificationScheduler.State> state() {
    Map<String, NotificationScheduler.State> state = new HashMap<>();
    schedulers.forEach((name, scheduler) -> state.put(name, scheduler.state()));
    return state;
  }

  /**
   * What has been delivered to the receivers.
   *
   * @param mentioned the notifications that were accepted since the last time, by receiver and key,
   *     with the time of the alerts at which each was sent
   * @param mirrored likewise, the open alerts that were sent to an Alertmanager, answered or not
   */
  record Progress(
      Map<String, NotificationScheduler.State> state,
      Map<List<String>, Long> mentioned,
      Map<List<String>, Long> mirrored) {}

  synchronized Progress takeProgress() {
    var progress = new Progress(state(), mentioned, mirrored);
    mirrored = new HashMap<>();
    mentioned = new HashMap<>();
    return progress;
  }

  /** Continues from a {@link #state}. Answers to earlier requests no longer count. */
  public synchronized void restore(Map<String, NotificationScheduler.State> state) {
    for (AlertReceiver receiver : settings.receivers()) {
      begin(receiver, state.getOrDefault(receiver.name(), NotificationScheduler.State.EMPTY));
    }
  }

  private void begin(AlertReceiver receiver, NotificationScheduler.State state) {
    boolean isMirror = receiver.format().isMirror;
    var next =
        new NotificationScheduler(isMirror, settings.remind().toMillis(), areTenantsApart, state);
    NotificationScheduler replaced = schedulers.put(receiver.name(), next);
    if (replaced != null) {
      next.continueBatch(replaced);
    }
  }

  /** Takes new receivers and a new watchdog. A new or changed receiver hears of all open alerts. */
  public synchronized void reconfigure(AlertSettings next) {
    List<AlertReceiver> before = settings.receivers();
    settings =
        new AlertSettings(next.receivers(), settings.remind(), settings.pageUrl(), next.watchdog());
    watchdogFailures = next.watchdog() == null ? 0 : watchdogFailures;
    for (AlertReceiver gone : before) {
      if (!next.receivers().contains(gone)) {
        schedulers.remove(gone.name());
        errors.remove(gone.name());
        failingSinceMillis.remove(gone.name());
        lastRequests.remove(gone.name());
      }
    }
    next.receivers().stream()
        .filter(one -> !before.contains(one))
        .forEach(one -> begin(one, NotificationScheduler.State.EMPTY));
  }

  /** Returns the names of the receivers in the present settings. */
  public List<String> receiverNames() {
    return settings.receivers().stream().map(AlertReceiver::name).toList();
  }

  /** Sets what finds the annotations for an id. */
  public void notes(Function<String, AlertAnnotations> byId) {
    notes = byId;
  }

  /** Returns the annotations of an alert's expectation. */
  AlertAnnotations notesOf(Alert alert) {
    AlertAnnotations now = presentNotes(alert);
    AlertAnnotations first = notesAtOpening.getOrDefault(alert.key(), now);
    return first.equals(now)
        ? now
        : new AlertAnnotations(now.description(), now.runbook(), first.severity(), first.labels());
  }

  private AlertAnnotations presentNotes(Alert alert) {
    return alert.kind().isAboutPhial() ? AlertAnnotations.NONE : notes.apply(alert.subject());
  }

  /**
   * Alertmanager knows an alert by its labels, so they must outlast a change of its expectation.
   */
  private void keepLabels(List<SavedAlert> rows) {
    Set<String> keys = new HashSet<>();
    for (SavedAlert row : rows) {
      Alert alert = row.alert();
      if (alert.openedAtMillis() != 0 && (alert.isOpen() || !isSettled(alert))) {
        keys.add(alert.key());
        notesAtOpening.computeIfAbsent(alert.key(), _ -> presentNotes(alert));
      }
    }
    notesAtOpening.keySet().retainAll(keys);
  }

  /** Sets the listener that runs when a receiver accepts the first notification of an alert. */
  void onTold(BiConsumer<String, Alert> listener) {
    onTold = listener;
  }

  /** Completes when the {@link #state} covers all messages that have gone out so far. */
  synchronized Future<?> answered() {
    return Future.join(List.copyOf(lastRequests.values()));
  }

  /**
   * Sets whether this node reaches no majority, and whether it still waits for one since its start.
   */
  synchronized void cutOff(boolean value, boolean isCatchingUp) {
    schedulers.values().forEach(scheduler -> scheduler.cutOff(value));
    schedulers.values().forEach(scheduler -> scheduler.catchingUp(isCatchingUp));
  }

  /**
   * Notes that this node seems to be on a dark machine. The other nodes report that. If a receiver
   * fails too, the next message to get through would only repeat it, so none is sent for a while.
   */
  synchronized void onIsolated(long nowMillis) {
    isolatedUntilMillis = nowMillis + REJOIN_MILLIS;
  }

  private boolean isHeld(AlertReceiver receiver) {
    Long atMillis = failedAtMillis.get(receiver.name());
    return nowMillis < isolatedUntilMillis
        && atMillis != null
        && nowMillis - atMillis < ISOLATED_RETRY_MILLIS;
  }

  /** Notes that another node sends. */
  public synchronized void rest() {
    isSending = false;
    notesAtOpening.clear();
  }

  /**
   * Sends what is due. Call about once a second.
   *
   * @param rows the pending, open and closed alerts
   * @param canTell whether a death would open an alert now
   * @param nowMillis the time of the alerts
   * @param toEpochMillis what turns that into the time of the wall clock
   */
  public synchronized void step(
      List<SavedAlert> rows,
      Predicate<Alert> isMuted,
      boolean canTell,
      long nowMillis,
      long toEpochMillis) {
    this.nowMillis = nowMillis;
    isSending = true;
    keepLabels(rows);
    // A relapse may still be pending: a node has just taken over, or has been cut off.
    Set<String> doubted =
        rows.stream()
            .map(SavedAlert::alert)
            .filter(it -> it.openedAtMillis() == 0)
            .filter(it ->
                it.kind().isAboutClients()
                    || (it.kind() == Alert.Kind.GROUP && it.basis() != Alert.Basis.CONFIRMED))
            .map(Alert::key)
            .collect(Collectors.toSet());
    Set<String> recovered =
        rows.stream()
            .filter(row -> row.alert().isOpen() && row.steadyAtMillis() != 0)
            .filter(row -> !row.alert().kind().isAboutPhial())
            .map(row -> row.alert().key())
            .collect(Collectors.toSet());
    for (AlertReceiver receiver : settings.receivers()) {
      NotificationScheduler scheduler = Objects.requireNonNull(schedulers.get(receiver.name()));
      scheduler.doubt(doubted);
      scheduler.recovered(recovered);
      List<Alert> own =
          rows.stream()
              .filter(row -> row.alert().openedAtMillis() != 0)
              .flatMap(row -> shown(receiver, row))
              .toList();
      List<NotificationScheduler.Notification> notifications =
          isHeld(receiver) ? List.of() : scheduler.poll(own, isMuted, nowMillis);
      if (!notifications.isEmpty()) {
        notifications.stream()
            .filter(one -> receiver.format().isMirror && one.alert().isOpen())
            .forEach(one -> mirrored.put(List.of(receiver.name(), one.alert().key()), nowMillis));
        Map<Long, SavedAlert> byEpisode = new HashMap<>();
        rows.forEach(row -> byEpisode.put(NotificationScheduler.episode(row.alert()), row));
        var messages =
            new ReceiverMessages(
                cluster,
                page.get(),
                toEpochMillis,
                this::notesOf,
                alert ->
                    ReceiverMessages.length(
                        Objects.requireNonNull(byEpisode.get(NotificationScheduler.episode(alert))),
                        nowMillis));
        lastRequests.put(
            receiver.name(),
            send(receiver, messages.of(receiver.format(), notifications, nowMillis))
                .andThen(answer ->
                    onAnswer(
                        receiver.name(), scheduler, notifications, nowMillis, answer.result())));
      }
    }
    AlertReceiver watchdog = settings.watchdog();
    long pauseMillis = watchdogFailures == 0 ? WATCHDOG_MILLIS : WATCHDOG_RETRY_MILLIS;
    if (watchdog != null
        && canTell
        && Math.abs(nowMillis - watchdogCalledMillis) >= pauseMillis
        && schedulers.values().stream().noneMatch(NotificationScheduler::isFailing)) {
      watchdogCalledMillis = nowMillis;
      send(watchdog, "{}").onSuccess(this::onWatchdogAnswer);
    }
  }

  /** Returns what a receiver may hear of an alert, if anything. */
  private Stream<Alert> shown(AlertReceiver receiver, SavedAlert row) {
    Alert alert = row.alert();
    String prefix = receiver.prefix();
    if (covers(receiver, alert)) {
      return Stream.of(alert.withMembers(id -> ClientIds.hasPrefix(id, prefix)));
    } else if (alert.kind() != Alert.Kind.MANY) {
      return Stream.empty();
    }
    // A grouped alert that is wider than the prefix must not name the clients of others.
    List<String> own =
        Stream.concat(row.clients().stream(), alert.examples().stream())
            .filter(id -> ClientIds.hasPrefix(id, prefix))
            .distinct()
            .toList();
    boolean mayBeUnnamed =
        row.steadyAtMillis() == 0
            && alert.count() > row.clients().size()
            && ClientIds.hasPrefix(prefix, alert.subject());
    return !own.isEmpty()
            || mayBeUnnamed
            || Objects.requireNonNull(schedulers.get(receiver.name())).knows(alert)
        ? Stream.of(alert.partOf(own))
        : Stream.empty();
  }

  /**
   * A group also concerns a receiver that hears about only some of its members, and a dark machine
   * those whose workloads it has hit. Blind time concerns all, since it may hide any death.
   */
  private static boolean covers(AlertReceiver receiver, Alert alert) {
    String prefix = receiver.prefix();
    return alert.kind() == Alert.Kind.BLIND
        || alert.hasHit(id -> ClientIds.hasPrefix(id, prefix) || ClientIds.hasPrefix(prefix, id))
        || ClientIds.hasPrefix(alert.kind() == Alert.Kind.PHIAL ? "" : alert.subject(), prefix)
        || (alert.kind() == Alert.Kind.GROUP && ClientIds.hasPrefix(prefix, alert.subject()));
  }

  private Future<Answer> send(AlertReceiver receiver, String body) {
    return transport
        .post(receiver, body)
        .onSuccess(answer -> (answer.isOk() ? accepted : failed).increment());
  }

  private synchronized void onAnswer(
      String name,
      NotificationScheduler scheduler,
      List<NotificationScheduler.Notification> notifications,
      long sentMillis,
      Answer answer) {
    failedAtMillis.compute(name, (same, before) -> answer.isOk() ? null : (Long) nowMillis);
    if (answer.isOk()) {
      notifications.stream()
          .filter(one ->
              one.news() == NotificationScheduler.Update.OPENED
                  || one.news() == NotificationScheduler.Update.MISSED)
          .forEach(one -> onTold.accept(name, one.alert()));
      scheduler.onAccepted(nowMillis);
      notifications.forEach(one -> mentioned.put(List.of(name, one.alert().key()), sentMillis));
      failingSinceMillis.remove(name);
      if (errors.remove(name) != null) {
        LOG.info("alert receiver recovered name={}", name);
      }
    } else {
      scheduler.onFailed(answer.retryAfterMillis(), nowMillis);
      if (errors.put(name, answer.text()) == null) {
        failingSinceMillis.put(name, sentMillis);
        LOG.warn("alert receiver failed name={}, retrying: {}", name, answer.text());
      }
    }
  }

  private synchronized void onWatchdogAnswer(Answer answer) {
    watchdogFailures = answer.isOk() ? 0 : watchdogFailures + 1;
    watchdogError = answer.text();
  }

  /** Returns whether no receiver needs another notification of this closed alert. */
  public synchronized boolean isSettled(Alert alert) {
    for (AlertReceiver receiver : settings.receivers()) {
      NotificationScheduler scheduler = Objects.requireNonNull(schedulers.get(receiver.name()));
      if ((covers(receiver, alert) || scheduler.knows(alert)) && !scheduler.isSettled(alert)) {
        return false;
      }
    }
    return true;
  }

  /** Returns a problem for each receiver that keeps failing. */
  public synchronized List<NodeProblem> problems() {
    List<NodeProblem> problems = new ArrayList<>();
    for (AlertReceiver receiver : settings.receivers()) {
      String name = receiver.name();
      if (Objects.requireNonNull(schedulers.get(name)).isFailing()) {
        String error = errors.getOrDefault(name, "it asked for a pause");
        problems.add(
            new NodeProblem(
                NodeProblem.Cause.RECEIVER,
                "the receiver " + name + " does not accept alerts: " + error,
                nowMillis - failingSinceMillis.getOrDefault(name, nowMillis)));
      }
    }
    if (watchdogFailures >= WATCHDOG_FAILURES_OF_A_PROBLEM) {
      problems.add(
          new NodeProblem(
              NodeProblem.Cause.WATCHDOG,
              "calls to alerts.watchdog-url fail: " + watchdogError,
              (watchdogFailures - 1) * WATCHDOG_RETRY_MILLIS));
    }
    return isSending ? problems : List.of();
  }

  /** Sends a test message to each receiver whose prefix passes a test. Never fails. */
  Future<List<TestResult>> test(Predicate<String> isWanted) {
    List<Future<TestResult>> results =
        settings.receivers().stream()
            .filter(one -> isWanted.test(one.prefix()))
            .map(this::test)
            .toList();
    return Future.all(results).map(done -> results.stream().map(Future::result).toList());
  }

  private Future<TestResult> test(AlertReceiver receiver) {
    String format = receiver.format().word();
    return send(
            receiver,
            new ReceiverMessages(cluster, page.get(), 0)
                .test(receiver.format(), System.currentTimeMillis()))
        .map(answer -> new TestResult(receiver.name(), format, answer.isOk(), answer.text()));
  }
}
