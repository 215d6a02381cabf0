package io.phial.core.shard;

import static io.phial.common.Nanos.DAY;
import static io.phial.common.Nanos.HOUR;
import static io.phial.common.Nanos.MILLI;

import io.phial.Verdict;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.clock.ShardClock;
import io.phial.core.record.Evidence;
import io.phial.core.table.RowStorage;
import io.phial.phi.model.PhiModel;

/**
 * Applies what the MQTT broker reports to the clients of one shard. Use it only on the shard's
 * thread, with the shard's clock.
 *
 * <p>Devices publish in bursts and on events. Their interval is therefore their longest usual
 * pause. A learned interval grows at once and shrinks slowly.
 */
public final class BrokerMessageHandler {
  /** Assumed until an interval is learned. Many devices report every five minutes. */
  static final long ASSUMED_NANOS = 300_000_000_000L;

  /** Messages within this time are one burst. It is also the shortest learned interval. */
  private static final long BURST_NANOS = 5_000_000_000L;

  static final long LEARNED_NANOS_MAX = DAY;

  /** How long the next message may take if the interval is unknown or was learned wrongly. */
  static final long AWAITED_NANOS = LEARNED_NANOS_MAX + HOUR;

  /** How often a node asks the broker to confirm that its messages arrive. */
  public static final int CONFIRMATION_MILLIS = 250;

  /** A longer gap between confirmations means that something hung. */
  private static final long GAP_NANOS_MAX = 4 * CONFIRMATION_MILLIS * MILLI;

  /** A pause within this share of the interval is regular. */
  static final double TOLERANCE = 0.1;

  /**
   * The interval shrinks to this share after {@link #SHRINK_AFTER_INTERVALS} without a longer
   * pause.
   */
  private static final double SHRINK = 0.55;

  private static final int SHRINK_AFTER_INTERVALS = 16;

  /** The learner's state for a client that recently came back from DEAD. */
  private static final int REVIVED = IntervalLearner.KNOWN + 1;

  private final ShardClock clock;
  private final ClientTable clients;
  private final RowStorage storage;
  private final ClientJudge judge;
  private final BeatHandler beats;
  private final BlindPeriods blind;
  private boolean isEnabled;
  private long confirmedNanos;
  private long confirmedBeforeNanos;
  private long lastSentNanos;
  private long missedUntilNanos;
  private long stream;

  BrokerMessageHandler(
      ShardClock clock, ClientTable clients, ClientJudge judge, BeatHandler beats) {
    this.clock = clock;
    this.clients = clients;
    this.storage = clients.storage();
    this.judge = judge;
    this.beats = beats;
    this.blind = judge.blind();
  }

  /** From now on, silence of the broker's clients counts only while the connection works. */
  public void enable(long nowNanos) {
    clock.input(nowNanos);
    isEnabled = true;
    missedUntilNanos = nowNanos;
    awaitConfirmationsFrom(nowNanos);
  }

  /** Does not blame the broker for the confirmations that were missing before this instant. */
  public void awaitConfirmationsFrom(long nowNanos) {
    confirmedNanos = nowNanos;
    confirmedBeforeNanos = nowNanos;
    lastSentNanos = nowNanos;
  }

  /**
   * Records that the connection works. Call it four times a second.
   *
   * @param newStream the generation of a {@link io.phial.core.report.Report.BrokerState}
   * @param sentNanos when the node that holds the connection confirmed it
   */
  public void onConnected(long newStream, long sentNanos, long nowNanos) {
    clock.input(nowNanos);
    if (newStream != stream || blind.isBrokerAway()) {
      boolean hasReconnected = (int) newStream != (int) stream || blind.isBrokerAway();
      stream = newStream;
      blind.brokerAway(false, nowNanos);
      // The last confirmation may have been on its way while the connection broke.
      blind.onBrokerMissed(confirmedBeforeNanos, hasReconnected, nowNanos);
      missedUntilNanos = nowNanos;
      confirmedNanos = nowNanos;
    } else if (sentNanos - lastSentNanos > GAP_NANOS_MAX) {
      blind.onBrokerHung(lastSentNanos, nowNanos);
    }
    blind.onBrokerLag(0, nowNanos);
    lastSentNanos = sentNanos;
    confirmedBeforeNanos = confirmedNanos;
    confirmedNanos = nowNanos;
  }

  /** Records that the broker is away. Its ALIVE clients become UNKNOWN in the next ticks. */
  public void onAway(long nowNanos) {
    clock.input(nowNanos);
    if (!blind.isBrokerAway()) {
      blind.onBrokerMissed(confirmedBeforeNanos, true, nowNanos);
      blind.brokerAway(true, nowNanos);
      for (int row = 0; row < storage.rowsBound(); row++) {
        if (storage.isInUse(row) && clients.isViaBroker(row) && !judge.verdict(row).isOver()) {
          judge.recheck(row, 0);
        }
      }
    }
  }

  void onTick() {
    long unconfirmedNanos = isEnabled ? clock.nowNanos() - confirmedNanos : 0;
    if (unconfirmedNanos > BlindPeriods.WAIT_NANOS_MAX) {
      onAway(clock.nowNanos());
    }
    boolean isLate = unconfirmedNanos > GAP_NANOS_MAX && !blind.isBrokerAway();
    blind.onBrokerLag(isLate ? unconfirmedNanos : 0, clock.nowNanos());
  }

  /** Handles a due row, and returns true, if it is a device that has more to show than silence. */
  boolean onDue(int row) {
    if (!isEnabled || !clients.isViaBroker(row)) {
      return false;
    } else if (blind.isBrokerAway() && judge.verdict(row) == Verdict.ALIVE) {
      judge.change(row, Verdict.UNKNOWN, Evidence.BROKER_AWAY, ClientReasonText.brokerAway());
      return true;
    }
    return keepsForLearning(row);
  }

