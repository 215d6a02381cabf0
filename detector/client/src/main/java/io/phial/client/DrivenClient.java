package io.phial.client;

import java.util.random.RandomGenerator;

/**
 * A datagram client without thread, socket or clock: the whole protocol of {@link Phial}, driven by
 * a program that has an event loop of its own, or by a simulation.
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
 * randomness it does the same. Not thread-safe.
 */
public final class DrivenClient {
  /** For {@link #receive}: the address tells nothing about the node. */
  public static final int ANY_NODE = -1;

  private final UdpBeater beater;

  /** Takes the datagrams of a client. */
  @FunctionalInterface
  public interface Network {
    /**
     * Sends a datagram soon, or never: it counts as lost, and is repeated where that matters. Must
     * not call the client back.
     *
     * @param node the place of the node among those that the client was given, from 0 on
     * @param datagram up to 200 bytes; belongs to the network from now on
     */
    void send(int node, byte[] datagram);
  }

  DrivenClient(
      BeaterOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      Network network) {
    this.beater = new UdpBeater(options, listener, random, new Outbox(network));
  }

  /** Addresses are the caller's business, so all are known here. */
  private record Outbox(Network network) implements UdpBeaterActions {
    @Override
    public void datagram(int node, byte[] data) {
      network.send(node, data);
    }

    @Override
    public boolean isKnown(int node) {
      return true;
    }

    @Override
    public void refresh(int node) {}
  }

  /** Begins to register; call once, before anything else. */
  public void start(long nowNanos) {
    beater.start(nowNanos);
  }

  /**
   * Takes a datagram that arrived. Whatever it is, the client goes on; what is not authentic
   * changes nothing.
   *
   * @param node the node that it came from, or {@link #ANY_NODE}
   * @param length bytes of it in the array, from its beginning on
   */
  public void receive(int node, byte[] data, int length, long nowNanos) {
    beater.onDatagram(node, data, length, nowNanos);
  }

  /** Does what is due: beats, repeats, registers. Calls too early are harmless. */
  public void wake(long nowNanos) {
    beater.onWake(nowNanos);
  }

  /** When {@link #wake} has something to do; any other call may change it. */
  public long wakeAtNanos() {
    return beater.wakeAtNanos();
  }

  /** As {@link Phial#background}. */
  public void background(boolean value, long nowNanos) {
    beater.background(value, nowNanos);
  }

  /** The index of the node that it beats to. */
  public int node() {
    return beater.node();
  }

  /** Registers again at the node of this index, as after a network outage. */
  public void rejoin(int node, long nowNanos) {
    beater.rejoin(node, nowNanos);
  }

  /** Says goodbye; goes on needing its calls until {@link #isOver}, a second or so. */
  public void leave(long nowNanos) {
    beater.goodbye(nowNanos);
  }

  /** True when it has left and nothing more is going to happen. */
  public boolean isOver() {
    return beater.isDone();
  }

  /** How it stands with the cluster now. */
  public ConnectionStatus status() {
    return beater.status();
  }
}
