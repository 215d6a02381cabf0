package io.phial.demo;

import io.phial.client.DrivenClient;
import io.phial.client.Phial;
import io.phial.core.wire.Endpoint;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An SDK client inside the demo's process, with a socket of its own. Killing it discards its state,
 * and freezing it stops its timer. To a node, both look like the real thing. Confined to one event
 * loop.
 */
final class EmbeddedClient implements Breakable {
  private final FaultyNetwork network;
  private final ClientRelay relay;
  private final Phial.Builder builder;
  private final String payload;
  private final int firstNode;
  private @Nullable DrivenClient client;
  private boolean frozen;
  private boolean leaving;
  private long timer = -1;

  EmbeddedClient(
      FaultyNetwork network,
      ClientRelay relay,
      Phial.Builder builder,
      String payload,
      int firstNode) {
    this.network = network;
    this.relay = relay;
    this.builder = builder;
    this.payload = payload;
    this.firstNode = firstNode;
  }

  /** Opens the socket without starting the client. */
  Future<EmbeddedClient> open() {
    return relay.open(this::onAnswer).map(this);
  }

  @Override
  public void become(State wanted) {
    frozen = wanted == State.FROZEN;
    if (wanted == State.KILLED) {
      client = null;
    } else if (!frozen && (client == null || leaving)) {
      leaving = false;
      List<Endpoint> nodes = network.nodes().stream().map(n -> n.ports().udpEndpoint()).toList();
      client = builder.nodes(nodes).driven(this::send, payload);
      client.start(System.nanoTime());
    }
    wake();
  }

  /** Says goodbye. */
  void leave() {
    if (client != null && !leaving) {
      leaving = true;
      client.leave(System.nanoTime());
      wake();
    }
  }

  private void send(int node, byte[] data) {
    relay.send((node + firstNode) % network.nodes().size(), Buffer.buffer(data));
  }

  private void onAnswer(int node, Buffer data) {
    if (client != null && !frozen) {
      int own = Math.floorMod(node - firstNode, network.nodes().size());
      client.receive(own, data.getBytes(), data.length(), System.nanoTime());
      wake();
    }
  }

  private void wake() {
    network.vertx().cancelTimer(timer);
    if (client != null && !frozen && !client.isOver()) {
      long nowNanos = System.nanoTime();
      client.wake(nowNanos);
      long waitMillis = Math.max(0, client.wakeAtNanos() - nowNanos) / 1_000_000 + 1;
      timer = network.vertx().setTimer(waitMillis, fired -> wake());
    }
  }
}
