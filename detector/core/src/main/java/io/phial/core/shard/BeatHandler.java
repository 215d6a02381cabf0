package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.core.blind.BlindPeriod.Scope;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.clock.ShardClock;
import io.phial.core.record.Evidence;
import io.phial.core.table.RowStorage;
import io.phial.phi.model.PhiModel;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the beats of services. A typical beat, from an ALIVE client with a declared interval,
 * touches only the client's row.
 */
final class BeatHandler {
  /** Stored when a client's last sequence number is unknown. */
  static final int UNKNOWN = 0;

  /** If less than this remains of an announced silence, its early end is not worth a write. */
  private static final long FORGETTABLE_NANOS = 1_500_000_000L;

  private static final int SEQUENCE_MASK = 0xFFFF;
  // Clients normally get a new session long before the sequence number wraps. A live client that
  // receives no replies wraps to 0, so a lower number counts as newer within this distance.
  private static final int NEAR = 1 << 12;
  private static final long SEQUENCED = (long) RowFlags.SEQUENCED << RowStorage.FLAGS_SHIFT;

  private final ShardClock clock;
  private final ClientTable clients;
  private final RowStorage storage;
  private final ClientJudge judge;
  private final BlindPeriods blind;
  private final IntervalAdjuster pacing;
  private final BeatCounter counter = new BeatCounter();
  private final TraceTable recorded;
  private final ClientTraces traces;
  private @Nullable ArrivalListener arrivals;
  private long repeated;
  private final Set<String> woken = new LinkedHashSet<>();
  private final Set<String> early = new LinkedHashSet<>();

  /** The age of the late beat that is being applied; -1 at all other times. */
  private long lateNanos = -1;

  BeatHandler(ShardClock clock, ClientTable clients, ClientJudge judge, IntervalAdjuster pacing) {
    this.pacing = pacing;
    this.clock = clock;
    this.clients = clients;
    this.storage = clients.storage();
    this.judge = judge;
    this.blind = judge.blind();
    this.recorded = clients.traces();
    this.traces = judge.traces();
  }

  BeatStatistics statistics() {
    return counter.statistics(judge.profiles());
  }

  /**
   * Counts and traces a beat that does not pass {@link #onBeat}. Call before it changes the row.
   *
   * @param endsGap false if the beat says nothing about the accuracy of phi
   */
  void observe(int row, boolean endsGap) {
    counter.onBeat(row, storage.flags(row), endsGap && testsPhi(row), judge.rareFlags());
    traces.onBeat(row);
  }

  /** Implements {@link Shard#onBeats}. */
  int onBeats(int[] rows, int[] sequences, int count, long nowNanos) {
    clock.input(nowNanos);
    int inUse = storage.touch(rows, count);
    if (inUse < count) {
      throw new IllegalArgumentException(
          "all rows must be in use: requested " + count + ", in use " + inUse);
    }
    int taken = 0;
    for (int i = 0; i < count; i++) {
      taken += onBeat(rows[i], sequences[i], nowNanos) ? 1 : 0;
    }
    return taken;
  }

  /**
   * Records a beat. Returns false if it is a duplicate or may predate a goodbye.
   *
   * @throws IllegalArgumentException when the row is not in use; nothing changed
   */
  boolean onBeat(int row, int sequence, long nowNanos) {
    clock.input(nowNanos);
    if (arrivals != null) {
      tell(arrivals, row, sequence);
    }
    return take(row, sequence);
  }

  /** Implements {@link Shard#onLateBeat}. */
  boolean onLateBeat(int row, int sequence, long ageNanos, long nowNanos) {
    clock.input(nowNanos);
    storage.check(row);
    if (recorded.contains(row) && isAccepted(row, sequence)) {
      traces.onBeat(row);
    }
    lateNanos = ageNanos;
    try {
      return onAnyBeat(row, sequence);
    } finally {
      lateNanos = -1;
    }
  }

  void listen(ArrivalListener listener) {
    arrivals = listener;
  }

  private void tell(ArrivalListener listener, int row, int sequence) {
    storage.check(row);
    int beats = ahead(storage.page(row)[storage.at(row) + RowStorage.COUNTERS], sequence);
    if (beats >= 0 && !judge.isJob(row) && judge.verdict(row) != Verdict.LEFT) {
      long silenceNanos = clock.nowNanos() - clients.lastArrivalNanos(row);
      listener.onArrival(clients.id(row), beats, clock.nowNanos() - silenceNanos, clock.nowNanos());
    }
  }

  private boolean take(int row, int sequence) {
    if (recorded.contains(row) && isAccepted(row, sequence)) {
      traces.onBeat(row);
    }
    storage.check(row);
    return onAnyBeat(row, sequence);
  }

