package io.phial.chaos.benchmark.qos;

import io.phial.phi.PhiAccrualDetector;
import io.phial.phi.model.PhiModel;
import io.phial.phi.model.SilenceLimits;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * What one verdict would have been on a trace, with all limits of the detector applied.
 *
 * @param gaps between fresh beats
 * @param mistakes gaps that outlasted the allowed silence
 * @param silenceSeconds the mean allowed silence, which is the detection time without the delay
 */
record Replay(long gaps, long mistakes, double silenceSeconds) {
  private static final double SUSPECT_PHI = 4;
  private static final double DEAD_PHI = 8;

  /** Judges one sender. */
  private interface Judge {
    /** Records a fresh beat, and returns the silence that is allowed after it. */
    long onBeat(Beat beat, int beats);
  }

  /** SUSPECT as a node decides it, with a ceiling of so many intervals. */
  static Replay suspect(Trace trace, double ceilingIntervals) {
    return of(trace, first -> new NodeJudge(first, false, ceilingIntervals));
  }

  /** DEAD as a node decides it, with the default floor and a ceiling of so many intervals. */
  static Replay dead(Trace trace, double ceilingIntervals) {
    return of(trace, first -> new NodeJudge(first, true, ceilingIntervals));
  }

  /** {@link PhiAccrualDetector} with its defaults. */
  static Replay library(Trace trace) {
    return of(trace, LibraryJudge::new);
  }

  /** Pekko's detector with the defaults of its cluster. */
  static Replay pekko(Trace trace) {
    return of(trace, first -> new PekkoJudge());
  }

  private static Replay of(Trace trace, Function<Beat, Judge> judges) {
    record Last(Judge judge, Beat beat, long allowedNanos) {}
    var counter =
        new Object() {
          long gaps;
          long mistakes;
          double seconds;
        };
    Map<Integer, Last> senders = new HashMap<>();
    trace.replay(beat -> {
      Last last = senders.get(beat.client());
      if (last == null) {
        Judge judge = judges.apply(beat);
        senders.put(beat.client(), new Last(judge, beat, judge.onBeat(beat, 0)));
      } else if (beat.sequence() > last.beat().sequence()) {
        counter.gaps++;
        counter.seconds += last.allowedNanos() / 1e9;
        if (beat.arrivedNanos() - last.beat().arrivedNanos() > last.allowedNanos()) {
          counter.mistakes++;
        }
        int beats = (int) Math.min(beat.sequence() - last.beat().sequence(), Integer.MAX_VALUE);
        long allowedNanos = last.judge().onBeat(beat, beats);
        senders.put(beat.client(), new Last(last.judge(), beat, allowedNanos));
      }
    });
    return new Replay(counter.gaps, counter.mistakes, counter.seconds / counter.gaps);
  }

  private static final class NodeJudge implements Judge {
    private final long[] state = new long[PhiModel.WORDS];
    private final boolean isDead;
    private final double ceilingIntervals;
    private long announcedNanos;

    NodeJudge(Beat first, boolean isDead, double ceilingIntervals) {
      this.isDead = isDead;
      this.ceilingIntervals = ceilingIntervals;
      announcedNanos = first.intervalNanos();
      PhiModel.start(state, 0, announcedNanos, first.arrivedNanos());
    }

    @Override
    public long onBeat(Beat beat, int beats) {
      long nowNanos = beat.arrivedNanos();
      PhiModel.onArrival(state, 0, nowNanos, beats);
      if (beat.intervalNanos() != announcedNanos) {
        announcedNanos = beat.intervalNanos();
        PhiModel.changeInterval(state, 0, announcedNanos, nowNanos);
      }
      long interval = PhiModel.intervalNanos(state, 0);
      long ceiling = SilenceLimits.ceilingNanos(ceilingIntervals, interval);
      long byPhi = PhiModel.deadlineNanos(state, 0, isDead ? DEAD_PHI : SUSPECT_PHI) - nowNanos;
      return isDead
          ? Math.min(Math.max(byPhi, SilenceLimits.floorNanos(interval)), ceiling)
          : Math.min(byPhi, (interval + ceiling) / 2);
    }
  }

  /** The detector has no method for its deadline, so this searches for it on the clock. */
  private static final class LibraryJudge implements Judge {
    private static final long SILENCE_NANOS_MAX = 1L << 56;
    private static final long PRECISION_NANOS = 100_000;

    private final PhiAccrualDetector detector;
    private long nowNanos;

    LibraryJudge(Beat first) {
      nowNanos = first.arrivedNanos();
      detector = new PhiAccrualDetector(DEAD_PHI, () -> nowNanos);
    }

    @Override
    public long onBeat(Beat beat, int beats) {
      nowNanos = beat.arrivedNanos();
      detector.heartbeat();
      long allowed = 0;
      for (long step = SILENCE_NANOS_MAX; step > PRECISION_NANOS; step /= 2) {
        nowNanos = beat.arrivedNanos() + allowed + step;
        allowed += detector.isAvailable() ? step : 0;
      }
      return allowed;
    }
  }

  /**
   * Follows the documentation of Pekko 1.7, which is not on this class path: a normal distribution
   * of the last 1,000 gaps that ended in time, moved by an acceptable pause.
   */
  private static final class PekkoJudge implements Judge {
    private static final int WINDOW = 1_000;
    private static final double PAUSE_MILLIS = 3_000;
    private static final double DEVIATION_MILLIS_MIN = 100;

    /** Where its logistic approximation of the normal tail reaches phi 8. */
    private static final double DEVIATIONS = 5.226;

    private final ArrayDeque<Long> gapsMillis = new ArrayDeque<>();
    private long sum;
    private long squares;
    private long lastMillis;
    private double allowedMillis;

    @Override
    public long onBeat(Beat beat, int beats) {
      long nowMillis = Math.floorDiv(beat.arrivedNanos(), 1_000_000L);
      if (gapsMillis.isEmpty()) {
        // Its first guess is a mean of 1 s and a deviation of a quarter of that.
        add(750);
        add(1_250);
      } else if (nowMillis - lastMillis < allowedMillis) {
        add(nowMillis - lastMillis);
      }
      lastMillis = nowMillis;
      double mean = (double) sum / gapsMillis.size();
      double variance = Math.max(0, (double) squares / gapsMillis.size() - mean * mean);
      double deviation = Math.max(DEVIATION_MILLIS_MIN, Math.sqrt(variance));
      allowedMillis = mean + PAUSE_MILLIS + DEVIATIONS * deviation;
      return (long) (allowedMillis * 1e6);
    }

    private void add(long millis) {
      long dropped = gapsMillis.size() == WINDOW ? gapsMillis.remove() : 0;
      gapsMillis.add(millis);
      sum += millis - dropped;
      squares += millis * millis - dropped * dropped;
    }
  }
}
