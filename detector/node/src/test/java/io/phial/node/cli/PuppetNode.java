package io.phial.node.cli;

import io.phial.Endpoint;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.NodeHandle;
import io.phial.node.events.EventJournal;
import io.phial.node.events.EventJournal.Stamped;
import io.phial.node.events.EventOrigin;
import io.phial.node.events.VerdictEvent;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;

/** A fake node that the test controls. */
final class PuppetNode implements NodeHandle {
  final Promise<Void> started = Promise.promise();
  final Promise<Void> stopped = Promise.promise();
  final EventJournal events = new EventJournal(64);
  volatile boolean isStopWanted;

  PuppetNode() {
    events.load(List.of(), 0);
  }

  /** Returns a node that starts and stops immediately. */
  static PuppetNode willing() {
    PuppetNode node = new PuppetNode();
    node.started.complete();
    node.stopped.complete();
    return node;
  }

  /** Publishes the registration of a client. */
  void register(String id) {
    events.add(List.of(new Stamped(event(id), 1)), 1);
  }

  static VerdictEvent event(String id) {
    return new VerdictEvent(1, VerdictEvent.Kind.CLIENT, id, "UNKNOWN", "ALIVE", "registered", 0, 0)
        .withOrigin(new EventOrigin("n1", 1, id.hashCode(), 1, false));
  }

  @Override
  public Future<Void> start() {
    return started.future();
  }

  @Override
  public Future<Void> stop() {
    isStopWanted = true;
    // A real node closes what its start is waiting for.
    started.tryFail("closed");
    return stopped.future();
  }

  @Override
  public NodeInfo info() {
    return new NodeInfo(
        "n1",
        "",
        new Endpoint("127.0.0.1", 1),
        new Endpoint("127.0.0.1", 2),
        new Endpoint("127.0.0.1", 3),
        new Endpoint("127.0.0.1", 4),
        100);
  }

  @Override
  public EventJournal events() {
    return events;
  }
}
