package io.phial.client;

/**
 * The client side of a protocol, as a state machine. Its inputs are received data, wake-ups and the
 * time. Its outputs go to its actions and listener. Not thread-safe.
 */
sealed interface Beater permits UdpBeater, TcpBeater {
  /** Starts registration. */
  void start(long nowNanos);

  /** Runs any work that is due. Early calls are harmless. */
  void onWake(long nowNanos);

  /** Switches between foreground and background, and adjusts the interval. */
  void background(boolean value, long nowNanos);

  /**
   * Announces a silence in each beat until it is acknowledged, then stops beating until it ends. A
   * silence that is already over cancels the previous one.
   */
  void quiet(AnnouncedSilence next, long nowNanos);

  /** Returns when {@link #onWake} is next due. */
  long wakeAtNanos();

  /**
   * Sends a manual beat as soon as there is a connection.
   *
   * @param payload the new payload; empty to keep the previous one
   */
  default void beat(String payload, long nowNanos) {
    throw new IllegalStateException("manual beats require TCP");
  }

  /** Tries to report that the program is gone. {@link #isDone} soon becomes true. */
  default void gone(String how, long nowNanos) {
    throw new IllegalStateException("gone() requires TCP");
  }

  /** Like {@link #goodbye}, with a reason if the transport can carry one. */
  default void left(String how, long nowNanos) {
    goodbye(nowNanos);
  }

  /**
   * Tries to announce that the program is alive but beats will pause for up to {@code millis}.
   * {@link #isDone} soon becomes true.
   */
  default void handOver(int millis, long nowNanos) {
    throw new IllegalStateException("handOver() requires TCP");
  }

  /** Tries to send a goodbye. {@link #isDone} becomes true within a bounded time. */
  void goodbye(long nowNanos);

  /** True when the client has stopped. */
  boolean isDone();

  ConnectionStatus status();
}
