package io.phial.chaos.benchmark.detectors;

import java.util.Arrays;
import java.util.List;

/**
 * NFD-E: a constant safety margin after the expected arrival (Chen, Toueg, Aguilera, IEEE Trans.
 * Computers 51(5), 2002, section 6). That is the mean of the last arrivals, each shifted to the
 * next beat by its sequence number. The threshold is the margin in seconds.
 *
 * <p>With several windows, the latest expected arrival counts. Windows of 1 and 1000 beats give
 * 2W-FD (Tomsic, Sens, Garcia, Arantes, Sopena, IPDPS 2015).
 */
class Chen extends Detector {
  private final int[] windows;
  private List<SlidingWindow> offsets = List.of();
  private long originNanos;
  private long originSequence;
  long intervalNanos;

  /** The time from the last arrival to the expected one; negative if that has passed. */
  double aheadNanos;

  Chen(long intervalNanos, long nowNanos, int... windows) {
    super(nowNanos);
    this.windows = windows;
    this.intervalNanos = intervalNanos;
    this.aheadNanos = (double) intervalNanos;
  }

  @Override
  void learn(long beats, long gapNanos) {
    if (offsets.isEmpty()) {
      offsets = Arrays.stream(windows).mapToObj(SlidingWindow::new).toList();
      originNanos = lastNanos();
      originSequence = sequence();
    }
    double arrived = (double) (lastNanos() - originNanos);
    // In floating point, so that a jump of the counter cannot overflow.
    double due = ((double) sequence() - originSequence) * intervalNanos;
    aheadNanos = Double.NEGATIVE_INFINITY;
    for (SlidingWindow window : offsets) {
      window.add(arrived - due);
      aheadNanos = Math.max(aheadNanos, window.mean() + due - arrived + intervalNanos);
    }
  }

  @Override
  public void onInterval(long newIntervalNanos) {
    intervalNanos = newIntervalNanos;
    aheadNanos = (double) newIntervalNanos;
    offsets = List.of();
  }

  @Override
  public long deadlineNanos(double threshold) {
    return after(aheadNanos + threshold * SECOND_NANOS);
  }
}
