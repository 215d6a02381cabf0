package io.phial.core.registry;

import static io.phial.core.Nanos.MILLI;

import io.phial.Verdict;
import java.util.function.IntConsumer;

/**
 * Applies what the MQTT broker reports to the clients of one shard. Use it only on the shard's
 * thread, with the shard's clock.
 *
 * <p>Devices publish in bursts and on events. Their interval is therefore their longest usual
 * pause. A learned interval grows at once and shrinks slowly.
 */
public final class BrokerClients {
  /** Assumed until an interval is learned. Many devices report every five minutes. */
  static final long ASSUMED_NANOS = 300_000_000_000L;

  /** Messages within this time are one burst. It is also the shortest learned interval. */
  private static final long BURST_NANOS = 5_000_000_000L;

  static final long LEARNED_NANOS_MAX = 86_400_000_000_000L;

  /** How long the next message may take if the interval is unknown or was learned wrongly. */
  static final long AWAITED_NANOS = LEARNED_NANOS_MAX + 3_600_000_000_000L;

  private static final long RECHECK_NANOS = 100 * MILLI;

  /** A pause within this share of the interval is regular. */
  static final double TOLERANCE = 0.1;

  /** The interval shrinks to this share after {@link #MEMORY_INTERVALS} without a longer pause. */
  private static final double SHRINK = 0.55;

  private static final int MEMORY_INTERVALS = 16;

  /** The learner's state for a client that recently came back from DEAD. */
  private static final int REVIVED = IntervalLearner.KNOWN + 1;

  private final PauseAwareClock clock;
  private final ClientTable clients;
  private final RowStorage records;
  private final ClientJudge judge;
  private final BeatHandler beats;
  private final BrokerVisibility link;
  private long stream;

  BrokerClients(PauseAwareClock clock, ClientTable clients, ClientJudge judge, BeatHandler beats) {
    this.clock = clock;
    this.clients = clients;
    this.records = clients.records();
    this.judge = judge;
    this.beats = beats;
    this.link = judge.broker();
  }

  /** From now on, silence of the broker's clients counts only while the connection works. */
  public void enable(long nowNanos) {
    clock.input(nowNanos);
    link.enable(clock.localNanos());
  }

  /**
   * Records that the connection works. Call it four times a second.
   *
   * @param newStream a value other than the last one means that messages may have been missed
   */
  public void onConnected(long newStream, long nowNanos) {
    clock.input(nowNanos);
    if (newStream != stream || link.isAway()) {
      stream = newStream;
      link.resume(clock.localNanos());
      // This also postpones clients with a last will, which may have returned unseen.
      forEachLiving(judge::arm);
    }
    link.confirm(clock.localNanos());
  }

  /** Records that the broker is away. Its living clients become UNKNOWN in the next ticks. */
  public void onAway() {
    if (!link.isAway()) {
      link.lose();
      forEachLiving(row -> judge.recheck(row, 0));
    }
  }

  void onTick() {
    if (link.isOverdue(clock.localNanos())) {
      onAway();
    }
  }

  /** Reschedules a due row and returns true if it is too early to judge or forget it. */
  boolean postpones(int row) {
    if (!judge.isBehindBroker(row)) {
      return false;
    }
    if (!isLiving(row)) {
      return keepsForLearning(row);
    }
    Verdict verdict = judge.verdict(row);
    long now = clock.localNanos();
    if (link.isAway()) {
      clients.set(row, RowFlags.CLOSED, false);
      if (verdict != Verdict.UNKNOWN) {
        judge.change(
            row,
            Verdict.UNKNOWN,
            Evidence.BROKER_AWAY,
            ClientReasonText.brokerAway(true),
            now,
            clock.nowNanos());
      }
      // The return of the broker reschedules the row.
      judge.recheck(row, ASSUMED_NANOS);
      return true;
    }
    long due = judge.dueNanos(row, verdict);
    if (link.isSteady(now) && (verdict == Verdict.SUSPECT || link.workedAt(due))) {
      return false;
    }
    if (verdict != Verdict.SUSPECT && due - now > 0) {
      judge.arm(row);
    } else {
      judge.recheck(row, RECHECK_NANOS);
    }
    return true;
  }

  /** A device that is forgotten between its messages could never correct its interval. */
  private boolean keepsForLearning(int row) {
    long left = judge.lastArrivalNanos(row) + AWAITED_NANOS - clock.localNanos();
    boolean keeps =
        left > 0
            && !isDeclared(row)
            && judge.verdict(row) == Verdict.DEAD
            && RowFlags.evidence(records.flags(row)) == Evidence.SILENCE;
    if (keeps) {
      judge.recheck(row, left);
    }
    return keeps;
  }

