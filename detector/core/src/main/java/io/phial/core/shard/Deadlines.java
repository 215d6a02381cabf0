package io.phial.core.shard;

import static io.phial.common.Nanos.SECOND;
import static io.phial.common.Nanos.earlier;
import static java.util.Comparator.comparing;

import io.phial.Verdict;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.BlindPeriod;
import io.phial.core.blind.BlindPeriod.Scope;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.blind.BlindTime;
import io.phial.core.clock.ShardClock;
import io.phial.core.job.Job;
import io.phial.core.spec.Profile;
import io.phial.core.table.RowStorage;
import io.phial.phi.model.PhiModel;
import io.phial.protocol.ProtocolTimes;
import java.util.List;

/**
 * Computes when a silent client is SUSPECT and DEAD. See {@code docs/how-it-works/deadline.md}.
 *
 * <pre>  DEAD at = the client's deadline + the blind time in its scope since its beat was due</pre>
 *
 * It reads the client's own row and the {@link BlindPeriods}, and changes neither.
 */
final class Deadlines {
  /** A beat may be sent early or late by a tenth of its interval, up to this time. */
  private static final long SLACK_NANOS_MAX = 300 * SECOND;

  /** A client whose first beats got no answer leaves again within this time. */
  private static final long SETTLED_NANOS = 2 * SECOND;

  /** A minority may not know how many nodes it lacks. This allows for a cluster of five. */
  private static final int SILENT_NODES_OF_A_MINORITY = 4;

  /** A probe and its repeats from other nodes end in less, so a later result is overdue. */
  private static final int RESULT_INTERVALS_MAX = 4;

  /** How long a restored client may stay unheard before that is worth an alert. */
  private static final long FIRST_REPORTS_NANOS = 10 * SECOND;

  private final ClientTable clients;
  private final BlindPeriods periods;
  private final ShardClock clock;
  private final long reconnectNanos;

  /** Always empty. */
  private final BlindTime none = new BlindTime();

  /** Reused, because each beat and each late client may need it. */
  private final BlindTime found = new BlindTime();

  Deadlines(ClientTable clients, BlindPeriods periods, ShardClock clock, long reconnectNanos) {
    this.clients = clients;
    this.periods = periods;
    this.clock = clock;
    this.reconnectNanos = reconnectNanos;
  }

  /** Returns when a client that stays silent gets this verdict, SUSPECT or DEAD. */
  long dueNanos(int row, Verdict verdict) {
    BlindTime blind = blindTime(row);
    return dueNanos(row, verdict, verdict == Verdict.DEAD ? blind : blind.withoutMassFailures());
  }

  /** Returns when it would get this verdict if this node had never been blind. */
  long deadlineNanos(int row, Verdict verdict) {
    return dueNanos(row, verdict, none);
  }

  private long dueNanos(int row, Verdict verdict, BlindTime blind) {
    boolean isDead = verdict == Verdict.DEAD;
    Job job = clients.jobs().of(row);
    if (job != null) {
      long dueNanos =
          blind.postponed(job.deadlineNanos(isDead, clients.silenceNanosMax(row), clock));
      // If it was due just before a stall, another node may have judged it since.
      long nowNanos = clock.nowNanos();
      boolean mayBeOutdated =
          isDead
              && !blind.equals(none)
              && dueNanos - nowNanos <= 0
              && periods.isRejoining(nowNanos);
      return mayBeOutdated ? blind.postponed(nowNanos) : dueNanos;
    }

    long lastNanos = clients.lastArrivalNanos(row);
    long intervalNanos = clients.intervalNanos(row);
    long graceNanos = clients.timeoutGraceNanos(row);
    if (clients.isProbed(row)) {
      long lateNanos = lastNanos + RESULT_INTERVALS_MAX * intervalNanos + SETTLED_NANOS;
      return blind.plusBlindSince(lateNanos, lastNanos + intervalNanos);
    }
    long silenceNanos;
    if (graceNanos > 0) {
      silenceNanos = intervalNanos + (isDead ? graceNanos : graceNanos / 2);
    } else {
      long floorNanos = isDead ? clients.profile(row).floorNanos(intervalNanos) : 0;
      long ceilingNanos = isDead ? ceilingNanos(row) : (intervalNanos + ceilingNanos(row)) / 2;
      silenceNanos = Math.min(Math.max(phiNanos(row, verdict), floorNanos), ceilingNanos);
    }
    silenceNanos = Math.min(silenceNanos, clients.silenceNanosMax(row));
    if (isDead && mayBeDaily(row)) {
      silenceNanos = BrokerMessageHandler.AWAITED_NANOS;
    }

    long deadlineNanos = lastNanos + silenceNanos + blind.excusedNanos();
    long dueNanos = blind.plusBlindSince(deadlineNanos, lastNanos + intervalNanos);
    if (clients.is(row, RowFlags.CLOSED)) {
      long closedNanos = clients.silenceState(row).closedNanos;
      long waitNanos = isDead ? reconnectNanos : 0;
      return earlier(dueNanos, blind.plusBlindSince(closedNanos + waitNanos, closedNanos));
    }
    return dueNanos;
  }

