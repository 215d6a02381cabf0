package io.phial.client;

import io.phial.Endpoint;
import io.phial.client.access.GivenNodes;
import io.phial.client.access.PortKind;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Moves a client to HTTP if a {@code HOST:PORT} that takes no heartbeats is a node's HTTP port. It
 * asks only after an attempt has failed, so a port for heartbeats costs nothing more. Confined to
 * the loop thread.
 */
final class HttpPortFallback implements ConnectionStatusListener {
  private final ConnectionStatusListener listener;
  private final GivenNodes nodes;
  private final List<Endpoint> eitherPorts;
  private final Set<Endpoint> asked = new HashSet<>();
  private Runnable onHttpPort = () -> {};
  private final BeatLoop loop;

  HttpPortFallback(BeatLoop loop, GivenNodes nodes, ConnectionStatusListener listener) {
    this.loop = loop;
    this.nodes = nodes;
    this.eitherPorts = nodes.eitherPorts();
    this.listener = listener;
  }

  /** Sets what runs on the loop when a port has turned out to be that of HTTP. */
  void onHttpPort(Runnable action) {
    onHttpPort = action;
  }

  @Override
  public void onSilent(Endpoint node, int unacknowledged) {
    if (eitherPorts.contains(node)
        && nodes.kindOf(node) != PortKind.HEARTBEATS
        && asked.add(node)) {
      WorkerPools.REQUESTS.execute(() -> {
        PortKind kind = nodes.ask(node);
        loop.execute(() -> onAnswer(node, kind, unacknowledged));
      });
    } else {
      listener.onSilent(node, unacknowledged);
    }
  }

  /** The listener hears of the failure only now, because an HTTP port is no problem. */
  private void onAnswer(Endpoint node, PortKind kind, int unacknowledged) {
    asked.remove(node);
    if (kind == PortKind.HTTP) {
      onHttpPort.run();
    } else {
      listener.onSilent(node, unacknowledged);
    }
  }

  @Override
  public void onRegistered(Endpoint node, Duration interval) {
    if (eitherPorts.contains(node)) {
      nodes.learn(node, PortKind.HEARTBEATS);
    }
    listener.onRegistered(node, interval);
  }

  @Override
  public void onAcknowledged(Endpoint node, Duration roundTrip) {
    listener.onAcknowledged(node, roundTrip);
  }

  @Override
  public void onRedirected(Endpoint from, Endpoint to) {
    listener.onRedirected(from, to);
  }

  @Override
  public void onRefused(Endpoint node, String reason, Duration retryAfter) {
    listener.onRefused(node, reason, retryAfter);
  }

  @Override
  public void onUnconfirmed(String durableReport, String reason) {
    listener.onUnconfirmed(durableReport, reason);
  }
}
