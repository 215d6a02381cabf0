package io.phial.core.blind;

import static io.phial.common.Nanos.SECOND;
import static io.phial.common.Nanos.earlier;
import static io.phial.common.Nanos.later;

import io.phial.core.blind.BlindPeriod.Scope;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The blind periods that apply to one client, and what they add up to. */
public final class BlindTime {
  /** A job gets this long after a period to repeat its report. */
  private static final long JOB_RETRY_NANOS = 3 * SECOND;

  /** By start. */
  private final List<BlindPeriod> periods = new ArrayList<>();

  /** The cause for which the client's beat may have been lost, so that only the next one counts. */
  private @Nullable BlindCause excuse;

  private long excusedNanos;

  public void clear() {
    periods.clear();
    excuse = null;
    excusedNanos = 0;
  }

  public void add(BlindPeriod period) {
    int at = periods.size();
    while (at > 0 && periods.get(at - 1).fromNanos() - period.fromNanos() > 0) {
      at--;
    }
    periods.add(at, period);
  }

  /**
   * Drops the periods of mass failures. SUSPECT verdicts reveal a mass failure, so it delays only
   * DEAD.
   */
  public BlindTime withoutMassFailures() {
    periods.removeIf(period -> period.cause() == BlindCause.CROWD);
    return this;
  }

  /** Cuts off the periods of mass failures at an instant. */
  public void endMassFailuresAt(long nanos) {
    periods.removeIf(it -> it.cause() == BlindCause.CROWD && it.fromNanos() - nanos >= 0);
    periods.replaceAll(it -> it.cause() == BlindCause.CROWD ? it.until(nanos) : it);
  }

  /** Excuses one interval. A second call changes nothing. */
  public void excuse(BlindCause cause, long intervalNanos) {
    if (excuse == null) {
      excuse = cause;
      excusedNanos = intervalNanos;
    }
  }

  public long excusedNanos() {
    return excusedNanos;
  }

  /** Returns a deadline plus the blind time since an instant, including what is known to come. */
  public long plusBlindSince(long deadlineNanos, long fromNanos) {
    long dueNanos = deadlineNanos + nanosBetween(fromNanos, fromNanos + Long.MAX_VALUE / 2);
    for (int i = 0; i < periods.size(); i++) {
      if (periods.get(i).scope() == Scope.RETURNING) {
        dueNanos = later(dueNanos, periods.get(i).untilNanos());
      }
    }
    return dueNanos;
  }

  /** Returns the blind time between two instants. Overlapping periods count once. */
  public long nanosBetween(long fromNanos, long untilNanos) {
    long nanos = 0;
    long countedUntilNanos = fromNanos;
    // A mass failure that comes and goes must not hide a death, so all mass failures together count
    // as one.
    long massFailureNanosLeft = BlindPeriods.MASS_FAILURE_NANOS;
    for (int i = 0; i < periods.size(); i++) {
      BlindPeriod period = periods.get(i);
      long startNanos = later(period.fromNanos(), countedUntilNanos);
      long added = Math.max(0, earlier(period.untilNanos(), untilNanos) - startNanos);
      if (period.scope() == Scope.RETURNING) {
        continue;
      } else if (period.cause() == BlindCause.CROWD) {
        added = Math.min(added, massFailureNanosLeft);
        massFailureNanosLeft -= added;
      }
      nanos += added;
      countedUntilNanos = added > 0 ? startNanos + added : countedUntilNanos;
    }
    return nanos;
  }

  /** Returns the first instant from this one on that is not blind. */
  public long firstSeen(long fromNanos) {
    long nanos = fromNanos;
    for (int i = 0; i < periods.size() && periods.get(i).fromNanos() - nanos <= 0; i++) {
      nanos =
          later(
              nanos,
              periods.get(i).scope() == Scope.RETURNING ? nanos : periods.get(i).untilNanos());
    }
    return nanos;
  }

  /** Returns a job's deadline, or the instant shortly after the periods that cover it. */
  public long postponed(long deadlineNanos) {
    long dueNanos = deadlineNanos;
    for (int i = 0; i < periods.size() && periods.get(i).fromNanos() - dueNanos <= 0; i++) {
      dueNanos = later(dueNanos, periods.get(i).untilNanos() + JOB_RETRY_NANOS);
    }
    return dueNanos;
  }

  /** Returns the causes of the blind time from an instant on, the one with the most time first. */
  public List<BlindCause> causesSince(long fromNanos) {
    Map<BlindCause, Long> nanos = new EnumMap<>(BlindCause.class);
    for (BlindPeriod period : periods) {
      if (period.endsAfter(fromNanos)) {
        long share = period.untilNanos() - later(period.fromNanos(), fromNanos);
        nanos.merge(period.cause(), share, Long::sum);
      }
    }
    if (excuse != null) {
      nanos.merge(excuse, excusedNanos, Long::sum);
    }
    return nanos.keySet().stream().sorted(Comparator.comparing(nanos::get).reversed()).toList();
  }

  /** Returns the causes that have postponed a job's deadline. */
  public List<BlindCause> causesOfPostponed(long deadlineNanos) {
    return causesSince(deadlineNanos - JOB_RETRY_NANOS);
  }

  public boolean has(BlindCause cause) {
    for (int i = 0; i < periods.size(); i++) {
      if (periods.get(i).cause() == cause) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether a cause other than a takeover has lasted long enough for an alert. */
  public boolean hasLongCauseBesidesTakeover() {
    return periods.stream()
        .filter(period -> period.cause() != BlindCause.TAKEOVER)
        .anyMatch(it -> it.causeEndNanos() - it.fromNanos() >= BlindPeriods.ALERT_AFTER_NANOS);
  }

  /** Returns whether the client may still be beating at a node that this one cannot reach. */
  public boolean mayBeCutOff() {
    for (int i = 0; i < periods.size(); i++) {
      BlindPeriod period = periods.get(i);
      if (period.cause() == BlindCause.PARTITION
          || (period.cause() == BlindCause.NODE_LOST && period.scope() != Scope.RECONNECTING)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether any period can have lost or delayed a beat.
   *
   * @param isSilent whether the client has fallen silent, and so is part of any mass failure
   */
  public boolean hasDisturbedBeats(boolean isSilent) {
    for (int i = 0; i < periods.size(); i++) {
      if (isSilent || periods.get(i).cause() != BlindCause.CROWD) {
        return true;
      }
    }
    return false;
  }
}
