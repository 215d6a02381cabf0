package io.phial.client;

/**
 * Which interval a client with a connection keeps: in the foreground what it wishes, until the
 * cluster tells it another one; in the background a longer one, as its way to the node bears it.
 * Not thread-safe.
 */
final class IntervalPolicy {
  // Of the beat thread, which serves all clients of the process.
  private static final NatTimeoutProbe.Memory NETWORKS = new NatTimeoutProbe.Memory();

  private final BeaterOptions options;
  private final NatTimeoutProbe probe;
  private boolean background;
  private long foregroundNanos;
  // In the foreground; 0 until the cluster has chosen it.
  private long wishNanos;

  IntervalPolicy(BeaterOptions options) {
    this.options = options;
    this.probe =
        new NatTimeoutProbe(options.intervalNanos(), options.backgroundNanosMax(), NETWORKS);
    this.foregroundNanos = options.intervalNanos();
    this.wishNanos = follows() && options.leavesInterval() ? 0 : options.intervalNanos();
  }

  /** False for who beats when the program says so: nobody else can tell it when. */
  boolean follows() {
    return !options.manual();
  }

  /** The interval to keep. */
  long intervalNanos() {
    return background ? probe.intervalNanos() : foregroundNanos;
  }

  /** True when the first line of a connection leaves it to the cluster. */
  boolean isLeft() {
    return wishNanos == 0 && !isSlower();
  }

  /** True in the background as soon as beats are further apart there. */
  boolean isSlower() {
    return intervalNanos() > foregroundNanos;
  }

  boolean isBackground() {
    return background;
  }

  void background(boolean value) {
    boolean wasSlower = isSlower();
    background = value;
    if (wasSlower && !value) {
      // The node has heard of the longer one, and chooses anew.
      startOver();
    }
  }

  /** A new connection through this network: its node knows nothing of what was told before. */
  void connected(String network) {
    probe.network(network);
    startOver();
  }

  private void startOver() {
    keep(wishNanos > 0 ? wishNanos : options.intervalNanos());
  }

  /** The cluster tells an interval; nobody but the client chooses the slower one. */
  void told(long nanos) {
    if (follows() && !isSlower()) {
      // The first one answers a line that declared none; later ones also come of the node's load.
      wishNanos = wishNanos > 0 ? wishNanos : nanos;
      keep(nanos);
    }
  }

  private void keep(long nanos) {
    foregroundNanos = nanos;
    probe.shortest(nanos);
  }

  /** As {@link NatTimeoutProbe#limitSeconds}. */
  int limitSeconds() {
    return probe.limitSeconds();
  }

  /** The beat after so much silence was answered. */
  void onAnswered(long silenceNanos) {
    if (background) {
      probe.onAnswered(silenceNanos);
    } else {
      probe.onKept(silenceNanos, foregroundNanos);
    }
  }

  /** The beat after so much silence was not, or the connection was gone. */
  void onUnanswered(long silenceNanos) {
    if (isSlower()) {
      probe.onUnanswered(silenceNanos);
    } else if (follows()) {
      // The next connection tells the limit, and the cluster stays below it.
      probe.onCutOff(silenceNanos, foregroundNanos);
    }
  }
}
