package io.phial.client;

/**
 * Chooses a TCP client's interval. In the foreground the client uses its preferred interval until
 * the cluster assigns another. In the background it uses a longer one, as far as the network
 * allows. Not thread-safe.
 */
final class IntervalPolicy {
  // Confined to the beat thread, which all clients in the process share.
  private static final NatTimeoutProbe.Cache NETWORKS = new NatTimeoutProbe.Cache();

  private final ProtocolOptions options;
  private final NatTimeoutProbe probe;
  private boolean background;
  private long foregroundNanos;
  // The preferred foreground interval; 0 until the cluster has chosen it.
  private long wishNanos;

  IntervalPolicy(ProtocolOptions options) {
    this.options = options;
    this.probe =
        new NatTimeoutProbe(options.intervalNanos(), options.backgroundNanosMax(), NETWORKS);
    this.foregroundNanos = options.intervalNanos();
    this.wishNanos = follows() && options.leavesInterval() ? 0 : options.intervalNanos();
  }

  /** False for manual beats, whose timing only the program controls, and for a fixed interval. */
  boolean follows() {
    return !options.manual() && !options.keepsInterval();
  }

  long intervalNanos() {
    return background ? probe.intervalNanos() : foregroundNanos;
  }

  /** True if a connection's first line lets the cluster choose the interval. */
  boolean isLeft() {
    return wishNanos == 0 && !isSlower();
  }

  /** True once the background interval exceeds the foreground interval. */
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
      // The node knows only the background interval and will choose again.
      startOver();
    }
  }

  /** Resets the interval for a new connection, whose node does not know the assigned one. */
  void connected(String network) {
    probe.network(network);
    startOver();
  }

  private void startOver() {
    keep(wishNanos > 0 ? wishNanos : options.intervalNanos());
  }

  /** Applies an interval from the cluster, unless beats are manual or slowed in the background. */
  void told(long nanos) {
    if (follows() && !isSlower()) {
      // Only the first assignment becomes the preference. Later ones also reflect node load.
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

  /** Records an ack for a beat sent after this idle time. */
  void onAnswered(long silenceNanos) {
    if (background) {
      probe.onAnswered(silenceNanos);
    } else {
      probe.onKept(silenceNanos, foregroundNanos);
    }
  }

  /** Records a missing ack or a lost connection after this idle time. */
  void onUnanswered(long silenceNanos) {
    if (isSlower()) {
      probe.onUnanswered(silenceNanos);
    } else if (follows()) {
      // The next connection declares the limit, and the cluster stays below it.
      probe.onCutOff(silenceNanos, foregroundNanos);
    }
  }
}
