package io.phial.chaos.simulator;

import io.phial.Endpoint;
import io.phial.chaos.simulator.Network.Host;
import io.phial.client.DrivenClient;
import io.phial.client.Phial;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** The process, socket and timer around one real SDK client. */
final class SimClient {
  /**
   * A datagram to a node.
   *
   * @param sender stands for the source address and port
   * @param reply delivers a datagram to that address
   */
  record Datagram(Host from, String sender, int node, byte[] data, Consumer<byte[]> reply) {}

  final String id;
  final DrivenClient sdk;
  private final Scheduler time;
  private int port = 1;
  private boolean dead;
  private long pausedUntilNanos;
  private long timerNanos = -1;

  SimClient(Host host, String id, Phial.Builder options, Scheduler time, Consumer<Datagram> out) {
    this.id = id;
    this.time = time;
    sdk = driven(options, SimIngress.NODES, (node, data) -> out.accept(datagram(host, node, data)));
  }

  /** Creates a client with one socket, which a function opens for a receiver. */
  SimClient(
      String id,
      int nodes,
      Phial.Builder options,
      Scheduler time,
      UnaryOperator<ObjIntConsumer<byte[]>> open) {
    this.id = id;
    this.time = time;
    ObjIntConsumer<byte[]> socket = open.apply((data, node) -> receive(port, node, data));
    sdk = driven(options, nodes, (node, data) -> socket.accept(data, node));
  }

  private DrivenClient driven(Phial.Builder options, int nodes, DrivenClient.Network out) {
    List<Endpoint> all =
        IntStream.rangeClosed(1, nodes).mapToObj(i -> new Endpoint("10.0.0." + i, 7070)).toList();
    return options.id(id).nodes(all).driven(out);
  }

  private Datagram datagram(Host host, int node, byte[] data) {
    int source = port;
    return new Datagram(host, id + " " + source, node, data, reply -> receive(source, node, reply));
  }

  void start() {
    input(() -> sdk.start(time.now()));
  }

  /** Stops the client permanently. */
  void kill() {
    dead = true;
  }

  /** Simulates NAT rebinding: datagrams to the old port are lost. */
  void rebind() {
    port++;
  }

  void background(boolean value) {
    input(() -> sdk.background(value, time.now()));
  }

  /** Pauses the client. It reads queued input afterwards. */
  void pause(long nanos) {
    pausedUntilNanos = time.now() + nanos;
  }

  /** Delivers a datagram unless it targets an old port. */
  private void receive(int toPort, int node, byte[] data) {
    if (toPort == port) {
      input(() -> sdk.receive(node, data, data.length, time.now()));
    }
  }

  private void input(Runnable action) {
    if (dead) {
      return;
    }
    if (pausedUntilNanos > time.now()) {
      time.later(pausedUntilNanos - time.now(), () -> input(action));
      return;
    }
    action.run();
    long at = Math.max(time.now() + 1, sdk.wakeAtNanos());
    if (at != timerNanos) {
      timerNanos = at;
      time.later(at - time.now(), () -> wake(at));
    }
  }

  private void wake(long at) {
    // Ignore timers that have been superseded.
    if (at == timerNanos) {
      timerNanos = -1;
      input(() -> sdk.wake(time.now()));
    }
  }
}
