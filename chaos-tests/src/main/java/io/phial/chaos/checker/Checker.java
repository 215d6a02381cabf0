package io.phial.chaos.checker;

import static io.phial.chaos.checker.History.seconds;

import io.phial.chaos.checker.ClientLink.Outcome;
import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Event;
import io.phial.chaos.checker.History.Outage;
import io.phial.chaos.checker.History.Snapshot;
import io.phial.chaos.checker.Result.Detection;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import io.phial.chaos.checker.Story.Action;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Compares what the nodes said about each client with what that client really did. */
public final class Checker {
  /** How long a client's return may go unreported. */
  public static final long BOUND_MILLIS = 20_000;

  /** A plain beat is acknowledged before its owner has it, so a verdict may still cross it. */
  private static final long CROSSING_MILLIS = 5_000;

  /** A durable report this close to a fault may be lost, unless it was acknowledged. */
  static final long NEAR_MILLIS = 3_000;

  /** How long a client may take to connect again. */
  private static final long RECONNECT_MILLIS = 3_000;

  /** The news of an expectation reaches the owner within this time. */
  private static final long SPREAD_MILLIS = 3_000;

  /** A verdict that changed this shortly before the snapshots may differ between them. */
  private static final long FRESH_MILLIS = 2_000;

  private static final String ALIVE = "ALIVE";
  private static final String SUSPECT = "SUSPECT";
  private static final String DEAD = "DEAD";
  private static final String LEFT = "LEFT";
  private static final String UNLISTED = "not listed";
  private static final long NEVER = Long.MAX_VALUE;

  private final History history;
  private final String id;
  private final List<Act> acts;
  private final List<Event> events;
  private final long endMillis;
  private final DeadlineBounds deadlines;
  private final AllowedDelays delays;

  private final IdentityHashMap<Act, Long> limits = new IdentityHashMap<>();

  /** The first finding of each rule. */
  private final Map<Rule, String> findings = new EnumMap<>(Rule.class);

  private final List<Detection> detections = new ArrayList<>();

  private Checker(History history, AllowedDelays delays, String id, long endMillis) {
    this.history = history;
    this.id = id;
    this.acts = history.acts(id);
    this.events = history.events(id).stream().filter(e -> e.atMillis() <= endMillis).toList();
    this.endMillis = endMillis;
    this.deadlines = new DeadlineBounds(acts, history.beats(id));
    this.delays = delays;
  }

  /** Checks a finished run, which ends with its first snapshot. */
  public static Result check(History history) {
    return check(history, null);
  }

