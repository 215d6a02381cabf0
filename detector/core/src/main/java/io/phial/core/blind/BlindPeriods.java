package io.phial.core.blind;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.MINUTE;
import static io.phial.common.Nanos.SECOND;

import io.phial.common.Nanos;
import io.phial.core.blind.BlindPeriod.Scope;
import io.phial.protocol.ProtocolTimes;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The times in which one shard may not have heard its clients, and the inputs that begin them.
 * Nothing else delays a verdict. {@code Deadlines} reads this list, and so do the alerts through
 * {@code Shard.blindness}, so no delay goes unreported. Use it only on the shard's thread.
 */
public final class BlindPeriods {
  /** A shorter lag of reports is normal. */
  public static final long LATE_NANOS = 500 * MILLI;

  /**
   * Clients give up on a node that keeps them waiting this long. So reports that are older than
   * this matter only for the clients that have not been heard since.
   */
  public static final long WAIT_NANOS_MAX = 15 * SECOND;

  /** An alert is promised within this time of a deadline, even if the verdict must wait. */
  public static final long ALERT_PROMISE_NANOS = MINUTE;

  /**
   * Blind time becomes a {@link ProlongedBlindness} after this long. The rest of the promised time
   * is for the alert to reach its receiver.
   */
  public static final long ALERT_AFTER_NANOS = ALERT_PROMISE_NANOS - 15 * SECOND;

  /** The length of the period that begins when most services fall silent together. */
  public static final long MASS_FAILURE_NANOS = 15 * SECOND;

  private static final int MASS_FAILURE_SERVICES_MIN = 20;

  /** Only clients with a shorter interval give up on a node that stands still for less. */
  private static final long GIVE_UP_NANOS_MIN = SECOND;

  /** Clients do not know the reconnect grace, so a short one does not bring them back sooner. */
  private static final long BACK_OFF_NANOS_MIN = 12 * SECOND;

  /** The time that a beat needs to follow its slot to the next owner. */
  private static final long MOVE_NANOS = SECOND;

  /** DNS and a JVM may each keep the old addresses of a restarted cluster for 30 s. */
  private static final long RESTART_NANOS = 60 * SECOND;

  /** Time for a returning node to join the view store, load its slots and forward beats. */
  private static final long REJOIN_NANOS = 15 * SECOND;

  /** Dropping the oldest periods of a cause makes a verdict come earlier, never later. */
  private static final int PERIODS_PER_CAUSE_MAX = 128;

  private static final int WERE_LATE_MAX = 16;

  private final long reconnectNanos;

  /** By their ends, so that a question about a recent time looks at few of them. */
  private final List<BlindPeriod> periods = new ArrayList<>();

  private final Map<Scope, BlindPeriod> lastOfScope = new EnumMap<>(Scope.class);

  /** The last time in which registrations were refused. It hides too little to count elsewhere. */
  private @Nullable BlindPeriod refusing;

  /** The periods of late reports. They follow the lag, and are removed when the reports arrive. */
  private final List<BlindPeriod> late = new ArrayList<>();

  /** The last long ones of those. They delay no verdict, but make the time of a report unsure. */
  private final List<BlindPeriod> wereLate = new ArrayList<>();

  private final Map<BlindCause, List<ProlongedBlindness.Overdue>> waitsPostponed =
      new EnumMap<>(BlindCause.class);

  private SilentServiceCounts services = SilentServiceCounts.ofOneThread();
  private long lastEndNanos;
  private long lagNanos;
  private long lateUntilNanos;

  /** When reports were last on time. A node that wakes can bring a lag that is older. */
  private long punctualNanos;

