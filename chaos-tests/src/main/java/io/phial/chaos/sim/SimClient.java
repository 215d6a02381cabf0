package io.phial.chaos.sim;

import io.phial.Endpoint;
import io.phial.chaos.sim.Network.Host;
import io.phial.client.DrivenClient;
import io.phial.client.Phial;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** The process, socket and timer around one real SDK client. */
final class SimClient {
  private static final List<Endpoint> NODES =
      IntStream.range(0, SimIngress.NODES)
          .mapToObj(node -> new Endpoint("10.0.0." + (node + 1), 7070))
          .toList();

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
    sdk =
        options.id(id).nodes(NODES).driven((node, data) -> out.accept(datagram(host, node, data)));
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