  /**
   * Implements {@link Shard#onKeepAlive}. As ordinary beats, a burst of packets would look like a
   * shorter interval, and the permitted pause after it would look like a failure.
   */
  void onKeepAlive(int row, long nowNanos) {
    clock.input(nowNanos);
    storage.check(row);
    long[] page = storage.page(row);
    int at = storage.at(row);
    long counters = page[at + RowStorage.COUNTERS];
    int flags = (int) (counters >>> RowStorage.FLAGS_SHIFT);

    long gap = clock.nowNanos() - PhiModel.lastArrivalNanos(page, at);
    if (RowFlags.isQuickBeat(flags) && gap >= 0 && gap < PhiModel.intervalNanos(page, at)) {
      observe(row, false);
      noteEarlyBeat(row);
      page[at + RowStorage.COUNTERS] = counted(counters, -1);
      PhiModel.onQueued(page, at, clock.nowNanos());
    } else {
      take(row, -1);
    }
  }

  private boolean onAnyBeat(int row, int sequence) {
    long[] page = storage.page(row);
    int at = storage.at(row);
    long counters = page[at + RowStorage.COUNTERS];
    int flags = (int) (counters >>> RowStorage.FLAGS_SHIFT);
    int beats = ahead(counters, sequence);
    if (beats < 0) {
      repeated++;
      return false;
    }

    long lastNanos = PhiModel.lastArrivalNanos(page, at);
    boolean quiet = lastNanos - clock.nowNanos() > 0;
    if (RowFlags.isQuickBeat(flags)
        && !quiet
        && lateNanos < 0
        && !clock.isSettling()
        && !blind.isAnyAfter(lastNanos)
        && clients.silenceStateIfAny(row) == null
        && clients.timeoutGraceNanos(row) == 0) {
      page[at + RowStorage.COUNTERS] = counted(counters, sequence);
      counter.onUsualBeat(flags);
      learn(row, beats);
      return true;
    }
    if (mayPredateGoodbye(row, sequence) || judge.isJob(row)) {
      return false;
    }
    page[at + RowStorage.COUNTERS] = counted(counters, sequence);
    counter.onBeat(row, flags, testsPhi(row), judge.rareFlags());
    unusual(row, beats, quiet);
    return true;
  }

  /** Whether the present gap says how accurate phi is. After a failed check, it was an outage. */
  private boolean testsPhi(int row) {
    return isJudgedByPhi(row) && !judge.agentChecks().isReported(row);
  }

  private boolean isJudgedByPhi(int row) {
    return !judge.isJob(row) && clients.timeoutGraceNanos(row) == 0;
  }

  /**
   * Whether a node's fault may have caused the client's present gap, which then teaches nothing. A
   * client that waits for each reply pauses while reports are late.
   */
  private boolean isDisturbed(int row) {
    long lastNanos = clients.lastArrivalNanos(row);
    return clock.isSettling()
        || clients.is(row, RowFlags.CLOSED | RowFlags.UNHEARD)
        // These two checks are only shortcuts for an overloaded node.
        || blind.isAnyAfter(Scope.ALL, lastNanos)
        || blind.isAnyAfter(judge.deadlines().inputOf(row), lastNanos)
        || judge.deadlines().blindTime(row).hasDisturbedBeats(judge.verdict(row) != Verdict.ALIVE)
        || (blind.wereReportsLateAfter(lastNanos) && clients.is(row, RowFlags.DECLARED));
  }

  private boolean isAccepted(int row, int sequence) {
    long counters = storage.page(row)[storage.at(row) + RowStorage.COUNTERS];
    return ahead(counters, sequence) >= 0 && !mayPredateGoodbye(row, sequence);
  }

  private boolean mayPredateGoodbye(int row, int sequence) {
    return judge.verdict(row) == Verdict.LEFT && sequence >= 0 && !isOrdered(row);
  }

  /**
   * Whether a sequence number shows that a beat was sent after the goodbye. After a takeover it
   * does not, because the record may lack the number of the goodbye.
   */
  private boolean isOrdered(int row) {
    return !clients.isSessionUsed(row) || clients.hasSeenSequence(row);
  }

  /** Updates the estimate and reschedules the deadline if the interval got shorter. */
  private void learn(int row, int beats) {
    long[] page = storage.page(row);
    int at = storage.at(row);
    long interval = PhiModel.intervalNanos(page, at);
    PhiModel.onArrival(page, at, clock.nowNanos(), beats);
    long found = PhiModel.intervalNanos(page, at);
    if (found != interval && clients.hasOwnInterval(row)) {
      long declared = clients.declaredNanos(row, interval);
      clients.overrule(row, found > declared ? declared : 0);
      if (found <= declared) {
        // A client that beats after each piece of work may return to its interval at any time.
        PhiModel.revertInterval(page, at, declared);
      }
    }
    if (PhiModel.intervalNanos(page, at) < interval && judge.verdict(row) == Verdict.ALIVE) {
      judge.arm(row);
    }
  }

