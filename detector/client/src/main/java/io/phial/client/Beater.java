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

  /** Repeats a statement until the cluster confirms it, or {@link Statements} gives up. */
  void state(Statement statement, long nowNanos);

  /** Takes a result of the health check. The first one may come before {@link #start}. */
  void onHealth(Health health, long nowNanos);

  /** Sets the payload of later beats. Empty sends none, so the cluster keeps the last one. */
  void payload(String text);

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

  /** Tries to send a goodbye. {@link #isDone} becomes true within 10 s. */
  default void goodbye(long nowNanos) {
    state(Statement.of(Statement.Kind.GOODBYE, ""), nowNanos);
  }

  /** True when the client has stopped. */
  boolean isDone();

  ConnectionStatus status();
}