  private long replacedNanos;
  private long nodeAwayNanos;
  private long minorityNanos;
  private long rejoinedNanos;
  private long nodeLeftNanos;
  private long outdatedSinceNanos;
  private long tickNanos;
  private long stalledCloseNanos;
  private boolean isMassFailure;
  private boolean isImpaired;
  private boolean isInMinority;
  private Set<String> nodesAway = Set.of();
  private boolean isLoading;
  private boolean areRecordsOutdated;
  private boolean isCatchingUp;
  private boolean isRefilling;
  private long firstViewNanos;
  private boolean isBrokerAway;

  /** Takes the time that one client needs to reconnect. */
  public BlindPeriods(long reconnectNanos, long nowNanos) {
    this.reconnectNanos = reconnectNanos;
    this.tickNanos = nowNanos;
    this.lastEndNanos = nowNanos - Long.MAX_VALUE / 4;
    this.lateUntilNanos = lastEndNanos;
    this.nodeAwayNanos = lastEndNanos;
    this.minorityNanos = lastEndNanos;
    this.rejoinedNanos = lastEndNanos;
    this.stalledCloseNanos = lastEndNanos;
    this.punctualNanos = lastEndNanos;
    this.replacedNanos = lastEndNanos;
  }

  /** Uses the counts of all shards of the node. Call it before the first client is registered. */
  public void shareCounts(SilentServiceCounts counts) {
    services = counts;
  }

  public SilentServiceCounts services() {
    return services;
  }

  /**
   * Returns the time that a client still gets to find another node, before its silence counts
   * again.
   *
   * @param usedNanos for how long it has been looking already
   */
  public long failoverNanos(long usedNanos) {
    return Math.max(MOVE_NANOS, reconnectNanos - Math.max(0, usedNanos));
  }

  /** As {@link #failoverNanos(long)}, for a node that has failed where its reports end. */
  public long failoverNanos() {
    return failoverNanos(lagNanos);
  }

  /** Returns the time that clients need to come back when many were turned away together. */
  private long backOffNanos() {
    return Math.max(BACK_OFF_NANOS_MIN, 4 * reconnectNanos);
  }

  /** The shard did not run from the first instant, and cannot be trusted until the second. */
  public void onStall(long fromNanos, long untilNanos, long nowNanos) {
    extend(BlindCause.STALL, Scope.ALL, fromNanos, nowNanos, untilNanos - nowNanos);
  }

  /** Other nodes have taken this one's clients, so its stall until now needs no alert. */
  public void onReplaced(long nowNanos) {
    replacedNanos = nowNanos;
  }

  /** A connection has closed, and the node that held it had stood still for this long. */
  public void onClose(long stalledNanos, long intervalNanos, long nowNanos) {
    long giveUpNanos = Math.min(GIVE_UP_NANOS_MIN, ProtocolTimes.failoverNanos(intervalNanos));
    stalledCloseNanos =
        stalledNanos >= Math.max(ProtocolTimes.FAILOVER_NANOS_MIN, giveUpNanos)
            ? nowNanos
            : stalledCloseNanos;
  }

  /** Returns whether the close at this instant may come from a client that gave up on its node. */
  public boolean mayHaveCausedClose(long atNanos) {
    // After a stall, the verdicts of several closes are held back and then published together.
    return atNanos - stalledCloseNanos <= 0;
  }

  /** Says for how long reports may be missing, from other nodes or from this one. */
  public void onLag(long nanos, long nowNanos) {
    lagNanos = nanos;
    if (nanos <= LATE_NANOS) {
      punctualNanos = nowNanos;
      late.stream().filter(period -> period.scope() == Scope.ALL).forEach(this::rememberLate);
    }
    late.removeIf(period -> period.scope() != Scope.BEHIND_BROKER);
    if (nanos > LATE_NANOS) {
      lateUntilNanos = nowNanos;
      late.add(lateSince(Scope.ALL, nowNanos - Math.min(nanos, WAIT_NANOS_MAX), nowNanos));
    }
    if (nanos > WAIT_NANOS_MAX) {
      // The last beats that did come are a little younger than the lag.
      late.add(lateSince(Scope.SILENT_SINCE_START, nowNanos - nanos + LATE_NANOS, nowNanos));
    }
  }

