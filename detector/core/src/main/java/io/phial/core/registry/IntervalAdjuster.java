package io.phial.core.registry;

import io.phial.core.phi.ArrivalModel;
import io.phial.core.wire.IntervalCode;

/**
 * Chooses the intervals of clients anew while they beat, for those that follow what they are told:
 * by {@link IntervalRule}, from their losses and the load of the node. Belongs to its shard.
 *
 * <p>No change can look like silence: from the moment a client is told until its beats show that it
 * has followed, it is judged by the longer one of the two intervals. It is told again after each
 * beat until then, for acknowledgements get lost.
 */
public final class IntervalAdjuster {
  /** An interval is changed when the new one is this much longer or shorter. */
  static final double CHANGE_MIN = 1.25;

  // The rule is asked at every fourth beat: so a fleet that is slowed down does not move at once.
  private static final int ASK_MASK = 3;
  private static final int BEATS_TO_FOLLOW = ASK_MASK + 2;
  private static final int MEAN_OF = 64;
  private static final int ASKED_MIN = 64;
  private static final int TOLD = 1;
  private static final int FOLLOWED = 3;
  private static final double FOLLOWED_SHARE = 0.9;
  private static final long MILLI = 1_000_000L;
  private static final long UNIT_NANOS = 100_000L;

  private final ClientTable clients;
  private final RowStorage records;
  private final ClientJudge judge;
  private int loadSteps;
  private int stepsBefore;
  private boolean concernsSome;
  private long askedSince;
  private long changes;
  private long meanNanos;

  IntervalAdjuster(ClientTable clients, ClientJudge judge) {
    this.clients = clients;
    this.records = clients.records();
    this.judge = judge;
  }

  /**
   * How overloaded the node is, from now on.
   *
   * @param steps 0 (not) to {@value IntervalRule#LOAD_STEPS_MAX}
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
   * How long it takes until the last change of the steps shows in the load, in nanoseconds: until
   * the clients that beat have been told and have followed. 0 when it concerns none of {@value
   * #ASKED_MIN} that have beaten since, as for profiles that are spared some steps, or whose
   * clients have their longest interval.
   */
  public long reachNanos() {
    boolean isSpared = !concernsSome && askedSince >= ASKED_MIN;
    return isSpared ? 0 : BEATS_TO_FOLLOW * meanNanos;
  }

  /**
   * What a client registers with, given what it would without load. Who follows begins with what
   * the load allows: else a crowd that comes back beats as often as if there were none, and one
   * that was slowed down before begins anew.
   *
   * @return the spec itself when the load has no say
   */
  public ClientSpec underLoad(ClientSpec spec) {
    IntervalPreferences terms = spec.terms();
    if (loadSteps == 0 || !terms.follows() || !terms.chosen()) {
      return spec;
    }
    Profile profile = judge.profiles().of(spec.profile());
    long nanos = IntervalRule.chosenNanos(profile, terms, 0, loadSteps) / MILLI * MILLI;
    return nanos > spec.intervalNanos() ? spec.withProfile(spec.profile(), nanos) : spec;
  }

  /** A client begins with this interval. */
  void begins(int row, long intervalNanos) {
    if (clients.terms(row).follows()) {
      note(intervalNanos);
    }
  }

  private void note(long intervalNanos) {
    boolean isFirst = meanNanos == 0;
    meanNanos += isFirst ? intervalNanos : (intervalNanos - meanNanos) / MEAN_OF;
  }

  /** How many clients were told another interval. */
  public long changes() {
    return changes;
  }

  /** A client registered anew: whatever it was told before is void. */
  void agreed(int row) {
    if (clients.is(row, RowFlags.DECLARED)) {
      records.flags(row, RowFlags.withCadence(records.flags(row), 0));
    }
  }

  /** True from the moment a client is told another interval until it keeps it. */
  public boolean isTelling(int row) {
    return clients.is(row, RowFlags.DECLARED) && RowFlags.cadence(records.flags(row)) > 0;
  }

  /**
   * What the next acknowledgement should tell a client that has just beaten.
   *
   * @return milliseconds as {@link IntervalCode} can say them, or 0 for nothing
   */
  public int toTellMillis(int row) {
    int flags = records.flags(row);
    boolean due = (records.beats(row) & ASK_MASK) == 0;
    if (RowFlags.profile(flags) == 0 || !RowFlags.isPaced(flags)) {
      return 0;
    }
    int cadence = RowFlags.cadence(flags);
    if (cadence == 0 && (!due || !choose(row))) {
      return 0;
    }
    if (cadence == TOLD && due) {
      // Who beats more often than it is told may never show that it follows: things change.
      choose(row);
    }
    return (int) (toldNanos(row) / MILLI);
  }

  private boolean choose(int row) {
    IntervalPreferences terms = clients.terms(row);
    if (!terms.follows() || !terms.chosen()) {
      return false;
    }
    long[] page = records.page(row);
    int at = records.at(row);
    ArrivalModel model = judge.model(row);
    double lossRate = model.lossRate(page, at);
    Profile profile = judge.profile(row);
    askedSince++;
    long chosen = IntervalRule.chosenNanos(profile, terms, lossRate, loadSteps);
    concernsSome =
        concernsSome || chosen != IntervalRule.chosenNanos(profile, terms, lossRate, stepsBefore);
    int code = IntervalCode.encode((int) Math.min(Integer.MAX_VALUE, chosen / MILLI));
    long told = IntervalCode.decode(code) * MILLI;
    long inForce = model.intervalNanos(page, at);
    note(inForce);
    if (RowFlags.cadence(records.flags(row)) > 0 && told == toldNanos(row)) {
      return true;
    }
    double ratio = told / (double) inForce;
    if (told == 0 || (ratio < CHANGE_MIN && ratio > 1 / CHANGE_MIN)) {
      return false;
    }
    changes++;
    clients.telling(row, (int) (told / UNIT_NANOS));
    records.flags(row, RowFlags.withCadence(records.flags(row), TOLD));
    judge.expect(row, Math.max(told, inForce));
    return true;
  }

  private long toldNanos(int row) {
    return clients.telling(row) * UNIT_NANOS;
  }

  /**
   * A beat came of a client that was told another interval.
   *
   * @param beats how far its counter went, 0 when unknown
   */
  void onBeat(int row, int beats, long gapNanos) {
    long told = toldNanos(row);
    long inForce = judge.intervalNanos(row);
    double pace = gapNanos / (double) Math.max(1, beats);
    boolean follows =
        told < inForce ? pace * pace <= (double) told * inForce : pace >= FOLLOWED_SHARE * told;
    int count = follows ? RowFlags.cadence(records.flags(row)) + 1 : TOLD;
    boolean done = count > FOLLOWED;
    records.flags(row, RowFlags.withCadence(records.flags(row), done ? 0 : count));
    judge.expect(row, done ? told : inForce);
  }

  /** One sentence that tells why a client has its interval. */
  String explain(int row, double lossRate) {
    IntervalPreferences terms = clients.terms(row);
    if (!clients.is(row, RowFlags.DECLARED)) {
      return RowFlags.cadence(records.flags(row)) >= IntervalLearner.KNOWN
          ? "learned from its beats"
          : "assumed until its beats tell";
    }
    if (!terms.chosen()) {
      int limit = terms.natLimitSeconds();
      return "declared by the client" + (limit == 0 ? "" : ", cut off after " + limit + " s idle");
    }
    boolean follows = terms.follows();
    return IntervalRule.explain(
        judge.profile(row), terms, follows ? lossRate : 0, follows ? loadSteps : 0);
  }
}