  /** Also checks the numbers of nodes that still run. That blocks while they answer. */
  public static Result check(History history, @Nullable ReportedAvailability numbers) {
    List<Finding> findings = new ArrayList<>();

    List<Detection> detections = new ArrayList<>();
    List<String> gaps = new ArrayList<>(history.gaps());
    findings.addAll(history.clusterFailures());
    List<Snapshot> snapshots = history.snapshots();
    if (snapshots.isEmpty()) {
      gaps.add("no node answered at the end");
    }
    long endMillis =
        snapshots.stream().mapToLong(Snapshot::atMillis).min().orElse(history.overMillis());
    List<Map<String, Event>> lastEvents = snapshots.stream().map(Checker::lastEvents).toList();
    Map<String, List<Checker>> members = new HashMap<>();
    List<String> groups = new ArrayList<>();
    Map<String, ExpectedAlerts> expectedAlerts = new LinkedHashMap<>();
    AllowedDelays delays = new AllowedDelays(history);
    for (String id : history.ids()) {
      if (history.acts(id).get(0).action() == Action.GROUP) {
        groups.add(id);
        continue;
      }
      Checker client = new Checker(history, delays, id, endMillis);
      members.computeIfAbsent(Story.groupOf(id), group -> new ArrayList<>()).add(client);
      expectedAlerts.put(id, new ExpectedAlerts(history, id, client, endMillis));
      client.checkEvents();
      for (int i = 0; i < snapshots.size(); i++) {
        client.checkSnapshot(snapshots.get(i), lastEvents.get(i).get(id));
      }
      client.findings.forEach((rule, text) -> findings.add(new Finding(rule, id, text)));

      detections.addAll(client.detections);
    }
    for (String group : groups) {
      GroupRules.check(history, group, members.getOrDefault(group, List.of()))
          .ifPresent(findings::add);
    }
    findings.addAll(AlertRules.check(history, expectedAlerts, endMillis));
    findings.addAll(DurabilityRules.check(history));
    findings.addAll(PartialAnswerRules.check(history));
    findings.addAll(SiteRules.check(history, delays, endMillis));
    try {
      if (numbers != null && !snapshots.isEmpty()) {
        findings.addAll(new AvailabilityRules(history, delays, numbers, endMillis).check());
      }
    } catch (IOException e) {
      gaps.add("cannot read the numbers: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      gaps.add("interrupted while reading the numbers");
    }
    long lastMillis = history.overMillis() - BOUND_MILLIS;
    if (!groups.isEmpty()
        && history.counts().stream().allMatch(c -> c.askedMillis() < lastMillis)) {
      gaps.add("no node counted the groups at the end");
    }
    if (history.ids().isEmpty() && history.operatedIds().isEmpty() && history.sites().isEmpty()) {
      gaps.add("the run had no clients");
    }
    return new Result(history, findings, detections, gaps);
  }

  private static Map<String, Event> lastEvents(Snapshot snapshot) {
    Map<String, Event> last = new HashMap<>();
    snapshot.log().forEach(event -> last.put(event.id(), event));
    return last;
  }

  private void checkEvents() {
    for (Event event : events) {
      // A correction may say again that a job is DEAD, while a run goes on that has no result yet.
      Event before = lastBefore(event.atMillis());
      boolean isRepeat =
          isJob()
              && event.reason().endsWith(ExpectedAlerts.CORRECTION)
              && before != null
              && before.is(event.verdict());
      if ((event.is(DEAD) || event.is(LEFT))
          && !isRepeat
          && !isTrue(event.verdict(), event.atMillis())) {
        faultThatHid(event)
            .ifPresentOrElse(it -> checkTakenBack(event, it), () -> checkFalseVerdict(event));
      }
    }
    for (int i = 0; i < acts.size(); i++) {
      Act act = acts.get(i);
      long untilMillis = i + 1 < acts.size() ? acts.get(i + 1).beginMillis() : endMillis;
      if (act.action().isBeating()) {
        checkReturn(act, untilMillis);
        continue;
      }
      if (act.action().isDurable()) {
        checkDurableReport(act, untilMillis);
      }
      if (act.action() == Action.CRASH && acts.get(i - 1).isAcknowledged()) {
        checkClosedConnection(act, untilMillis);
      }
      if (isKnownAfter(i)) {
        checkDeath(act, untilMillis);
      }
    }
  }

  /** True if the client must count for its group throughout a period. */
  boolean isSurelyLive(long fromMillis, long untilMillis) {
    Event last = lastBefore(fromMillis);
    // The other rules judge a verdict that is wrong or stays too long.
    Predicate<Event> isOver = e -> e.is(DEAD) || e.is(LEFT);
    return last != null
        && !isOver.test(last)
        && !isJob()
        && !isCutOff(fromMillis - BOUND_MILLIS, untilMillis)
        // Nobody misses nodes that had left in order and have started behind a partition.
        && (partitions(fromMillis, untilMillis).findAny().isEmpty()
            || history.outages(fromMillis, untilMillis).stream().noneMatch(this::leavesOneNode))
        && between(fromMillis, untilMillis + CROSSING_MILLIS, isOver).isEmpty()
        && !isTrue(DEAD, untilMillis)
        && !isTrue(LEFT, untilMillis)
        && !AllowedLosses.isLostInCrash(history, last)
        && AllowedLosses.hidesOnlyCopy(
                history,
                last.atMillis(),
                untilMillis,
                kind -> kind.isRestart() || kind == NodeFault.Kind.FREEZE)
            .isEmpty();
  }

  private boolean leavesOneNode(Outage outage) {
    return outage.is(NodeFault.Kind.SHRINK)
        || (outage.fault().kind().isStop() && history.snapshots().size() == 2);
  }

  /** True if the client must not count for its group at any time in a period. */
  boolean isSurelyGone(long fromMillis, long untilMillis) {
    List<Act> begun =
        acts.stream()
            .filter(act -> act.beginMillis() <= untilMillis)
            .dropWhile(act -> act.action() == Action.EXPECT || act.action() == Action.FORGET)
            .toList();
    if (begun.isEmpty() || isJob()) {
      return true;
    }
    Act act = begun.get(begun.size() - 1);
    boolean isSaid =
        mustHold(act)
            && (act.action().isLeaving() || act.action() == Action.FAILURE)
            && !isCutOff(act.beginMillis(), act.endMillis());
    Event last = lastBefore(fromMillis);
    if (!isSaid
        && last != null
        && (last.is(DEAD) || last.is(LEFT))
        && AllowedLosses.isLostInCrash(history, last)) {
      return false;
    }
    return !act.action().isBeating() && (isSaid ? act.endMillis() : limitMillis(act)) < fromMillis;
  }

  /** Returns the client's latest own deadline for the silence that begins with an act. */
  long deadlineMillis(Act act) {
    return Math.max(
        deadlines.latestMillis(act), lastTaken(act).map(deadlines::latestMillis).orElse(0L));
  }

  /** Returns by when the silence that begins with an act must be reported. */
  private long limitMillis(Act act) {
    Long limit = limits.get(act);
    if (limit == null) {
      limit = Math.max(computeLimitMillis(act), lastTaken(act).map(this::limitMillis).orElse(0L));
      limits.put(act, limit);
    }
    return limit;
  }

  /**
   * Returns the durable report that still holds for the nodes, because they have taken none of the
   * client's acts from then up to this one.
   */
  private Optional<Act> lastTaken(Act act) {
    for (int i = acts.indexOf(act); i >= 0; i--) {
      Act earlier = acts.get(i);
      // A silence that was announced without an answer may still take effect.
      boolean mayHold = earlier.action() == Action.QUIET && !earlier.equals(act);
      if (mayHold || (earlier.isAcknowledged() && !wasTurnedAway(i) && !isLostReturn(i, act))) {
        return Optional.of(earlier)
            .filter(it -> it.action() == Action.QUIET || it.action() == Action.EXPECT)
            .filter(it -> !it.equals(act));
      }
    }
    return Optional.empty();
  }

  /** True if a crash may have lost the plain beats with which a service ended its silence early. */
  private boolean isLostReturn(int index, Act end) {
    Act start = acts.get(index);
    return lastSilenceBefore(index) == Action.QUIET
        && start.action().isBeating()
        && !start.equals(end)
        && !mustHold(end)
        && AllowedLosses.isLostInCrash(history, id, start, end, endMillis);
  }

  /** Returns how the client last stopped beating before an act, or null. */
  private @Nullable Action lastSilenceBefore(int index) {
    return acts.subList(0, index).stream()
        .map(Act::action)
        .filter(it -> !it.isBeating())
        .reduce((a, b) -> b)
        .orElse(null);
  }

  private long computeLimitMillis(Act act) {
    DeclaredTiming timing = act.step().timing();
    if (act.action() == Action.EXPECT) {
      return limitOfExpectedMillis(act);
    } else if (timing.isCron()) {
      return limitOfCronMillis(act);
    } else if (timing.isJob() || (act.action() == Action.FAILURE && act.isAcknowledged())) {
      long limit = delays.limitMillis(deadlineMillis(act) + underWayMillis(act));
      // Without this act, the wait after the job's last run may begin anew.
      long waitMillis =
          Math.max(
              act.step().silenceMillis(),
              act.isAcknowledged() ? 0 : timing.intervalMillis() + timing.graceMillis());
      return AllowedLosses.restartsByWrongClock(history, act, -1)
          .filter(it -> it.beginMillis() <= limit)
          .mapToLong(it -> delays.limitMillis(it.endMillis() + waitMillis))
          .reduce(limit, Math::max);
    }
    long savedMillis =
        between(act.beginMillis(), NEVER, e -> e.is(SUSPECT)).stream()
            .mapToLong(suspicion -> suspicion.atMillis() + NEAR_MILLIS)
            .findFirst()
            .orElse(NEVER);
    long interval = timing.intervalMillis();
    long fromMillis = act.beginMillis() + act.step().silenceMillis() - interval;
    long limit = delays.limitMillis(fromMillis, savedMillis, deadlineMillis(act), interval);
    limit = Math.max(limit, delays.awaitedMillis(deadlines.settledMillis(act), limit));
    if (!MqttDevices.isDevice(id)) {
      return limit;
    }
    // The absence of the broker may last until a mass failure, or a restart of all nodes.
    long movedMillis = MqttDevices.limitMillis(history, fromMillis, limit);
    limit +=
        delays.massFailureMillis(fromMillis, movedMillis)
            - delays.massFailureMillis(fromMillis, limit);
    limit = MqttDevices.limitMillis(history, fromMillis, limit);
    return Math.max(limit, delays.awaitedMillis(fromMillis, limit));
  }

  /**
   * A node holds on to a report that it could not confirm, and may deliver it until the fault is
   * over.
   */
  private long underWayMillis(Act act) {
    return history.outages(act.endMillis(), act.endMillis()).stream()
        .filter(outage -> !act.isAcknowledged())
        .mapToLong(outage -> outage.endMillis() - act.endMillis())
        .max()
        .orElse(0);
  }

  /** The wait begins again with each new owner. The client may be a device behind the broker. */
  private long limitOfExpectedMillis(Act act) {
    long waitMillis = act.step().silenceMillis() + SPREAD_MILLIS;
    long fromMillis = act.endMillis();
    for (Outage outage : history.outages(0, NEVER)) {
      if (outage.beginMillis() <= limitOfWaitMillis(fromMillis, waitMillis)) {
        boolean isRestart = outage.isRestartOfAll();
        fromMillis =
            Math.max(
                fromMillis, outage.endMillis() + (isRestart ? AllowedDelays.RESTART_MILLIS : 0));
      }
    }
    return limitOfWaitMillis(fromMillis, waitMillis);
  }

  private long limitOfWaitMillis(long fromMillis, long waitMillis) {
    long limit = delays.limitMillis(fromMillis, fromMillis, fromMillis + waitMillis, 0);
    return MqttDevices.limitMillis(history, fromMillis, limit);
  }

  /** A schedule follows the wall clock, so its next time is certain only once that is right. */
  private long limitOfCronMillis(Act act) {
    long waitMillis = deadlineMillis(act) - act.endMillis();
    long limit = delays.limitMillis(deadlineMillis(act) + underWayMillis(act));
    List<Outage> restarts = AllowedLosses.restartsByWrongClock(history, act, -1).toList();
    for (Outage outage : history.outages(act.beginMillis(), NEVER)) {
      if ((outage.fault().kind().isOfClock() || restarts.contains(outage))
          && outage.beginMillis() <= limit) {
        limit = Math.max(limit, delays.limitMillis(outage.endMillis() + waitMillis));
      }
    }
    return limit;
  }

  /** True if a partition kept the client from the majority at some time in a period. */
  boolean isCutOff(long fromMillis, long untilMillis) {
    return Story.isWithMinority(id) && partitions(fromMillis, untilMillis).findAny().isPresent();
  }

  private Stream<Outage> partitions(long fromMillis, long untilMillis) {
    return history.outages(fromMillis, untilMillis).stream()
        .filter(outage -> outage.fault().kind() == NodeFault.Kind.PARTITION);
  }

  private boolean isByMinority(Event event) {
    return partitions(event.atMillis(), event.atMillis()).anyMatch(it -> it.cutsOffJudgeOf(event));
  }

  private boolean isJob() {
    return acts.get(acts.size() - 1).step().timing().isJob();
  }

  /** True if DEAD or LEFT is a right verdict at this time, because of any act so far. */
  boolean isTrue(String verdict, long atMillis) {
    for (int i = 0; i < acts.size(); i++) {
      long fromMillis = verdict.equals(DEAD) ? deadFrom(acts.get(i)) : leftFrom(acts.get(i));
      if (atMillis >= fromMillis && stillHolds(i, fromMillis, atMillis)) {
        return true;
      }
    }
    return false;
  }

  /** True unless the nodes have acknowledged a later act that ends the verdict of this one. */
  private boolean stillHolds(int index, long fromMillis, long atMillis) {
    int first = acts.get(index).action().isBeating() ? index : index + 1;
    for (Act next : acts.subList(first, acts.size())) {
      // A further start does not extend the time that a run has, and does not undo a failure.
      Action action = acts.get(index).action();
      boolean isSameWait =
          next.action() == Action.RUN && (action == Action.RUN || action == Action.FAILURE);
      boolean isOverruled = action == Action.FAILURE && isConcurrentWithFailure(next);
      boolean isRefused = action == Action.GOODBYE && wasRefusedAfterGoodbye(acts.indexOf(next));
      if (next.isAcknowledged() && !isSameWait && !isOverruled && !isRefused) {
        long crossingMillis = next.action().isBeating() ? crossingMillis(acts.get(index), next) : 0;
        return fromMillis <= next.endMillis() && atMillis <= next.endMillis() + crossingMillis;
      }
    }
    return true;
  }

  /** A fault delays a verdict that was due, and may delay the beat that ends it just as much. */
  private long crossingMillis(Act silence, Act back) {
    boolean wasDue =
        silence.action() == Action.GOODBYE
            || (silence.action() == Action.FAILURE && underWayMillis(silence) > 0)
            || (back.endMillis() >= deadlines.earliestMillis(silence)
                && back.endMillis() >= silence.beginMillis() + RECONNECT_MILLIS);
    return CROSSING_MILLIS
        + (wasDue && (history.isLossy() || isNearFault(back)) ? AllowedDelays.LOSS_MILLIS : 0);
  }

  private long deadFrom(Act act) {
    long silenceEndMillis =
        AllowedLosses.restartsByWrongClock(history, act, 1)
            .mapToLong(Outage::beginMillis)
            .map(at -> Math.max(at, act.beginMillis()))
            .reduce(act.beginMillis() + act.step().silenceMillis(), Math::min);
    return switch (act.action()) {
      case GROUP -> NEVER;
      // A beat without an answer may register it, while it goes on to nodes that it cannot reach.
      case START, RESUME ->
          isCutOff(act.beginMillis(), act.beginMillis()) && act.isAcknowledged()
              ? act.beginMillis() + DeadlineBounds.silenceMillisMin(act.step().timing())
              : NEVER;
      // It sends nothing else while it waits for a node that does not answer.
      case ROAM ->
          isNearFault(act) && act.endMillis() > deadlines.earliestMillis(act)
              ? deadlines.earliestMillis(act)
              : NEVER;
      case MOVE ->
          isLostOnTheWay(act)
              ? act.beginMillis() + RECONNECT_MILLIS
              : triesUnreachableNodes(act) ? deadlines.earliestMillis(act) : NEVER;
      case CRASH, HANG -> isCalm(act) ? deadlines.earliestMillis(act) : act.beginMillis();
      case FAILURE -> act.beginMillis();
      case GOODBYE, FORGET -> mustHold(act) ? NEVER : act.beginMillis();
      case QUIET -> mustHold(act) ? silenceEndMillis : act.beginMillis();
      // If this report was lost, the deadline of the job's previous one still applies.
      case JOB -> act.step().timing().isCron() ? cronDeadFrom(act) : silenceEndMillis;
      case RUN, EXPECT -> silenceEndMillis;
    };
  }

  /** True if the client closed its connection, and a fault kept it from opening the next. */
  private boolean isLostOnTheWay(Act move) {
    return move.endMillis() - move.beginMillis() >= RECONNECT_MILLIS
        && acts.get(acts.indexOf(move) - 1).step().protocol().isConnected()
        && isNearFault(move);
  }

  /** True if a client spent its whole deadline on nodes that had left, or were cut off. */
  private boolean triesUnreachableNodes(Act move) {
    return move.endMillis() > deadlines.earliestMillis(move)
        && history.outages(move.beginMillis(), move.beginMillis()).stream()
            .anyMatch(it ->
                it.is(NodeFault.Kind.SHRINK)
                    || (it.is(NodeFault.Kind.PARTITION) && it.healedMillis() > move.beginMillis()));
  }

  /** The next full minute may come at once, all the more if a clock steps. */
  private static long cronDeadFrom(Act act) {
    return act.beginMillis() + act.step().timing().graceMillis();
  }

  private static long leftFrom(Act act) {
    return act.action().isLeaving() ? act.beginMillis() : NEVER;
  }

  /** True for a durable report that was acknowledged, or that was sent with no fault nearby. */
  private boolean mustHold(Act act) {
    return act.action().isDurable()
        && (act.isAcknowledged() || (act.outcome() == Outcome.SENT && !isNearFault(act)));
  }

  /** True if no fault can have lost the beats before an act, or changed its owner after it. */
  private boolean isCalm(Act act) {
    return !history.isLossy()
        && history.outages(act.beginMillis() - BOUND_MILLIS, deadlineMillis(act)).isEmpty();
  }

  private boolean isNearFault(Act act) {
    return !history
        .outages(act.beginMillis() - NEAR_MILLIS, act.endMillis() + NEAR_MILLIS)
        .isEmpty();
  }

  boolean isKnownAfter(int index) {
    return IntStream.rangeClosed(0, index)
            .anyMatch(i -> acts.get(i).isAcknowledged() && !wasTurnedAway(i))
        && !isLostInCrash(index);
  }

  /** True if an act ends a service of whose last start the nodes need not know. */
  private boolean isLostInCrash(int index) {
    Act end = acts.get(index);
    if (isJob() || end.action().isBeating() || mustHold(end)) {
      return false;
    }
    long untilMillis = index + 1 < acts.size() ? acts.get(index + 1).beginMillis() : endMillis;
    for (Act start : acts.subList(0, index)) {
      Event before = lastBefore(start.beginMillis());
      // The verdict about a goodbye can come after the next start has begun.
      boolean hasLeft = !between(start.beginMillis(), start.endMillis(), e -> e.is(LEFT)).isEmpty();
      if (start.action().isBeating()
          && (before == null || before.is(DEAD) || before.is(LEFT) || hasLeft)
          && (AllowedLosses.isLostInCrash(history, id, start, end, untilMillis)
              || IntStream.range(acts.indexOf(start), index)
                  .allMatch(i -> !acts.get(i).isAcknowledged() || wasTurnedAway(i)))) {
        return true;
      }
    }
    return false;
  }

  /**
   * A node that reaches no owner acknowledges a beat on a connection, and then refuses the client.
   * The goodbye of such a client is acknowledged too, because there is nobody to report.
   */
  private boolean wasTurnedAway(int index) {
    Act act = acts.get(index);
    boolean isGoodbye = act.action() == Action.GOODBYE && events.isEmpty();
    long nextMillis = index + 1 < acts.size() ? acts.get(index + 1).beginMillis() : endMillis;
    long untilMillis = isGoodbye ? act.endMillis() : nextMillis;
    return (act.action().isBeating() || isGoodbye)
        && act.step().protocol().isConnected()
        && between(act.beginMillis(), NEVER, e -> true).isEmpty()
        && history.outages(untilMillis - act.step().timing().intervalMillis(), untilMillis).stream()
            .filter(it -> it.beginMillis() <= act.endMillis())
            .anyMatch(it -> it.isRestartOfAll() || wasSentAwayAtLast(nextMillis));
  }

  /** True if a goodbye may be the last report that the nodes have taken, up to this act. */
  private boolean mayEndAsLeft(Act act) {
    return act.action() == Action.GOODBYE
        || (!mustHold(act) && wasRefusedAfterGoodbye(acts.indexOf(act) - 1));
  }

  /** True if the nodes refused each beat of a start, so the goodbye before it is all they know. */
  private boolean wasRefusedAfterGoodbye(int index) {
    if (index < 1
        || acts.get(index).action() != Action.START
        || acts.get(index - 1).action() != Action.GOODBYE) {
      return false;
    }
    long fromMillis = acts.get(index).beginMillis();
    long untilMillis =
        acts.stream()
            .skip(index + 1L)
            .filter(act -> act.action() == Action.START)
            .mapToLong(Act::beginMillis)
            .findFirst()
            .orElse(NEVER);
    List<History.Beat> beats =
        history.beats(id).stream()
            .filter(beat -> beat.sentMillis() >= fromMillis && beat.sentMillis() < untilMillis)
            .toList();
    return !beats.isEmpty()
        && beats.stream().allMatch(it -> AllowedLosses.isRefused(history, id, it.answeredMillis()))
        && between(fromMillis, untilMillis, e -> !e.is(LEFT)).isEmpty();
  }

  /** True if a node has ended the connection of the client's last acknowledged beat. */
  private boolean wasSentAwayAtLast(long untilMillis) {
    long lastMillis =
        history.beats(id).stream()
            .mapToLong(History.Beat::answeredMillis)
            .filter(at -> at <= untilMillis)
            .max()
            .orElse(0);
    return history.sentAwayMillis(id).stream()
        .anyMatch(at -> at >= lastMillis && at <= untilMillis);
  }

  private Act actAt(long atMillis) {
    return acts.stream().filter(a -> a.beginMillis() <= atMillis).reduce(acts.get(0), (a, b) -> b);
  }

  /** Returns the fault that kept the client's reports from the judge of a DEAD. */
  private Optional<Outage> faultThatHid(Event event) {
    Act act = actAt(event.atMillis());
    return partitionThatHid(event)
        .or(() ->
            AllowedLosses.hidesOnlyCopy(history, act.endMillis(), event.atMillis())
                .or(() -> partitionBeforeCopy(act, event))
                .or(() -> unmergedPartition(act, event))
                .or(() -> storeAwayBeforeMerge(act, event))
                .filter(it -> event.is(DEAD) && event.isPartial() && mustHold(act)));
  }

  /** Returns the partition between the judge of an event and the only disk that had a report. */
  private Optional<Outage> partitionBeforeCopy(Act report, Event event) {
    List<Event> effects = between(report.beginMillis(), report.endMillis() + 1, e -> true);
    return AllowedLosses.hidesOnlyCopy(
            history, report.endMillis(), event.atMillis(), NodeFault.Kind.PARTITION::equals)
        .filter(it -> effects.stream().anyMatch(it::cutsOffJudgeOf) && !it.cutsOffJudgeOf(event));
  }

  /** Returns the absence of Hazelcast that began before a lone node had passed a report on. */
  private Optional<Outage> storeAwayBeforeMerge(Act report, Event event) {
    boolean wasConfirmedAlone =
        !between(report.beginMillis(), report.endMillis() + 1, Event::isPartial).isEmpty();
    return history.outages(event.atMillis(), event.atMillis()).stream()
        .filter(it -> it.is(NodeFault.Kind.STORE_AWAY) && wasConfirmedAlone)
        .filter(it ->
            history.outages(report.endMillis(), report.endMillis()).stream()
                .anyMatch(earlier ->
                    earlier.endMillis() >= it.beginMillis() && event.isBy(earlier.fault().node())))
        .findFirst();
  }

  /** Returns the healed partition whose other side took a report before the two had merged. */
  private Optional<Outage> unmergedPartition(Act report, Event event) {
    List<Event> effects = between(report.beginMillis(), report.endMillis() + 1, e -> true);
    return partitions(event.atMillis(), event.atMillis())
        .filter(it -> it.healedMillis() <= report.beginMillis() && !it.cutsOffJudgeOf(event))
        .filter(it -> effects.stream().anyMatch(it::cutsOffJudgeOf))
        .findFirst();
  }

  /**
   * True if {@link AllowedLosses} allows a DEAD of the live client to stand at some time in a
   * period.
   */
  boolean wasHidden(long fromMillis, long untilMillis) {
    return between(Long.MIN_VALUE, untilMillis, e -> e.is(DEAD)).stream()
        .flatMap(e -> faultThatHid(e).stream())
        .anyMatch(it -> it.endMillis() + BOUND_MILLIS >= fromMillis);
  }

  /**
   * Returns the partition that lay between the client and the judge of a SUSPECT or DEAD. After a
   * single fault, only the majority may give up on a service. The minority waits, and judges only
   * jobs that it cannot hear.
   */
  private Optional<Outage> partitionThatHid(Event event) {
    long atMillis = event.atMillis();
    // Once the nodes are together again, the client's next report may be an interval away.
    long allowedMillis = actAt(atMillis).step().timing().intervalMillis();
    return history.outages(atMillis - allowedMillis, atMillis).stream()
        .filter(it ->
            (event.is(SUSPECT) || event.is(DEAD))
                && liesBetween(it, event)
                && (event.isPartial() || AllowedLosses.hasLeftBefore(history, id, it)))
        .findFirst();
  }

  private boolean liesBetween(Outage outage, Event death) {
    if (outage.is(NodeFault.Kind.CUT)) {
      // Without a third node for a detour, a broken link is a partition.
      return outage.extent() != History.Extent.SINGLE
          && (death.isBy(outage.fault().node()) || death.isBy(outage.fault().peer()))
          && !death.isBy(nodeAt(death.atMillis()));
    }
    // Once the network is whole, any client may reach the minority before the sides have merged.
    boolean hasMovedThere =
        !outage.cutsOffJudgeOf(death)
            && death.atMillis() > outage.healedMillis()
            && outage.fault().hits(nodeAt(death.atMillis()));
    boolean isWithMinority = Story.isWithMinority(id) || hasMovedThere;
    return outage.is(NodeFault.Kind.PARTITION)
        && outage.cutsOffJudgeOf(death) != isWithMinority
        && (isJob() || isWithMinority || outage.extent() != History.Extent.SINGLE);
  }

  /** Returns the node that has last answered the client. */
  private int nodeAt(long atMillis) {
    Act act = actAt(atMillis);
    return history.beats(id).stream()
        .filter(beat -> beat.sentMillis() >= act.beginMillis() && beat.answeredMillis() <= atMillis)
        .map(History.Beat::node)
        .reduce(act.node(), (earlier, later) -> later);
  }

  private void checkTakenBack(Event death, Outage partition) {
    long limitMillis = delays.limitMillis(partition.endMillis() + BOUND_MILLIS);
    Act act = actAt(limitMillis);
    if (limitMillis < endMillis
        && (act.action().isBeating()
            || (mustHold(act) && act.action() == Action.QUIET && deadFrom(act) > limitMillis))
        && act.beginMillis() < partition.endMillis()
        && between(death.atMillis(), limitMillis, e -> e.is(ALIVE)).isEmpty()) {
      find(Rule.ACCURACY, "still DEAD at " + seconds(limitMillis) + ", after: " + partition);
    }
  }

  private void checkFalseVerdict(Event event) {
    long atMillis = event.atMillis();
    Act act = actAt(atMillis);
    Rule rule = mustHold(act) && act.endMillis() <= atMillis ? Rule.CONFIRMATIONS : Rule.ACCURACY;
    find(rule, event.verdict() + " at " + seconds(atMillis) + ", after: " + act);
  }

  /** If two nodes that cannot reach each other each take a run of a job, the failure wins. */
  private boolean isConcurrentWithFailure(Act run) {
    return isJob()
        && history.outages(run.beginMillis(), run.endMillis()).stream()
            .filter(it -> it.is(NodeFault.Kind.PARTITION) || it.extent() != History.Extent.SINGLE)
            .anyMatch(it ->
                acts.stream()
                    .filter(act -> act.action() == Action.FAILURE)
                    .filter(act -> act.beginMillis() < run.beginMillis())
                    .filter(act ->
                        it.is(NodeFault.Kind.PARTITION)
                            || !act.isAcknowledged()
                            || act.node() != run.node()
                            || it.healedMillis() <= run.endMillis())
                    .anyMatch(act -> it.overlaps(act.beginMillis(), act.endMillis())));
  }

  /** Checks that a verdict which was true ends when the client beats again. */
  private void checkReturn(Act act, long untilMillis) {
    long limitMillis = delays.limitMillis(act.endMillis() + BOUND_MILLIS);
    if (untilMillis < limitMillis) {
      return;
    }
    Event last = lastBefore(limitMillis);
    if (!act.isAcknowledged()) {
      find(Rule.RECOVERY, "no node has answered since " + seconds(act.beginMillis()));
    } else if (last != null
        && (last.is(DEAD) || last.is(LEFT))
        && isTrue(last.verdict(), last.atMillis())
        && !AllowedLosses.isLostInCrash(history, last)) {
      find(Rule.ACCURACY, "still " + last.verdict() + " at " + seconds(limitMillis));
    }
  }

  /** Checks what a durable report promises besides the absence of a false verdict. */
  private void checkDurableReport(Act act, long untilMillis) {
    if (act.action() == Action.FORGET && lastBefore(act.beginMillis()) == null) {
      return; // there was nobody to retire yet
    }
    // If the first answer came too late, all later ones say that there is nobody to retire.
    boolean hasRetired =
        act.action() == Action.FORGET
            && !between(act.beginMillis(), act.endMillis() + 1, e -> e.is(LEFT)).isEmpty();
    if (act.outcome() == Outcome.UNANSWERED
        && !hasRetired
        && !isNearFault(act)
        && !history.isLossy()) {
      find(Rule.CONFIRMATIONS, "without any fault: " + act);
    }
    if (!mustHold(act)) {
      return;
    }
    List<Event> since = between(act.beginMillis(), untilMillis, e -> true);
    if (act.action().isLeaving()) {
      if (act.action() == Action.FORGET && since.stream().noneMatch(e -> e.is(LEFT))) {
        find(Rule.CONFIRMATIONS, "not retired: " + act);
      }
      since.stream()
          // A minority cannot confirm a goodbye, so the client connects again to repeat it.
          .dropWhile(e -> !e.is(LEFT) || (e.isPartial() && isByMinority(e)))
          .filter(e -> !e.is(LEFT) && !e.isPartial() && partitionThatHid(e).isEmpty())
          // So does one whose goodbye got no answer, and the next owner may not know it yet.
          .filter(e -> !e.is(ALIVE) || e.atMillis() > act.endMillis() || !isNearFault(act))
          .forEach(e -> find(Rule.CONFIRMATIONS, e.verdict() + " again after: " + act));
    } else if (isJob()) {
      checkResult(act, since);
    } else if (act.action() == Action.FAILURE) {
      // The closed connection alone would also lead to DEAD, but with another reason.
      since.stream()
          .filter(e -> e.is(DEAD) && !e.reason().contains(ClientLink.FAILURE_REASON))
          .filter(e -> !isAboutPreviousRun(e, act) && faultThatHid(e).isEmpty())
          // The repeat that was acknowledged may not have reached this judge yet.
          .filter(e -> !e.isPartial() || e.atMillis() >= act.endMillis())
          .forEach(e -> find(Rule.CONFIRMATIONS, "DEAD without the client's reason after: " + act));
      if (since.stream().noneMatch(e -> e.is(DEAD)) && !isNearFault(act) && !history.isLossy()) {
        find(Rule.CONFIRMATIONS, "not DEAD before its restart, after: " + act);
      }
    }
  }

  /** Checks that a job has the verdict of its run's result once that is acknowledged. */
  private void checkResult(Act act, List<Event> since) {
    Event before = lastBefore(act.beginMillis());
    boolean hasShown =
        switch (act.action()) {
          case FAILURE ->
              since.stream()
                  .anyMatch(e -> e.is(DEAD) && e.reason().contains(ClientLink.FAILURE_REASON));
          case JOB ->
              before == null
                  || !before.is(DEAD)
                  || before.isPartial()
                  || partitionThatHid(before).isPresent()
                  // The disk that has the DEAD may not be back yet.
                  || history.outages(act.endMillis(), act.endMillis()).stream()
                      .anyMatch(it -> it.is(NodeFault.Kind.ONE_BY_ONE))
                  || AllowedLosses.hidesOnlyCopy(history, before.atMillis(), act.endMillis())
                      .isPresent()
                  || hangsWithOnlyCopy(before, act)
                  || AllowedLosses.isLostInCrash(history, before)
                  || isConcurrentWithFailure(act)
                  || since.stream().anyMatch(e -> e.is(ALIVE));
          default -> true;
        };
    if (!hasShown) {
      find(Rule.CONFIRMATIONS, "no event for the result: " + act);
    }
  }

  /** True if only its judge may have had a verdict, and that node hung when a report came. */
  private boolean hangsWithOnlyCopy(Event verdict, Act report) {
    return AllowedLosses.hidesOnlyCopy(
            history,
            verdict.atMillis(),
            report.endMillis(),
            kind -> kind == NodeFault.Kind.FREEZE || kind == NodeFault.Kind.PAUSES)
        .filter(it -> verdict.isBy(it.fault().node()) && it.healedMillis() > report.beginMillis())
        .isPresent();
  }

  /** Checks that the crash of a connected client shows at once, so that a crash loop does too. */
  private void checkClosedConnection(Act act, long untilMillis) {
    Protocol protocol = act.step().protocol();
    boolean isCalm = history.outages(act.beginMillis() - BOUND_MILLIS, untilMillis).isEmpty();
    if (protocol.isConnected()
        && !act.step().timing().hasTimeout()
        && isCalm
        && !history.isLossy()
        && untilMillis - act.beginMillis() > Story.INTERVAL_MILLIS
        && between(act.beginMillis(), untilMillis + CROSSING_MILLIS, e -> !e.is(ALIVE)).isEmpty()) {
      find(Rule.COMPLETENESS, "not even SUSPECT before its restart: " + act);
    }
  }

  /** Checks that a client which fell silent is reported in time, and once. */
  private void checkDeath(Act act, long untilMillis) {
    if (act.action() == Action.FORGET) {
      return;
    }
    boolean isGoodbye = act.action() == Action.GOODBYE;
    boolean mayBeLeft = mayEndAsLeft(act);
    Predicate<Event> isReport = e -> e.is(DEAD) || (mayBeLeft && e.is(LEFT));
    List<Event> reports = between(act.beginMillis(), untilMillis, isReport);
    if (reports.isEmpty()) {
      boolean isStillReported =
          between(
                  Long.MIN_VALUE,
                  untilMillis,
                  e -> isReport.test(e) || !AllowedLosses.isLostInCrash(history, e))
              .stream()
              .reduce((a, b) -> b)
              .filter(isReport)
              .isPresent();
      if (untilMillis > limitMillis(act) && !isStillReported) {
        Rule rule = isGoodbye && mustHold(act) ? Rule.CONFIRMATIONS : Rule.COMPLETENESS;
        boolean isOnlyLate =
            !isGoodbye && !between(untilMillis, untilMillis + CROSSING_MILLIS, isReport).isEmpty();
        find(
            isOnlyLate ? Rule.DETECTION_TIME : rule,
            "not reported by " + seconds(untilMillis) + ": " + act);
      }
      return;
    }
    long seenMillis = reports.stream().mapToLong(Event::seenMillis).min().orElseThrow();
    long tookMillis = seenMillis - act.dueMillis();
    if (seenMillis > limitMillis(act)) {
      String late = seconds(tookMillis) + ", not " + seconds(limitMillis(act) - act.dueMillis());
      find(Rule.DETECTION_TIME, "reported after " + late + ": " + act);
    }
    List<Outage> faults = history.outages(act.beginMillis(), seenMillis);
    if ((act.action() == Action.CRASH || act.action() == Action.HANG) && wasSteadyBefore(act)) {
      detections.add(new Detection(tookMillis, !faults.isEmpty()));
    }
    List<Event> deaths =
        reports.stream().filter(e -> e.is(DEAD) && e.atMillis() >= deadFrom(act)).toList();
    // A job's previous deadline may pass while its failure is under way.
    boolean isFailedRun = isJob() && act.action() == Action.FAILURE;
    long ofThisRun =
        deaths.stream()
            .filter(e -> !isFailedRun || e.reason().contains(ClientLink.FAILURE_REASON))
            .filter(e -> !isAboutPreviousRun(e, act))
            .count();
    if (ofThisRun > 1 + failuresUnderWay(act) && !mayBeToldTwice(deaths)) {
      find(Rule.COMPLETENESS, "reported " + deaths.size() + " times: " + act);
    }
  }

  /** True for a client with the usual timing that has never paused. */
  private boolean wasSteadyBefore(Act act) {
    return act.step().timing().equals(DeclaredTiming.USUAL)
        && acts.stream().takeWhile(a -> !a.equals(act)).noneMatch(a -> a.action() == Action.HANG);
  }

  /** True if a death crossed the start of the short run that this act ends. */
  private boolean isAboutPreviousRun(Event death, Act act) {
    int index = acts.indexOf(act);
    if (index < 2 || acts.get(index - 1).action() != Action.START) {
      return false;
    }
    Act start = acts.get(index - 1);
    long atMillis = death.atMillis();
    long crossedMillis = start.endMillis() + CROSSING_MILLIS;
    return between(acts.get(index - 2).beginMillis(), atMillis, e -> e.is(DEAD)).isEmpty()
        && between(start.beginMillis(), atMillis, e -> e.is(ALIVE)).isEmpty()
        && !between(atMillis, crossedMillis, e -> e.is(ALIVE)).isEmpty();
  }

  /** Counts the earlier runs whose own failure had not been reported when this act began. */
  private long failuresUnderWay(Act act) {
    return acts.stream()
        .filter(
            other -> other.action() == Action.FAILURE && other.beginMillis() < act.beginMillis())
        .filter(other -> between(other.beginMillis(), act.beginMillis(), e -> e.is(DEAD)).isEmpty())
        .count();
  }

  /**
   * That is an allowed loss, but each repetition needs a fault as its reason. One fault may cause
   * both a correction of the history and a repetition.
   */
  private boolean mayBeToldTwice(List<Event> deaths) {
    Predicate<Event> isCorrection = it -> it.reason().contains(ExpectedAlerts.CORRECTION);
    for (int i = 1; i < deaths.size(); i++) {
      Event death = deaths.get(i);
      boolean sharesFault =
          i > 1 && isCorrection.test(deaths.get(i - 1)) && !isCorrection.test(death);
      Event before = deaths.get(sharesFault ? i - 2 : i - 1);
      if (history.outages(before.atMillis() - NEAR_MILLIS, death.atMillis()).stream()
          .noneMatch(it -> it.disruptsNodes() || it.is(NodeFault.Kind.CLOCK))) {
        return false;
      }
    }
    return true;
  }

  private void checkSnapshot(Snapshot snapshot, @Nullable Event last) {
    if (history.events(id).stream().anyMatch(e -> e.atMillis() > endMillis - FRESH_MILLIS)) {
      return;
    }
    String listed = snapshot.verdicts().getOrDefault(id, UNLISTED);
    String text = "at the end " + listed + " on " + Backend.name(snapshot.node());
    Act act = acts.get(acts.size() - 1);
    if (listed.equals("UNKNOWN") && !act.action().isBeating() && limitMillis(act) >= endMillis) {
      return; // a takeover makes it UNKNOWN without an event, and it has not beaten since
    }
    if (!listed.equals(last == null ? UNLISTED : last.verdict())) {
      String logged = last == null ? "no event" : last.verdict() + " as the last event";
      find(Rule.AGREEMENT, text + ", whose log has " + logged);
    }
    Set<String> expected = isKnownAfter(acts.size() - 1) ? finalVerdicts(act) : Set.of();
    if (!expected.isEmpty() && !expected.contains(listed)) {
      Rule otherwise = expected.contains(DEAD) ? Rule.COMPLETENESS : Rule.ACCURACY;
      boolean isBroken =
          mustHold(act) && (act.action() == Action.FAILURE || !expected.contains(DEAD));
      find(isBroken ? Rule.CONFIRMATIONS : otherwise, text + ", after: " + act);
    }
  }

  /** Returns the right verdicts at the end of the run, or none if the truth does not decide. */
  private Set<String> finalVerdicts(Act last) {
    if (last.action().isBeating()) {
      return Set.of(ALIVE);
    }
    if (last.action().isLeaving() && mustHold(last)) {
      return Set.of(LEFT);
    }
    if (last.action() == Action.FORGET) {
      return Set.of();
    }
    if (limitMillis(last) < endMillis) {
      return mayEndAsLeft(last) ? Set.of(LEFT, DEAD) : Set.of(DEAD);
    }
    if (last.action() == Action.RUN
        || last.step().timing().isCron()
        || isConcurrentWithFailure(last)) {
      return Set.of();
    }
    // A job is SUSPECT well before its deadline.
    boolean isExcused = last.beginMillis() + last.step().silenceMillis() / 2 > endMillis;
    return mustHold(last) && isExcused && deadFrom(last) > endMillis ? Set.of(ALIVE) : Set.of();
  }

  private List<Event> between(long fromMillis, long untilMillis, Predicate<Event> wanted) {
    return events.stream()
        .filter(e -> e.atMillis() >= fromMillis && e.atMillis() < untilMillis)
        .filter(wanted)
        .toList();
  }

  private @Nullable Event lastBefore(long atMillis) {
    return events.stream().filter(e -> e.atMillis() < atMillis).reduce((a, b) -> b).orElse(null);
  }

  private void find(Rule rule, String text) {
    findings.putIfAbsent(rule, text);
  }
}
