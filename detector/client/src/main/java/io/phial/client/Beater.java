package io.phial.client;

/**
 * One client's side of a protocol, as a state machine: inputs are what arrived, wake-ups and the
 * time; outputs go to its actions and listener. Not thread-safe.
 */
sealed interface Beater permits UdpBeater, TcpBeater {
  /** Begins to register. */
  void start(long nowNanos);

  /** Does what is due. Calls too early are harmless. */
  void onWake(long nowNanos);

  /** Whether anybody looks at the program; the interval follows. */
  void background(boolean value, long nowNanos);

  /**
   * The program is going to be silent. Beats announce that until nodes have acknowledged it, and
   * stop until its end. One that is over already ends the one before.
   */
  void quiet(AnnouncedSilence next, long nowNanos);

  /** When {@link #onWake} has something to do. */
  long wakeAtNanos();

  /**
   * The program lives: beats now, as soon as there is a connection. For manual beats only.
   *
   * @param payload what it says about itself; empty for nothing new
   */
  void beat(String payload, long nowNanos);

  /** Says that the program is gone, if anybody listens; {@link #isDone} follows soon. */
  void gone(String how, long nowNanos);

  /**
   * Says that nobody beats for the program for up to so many milliseconds although it lives, if
   * anybody listens; {@link #isDone} follows soon.
   */
  void handOver(int millis, long nowNanos);

  /** Says goodbye if anybody listens; {@link #isDone} follows after a bounded time. */
  void goodbye(long nowNanos);

  /** True when nothing more is going to happen. */
  boolean isDone();

  /** How the client stands. */
  ConnectionStatus status();
}
