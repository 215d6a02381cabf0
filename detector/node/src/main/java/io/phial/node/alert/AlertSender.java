package io.phial.node.alert;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.core.alert.NodeProblem;
import io.phial.core.alert.NotificationScheduler;
import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.core.alert.NotificationScheduler.Style;
import io.phial.core.alert.NotificationScheduler.Update;
import io.phial.node.config.AlertAnnotations;
import io.phial.node.config.AlertReceiver;
import io.phial.node.config.AlertSettings;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.ReceiverUrls;
import io.phial.node.config.Settings;
import io.phial.node.outbound.ReceiverClient.Answer;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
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
 * receiver has its own {@link NotificationScheduler}, so one that is away delays no other. That
 * also holds for the peers of an Alertmanager, but they count as failing only if all of them fail.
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

  /** A peer may be away for a rollout. If it stays away, the operator should know. */
  private static final long PEER_AWAY_MILLIS = 900_000;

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
  private final Counter failedAtOnePeer;
  private final Map<String, ReceiverState> states = new HashMap<>();
  private final Map<String, AlertAnnotations> notesAtOpening = new ConcurrentHashMap<>();
  private Map<List<String>, Long> mentioned = new HashMap<>();
  private Map<List<String>, Long> mirrored = new HashMap<>();
  private long isolatedUntilMillis;
  private boolean isSending;
  private boolean isCutOff;
  private long nowMillis;
  private long watchdogCalledMillis;
  private int watchdogFailures;
  private String watchdogError = "";

  /** Creates an idle sender. The URL of this node's page is known only after the start. */
  public AlertSender(
      Vertx vertx, NodeConfig config, Supplier<String> ownPage, MeterRegistry meters) {
    this(config, new HttpTransport(vertx), ownPage, meters);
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
    failedAtOnePeer = meters.counter("phial.alerts.requests", "result", "failed_at_one_peer");
    restore(Map.of());
  }

  /** Returns what each receiver was told, by its name. */
  public synchronized Map<String, NotificationScheduler.State> state() {
    Map<String, NotificationScheduler.State> state = new HashMap<>();
    states.forEach((name, it) -> state.put(name, it.scheduler.state()));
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
    var next =
        new NotificationScheduler(
            style(receiver), settings.remind().toMillis(), areTenantsApart, state);
    ReceiverState own =
        states.computeIfAbsent(receiver.name(), _ -> new ReceiverState(receiver, next));
    next.continueBatch(own.scheduler);
    own.scheduler = next;
    own.ends.clear();
  }

  private static Style style(AlertReceiver receiver) {
    return switch (receiver.format()) {
      case SLACK, TEXT, DISCORD, TEAMS, TELEGRAM -> Style.CHAT;
      case PAGERDUTY -> Style.PAGER;
      case ALERTMANAGER -> Style.MIRROR;
    };
  }

  private ReceiverState stateOf(AlertReceiver receiver) {
    return Objects.requireNonNull(states.get(receiver.name()));
  }

  private Stream<ReceiverState> peersOf(AlertReceiver receiver) {
    return settings.receivers().stream().filter(receiver::isPeerOf).map(this::stateOf);
  }

  /** Returns whether neither the receiver nor a peer of it takes the alerts. */
  private boolean isFailing(AlertReceiver receiver) {
    return stateOf(receiver).scheduler.isFailing()
        && peersOf(receiver).allMatch(peer -> peer.scheduler.isFailing());
  }

  /** Takes new receivers and a new watchdog. A new or changed receiver hears of all open alerts. */
  public synchronized void reconfigure(AlertSettings next) {
    List<AlertReceiver> before = settings.receivers();
    settings =
        new AlertSettings(next.receivers(), settings.remind(), settings.pageUrl(), next.watchdog());
    watchdogFailures = next.watchdog() == null ? 0 : watchdogFailures;
    for (AlertReceiver gone : before) {
      if (!next.receivers().contains(gone)) {
        states.remove(gone.name());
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

  /** An open alert keeps its severity and labels when its expectation changes or goes. */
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
    return Future.join(
        states.values().stream()
            .map(it -> Future.join(it.lastRequest, it.lastRepeatOfEnds))
            .toList());
  }

  /**
   * Sets whether this node reaches no majority, and whether it still waits for one since its start.
   */
  synchronized void cutOff(boolean value, boolean isCatchingUp) {
    isCutOff = value;
    states.values().forEach(it -> it.scheduler.cutOff(value));
    states.values().forEach(it -> it.scheduler.catchingUp(isCatchingUp));
  }

  /**
   * Notes that this node seems to be on a dark machine. The other nodes report that. If a receiver
   * fails too, the next message to get through would only repeat it, so none is sent for a while.
   */
  synchronized void onIsolated(long nowMillis) {
    isolatedUntilMillis = nowMillis + REJOIN_MILLIS;
  }

  private boolean isHeld(AlertReceiver receiver) {
    Long atMillis = stateOf(receiver).failedAtMillis;
    return nowMillis < isolatedUntilMillis
        && atMillis != null
        && nowMillis - atMillis < ISOLATED_RETRY_MILLIS;
  }

  /** Notes that another node sends. */
  public synchronized void rest() {
    isSending = false;
    notesAtOpening.clear();
    states.values().forEach(it -> it.ends.clear());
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
    // All are polled before any can answer, so that peers get the same news.
    Map<ReceiverState, List<Notification>> due = new LinkedHashMap<>();
    for (AlertReceiver receiver : settings.receivers()) {
      ReceiverState state = stateOf(receiver);
      state.scheduler.doubt(doubted);
      state.scheduler.recovered(recovered);
      // A repeated end that is under way must not overtake the news that its alert is open again.
      if (!isHeld(receiver) && state.lastRepeatOfEnds.isComplete()) {
        due.put(state, poll(state, rows, isMuted));
      }
    }
    due.forEach((state, notifications) -> {
      if (notifications.isEmpty()) {
        repeatEnds(state);
      } else {
        deliver(state, notifications, rows, toEpochMillis);
      }
    });
    AlertReceiver watchdog = settings.watchdog();
    long pauseMillis = watchdogFailures == 0 ? WATCHDOG_MILLIS : WATCHDOG_RETRY_MILLIS;
    if (watchdog != null
        && canTell
        && Math.abs(nowMillis - watchdogCalledMillis) >= pauseMillis
        && settings.receivers().stream().noneMatch(this::isFailing)) {
      watchdogCalledMillis = nowMillis;
      transport.post(watchdog, "{}").onSuccess(this::onWatchdogAnswer);
    }
  }

  private List<Notification> poll(
      ReceiverState state, List<SavedAlert> rows, Predicate<Alert> isMuted) {
    List<Alert> own =
        rows.stream()
            .filter(row -> row.alert().openedAtMillis() != 0)
            .flatMap(row -> shown(state.receiver, row))
            .toList();
    List<Notification> notifications = state.scheduler.poll(own, isMuted, nowMillis);
    if (style(state.receiver) != Style.CHAT) {
      state.scheduler.pinLabels(own, alert -> AlertLabels.lasting(cluster, alert, notesOf(alert)));
    }
    // A peer that was away must not page for an alert that the others have seen to its end.
    return notifications.stream()
        .map(it ->
            it.news() == Update.MISSED
                    && peersOf(state.receiver)
                        .anyMatch(peer -> peer.scheduler.isSettled(it.alert()))
                ? new Notification(Update.CLOSED, it.alert())
                : it)
        .toList();
  }

  private void deliver(
      ReceiverState state,
      List<Notification> notifications,
      List<SavedAlert> rows,
      long toEpochMillis) {
    AlertReceiver receiver = state.receiver;
    NotificationScheduler scheduler = state.scheduler;
    long sentMillis = nowMillis;
    notifications.stream()
        .filter(one -> style(receiver) != Style.CHAT && one.alert().isOpen())
        .forEach(one -> mirrored.put(List.of(receiver.name(), one.alert().key()), sentMillis));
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
                    sentMillis),
            scheduler::labelsOf,
            scheduler.isShort());
    List<String> bodies = MessageFormat.of(receiver).bodies(messages, notifications, sentMillis);
    List<String> withEnds = style(receiver) == Style.MIRROR ? bodies : List.of();
    withEnds.forEach(state.ends::onSending);
    state.lastRequest =
        send(receiver, bodies)
            .andThen(answer -> {
              synchronized (this) {
                if (answer.result().isOk() && scheduler.equals(state.scheduler)) {
                  withEnds.forEach(it -> state.ends.onAccepted(it, sentMillis, toEpochMillis));
                }
                onAnswer(state, scheduler, notifications, sentMillis, answer.result());
              }
            });
  }

  private void repeatEnds(ReceiverState state) {
    if (isCutOff) {
      state.ends.clear();
    } else if (state.lastRequest.isComplete() && state.failedAtMillis == null) {
      List<String> bodies = state.ends.poll(nowMillis);
      if (!bodies.isEmpty()) {
        state.lastRepeatOfEnds = send(state.receiver, bodies);
      }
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
    return !own.isEmpty() || mayBeUnnamed || stateOf(receiver).scheduler.knows(alert)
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

  /** Posts the bodies in turn, and returns the first failure or else the last answer. */
  private Future<Answer> send(AlertReceiver receiver, List<String> bodies) {
    return transport
        .post(receiver, bodies.getFirst())
        .map(MessageFormat.of(receiver)::interpret)
        .andThen(answer -> count(receiver, answer.result()))
        .compose(answer ->
            answer.isOk() && bodies.size() > 1
                ? send(receiver, bodies.subList(1, bodies.size()))
                : Future.succeededFuture(answer));
  }

  private synchronized void count(AlertReceiver receiver, Answer answer) {
    boolean isCovered = peersOf(receiver).anyMatch(peer -> peer.error == null);
    (answer.isOk() ? accepted : isCovered ? failedAtOnePeer : failed).increment();
  }

  private void onAnswer(
      ReceiverState state,
      NotificationScheduler scheduler,
      List<Notification> notifications,
      long sentMillis,
      Answer answer) {
    String name = state.receiver.name();
    state.failedAtMillis = answer.isOk() ? null : (Long) nowMillis;
    if (answer.isOk()) {
      notifications.stream()
          .filter(one -> one.news() == Update.OPENED || one.news() == Update.MISSED)
          .forEach(one -> onTold.accept(name, one.alert()));
      scheduler.onAccepted(nowMillis);
      notifications.forEach(one -> mentioned.put(List.of(name, one.alert().key()), sentMillis));
      if (state.error != null && !scheduler.hasRefused()) {
        state.error = null;
        LOG.info("alert receiver recovered name={}", name);
      }
      return;
    }
    if (state.error == null) {
      state.failingSinceMillis = sentMillis;
    }
    if (answer.isRefusal()) {
      if (!scheduler.hasRefused()) {
        LOG.warn(
            "alert receiver refused a message name={}, shortening it: {}", name, answer.text());
      }
      scheduler.onRefused(answer.retryAfterMillis(), nowMillis);
    } else {
      if (state.error == null) {
        LOG.warn("alert receiver failed name={}, retrying: {}", name, answer.text());
      }
      scheduler.onFailed(answer.retryAfterMillis(), nowMillis);
    }
    state.error = answer.text();
  }

  private synchronized void onWatchdogAnswer(Answer answer) {
    (answer.isOk() ? accepted : failed).increment();
    watchdogFailures = answer.isOk() ? 0 : watchdogFailures + 1;
    watchdogError = answer.text();
  }

  /** Returns whether no receiver needs another notification of this closed alert. */
  public synchronized boolean isSettled(Alert alert) {
    for (AlertReceiver receiver : settings.receivers()) {
      NotificationScheduler scheduler = stateOf(receiver).scheduler;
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
      ReceiverState state = stateOf(receiver);
      long agoMillis = state.error == null ? 0 : nowMillis - state.failingSinceMillis;
      boolean isFailing = isFailing(receiver);
      if (isFailing || (state.scheduler.isFailing() && agoMillis >= PEER_AWAY_MILLIS)) {
        problems.add(
            new NodeProblem(
                NodeProblem.Cause.RECEIVER,
                "the receiver "
                    + receiver.name()
                    + " does not accept alerts"
                    + (isFailing ? ": " : ", but a peer of it does: ")
                    + Objects.requireNonNullElse(state.error, "it asked for a pause"),
                agoMillis));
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
    long epochMillis = System.currentTimeMillis();
    Alert test =
        Alert.of("test", Alert.Kind.PHIAL, "test", 0, "this is a test message", epochMillis, 0);
    // A missed alert ends by itself.
    Update news = style(receiver) == Style.CHAT ? Update.OPENED : Update.MISSED;
    List<String> bodies =
        MessageFormat.of(receiver)
            .bodies(
                new ReceiverMessages(cluster, page.get(), 0),
                List.of(new Notification(news, test)),
                epochMillis);
    return send(receiver, bodies).map(answer -> result(receiver, answer));
  }

  /** A Teams workflow answers before it runs, and then drops what is no Adaptive Card. */
  private static TestResult result(AlertReceiver receiver, Answer answer) {
    String format = receiver.format().word();
    boolean isCard = receiver.format() == AlertReceiver.Format.TEAMS;
    if (answer.isOk() && !isCard && ReceiverUrls.isTeamsWorkflow(receiver.url())) {
      String why = ", but Teams shows only cards: set format to teams";
      return new TestResult(receiver.name(), format, false, answer.text() + why);
    }
    String hint = isCard && answer.isOk() ? "; check that the card appears in the channel" : "";
    return new TestResult(receiver.name(), format, answer.isOk(), answer.text() + hint);
  }
}