  private void rememberLate(BlindPeriod period) {
    if (period.untilNanos() - period.fromNanos() >= GIVE_UP_NANOS_MIN) {
      wereLate.add(period);
      wereLate.subList(0, Math.max(0, wereLate.size() - WERE_LATE_MAX)).clear();
    }
  }

  private static BlindPeriod lateSince(Scope scope, long fromNanos, long nowNanos) {
    return new BlindPeriod(BlindCause.LATE_REPORTS, scope, fromNanos, nowNanos, nowNanos);
  }

  /** New connections have been queuing for this long. Repeat it several times a second. */
  public void onAdmissionBehind(long waitedNanos, long nowNanos) {
    goOn(
        BlindCause.ADMISSION, Scope.RECONNECTING, nowNanos - waitedNanos, nowNanos, backOffNanos());
  }

  /**
   * A node has dropped or refused some input from an instant until now.
   *
   * @param waitNanos for how long the refused clients will still stay away
   */
  public void onShed(Scope scope, long fromNanos, long waitNanos, long nowNanos) {
    if (scope == Scope.WITHOUT_FIRST_BEAT) {
      refusing = refusal(refusing, fromNanos, waitNanos, nowNanos);
    } else if (waitNanos > 0) {
      extend(BlindCause.ADMISSION, scope, fromNanos, nowNanos, waitNanos + backOffNanos());
    } else {
      extend(BlindCause.DROPPED, scope, fromNanos, nowNanos, LATE_NANOS);
    }
  }

  /** Returns the period of a refusal, which continues the one before unless that is over. */
  public BlindPeriod refusal(
      @Nullable BlindPeriod before, long fromNanos, long waitNanos, long nowNanos) {
    long untilNanos = nowNanos + waitNanos + backOffNanos();
    return before == null || !before.endsAfter(fromNanos)
        ? new BlindPeriod(
            BlindCause.ADMISSION, Scope.WITHOUT_FIRST_BEAT, fromNanos, nowNanos, untilNanos)
        : new BlindPeriod(
            BlindCause.ADMISSION,
            Scope.WITHOUT_FIRST_BEAT,
            before.fromNanos(),
            nowNanos,
            Nanos.later(before.untilNanos(), untilNanos));
  }

  /** Returns the last time in which some node refused registrations, or null. */
  public @Nullable BlindPeriod refusing() {
    return refusing;
  }

  /** A node that forwarded reports has gone, with those that were still missing. */
  public void onNodeLost(long nowNanos) {
    long fromNanos = nowNanos - Math.min(lagNanos, WAIT_NANOS_MAX);
    add(
        new BlindPeriod(
            BlindCause.NODE_LOST,
            Scope.SILENT_SINCE_CAUSE,
            fromNanos,
            nowNanos,
            nowNanos + failoverNanos()));
    for (BlindPeriod missing : late) {
      if (missing.scope() == Scope.SILENT_SINCE_START) {
        add(missing);
      }
    }
  }

  /** The whole cluster restarted this long ago. */
  public void onClusterRestart(long agoNanos, long nowNanos) {
    long fromNanos = nowNanos - Math.max(0, agoNanos);
    if (agoNanos < RESTART_NANOS) {
      add(
          new BlindPeriod(
              BlindCause.RESTART,
              Scope.RETURNING,
              fromNanos,
              fromNanos,
              fromNanos + RESTART_NANOS));
    }
  }

  /** Sets whether gossip distrusts this node. */
  public void impaired(boolean value, long nowNanos) {
    continueStates(nowNanos);
    isImpaired = value;
  }

  /** Sets whether this node reaches only half of the nodes, or fewer. */
  public void minority(boolean value, long nowNanos) {
    continueStates(nowNanos);
    isInMinority = value;
  }