  /** A device that is forgotten between its messages could never correct its interval. */
  private boolean keepsForLearning(int row) {
    long left = clients.lastArrivalNanos(row) + AWAITED_NANOS - clock.nowNanos();
    boolean keeps =
        left > 0
            && !isDeclared(row)
            && judge.verdict(row) == Verdict.DEAD
            && RowFlags.evidence(storage.flags(row)) == Evidence.SILENCE;
    if (keeps) {
      judge.recheck(row, left);
    }
    return keeps;
  }

  /**
   * Records a last will of unknown age. It may be stale, so it counts as a lost connection only if
   * the client also misses its next message.
   */
  public void onRetainedWill(int row) {
    storage.check(row);
    long lastNanos = clients.lastArrivalNanos(row);
    if (!judge.verdict(row).isOver()
        && clients.timeoutGraceNanos(row) == 0
        && missedUntilNanos - lastNanos > 0) {
      long intervalNanos = clients.intervalNanos(row);
      long passed = Math.max(0, clock.nowNanos() - lastNanos) / intervalNanos;
      long nextNanos = lastNanos + (passed + 1) * intervalNanos;
      judge.markClosed(row, nextNanos + (long) (TOLERANCE * intervalNanos));
      judge.arm(row);
    }
  }

  /** Returns whether the interval of a client is declared rather than learned. */
  public boolean isDeclared(int row) {
    return clients.is(row, RowFlags.DECLARED);
  }

  /** Records a message as a beat. */
  public void onMessage(int row, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    long last = clients.lastArrivalNanos(row);
    long gap = clock.nowNanos() - last;
    boolean interrupted =
        (judge.verdict(row) == Verdict.UNKNOWN && blind.isBrokerAway())
            || clients.is(row, RowFlags.CLOSED | RowFlags.UNHEARD);
    ClientReasonText.Numbers before =
        interrupted || judge.verdict(row) != Verdict.ALIVE ? judge.numbers(row) : null;
    beats.observe(row, gap >= (1 - TOLERANCE) * clients.intervalNanos(row));
    beats.count(row);
    beats.noteEarlyBeat(row);
    if (interrupted || gap < 0 || isSpoiled(row, last, gap)) {
      judge.expect(row, clients.intervalNanos(row));
    } else if (clients.is(row, RowFlags.DECLARED)) {
      arrive(row, gap);
    } else if (RowFlags.cadence(storage.flags(row)) < IntervalLearner.KNOWN) {
      learn(row, Math.min(gap, LEARNED_NANOS_MAX));
    } else {
      adapt(row, Math.min(gap, LEARNED_NANOS_MAX));
    }

    if (before != null) {
      beats.heard(row, Evidence.BEAT, before);
    }
  }

  /**
   * True if a pause says nothing because an outage may have hidden a message. A client without a
   * usable interval learns across short outages, because each of its pauses may contain one.
   */
  private boolean isSpoiled(int row, long last, long gap) {
    boolean needed =
        !isDeclared(row)
            && (RowFlags.cadence(storage.flags(row)) < IntervalLearner.KNOWN
                || judge.verdict(row) == Verdict.DEAD);
    long blindNanos = judge.deadlines().blindTime(row).nanosBetween(last, clock.nowNanos());
    return blindNanos > (needed ? TOLERANCE * gap : 0);
  }

  /** Only regular pauses teach phi. A fixed timeout learns nothing. */
  private void arrive(int row, long gap) {
    long interval = clients.intervalNanos(row);
    long now = clock.nowNanos();
    if (Math.abs(gap - interval) <= TOLERANCE * interval
        && clients.timeoutGraceNanos(row) == 0
        && !clock.isSettling()) {
      PhiModel.onArrival(storage.page(row), storage.at(row), now, 0);
    } else {
      PhiModel.onQueued(storage.page(row), storage.at(row), now);
    }
  }

  /** The first estimate is the longest of three pauses between bursts. */
  private void learn(int row, long gap) {
    if (gap < BURST_NANOS) {
      return;
    }
    int count = RowFlags.cadence(storage.flags(row)) + 1;
    long longest = Math.max(gap, clients.candidateInterval(row) * MILLI);
    boolean known = count == IntervalLearner.KNOWN;
    remember(row, count, known ? 0 : longest);
    judge.expect(row, known ? longest : Math.max(longest, ASSUMED_NANOS));
  }

  private void adapt(int row, long gap) {
    long interval = clients.intervalNanos(row);
    int state = RowFlags.cadence(storage.flags(row));
    if (gap > (1 + TOLERANCE) * interval) {
      // One death is an outage. A second one soon after it shows that the interval is too short.
      boolean outage = judge.verdict(row) == Verdict.DEAD && state != REVIVED;
      remember(row, outage ? REVIVED : IntervalLearner.KNOWN, 0);
      judge.expect(row, outage ? interval : gap);
      return;
    }
    long elapsed =
        state == REVIVED || gap < SHRINK * interval
            ? clients.candidateInterval(row) * MILLI + gap
            : 0;
    if (elapsed < SHRINK_AFTER_INTERVALS * interval) {
      remember(row, state, elapsed);
      arrive(row, gap);
    } else {
      remember(row, IntervalLearner.KNOWN, 0);
      judge.expect(
          row, state == REVIVED ? interval : Math.max(BURST_NANOS, (long) (SHRINK * interval)));
    }
  }

  private void remember(int row, int state, long nanos) {
    storage.flags(row, RowFlags.withCadence(storage.flags(row), state));
    clients.candidateInterval(row, (int) (nanos / MILLI));
  }
}