  /** Returns the silence at which phi reaches the threshold of a verdict. */
  long phiNanos(int row, Verdict verdict) {
    Profile profile = clients.profile(row);
    double threshold = verdict == Verdict.DEAD ? profile.deadPhi() : profile.suspectPhi();
    RowStorage storage = clients.storage();
    return PhiModel.deadlineNanos(storage.page(row), storage.at(row), threshold, isConnected(row))
        - clients.lastArrivalNanos(row);
  }

  /** An assumed interval may be far too short, so its client keeps the allowance for loss. */
  private boolean isConnected(int row) {
    return clients.is(row, RowFlags.TCP)
        && RowFlags.origin(clients.storage().flags(row)) != ClientReasonText.Origin.ASSUMED;
  }

  /** Returns the longest silence that phi may allow. */
  long ceilingNanos(int row) {
    long intervalNanos = clients.intervalNanos(row);
    long nanos = clients.profile(row).ceilingNanos(intervalNanos);
    long nanosMax = clients.silenceNanosMax(row);
    return nanosMax == Long.MAX_VALUE
        ? Math.max(nanos, clients.profile(row).derivedCeilingNanos(intervalNanos))
        : Math.min(nanos, nanosMax);
  }

  /** Whether a device behind the broker has neither a declared nor a learned interval yet. */
  private boolean mayBeDaily(int row) {
    return RowFlags.origin(clients.storage().flags(row)) == ClientReasonText.Origin.ASSUMED
        && clients.isViaBroker(row)
        && clients.timeoutGraceNanos(row) == 0;
  }

  /** Returns the blind time of a client's present silence. The next call changes the result. */
  BlindTime blindTime(int row) {
    found.clear();
    SilenceState silenceState = clients.silenceStateIfAny(row);
    BlindPeriod own = silenceState == null ? null : silenceState.period;
    // While another node observed the client, it did not matter that this one was blind.
    boolean isTakenOver = own != null && own.cause() != BlindCause.NODE_LOST;
    long sinceNanos = own != null && isTakenOver ? own.fromNanos() : clients.lastReportNanos(row);
    boolean isAny = periods.isAnyAfter(sinceNanos);
    for (int i = periods.firstAfter(sinceNanos); isAny && i < periods.size(); i++) {
      BlindPeriod period = periods.get(i);
      if (period.endsAfter(sinceNanos) && isInScope(row, period)) {
        add(row, isTakenOver ? period.from(sinceNanos) : period);
      }
    }
    BlindPeriod refusing = periods.refusing();
    if (refusing != null && refusing.endsAfter(sinceNanos) && isInScope(row, refusing)) {
      found.add(refusing);
    }
    if (silenceState != null && silenceState.refusal != null) {
      found.add(silenceState.refusal);
    }
    if (silenceState != null
        && clients.is(row, RowFlags.CLOSED)
        && (periods.wasNodeAwayAfter(silenceState.closedNanos)
            || periods.mayHaveCausedClose(silenceState.closedNanos))) {
      found.add(detour(silenceState.closedNanos, clients.intervalNanos(row)));
    }
    if (silenceState != null && own != null) {
      // A restart gives a job no more time than a takeover does, but it is still the cause.
      boolean isRestart =
          clients.jobs().contains(row)
              ? periods.hasAfter(BlindCause.RESTART, own.causeEndNanos())
              : found.has(BlindCause.RESTART);
      own = isRestart ? own.withCause(BlindCause.RESTART) : own;
      add(row, own);
      if (silenceState.isExcused) {
        found.excuse(own.cause(), clients.intervalNanos(row));
      }
      // Each new owner sees the same mass failure again, and so does the end of the wait after a
      // restart.
      if (found.has(BlindCause.CROWD)
          && (silenceState.wasSuspect || found.has(BlindCause.RESTART))) {
        found.endMassFailuresAt(deadlineNanos(row, Verdict.DEAD) + BlindPeriods.MASS_FAILURE_NANOS);
      }
    }
    return found;
  }

  /** A client that connects again may first wait for each node that does not answer. */
  BlindPeriod detour(long closedNanos, long intervalNanos) {
    int nodes = periods.wasInMinorityAfter(closedNanos) ? SILENT_NODES_OF_A_MINORITY : 1;
    long untilNanos = closedNanos + nodes * ProtocolTimes.failoverNanos(intervalNanos);
    return new BlindPeriod(
        BlindCause.NODE_LOST, Scope.RECONNECTING, closedNanos, untilNanos, untilNanos);
  }