  /** Sets the nodes that do not answer. Clients may be with them, or be waiting for them. */
  public void nodesAway(Set<String> away) {
    nodeLeftNanos = nodesAway.containsAll(away) ? nodeLeftNanos : tickNanos;
    nodesAway = away;
  }

  public Set<String> nodesAway() {
    return nodesAway;
  }

  public boolean isNodeAway() {
    return !nodesAway.isEmpty();
  }

  /** Returns whether a node is away, and went away after this instant. */
  public boolean hasNodeGoneAfter(long nanos) {
    return isNodeAway() && nodeLeftNanos - nanos >= 0;
  }

  /** A node that starts behind a partition lists no other node, but knows that it lacks some. */
  public boolean wasNodeAwayAfter(long nanos) {
    return isNodeAway() || nodeAwayNanos - nanos > 0 || wasInMinorityAfter(nanos);
  }

  public boolean wasInMinorityAfter(long nanos) {
    return isInMinority || minorityNanos - nanos > 0;
  }

  /**
   * Returns whether a report that was applied at this instant may have waited for a takeover from a
   * node that is still away. Its sender may have given up meanwhile, and moved to that node.
   */
  public boolean mayHaveWaitedForTakeover(long nanos) {
    return isNodeAway() && causesAfter(nanos - MOVE_NANOS).containsKey(BlindCause.TAKEOVER);
  }

  /** Sets whether some records have not been read yet, and whether those read may be outdated. */
  public void loading(boolean value, boolean mayBeOutdated, long nowNanos) {
    continueStates(nowNanos);
    isLoading = value;
    outdatedSinceNanos = areRecordsOutdated ? outdatedSinceNanos : nowNanos;
    areRecordsOutdated = mayBeOutdated;
  }

  /** Returns whether records may be outdated, but not yet for {@link #ALERT_AFTER_NANOS}. */
  public boolean awaitsLaterRecords(long nowNanos) {
    return areRecordsOutdated && nowNanos - outdatedSinceNanos < ALERT_AFTER_NANOS;
  }

  /** This process begins to load clients from a disk that may be old. */
  public void onFirstView(long nowNanos) {
    isRefilling = true;
    firstViewNanos = nowNanos;
  }

  /** That disk now has what the other nodes have. */
  public void onRefilled() {
    isRefilling = false;
  }

  /** Returns whether it may still be old, but not yet for {@link #ALERT_AFTER_NANOS}. */
  public boolean isRefilling(long nowNanos) {
    return isRefilling && nowNanos - firstViewNanos < ALERT_AFTER_NANOS;
  }

  /** Sets whether other nodes may know of runs that this one has missed. */
  public void catchingUp(boolean value, long nowNanos) {
    continueStates(nowNanos);
    isCatchingUp = value;
  }

  /**
   * What other nodes have confirmed in this one's place is still missing. Repeat it each second.
   */
  public void onRejoining(long nowNanos) {
    onRejoining(0, nowNanos);
  }

  /** As {@link #onRejoining(long)}, if that has been so for some time already. */
  public void onRejoining(long agoNanos, long nowNanos) {
    rejoinedNanos = nowNanos + SECOND + LATE_NANOS;
    extend(BlindCause.TAKEOVER, Scope.ALL, nowNanos - agoNanos, nowNanos, rejoinedNanos - nowNanos);
  }

  /**
   * A running node has been unable to pass on its reports since an instant. Repeat it each second.
   */
  public void onReportsStranded(long fromNanos, long nowNanos) {
    extend(BlindCause.TAKEOVER, Scope.TAKEN_OVER, fromNanos, nowNanos, SECOND + LATE_NANOS);
  }

  public boolean isRejoining(long nowNanos) {
    return rejoinedNanos - nowNanos > 0;
  }

  /** Sets whether messages at the MQTT broker go unheard. */
  public void brokerAway(boolean value, long nowNanos) {
    continueStates(nowNanos);
    isBrokerAway = value;
  }

