package io.phial.core.routing;

import io.phial.core.report.Sender;
import io.phial.core.spec.ClientSpec;

/**
 * A client's connection to this node, as the {@link Router} knows it. There is one for each
 * connected client, so every field counts. The router's lock guards it, except where noted.
 */
public class RoutedConnection {
  /** Times of beats are kept in units of 2^27 ns, or 134 ms. An int then covers nine years. */
  private static final int TIME_SHIFT = 27;

  private static final int NO_BEAT = -1;
  private static final int REPLACED = -2;

  final ConnectionListener listener;
  final long openedNanos;
  private volatile ClientSpec spec;

  /** The place in the router's table, and a serial number above it. 0 while it is not open. */
  volatile int number;

  private volatile int beatTime = NO_BEAT;

  /** Creates a connection that may have been opened as early as the given time. */
  public RoutedConnection(ClientSpec spec, ConnectionListener listener, long openedNanos) {
    this.spec = spec;
    this.listener = listener;
    this.openedNanos = openedNanos;
  }

  /** Returns what the client last declared. Thread-safe. */
  public final ClientSpec spec() {
    return spec;
  }

  /** Returns the number of this connection's {@link Sender}; 0 if it has ended. Thread-safe. */
  public final int number() {
    return number;
  }

  /** Returns the sender of this connection's reports. Thread-safe. */
  public final Sender.Connected sender() {
    return new Sender.Connected(spec.id(), number);
  }

  /** Returns for how long the connection may have been open. Thread-safe. */
  public final long ageNanos(long nowNanos) {
    return nowNanos - openedNanos;
  }

  /** Notes a beat that does not pass the router. Thread-safe. */
  public final void onBeat(long nowNanos) {
    beatTime = (int) (Math.max(0, nowNanos - openedNanos) >> TIME_SHIFT);
  }

  final void declare(ClientSpec value) {
    spec = value;
  }

  /** Until the next beat, a new owner need not know this connection. */
  final void forgetBeat() {
    beatTime = NO_BEAT;
  }

  /** Until the next beat, the end of this connection says nothing about its client either. */
  final void onReplaced() {
    beatTime = REPLACED;
  }

  final boolean isReplaced() {
    return beatTime == REPLACED;
  }

  /** Returns the time from the opening to the last beat, or a negative number. */
  final long beatAfterNanos() {
    return (long) beatTime << TIME_SHIFT;
  }
}