  private boolean isInScope(int row, BlindPeriod period) {
    if (clients.jobs().contains(row)) {
      return period.scope() == Scope.ALL
          || period.scope() == Scope.JOBS
          || period.scope() == Scope.SILENT_SINCE_CAUSE
          || (period.scope() == Scope.TAKEN_OVER && isTakenOverIn(row, period));
    }
    return switch (period.scope()) {
      case ALL, SERVICES -> true;
      // A beat that waited for a minority's takeover does not show that its client has stayed.
      case SILENT_SINCE_START ->
          isSilentSince(
              row,
              period.cause() == BlindCause.PARTITION && isReturning(row)
                  ? period.causeEndNanos()
                  : period.fromNanos());
      case SILENT_SINCE_CAUSE -> isSilentSince(row, period.causeEndNanos());
      case RECONNECTING ->
          clients.is(row, RowFlags.CLOSED | RowFlags.UNHEARD) || isDisconnected(row);
      case RETURNING -> isReturning(row);
      case RESTORED -> isReturning(row) && clients.is(row, RowFlags.UNHEARD);
      case TAKEN_OVER -> isReturning(row) && isTakenOverIn(row, period);
      case BEHIND_BROKER -> clients.isViaBroker(row) && isSilentSince(row, period.causeEndNanos());
      case DATAGRAMS, CONNECTIONS, OTHER_INPUTS -> period.scope() == inputOf(row);
      case WITHOUT_FIRST_BEAT -> inputOf(row) == Scope.DATAGRAMS && !clients.isSessionUsed(row);
      case JOBS, UNLISTED -> false;
    };
  }

  private boolean isTakenOverIn(int row, BlindPeriod period) {
    SilenceState silenceState = clients.silenceStateIfAny(row);
    BlindPeriod own = silenceState == null ? null : silenceState.period;
    return own != null
        && own.cause() == BlindCause.TAKEOVER
        && own.causeEndNanos() - period.fromNanos() >= 0;
  }

  /** Returns the scope of the services that beat in the same way as this one. */
  Scope inputOf(int row) {
    if (clients.is(row, RowFlags.TCP)) {
      return Scope.CONNECTIONS;
    }
    return clients.storage().session(row) != 0 ? Scope.DATAGRAMS : Scope.OTHER_INPUTS;
  }

  private boolean isDisconnected(int row) {
    SilenceState silenceState = clients.silenceStateIfAny(row);
    return silenceState != null && silenceState.isDisconnected;
  }

  private boolean isSilentSince(int row, long nanos) {
    return clients.is(row, RowFlags.UNHEARD) || clients.lastHeardNanos(row) - nanos <= 0;
  }

  /** Whether a client from a record is unheard, or has been heard too briefly to have settled. */
  boolean isReturning(int row) {
    SilenceState silenceState = clients.silenceStateIfAny(row);
    return silenceState != null
        && silenceState.isReturning
        && (clients.is(row, RowFlags.UNHEARD)
            // A client that ends an announced silence early beats before it was due back.
            || Math.abs(clients.lastArrivalNanos(row) - silenceState.backNanos) < SETTLED_NANOS);
  }

  private void add(int row, BlindPeriod period) {
    found.add(period.cause() == BlindCause.DROPPED ? untilNextBeat(row, period) : period);
    if (!clients.jobs().contains(row) && mayHaveLostBeat(row, period)) {
      found.excuse(period.cause(), clients.intervalNanos(row));
    }
  }

  /**
   * Short drops may hit each beat of a service, as when a fleet beats in step. So each that covers
   * a time at which a beat was due lasts until the next one.
   */
  private BlindPeriod untilNextBeat(int row, BlindPeriod drop) {
    long intervalNanos = clients.intervalNanos(row);
    long lastNanos = clients.lastArrivalNanos(row);
    long beats = (drop.untilNanos() + slackNanos(intervalNanos) - lastNanos) / intervalNanos;
    long dueNanos = lastNanos + beats * intervalNanos;
    return beats < 1 || drop.fromNanos() - dueNanos > slackNanos(intervalNanos)
        ? drop
        : new BlindPeriod(
            drop.cause(),
            drop.scope(),
            earlier(drop.fromNanos(), dueNanos),
            drop.causeEndNanos(),
            dueNanos + intervalNanos);
  }

