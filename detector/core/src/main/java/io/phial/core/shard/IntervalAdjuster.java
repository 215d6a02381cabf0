package io.phial.core.shard;

import static io.phial.common.Nanos.MILLI;

import io.phial.common.DurationText;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.IntervalRule;
import io.phial.core.spec.Profile;
import io.phial.core.table.RowStorage;
import io.phial.phi.model.PhiModel;
import io.phial.protocol.IntervalCode;
import java.time.Duration;

/**
 * Adjusts the intervals of running clients that accept interval changes. Applies {@link
 * IntervalRule} to each client's loss rate and the node's load. Use it only on the shard's thread.
 *
 * <p>A change must not look like silence. The longer of the two intervals applies until the
 * client's beats show that it has switched. Until then every acknowledgement repeats the new
 * interval, because acknowledgements can get lost.
 */
public final class IntervalAdjuster {
  /** An interval changes only if the new one differs by at least this factor. */
  static final double CHANGE_MIN = 1.25;

  // Evaluate the rule on every fourth beat, so that clients do not all switch together.
  private static final int ASK_MASK = 3;
  private static final int BEATS_TO_FOLLOW = ASK_MASK + 2;
  private static final int MEAN_OF = 64;
  private static final int ASKED_MIN = 64;
  private static final int TOLD = 1;
  private static final int FOLLOWED = 3;
  private static final double FOLLOWED_SHARE = 0.9;
  private static final long UNIT_NANOS = 100_000L;

  private final ClientTable clients;
  private final RowStorage storage;
  private final ClientJudge judge;
  private int loadSteps;
  private int stepsBefore;
  private boolean concernsSome;
  private long askedSince;
  private long changes;
  private long meanNanos;

  IntervalAdjuster(ClientTable clients, ClientJudge judge) {
    this.clients = clients;
    this.storage = clients.storage();
    this.judge = judge;
  }

  /**
   * Sets the node's overload level.
   *
   * @param steps 0 (no overload) to {@value IntervalRule#LOAD_STEPS_MAX}
   */
  public void loadSteps(int steps) {
    if (steps != loadSteps) {
      stepsBefore = loadSteps;
      loadSteps = Math.max(0, Math.min(IntervalRule.LOAD_STEPS_MAX, steps));
      concernsSome = false;
      askedSince = 0;
    }
  }

  /**
   * Returns how long clients need to adopt the last change of the overload level, in nanoseconds.
   * Returns 0 if the change affected none of at least {@value #ASKED_MIN} clients evaluated since.
   * That happens when their profile is exempt or they already use their maximum interval.
   */
  public long reachNanos() {
    boolean isSpared = !concernsSome && askedSince >= ASKED_MIN;
    return isSpared ? 0 : BEATS_TO_FOLLOW * meanNanos;
  }

  /**
   * Lengthens a registering client's interval for the current load, if the client accepts changes.
   * Otherwise reconnecting clients would return to their full rate during an overload.
   *
   * @return the same spec if the load does not affect it
   */
  public ClientSpec underLoad(ClientSpec spec) {
    IntervalPreferences preferences = spec.preferences();
    if (loadSteps == 0 || spec.isJob() || !preferences.follows() || !preferences.chosen()) {
      return spec;
    }
    Profile profile = judge.profiles().of(spec.profile());
    long nanos = IntervalRule.chosenNanos(profile, preferences, 0, loadSteps) / MILLI * MILLI;
    return nanos > spec.intervalNanos() ? spec.withProfile(spec.profile(), nanos) : spec;
  }

  /** Records a client's initial interval. */
  void begins(int row, long intervalNanos) {
    if (clients.preferences(row).follows()) {
      note(intervalNanos);
    }
  }

  private void note(long intervalNanos) {
    boolean isFirst = meanNanos == 0;
    meanNanos += isFirst ? intervalNanos : (intervalNanos - meanNanos) / MEAN_OF;
  }

  /** Returns the number of interval changes requested from clients. */
  public long changes() {
    return changes;
  }

  /** Cancels a pending interval change because the client registered again. */
  void agreed(int row) {
    if (clients.is(row, RowFlags.DECLARED)) {
      storage.flags(row, RowFlags.withCadence(storage.flags(row), 0));
    }
  }

