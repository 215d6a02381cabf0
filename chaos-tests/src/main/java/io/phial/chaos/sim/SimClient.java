package io.phial.chaos.sim;

import io.phial.client.DrivenClient;
import io.phial.client.Phial;
import io.phial.core.wire.Endpoint;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** A simulated SDK client with a bad network and occasional pauses. */
final class SimClient {
  private static final List<Endpoint> NODES =
      IntStream.range(0, SimIngress.NODES)
          .mapToObj(node -> new Endpoint("10.0.0." + (node + 1), 7070))
          .toList();

  /** Carries the client's datagrams, along with their source port. */
  @FunctionalInterface
  interface Path {
    void send(SimClient from, int port, int node, byte[] datagram);
  }

  /** The network index. Nodes have the lowest indexes. */
  final int index;

  final String id;
  private final Timeline time;
  private final DrivenClient sdk;
  private int port = 1;
  private boolean dead;
  private long pausedUntilNanos;
  private long timerNanos = -1;

  SimClient(int index, String id, Phial.Builder options, Timeline time, Path path) {
    this.index = index;
    this.id = id;
    this.time = time;
    this.sdk =
        options.id(id).nodes(NODES).driven((node, data) -> path.send(this, port, node, data));
  }

  void start() {
    input(client -> client.start(time.now()));
  }

  /** Beats sent so far. */
  long beats() {
    return sdk.status().beats();
  }

  /** Returns whether the client has received a welcome. */
  boolean isWelcomed() {
    return sdk.status().registrations() > 0;
  }

  /** Stops the client permanently. */
  void die() {
    dead = true;
  }

  /** Simulates NAT rebinding: datagrams to the old port are lost. */
  void rebind() {
    port++;
  }

  void background(boolean value) {
    input(client -> client.background(value, time.now()));
  }

  /** Pauses the client. It reads queued input afterwards. */
  void pause(long nanos) {
    pausedUntilNanos = time.now() + nanos;
  }

  /** Delivers a datagram unless it targets an old port. */
  void receive(int toPort, int node, byte[] data) {
    if (toPort == port) {
      input(client -> client.receive(node, data, data.length, time.now()));
    }
  }

  private void input(Consumer<DrivenClient> what) {
    if (dead) {
      return;
    }
    if (pausedUntilNanos > time.now()) {
      time.later(pausedUntilNanos - time.now(), () -> input(what));
      return;
    }
    what.accept(sdk);
    arm();
  }

  private void arm() {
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
      input(client -> client.wake(time.now()));
    }
  }
}