  /** Whether a service's beat may have gone unheard. It then sends no other for an interval. */
  private boolean mayHaveLostBeat(int row, BlindPeriod period) {
    long intervalNanos = clients.intervalNanos(row);
    long dueNanos = clients.lastArrivalNanos(row) + intervalNanos;
    long slackNanos;
    switch (period.cause()) {
      case LATE_REPORTS, CROWD, DROPPED -> {
        return false;
      }
      // Stalls are frequent, and they lose only datagrams that find their socket full.
      case STALL -> slackNanos = 0;
      default -> slackNanos = slackNanos(intervalNanos);
    }
    // A device's interval is only its longest pause, and a fixed timeout allows for no loss.
    boolean mayBeEarly = clients.timeoutGraceNanos(row) > 0 && clients.isViaBroker(row);
    long earliestNanos = dueNanos - (mayBeEarly && slackNanos > 0 ? intervalNanos : slackNanos);
    return period.endsAfter(earliestNanos) && period.fromNanos() - (dueNanos + slackNanos) <= 0;
  }

  /** Returns how early or late a punctual client may beat. */
  static long slackNanos(long intervalNanos) {
    return Math.min(intervalNanos / 10, SLACK_NANOS_MAX);
  }

  /** Returns how much of a service's silence up to an instant does not count against it. */
  long blindNanosUntil(int row, long atNanos) {
    long dueNanos = clients.lastArrivalNanos(row) + clients.intervalNanos(row);
    return atNanos - dueNanos <= 0 ? 0 : blindTime(row).nanosBetween(dueNanos, atNanos);
  }

  /** Returns whether a service's beat was due, and blind time has excused one interval. */
  boolean isExcused(int row) {
    long dueNanos = clients.lastArrivalNanos(row) + clients.intervalNanos(row);
    return clock.nowNanos() - dueNanos > 0 && blindTime(row).excusedNanos() > 0;
  }

  /** Returns why a client's DEAD comes after its deadline, the main cause first. */
  List<BlindCause> causes(int row) {
    long deadlineNanos = deadlineNanos(row, Verdict.DEAD);
    BlindTime blind = blindTime(row);
    if (dueNanos(row, Verdict.DEAD, blind) == deadlineNanos) {
      return List.of();
    } else if (clients.jobs().contains(row)) {
      return blind.causesOfPostponed(deadlineNanos);
    }
    long dueNanos = clients.lastArrivalNanos(row) + clients.intervalNanos(row);
    List<BlindCause> causes =
        blind.causesSince(
            clients.is(row, RowFlags.CLOSED)
                ? earlier(dueNanos, clients.silenceState(row).closedNanos)
                : dueNanos);
    // A takeover's period reaches back to the last beat, so it would always outweigh the broker's.
    return causes.contains(BlindCause.BROKER_AWAY)
        ? causes.stream().sorted(comparing(BlindCause.TAKEOVER::equals)).toList()
        : causes;
  }

  /** Returns whether a client's DEAD has been waiting so long that people must be told. */
  boolean isPostponedTooLong(int row) {
    long nowNanos = clock.nowNanos();
    long nanos = nowNanos - deadlineNanos(row, Verdict.DEAD);
    if (nanos < BlindPeriods.ALERT_AFTER_NANOS || dueNanos(row, Verdict.DEAD) - nowNanos <= 0) {
      return false;
    }
    SilenceState silenceState = clients.silenceStateIfAny(row);
    if (silenceState == null || silenceState.period == null || silenceState.wasPostponed) {
      return true;
    } else if (blindTime(row).has(BlindCause.RESTART) || clients.jobs().contains(row)) {
      // After a long downtime every deadline has passed, and most clients are about to report.
      return nowNanos - silenceState.period.causeEndNanos() >= FIRST_REPORTS_NANOS;
    }
    // A healthy client's record is old at a takeover, and its age alone is no such wait.
    return nanos - silenceState.unsavedNanos >= BlindPeriods.ALERT_AFTER_NANOS
        || blindTime(row).hasLongCauseBesidesTakeover();
  }

  /** Returns phi at an instant of the present silence. Blind time does not raise it. */
  double phi(int row, long atNanos) {
    Job job = clients.jobs().of(row);
    double deadPhi = clients.profile(row).deadPhi();
    if (job != null) {
      return job.phi(deadPhi, atNanos, clock);
    } else if (clients.isProbed(row)) {
      return 0;
    }
    long dueNanos = clients.lastArrivalNanos(row) + clients.intervalNanos(row);
    long countedNanos = atNanos;
    if (atNanos - dueNanos > 0 && !RowFlags.verdict(clients.storage().flags(row)).isOver()) {
      BlindTime blind = blindTime(row).withoutMassFailures();
      countedNanos -= blind.nanosBetween(dueNanos, atNanos) + blind.excusedNanos();
    }
    long graceNanos = clients.timeoutGraceNanos(row);
    return graceNanos > 0
        ? deadPhi * Math.max(0, countedNanos - dueNanos) / graceNanos
        : PhiModel.phi(
            clients.storage().page(row), clients.storage().at(row), countedNanos, isConnected(row));
  }
}
