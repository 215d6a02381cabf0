package io.phial.chaos.checker;

import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Beat;
import io.phial.chaos.checker.Story.Action;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;

/**
 * Bounds one client's own deadline by what it declared and how it behaved. The figures are the
 * documented ones, and none comes from Phial's code. {@link AllowedDelays} adds what faults
 * explain.
 */
final class DeadlineBounds {
  /** Phi never declares a client DEAD before this many intervals, or two for a slow client. */
  private static final int FLOOR = 4;

  /** A steady client is DEAD within this many intervals from its first beat on. */
  private static final int AT_FIRST = 9;

  /** The same, once it has beaten for {@link #KNOWN_MILLIS} at the usual interval. */
  private static final int ONCE_KNOWN = 6;

  static final long KNOWN_MILLIS = 300_000;

  /** The deadline may grow by this multiple of the client's worst lateness. */
  private static final int PER_LATENESS = 10;

  /** A node passes a beat on to its owner within this time. */
  private static final long FORWARDING_MILLIS = 10;

  private static final int CEILING = 30;
  private static final long CEILING_MILLIS_MIN = 30_000;

  /** A run that is this early counts for the next time of a cron expression. */
  private static final long EARLY_MILLIS = 5_000;

  /** After a restart of all nodes, a client has arrived once it has been heard for this long. */
  private static final long SETTLED_MILLIS = 2_000;

  private final List<Act> acts;
  private final List<Beat> beats;
  private final IdentityHashMap<Act, Long> latest = new IdentityHashMap<>();

  DeadlineBounds(List<Act> acts, List<Beat> beats) {
    this.acts = acts;
    this.beats = beats;
  }

  /** Returns the latest deadline of the silence that begins with an act. */
  long latestMillis(Act act) {
    Long known = latest.get(act);
    if (known == null) {
      known = computeLatestMillis(act);
      latest.put(act, known);
    }
    return known;
  }

  private long computeLatestMillis(Act act) {
    DeclaredTiming timing = act.step().timing();
    if (act.action() == Action.EXPECT) {
      return act.dueMillis();
    } else if (act.action() == Action.FAILURE && act.isAcknowledged()) {
      return act.endMillis();
    } else if (!timing.isJob()) {
      return act.dueMillis() + silenceMillisMax(timing, act.beginMillis());
    }
    long millis = act.dueMillis() + (timing.isCron() ? EARLY_MILLIS : 0);
    int index = acts.indexOf(act);
    // If this report was lost, the deadline of the one before it still applies.
    return act.isAcknowledged() || index == 0
        ? millis
        : Math.max(millis, latestMillis(acts.get(index - 1)));
  }

  /** Returns the earliest deadline after a crash or a hang, if no beat was lost. */
  long earliestMillis(Act act) {
    DeclaredTiming timing = act.step().timing();
    long lastMillis =
        beats.stream()
            .filter(beat -> beat.answeredMillis() <= act.beginMillis())
            .mapToLong(Beat::sentMillis)
            .max()
            .orElse(Long.MIN_VALUE);
    boolean isClosed =
        act.action() == Action.CRASH
            && !timing.hasTimeout()
            && act.step().protocol() != Protocol.HTTP
            && act.step().protocol() != Protocol.UDP;
    return isClosed
        ? act.beginMillis()
        : Math.max(act.beginMillis(), lastMillis + silenceMillisMin(timing));
  }

  static long silenceMillisMin(DeclaredTiming timing) {
    long interval = timing.intervalMillis();
    return timing.hasTimeout()
        ? interval + timing.graceMillis()
        : interval * (interval > Story.INTERVAL_MILLIS ? 2 : FLOOR);
  }

  /** Returns the last time at which a new owner could still hear the client for two seconds. */
  long settledMillis(Act act) {
    long[] sent =
        beats.stream().mapToLong(Beat::sentMillis).filter(at -> at <= act.endMillis()).toArray();
    long lastMillis = sent.length == 0 ? act.beginMillis() : sent[sent.length - 1];
    return Arrays.stream(sent)
        .filter(at -> at <= lastMillis - SETTLED_MILLIS)
        .max()
        .orElse(act.beginMillis());
  }

  private long silenceMillisMax(DeclaredTiming timing, long atMillis) {
    long interval = timing.intervalMillis();
    if (timing.hasTimeout()) {
      return interval + timing.graceMillis();
    }
    long latenessMillis = 0;
    long steadyMillis = 0;
    for (int i = 1; i < beats.size() && beats.get(i).answeredMillis() <= atMillis; i++) {
      long fromMillis = beats.get(i - 1).answeredMillis();
      long gapMillis = beats.get(i).answeredMillis() - fromMillis;
      if (isRestart(fromMillis, beats.get(i).answeredMillis())) {
        steadyMillis = 0;
      } else {
        steadyMillis += gapMillis;
        // A beat that overtakes the one before it makes that one look lost.
        boolean mayOvertake =
            gapMillis < FORWARDING_MILLIS && beats.get(i).node() != beats.get(i - 1).node();
        latenessMillis = Math.max(latenessMillis, mayOvertake ? interval : gapMillis - interval);
      }
    }
    boolean isKnown = steadyMillis >= KNOWN_MILLIS && timing.equals(DeclaredTiming.USUAL);
    long millis = (isKnown ? ONCE_KNOWN : AT_FIRST) * interval + PER_LATENESS * latenessMillis;
    return Math.min(millis, Math.max(CEILING * interval, CEILING_MILLIS_MIN));
  }

  /** True if the nodes can tell that a gap between two beats was no lateness. */
  private boolean isRestart(long fromMillis, long untilMillis) {
    for (int i = 1; i < acts.size(); i++) {
      Act before = acts.get(i - 1);
      Act act = acts.get(i);
      boolean isNew =
          act.action() == Action.START
              && act.step().protocol().hasIncarnation()
              && before.step().protocol().hasIncarnation();
      boolean wasAnnounced = before.action().isDurable() && before.isAcknowledged();
      if (act.beginMillis() >= fromMillis
          && act.beginMillis() <= untilMillis
          && (isNew || wasAnnounced)) {
        return true;
      }
    }
    return false;
  }
}