  /** Detects and counts a sequence number that is not newer than the client's last one. */
  private boolean isRepeat(int row, int sequence) {
    boolean repeat = ahead(storage.page(row)[storage.at(row) + RowStorage.COUNTERS], sequence) < 0;
    repeated += repeat ? 1 : 0;
    return repeat;
  }

  /** Uses up a goodbye's sequence number, which makes earlier beats stale. False for a replay. */
  boolean acceptGoodbye(int row, int sequence) {
    if (isRepeat(row, sequence)) {
      return false;
    }
    if (sequence >= 0) {
      storage.sequence(row, sequence & SEQUENCE_MASK);
      clients.set(row, RowFlags.SEQUENCED, true);
    }
    return true;
  }

  /** Returns how many beats, goodbyes and announcements had a stale sequence number. */
  long repeated() {
    return repeated;
  }

  /** Implements {@link Shard#isOvertaken}. */
  boolean isOvertaken(int row, int sequence) {
    long counters = storage.page(row)[storage.at(row) + RowStorage.COUNTERS];
    return sequence >= 0 && ahead(counters, sequence + 1 & SEQUENCE_MASK) < 0;
  }

  /** Implements {@link Shard#isLost}. */
  boolean isLost(int row, int sequence) {
    Verdict verdict = judge.verdict(row);
    return verdict == Verdict.LEFT
        ? !isOrdered(row)
        : verdict != Verdict.ALIVE && sequence + NEAR <= storage.sequence(row);
  }

  /** Returns how far the sequence number advanced: 0 if unknown, -1 if duplicate or older. */
  private static int ahead(long counters, int sequence) {
    int last = (int) (counters >>> RowStorage.SEQUENCE_SHIFT) & SEQUENCE_MASK;
    if (sequence < 0 || last == UNKNOWN) {
      return 0;
    }
    int ahead = sequence - last & SEQUENCE_MASK;
    boolean isNewer = ahead < NEAR || (sequence > last && ahead <= SEQUENCE_MASK - NEAR);
    if (ahead == 0 || !isNewer) {
      return -1;
    }
    // The beats since a record was written reached the previous owner, so they are not lost.
    return ahead < 1 << 15 && (counters & SEQUENCED) != 0 ? ahead : 0;
  }

  /** Counts a beat without updating the estimate. */
  void count(int row) {
    long[] page = storage.page(row);
    int at = storage.at(row) + RowStorage.COUNTERS;
    page[at] = counted(page[at], -1);
  }

  /** Increments the beat count and stores the sequence number. */
  private static long counted(long counters, int sequence) {
    long beats = (counters & RowStorage.BEATS_MAX) < RowStorage.BEATS_MAX ? 1 : 0;
    if (sequence < 0) {
      return counters + beats;
    }
    long cleared = counters & ~((long) SEQUENCE_MASK << RowStorage.SEQUENCE_SHIFT);
    long numbered = (sequence & (long) SEQUENCE_MASK) << RowStorage.SEQUENCE_SHIFT;
    return (cleared | numbered | SEQUENCED) + beats;
  }

  private void unusual(int row, int beats, boolean quiet) {
    boolean isAlive = judge.verdict(row) == Verdict.ALIVE && !clients.is(row, RowFlags.CLOSED);
    ClientReasonText.Numbers before = isAlive ? null : judge.numbers(row);
    noteEarlyBeat(row);
    if (quiet) {
      awake(row);
    } else {
      arrive(row, beats);
    }
    if (before != null) {
      heard(row, Evidence.BEAT, before);
    } else if (clients.silenceStateIfAny(row) != null) {
      judge.clearSilenceState(row);
    }
  }

  /** Restarts the schedule when a beat arrives during an announced silence. */
  private void awake(int row) {
    noteEndOfSilence(row);
    judge.expect(row, clients.intervalNanos(row));
  }

  /** Call before a sign of life changes the row. */
  void noteEndOfSilence(int row) {
    if (clients.lastArrivalNanos(row) - clock.nowNanos() > FORGETTABLE_NANOS) {
      woken.add(clients.id(row));
    }
  }

  /**
   * Call before a beat changes the row. The next owner allows for a beat that was due, but a fixed
   * timeout has no room for an early one that no record shows.
   */
  void noteEarlyBeat(int row) {
    if (clients.timeoutGraceNanos(row) > 0) {
      long intervalNanos = clients.intervalNanos(row);
      long gapNanos = clock.nowNanos() - clients.lastArrivalNanos(row);
      if (gapNanos < intervalNanos - Deadlines.slackNanos(intervalNanos)) {
        early.add(clients.id(row));
      }
    }
  }

