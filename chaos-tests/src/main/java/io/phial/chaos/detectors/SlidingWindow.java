package io.phial.chaos.detectors;

/**
 * Tracks the mean and deviation of recent samples in constant time. Sums are relative to a recent
 * mean and are recomputed whenever the ring wraps. This keeps rounding errors from accumulating.
 */
final class SlidingWindow {
  private final double[] samples;
  private int size;
  private int next;
  private double origin;
  private double sum;
  private double squares;

  SlidingWindow(int samplesMax) {
    samples = new double[samplesMax];
  }

  void add(double sample) {
    if (size == 0) {
      origin = sample;
    }
    if (size == samples.length) {
      double gone = samples[next] - origin;
      sum -= gone;
      squares -= gone * gone;
    } else {
      size++;
    }
    samples[next] = sample;
    next = (next + 1) % samples.length;
    double come = sample - origin;
    sum += come;
    squares += come * come;
    if (next == 0) {
      sumAnew();
    }
  }

  private void sumAnew() {
    origin = mean();
    sum = 0;
    squares = 0;
    for (int i = 0; i < size; i++) {
      double difference = samples[i] - origin;
      sum += difference;
      squares += difference * difference;
    }
  }

  void clear() {
    size = 0;
    next = 0;
    sum = 0;
    squares = 0;
  }

  boolean isEmpty() {
    return size == 0;
  }

  double mean() {
    return origin + sum / size;
  }

  double deviation() {
    double shift = sum / size;
    return Math.sqrt(Math.max(0, squares / size - shift * shift));
  }
}
