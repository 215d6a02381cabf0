package io.phial.client;

import java.util.random.RandomGenerator;

/**
 * A UDP client without its own thread, socket or clock. It runs the protocol of {@link Phial} in
 * your own event loop or in a simulation.
 *
 * <pre>{@code
 * DrivenClient client =
 *     Phial.builder()
 *         .id("worker-7")
 *         .nodes(List.of(Endpoint.parse("10.0.0.1:7070"), Endpoint.parse("10.0.0.2:7070")))
 *         .driven((node, datagram) -> send(addresses.get(node), datagram));
 * client.start(System.nanoTime());
 * while (!client.isOver()) {
 *   byte[] answer = receiveUntil(client.wakeAtNanos());
 *   if (answer.length > 0) {
 *     client.receive(DrivenClient.ANY_NODE, answer, answer.length, System.nanoTime());
 *   }
 *   client.wake(System.nanoTime());
 * }
 * }</pre>
 *
 * <p>Every method takes the same monotonic clock, in nanoseconds; instants are compared by their
 * difference, so it may start anywhere and wrap. With the same inputs and the same source of
 * randomness, the client is deterministic. Not thread-safe.
 */
public final class DrivenClient {
  /** Pass this to {@link #receive} when the source address does not identify a node. */
  public static final int ANY_NODE = -1;

  private final UdpProtocol protocol;

  /** Sends a client's datagrams. */
  @FunctionalInterface
  public interface Network {
    /**
     * Sends or drops a datagram. The client retries where needed. Must not call back into the
     * client.
     *
     * @param node the zero-based index in the client's node list
     * @param datagram up to 327 bytes; the network takes ownership of the array
     */
    void send(int node, byte[] datagram);

    /** A new attempt with this node begins. If its name has several addresses, use the next. */
    default void refresh(int node) {}

    /** Returns false while the node's name does not resolve. The status then says so. */
    default boolean isKnown(int node) {
      return true;
    }

    /** Return true for nodes with access control, and implement {@link #requestSession}. */
    default boolean requestsSessions() {
      return false;
    }

    /**
     * Starts a POST with your token to any node's HTTPS port. Later, report its result exactly once
     * with {@link DrivenClient#onSessionResponse} or {@link DrivenClient#onSessionFailure}.
     *
     * @param target the path and query
     */
    default void requestSession(String target) {}
  }

  DrivenClient(
      ProtocolOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      Network network) {
    this.protocol = new UdpProtocol(options, listener, random, network);
  }

  /** Starts registration. Call once, before any other method. */
  public void start(long nowNanos) {
    protocol.start(nowNanos);
  }

  /**
   * Handles a received datagram. Malformed or unauthenticated datagrams are ignored.
   *
   * @param node the node that it came from, or {@link #ANY_NODE}
   * @param length the datagram's length in bytes, starting at index 0
   */
  public void receive(int node, byte[] data, int length, long nowNanos) {
    protocol.onDatagram(node, data, length, nowNanos);
  }

  /** Handles the body of a successful {@link Network#requestSession}. */
  public void onSessionResponse(String json, long nowNanos) {
    protocol.onSessionResponse(json, nowNanos);
  }

  /**
   * Handles a failed {@link Network#requestSession}. The client retries with backoff.
   *
   * @param retryAfterNanos the least delay if a node refused, or 0 if none answered
   */
  public void onSessionFailure(String reason, long retryAfterNanos, long nowNanos) {
    protocol.onSessionFailure(reason, retryAfterNanos, nowNanos);
  }

  /** Sends any beats, retries and registrations that are due. Early calls are harmless. */
  public void wake(long nowNanos) {
    protocol.onWake(nowNanos);
  }

  /** Returns when {@link #wake} is next due. Any other call may change this time. */
  public long wakeAtNanos() {
    return protocol.wakeAtNanos();
  }

  /** As {@link Phial#background}. */
  public void background(boolean value, long nowNanos) {
    protocol.background(value, nowNanos);
  }

  /** Returns the index of the current node. */
  public int node() {
    return protocol.node();
  }

  /** Registers again at the node of this index, as after a network outage. */
  public void rejoin(int node, long nowNanos) {
    protocol.rejoin(node, nowNanos);
  }

  /** Sends a goodbye. Keep driving the client until {@link #isOver}, 10 s at most. */
  public void leave(long nowNanos) {
    protocol.goodbye(nowNanos);
  }

  /** Like {@link #leave}, but reports a failure as {@link Phial#gone(String)} does. */
  public void gone(String how, long nowNanos) {
    protocol.state(DurableReport.of(DurableReport.Kind.FAILURE, how), nowNanos);
  }

  /** Returns true when the client has left and stopped. */
  public boolean isOver() {
    return protocol.isDone();
  }

  /** Returns the current connection status. */
  public ConnectionStatus status() {
    return protocol.status();
  }
}
