package io.phial.core.shard;

import static io.phial.common.Nanos.MILLI;

import java.util.ArrayList;
import java.util.List;

/**
 * The points of one client's phi curve, in a ring that grows on demand. A point is one long:
 * milliseconds since the start (41 bits), phi in thousandths (22), and whether a beat arrived (1).
 */
final class TraceBuffer {
  static final long WINDOW_NANOS = 300_000_000_000L;
  static final int POINTS_MAX = 2048;

  private static final int TIME_SHIFT = 23;
  private static final long PHI_MASK = (1 << 22) - 1;

  private final long startNanos;
  private long[] points = new long[8];
  private int first;
  private int size;

  TraceBuffer(long startNanos) {
    this.startNanos = startNanos;
  }

  TraceBuffer copy() {
    TraceBuffer copy = new TraceBuffer(startNanos);
    copy.points = unrolled(points.length);
    copy.size = size;
    return copy;
  }

  boolean isEmpty() {
    return size == 0;
  }

  long endNanos() {
    return size == 0 ? startNanos : nanos(size - 1);
  }

  void add(long atNanos, double phi, boolean beat) {
    // Batches of beats carry their own times, which can be slightly out of order.
    long millis = Math.max(atNanos - startNanos, endNanos() - startNanos) / MILLI;
    // One point before the window stays, because the curve enters the window from there.
    while (size == POINTS_MAX || (size > 1 && atNanos - nanos(1) > WINDOW_NANOS)) {
      first = (first + 1) % points.length;
      size--;
    }
    if (size == points.length) {
      points = unrolled(2 * size);
      first = 0;
    }
    long thousandths = Math.min(PHI_MASK, Math.round(phi * 1000));
    points[(first + size++) % points.length] =
        millis << TIME_SHIFT | thousandths << 1 | (beat ? 1 : 0);
  }

  /** Returns the window that ends at the last point. */
  ClientTrace toTrace() {
    long fromNanos = endNanos() - WINDOW_NANOS;
    List<Long> beats = new ArrayList<>();
    List<ClientTrace.Point> curve = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      boolean beat = (point(i) & 1) != 0;
      if (nanos(i) - fromNanos >= 0) {
        curve.add(new ClientTrace.Point(nanos(i), phi(i)));
        if (beat) {
          beats.add(nanos(i));
          curve.add(new ClientTrace.Point(nanos(i), 0));
        }
      } else if (nanos(i + 1) - fromNanos > 0) {
        double before = beat ? 0 : phi(i);
        double share = (double) (fromNanos - nanos(i)) / (nanos(i + 1) - nanos(i));
        curve.add(new ClientTrace.Point(fromNanos, before + share * (phi(i + 1) - before)));
      }
    }
    return new ClientTrace(beats, curve);
  }

  private long[] unrolled(int length) {
    long[] copy = new long[length];
    for (int i = 0; i < size; i++) {
      copy[i] = point(i);
    }
    return copy;
  }

  private long point(int index) {
    return points[(first + index) % points.length];
  }

  private long nanos(int index) {
    return startNanos + (point(index) >>> TIME_SHIFT) * MILLI;
  }

  private double phi(int index) {
    return (point(index) >>> 1 & PHI_MASK) / 1000.0;
  }
}