  /**
   * Messages at the MQTT broker may have been missed from this instant until now.
   *
   * @param wasAway whether the devices may have lost their connections too
   */
  public void onBrokerMissed(long fromNanos, boolean wasAway, long nowNanos) {
    long returnNanos = wasAway ? backOffNanos() : reconnectNanos;
    extend(BlindCause.BROKER_AWAY, Scope.BEHIND_BROKER, fromNanos, nowNanos, returnNanos);
  }

  /** Says for how long confirmations of the broker's connection have been missing, or 0. */
  public void onBrokerLag(long nanos, long nowNanos) {
    late.removeIf(period -> period.scope() == Scope.BEHIND_BROKER);
    if (nanos > 0) {
      lateUntilNanos = nowNanos;
      late.add(lateSince(Scope.BEHIND_BROKER, nowNanos - nanos, nowNanos));
    }
  }

  /** The broker or its connection hung from this instant until now, so messages may be late. */
  public void onBrokerHung(long fromNanos, long nowNanos) {
    extend(BlindCause.LATE_REPORTS, Scope.BEHIND_BROKER, fromNanos, nowNanos, LATE_NANOS);
  }

  public boolean isBrokerAway() {
    return isBrokerAway;
  }

  public boolean isInMinority() {
    return isInMinority;
  }

  /** Call before each round of verdicts. */
  public void onTick(long nowNanos) {
    continueStates(nowNanos);
    int silent = services.silent();
    boolean wasMassFailure = isMassFailure;
    isMassFailure = silent >= MASS_FAILURE_SERVICES_MIN && 2L * silent > services.living();
    if (isMassFailure && !wasMassFailure) {
      add(
          new BlindPeriod(
              BlindCause.CROWD, Scope.SERVICES, nowNanos, nowNanos, nowNanos + MASS_FAILURE_NANOS));
    }
  }

  private void continueStates(long nowNanos) {
    if (isImpaired) {
      extend(BlindCause.IMPAIRED, Scope.ALL, tickNanos, nowNanos, 0);
    }
    if (isInMinority) {
      minorityNanos = nowNanos;
      goOn(BlindCause.PARTITION, Scope.SILENT_SINCE_START, tickNanos, nowNanos, REJOIN_NANOS);
    }
    if (isNodeAway()) {
      nodeAwayNanos = nowNanos;
    }
    if (isLoading) {
      extend(BlindCause.TAKEOVER, Scope.UNLISTED, tickNanos, nowNanos, 0);
    }
    if (areRecordsOutdated) {
      extend(BlindCause.TAKEOVER, Scope.RESTORED, tickNanos, nowNanos, 0);
    }
    if (isCatchingUp) {
      extend(BlindCause.CATCHING_UP, Scope.JOBS, tickNanos, nowNanos, MOVE_NANOS);
    }
    if (isBrokerAway) {
      onBrokerMissed(tickNanos, true, nowNanos);
    }
    tickNanos = nowNanos;
  }

  /** Clients back off for about as long as they have been failing, up to the given time. */
  private void goOn(BlindCause cause, Scope scope, long fromNanos, long nowNanos, long nanosMax) {
    long startNanos = takeStart(cause, scope, fromNanos);
    long returnNanos = Math.min(nanosMax, nowNanos - startNanos);
    add(new BlindPeriod(cause, scope, startNanos, nowNanos, nowNanos + returnNanos));
  }

  /** Records that a cause has held from an instant until now, and gives clients time after it. */
  private void extend(
      BlindCause cause, Scope scope, long fromNanos, long nowNanos, long returnNanos) {
    long startNanos = takeStart(cause, scope, fromNanos);
    add(new BlindPeriod(cause, scope, startNanos, nowNanos, nowNanos + returnNanos));
  }