  /** Returns whether the client has yet to adopt a requested interval. */
  public boolean hasPendingInterval(int row) {
    return clients.is(row, RowFlags.DECLARED) && RowFlags.cadence(storage.flags(row)) > 0;
  }

  /**
   * Returns the interval to send in the next acknowledgement. Call it after a beat.
   *
   * @return milliseconds, rounded to an {@link IntervalCode} value, or 0 for no change
   */
  public int toTellMillis(int row) {
    int flags = storage.flags(row);
    boolean due = (storage.beats(row) & ASK_MASK) == 0;
    if (RowFlags.profile(flags) == 0 || !RowFlags.isPaced(flags)) {
      return 0;
    }
    int cadence = RowFlags.cadence(flags);
    if (cadence == 0 && (!due || !choose(row))) {
      return 0;
    }
    if (cadence == TOLD && due) {
      // A client that sends extra beats may never appear to switch, so re-evaluate anyway.
      choose(row);
    }
    return (int) (toldNanos(row) / MILLI);
  }

  private boolean choose(int row) {
    IntervalPreferences preferences = clients.preferences(row);
    if (!preferences.follows() || !preferences.chosen()) {
      return false;
    }
    long[] page = storage.page(row);
    int at = storage.at(row);

    double lossRate = PhiModel.lossRate(page, at);
    Profile profile = clients.profile(row);
    askedSince++;
    long chosen = IntervalRule.chosenNanos(profile, preferences, lossRate, loadSteps);
    concernsSome =
        concernsSome
            || chosen != IntervalRule.chosenNanos(profile, preferences, lossRate, stepsBefore);
    int code = IntervalCode.encode((int) Math.min(Integer.MAX_VALUE, chosen / MILLI));
    long told = IntervalCode.decode(code) * MILLI;
    long inForce = PhiModel.intervalNanos(page, at);
    note(inForce);
    if (RowFlags.cadence(storage.flags(row)) > 0 && told == toldNanos(row)) {
      return true;
    }
    double ratio = told / (double) inForce;
    if (told == 0 || (ratio < CHANGE_MIN && ratio > 1 / CHANGE_MIN)) {
      return false;
    }
    changes++;
    clients.candidateInterval(row, (int) (told / UNIT_NANOS));
    storage.flags(row, RowFlags.withCadence(storage.flags(row), TOLD));
    judge.expect(row, Math.max(told, inForce));
    return true;
  }

  private long toldNanos(int row) {
    return clients.candidateInterval(row) * UNIT_NANOS;
  }

  /**
   * Handles a beat while an interval change is pending.
   *
   * @param beats how far the sequence number advanced, 0 if unknown
   */
  void onBeat(int row, int beats, long gapNanos) {
    long told = toldNanos(row);
    long inForce = clients.intervalNanos(row);
    double pace = gapNanos / (double) Math.max(1, beats);
    boolean follows =
        told < inForce ? pace * pace <= (double) told * inForce : pace >= FOLLOWED_SHARE * told;
    int count = follows ? RowFlags.cadence(storage.flags(row)) + 1 : TOLD;
    boolean done = count > FOLLOWED;
    storage.flags(row, RowFlags.withCadence(storage.flags(row), done ? 0 : count));
    judge.expect(row, done ? told : inForce);
  }

  /** Returns the reason for a client's interval. */
  String explain(int row, double lossRate) {
    IntervalPreferences preferences = clients.preferences(row);
    if (clients.intervalNanos(row) == 0) {
      return "it has no schedule";
    }
    if (!clients.is(row, RowFlags.DECLARED) && !clients.jobs().contains(row)) {
      return RowFlags.cadence(storage.flags(row)) >= IntervalLearner.KNOWN
          ? "learned from its heartbeats"
          : "assumed until enough heartbeats have arrived";
    }
    if (!preferences.chosen()) {
      int limit = preferences.natLimitSeconds();
      return "as declared"
          + (limit == 0 ? "" : ", NAT timeout " + DurationText.exact(Duration.ofSeconds(limit)));
    }
    boolean follows = preferences.follows();
    return IntervalRule.explain(
        clients.profile(row), preferences, follows ? lossRate : 0, follows ? loadSteps : 0);
  }
}
