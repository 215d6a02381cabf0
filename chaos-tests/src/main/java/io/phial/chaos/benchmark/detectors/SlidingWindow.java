package io.phial.chaos.benchmark.detectors;

/**
 * Tracks the mean and deviation of recent samples in constant time. Rounding makes the deviation
 * wrong by about a millionth of the largest sample, far below the jitter of any network.
 */
final class SlidingWindow {
  private final double[] samples;
  private long added;
  private double sum;
  private double squares;

  SlidingWindow(int samplesMax) {
    samples = new double[samplesMax];
  }

  void add(double sample) {
    int next = (int) (added++ % samples.length);
    sum += sample - samples[next];
    squares += (sample - samples[next]) * (sample + samples[next]);
    samples[next] = sample;
  }

  double mean() {
    return sum / Math.min(added, samples.length);
  }

  double deviation() {
    return Math.sqrt(Math.max(0, squares / Math.min(added, samples.length) - mean() * mean()));
  }
}