  /** Removes the period that one from this instant continues, and returns their common start. */
  private long takeStart(BlindCause cause, Scope scope, long fromNanos) {
    for (int i = periods.size() - 1; i >= 0; i--) {
      BlindPeriod last = periods.get(i);
      if (last.cause() == cause && last.scope() == scope) {
        // A new partition cuts off other clients than the last one did.
        long endNanos =
            scope == Scope.SILENT_SINCE_START ? last.causeEndNanos() : last.untilNanos();
        if (endNanos - fromNanos < 0) {
          return fromNanos;
        }
        periods.remove(i);
        return Nanos.earlier(last.fromNanos(), fromNanos);
      }
    }
    return fromNanos;
  }

  private void add(BlindPeriod period) {
    int oldest = -1;
    int count = 0;
    for (int i = periods.size() - 1; i >= 0; i--) {
      if (periods.get(i).cause() == period.cause()) {
        oldest = i;
        count++;
      }
    }
    if (count == PERIODS_PER_CAUSE_MAX) {
      periods.remove(oldest);
    }
    periods.add(firstAfter(period.untilNanos()), period);
    if (!isAnyAfter(period.scope(), period.untilNanos())) {
      lastOfScope.put(period.scope(), period);
    }
    lastEndNanos = Nanos.later(lastEndNanos, period.untilNanos());
  }

  /** Returns whether any period ends after an instant, or reports have been late since. */
  public boolean isAnyAfter(long nanos) {
    return lastEndNanos - nanos > 0 || wereReportsLateAfter(nanos);
  }

  /** Returns whether a period with this very scope ends after an instant. */
  public boolean isAnyAfter(Scope scope, long nanos) {
    BlindPeriod last = lastOfScope.get(scope);
    return last != null && last.endsAfter(nanos);
  }

  /** Returns an index for {@link #get}. No period before it ends after this instant. */
  public int firstAfter(long nanos) {
    int index = periods.size();
    while (index > 0 && periods.get(index - 1).endsAfter(nanos)) {
      index--;
    }
    return index;
  }

  /** Returns false if {@link #startBefore(long)} cannot find a blind time. It costs far less. */
  public boolean isAnyNear(long nanos) {
    return isAnyAfter(nanos - 2 * MOVE_NANOS);
  }

  /** Returns whether reports were late after an instant, even if they have come by now. */
  public boolean wereReportsLateAfter(long nanos) {
    return lateUntilNanos - nanos > 0;
  }

  public int size() {
    return periods.size() + late.size();
  }

  public BlindPeriod get(int index) {
    return index < periods.size() ? periods.get(index) : late.get(index - periods.size());
  }

  /** Returns the causes that held after an instant, each with its beginning. */
  public Map<BlindCause, Long> causesAfter(long nanos) {
    Map<BlindCause, Long> sinceNanos = new EnumMap<>(BlindCause.class);
    for (BlindPeriod period : periods) {
      if (period.causeEndNanos() - nanos > 0) {
        sinceNanos.merge(period.cause(), period.fromNanos(), Nanos::earlier);
      }
    }
    return sinceNanos;
  }

  /**
   * Returns when the blind time began that has ended shortly before an instant, or else that
   * instant. Only this node's own trouble counts, and no short stall.
   */
  public long startBefore(long nanos) {
    return startBefore(periods, startBefore(wereLate, startBefore(late, nanos)));
  }

  /** As {@link #startBefore(long)}, for a device that is heard through the MQTT broker. */
  public long brokerStartBefore(long nanos) {
    long startNanos = startBefore(nanos);
    for (BlindPeriod period : periods) {
      if (period.cause() == BlindCause.BROKER_AWAY && period.endsAfter(nanos)) {
        startNanos = Nanos.earlier(startNanos, period.fromNanos());
      }
    }
    return startNanos;
  }