  private void forEachLiving(IntConsumer visitor) {
    for (int row = 0; row < records.rowsBound(); row++) {
      if (records.isInUse(row) && isLiving(row) && judge.isBehindBroker(row)) {
        visitor.accept(row);
      }
    }
  }

  private boolean isLiving(int row) {
    return judge.verdict(row) != Verdict.DEAD && judge.verdict(row) != Verdict.LEFT;
  }

  /**
   * Records a last will of unknown age. It may be stale, so it counts as a lost connection only if
   * the client also misses its next message.
   */
  public void onRetainedWill(int row) {
    records.check(row);
    if (isLiving(row)
        && !judge.isJob(row)
        && link.outages().isAnyAfter(judge.lastArrivalNanos(row))) {
      clients.set(row, RowFlags.CLOSED, true);
    }
  }

  /** Records a last will that the broker has just published. */
  public void onWill(int row, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    judge.closed(row, clock.localNanos(), nowNanos);
  }

  /** Returns whether the interval of a client is declared rather than learned. */
  public boolean isDeclared(int row) {
    return clients.is(row, RowFlags.DECLARED) || judge.isJob(row);
  }

  /** Records a message as a beat. */
  public void onMessage(int row, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    long last = judge.lastArrivalNanos(row);
    long gap = clock.localNanos() - last;
    boolean interrupted =
        (judge.verdict(row) == Verdict.UNKNOWN && link.isAway())
            || clients.is(row, RowFlags.CLOSED | RowFlags.UNHEARD);
    ClientReasonText.Numbers before =
        interrupted || judge.verdict(row) != Verdict.ALIVE
            ? judge.numbers(row, clock.localNanos())
            : null;
    beats.observe(row, gap >= (1 - TOLERANCE) * judge.intervalNanos(row));
    beats.count(row);
    if (interrupted || judge.isJob(row) || gap < 0 || isSpoiled(row, last, gap)) {
      judge.expect(row, judge.intervalNanos(row));
    } else if (clients.is(row, RowFlags.DECLARED)) {
      arrive(row, gap);
    } else if (RowFlags.cadence(records.flags(row)) < IntervalLearner.KNOWN) {
      learn(row, Math.min(gap, LEARNED_NANOS_MAX));
    } else {
      adapt(row, Math.min(gap, LEARNED_NANOS_MAX));
    }
    beats.countForJob(row);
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
            && (RowFlags.cadence(records.flags(row)) < IntervalLearner.KNOWN
                || judge.verdict(row) == Verdict.DEAD);
    return link.outages().missedNanos(last) > (needed ? TOLERANCE * gap : 0);
  }

  /** Only regular pauses enter the statistics, which other clients share. */
  private void arrive(int row, long gap) {
    long interval = judge.intervalNanos(row);
    long now = clock.localNanos();
    if (Math.abs(gap - interval) <= TOLERANCE * interval
        && link.isSteady(now)
        && !clock.isSettling()) {
      judge.model(row).onArrival(records.page(row), records.at(row), now, 0, true);
    } else {
      judge.expect(row, interval);
    }
  }

  /** The first estimate is the longest of three pauses between bursts. */
  private void learn(int row, long gap) {
    if (gap < BURST_NANOS) {
      return;
    }
    int count = RowFlags.cadence(records.flags(row)) + 1;
    long longest = Math.max(gap, clients.telling(row) * MILLI);
    boolean known = count == IntervalLearner.KNOWN;
    remember(row, count, known ? 0 : longest);
    judge.expect(row, known ? longest : Math.max(longest, ASSUMED_NANOS));
  }

  private void adapt(int row, long gap) {
    long interval = judge.intervalNanos(row);
    int state = RowFlags.cadence(records.flags(row));
    if (gap > (1 + TOLERANCE) * interval) {
      // One death is an outage. A second one soon after it shows that the interval is too short.
      boolean outage = judge.verdict(row) == Verdict.DEAD && state != REVIVED;
      remember(row, outage ? REVIVED : IntervalLearner.KNOWN, 0);
      judge.expect(row, outage ? interval : gap);
      return;
    }
    long elapsed =
        state == REVIVED || gap < SHRINK * interval ? clients.telling(row) * MILLI + gap : 0;
    if (elapsed < MEMORY_INTERVALS * interval) {
      remember(row, state, elapsed);
      arrive(row, gap);
    } else {
      remember(row, IntervalLearner.KNOWN, 0);
      judge.expect(
          row, state == REVIVED ? interval : Math.max(BURST_NANOS, (long) (SHRINK * interval)));
    }
  }

  private void remember(int row, int state, long nanos) {
    records.flags(row, RowFlags.withCadence(records.flags(row), state));
    clients.telling(row, (int) (nanos / MILLI));
  }
}