  /** Implements {@link Shard#takeEarly}. */
  void takeEarly(Consumer<String> visitor) {
    if (!early.isEmpty()) {
      early.forEach(visitor);
      early.clear();
    }
  }

  /** Implements {@link Shard#takeWoken}. */
  boolean takeWoken(Collection<String> ids) {
    if (woken.isEmpty()) {
      return false;
    }
    ids.addAll(woken);
    woken.clear();
    return true;
  }

  private void arrive(int row, int beats) {
    long[] page = storage.page(row);
    int at = storage.at(row);
    long nowNanos = clock.nowNanos();
    long gap = nowNanos - PhiModel.lastArrivalNanos(page, at);
    boolean isDeclared = clients.is(row, RowFlags.DECLARED);
    if (lateNanos >= 0) {
      PhiModel.onQueued(page, at, nowNanos - Math.min(lateNanos, gap));
    } else if (isDisturbed(row) || (isDeclared && !isJudgedByPhi(row))) {
      PhiModel.onQueued(page, at, nowNanos);
    } else if (pacing.hasPendingInterval(row)) {
      pacing.onBeat(row, beats, gap);
    } else if (isDeclared) {
      learn(row, beats);
    } else {
      arriveUndeclared(row, beats, gap);
    }
  }

  private void arriveUndeclared(int row, int beats, long gap) {
    long[] page = storage.page(row);
    int at = storage.at(row);

    int count = RowFlags.cadence(storage.flags(row));
    long interval = PhiModel.intervalNanos(page, at);
    if (count < IntervalLearner.KNOWN) {
      PhiModel.onQueued(page, at, clock.nowNanos());
    } else {
      learn(row, beats);
    }
    if (IntervalLearner.isSteady(count, gap, interval)) {
      return;
    }
    IntervalLearner.Estimate estimate =
        IntervalLearner.onGap(count, clients.candidateInterval(row), gap, interval);
    storage.flags(row, RowFlags.withCadence(storage.flags(row), estimate.count()));
    clients.candidateInterval(row, estimate.gap());
    if (estimate.intervalNanos() > 0) {
      judge.expect(row, estimate.intervalNanos());
    }
  }

  /** Marks the client ALIVE after any sign of life. */
  void heard(int row, Evidence evidence, ClientReasonText.Numbers before) {
    heard(row, evidence, before, false);
  }

  /** Marks the client ALIVE. If it has a new incarnation, the reason says that it restarted. */
  void heard(int row, Evidence evidence, ClientReasonText.Numbers before, boolean restarted) {
    Verdict verdict = judge.verdict(row);
    judge.clearSilenceState(row);
    if (verdict == Verdict.ALIVE) {
      judge.arm(row);
      return;
    }
    if (judge.isUnproven(row)) {
      String first = ClientReasonText.registered(judge.numbers(row));
      judge.change(row, Verdict.ALIVE, Evidence.REGISTERED, first);
      return;
    }
    String reason =
        verdict == Verdict.UNKNOWN && RowFlags.evidence(storage.flags(row)) != Evidence.BROKER_AWAY
            ? ClientReasonText.heardAgain(before)
            : ClientReasonText.back(before, verdict, restarted);
    judge.change(row, Verdict.ALIVE, evidence, reason);
  }

  /**
   * Applies an announcement, which counts as a beat.
   *
   * @param intervalNanos the interval from now on, or 0 to keep it
   * @param quietNanos length of the announced silence, 0 or more
   * @return false if it is a duplicate or the client has left
   */
  boolean onAnnounced(int row, int sequence, long intervalNanos, long quietNanos) {
    long[] page = storage.page(row);
    int at = storage.at(row);
    long counters = page[at + RowStorage.COUNTERS];
    boolean left = judge.verdict(row) == Verdict.LEFT;
    if (judge.isJob(row)
        || isRepeat(row, sequence)
        || (left && (sequence < 0 || !isOrdered(row)))) {
      return false;
    }
    observe(row, true);
    ClientReasonText.Numbers before = judge.numbers(row);
    page[at + RowStorage.COUNTERS] = counted(counters, sequence);
    if (intervalNanos > 0) {
      clients.set(row, RowFlags.DECLARED, true);
      clients.overrule(row, 0);
      storage.flags(row, RowFlags.withCadence(storage.flags(row), 0));
    }
    long interval = intervalNanos > 0 ? intervalNanos : before.intervalNanos();
    long quiet = Math.max(0, Math.min(PhiModel.INTERVAL_NANOS_MAX, quietNanos));
    PhiModel.changeInterval(page, at, interval, clock.nowNanos() + quiet);
    heard(row, Evidence.BEAT, before);
    if (quiet > 0) {
      clients.silenceState(row).isQuiet = true;
      clients.silenceState(row).announcedNanos = clock.nowNanos();
    }
    return true;
  }
}