  private static long startBefore(List<BlindPeriod> byEnd, long nanos) {
    long startNanos = nanos;
    for (int i = byEnd.size() - 1;
        i >= 0 && byEnd.get(i).endsAfter(startNanos - 2 * MOVE_NANOS);
        i--) {
      BlindPeriod period = byEnd.get(i);
      boolean isOwn =
          switch (period.cause()) {
            case CROWD, BROKER_AWAY, RESTART -> false;
            case STALL, LATE_REPORTS ->
                period.untilNanos() - period.fromNanos() >= GIVE_UP_NANOS_MIN;
            default -> true;
          };
      if (isOwn) {
        startNanos = Nanos.earlier(startNanos, period.fromNanos());
      }
    }
    return startNanos;
  }

  /**
   * Returns the period whose cause has ended last, of those that end after an instant and whose
   * cause has lasted for {@link #ALERT_AFTER_NANOS}; or null.
   */
  public @Nullable BlindPeriod lastLong(BlindCause cause, long afterNanos) {
    BlindPeriod last = null;
    for (int i = 0; i < size(); i++) {
      BlindPeriod period = get(i);
      if (period.cause() == cause
          && period.endsAfter(afterNanos)
          && period.causeEndNanos() - troubleSinceNanos(period) >= ALERT_AFTER_NANOS
          && (last == null || period.causeEndNanos() - last.causeEndNanos() > 0)) {
        last = period;
      }
    }
    return last;
  }

  /** Returns since when a period has kept clients from being judged. */
  private long troubleSinceNanos(BlindPeriod period) {
    long ownNanos = Nanos.later(period.fromNanos(), replacedNanos);
    return switch (period.cause()) {
      case STALL -> ownNanos;
      case LATE_REPORTS ->
          period.scope() == Scope.SILENT_SINCE_START
              ? Nanos.later(ownNanos, punctualNanos)
              : ownNanos;
      default -> period.fromNanos();
    };
  }

  /** Returns whether a period of this cause ends after an instant. */
  public boolean hasAfter(BlindCause cause, long nanos) {
    return periods.stream().anyMatch(period -> period.cause() == cause && period.endsAfter(nanos));
  }

  /** Returns when a wait of this length for a client that has never been heard is over. */
  public long endOfWaitNanos(long fromNanos, long waitNanos) {
    return ofUnheard(fromNanos).plusBlindSince(fromNanos + waitNanos, fromNanos);
  }

  /** Says since when each of the clients that have never been heard is awaited, and how long. */
  public void onWaits(Map<String, Long> fromNanos, long waitNanos, long nowNanos) {
    waitsPostponed.clear();
    for (var wait : fromNanos.entrySet()) {
      long agoNanos = nowNanos - wait.getValue() - waitNanos - ALERT_AFTER_NANOS;
      if (agoNanos >= 0) {
        long recentNanos = nowNanos - waitNanos - ALERT_AFTER_NANOS;
        List<BlindCause> causes = ofUnheard(recentNanos).causesSince(recentNanos);
        // Without a period, the client's slot has just moved here.
        BlindCause cause = causes.isEmpty() ? BlindCause.TAKEOVER : causes.get(0);
        waitsPostponed
            .computeIfAbsent(cause, first -> new ArrayList<>())
            .add(new ProlongedBlindness.Overdue(wait.getKey(), agoNanos / Nanos.MILLI));
      }
    }
  }

  /** Returns the clients whose waits have been postponed for too long, mainly for this cause. */
  public List<ProlongedBlindness.Overdue> waitsPostponed(BlindCause cause) {
    return waitsPostponed.getOrDefault(cause, List.of());
  }

  /** A client that has never been heard cannot have been part of a mass failure. */
  private BlindTime ofUnheard(long fromNanos) {
    BlindTime time = new BlindTime();
    for (int i = 0; i < size(); i++) {
      if (get(i).endsAfter(fromNanos) && get(i).scope() != Scope.UNLISTED) {
        time.add(get(i));
      }
    }
    return time.withoutMassFailures();
  }
}
