package io.phial.node.cluster;

import io.phial.node.cluster.ClusterException.Reason;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * This node's end of the bus. Sends requests and publications: directly to itself, and over the
 * current session's bus to other nodes. Their number and size are bounded.
 */
final class HazelcastNodeBus implements NodeBus {
  private final String selfId;
  private final BusHandlers handlers;
  private final ClusterMeters meters;
  private final Executor worker;

  /** Null on a single node, which has nobody to link to. */
  private final @Nullable Supplier<@Nullable HazelcastSession> link;

  private final AtomicInteger underWay = new AtomicInteger();

  HazelcastNodeBus(
      String selfId,
      BusHandlers handlers,
      ClusterMeters meters,
      Executor worker,
      @Nullable Supplier<@Nullable HazelcastSession> link) {
    this.selfId = selfId;
    this.handlers = handlers;
    this.meters = meters;
    this.worker = worker;
    this.link = link;
  }

  @Override
  public void serve(String operation, Handler handler) {
    handlers.serve(operation, handler);
  }

  @Override
  public void listen(String topic, Consumer<Buffer> listener) {
    handlers.listen(topic, listener);
  }

  @Override
  public Future<Buffer> request(String nodeId, String operation, Buffer body, Duration timeout) {
    String what = operation + " of " + nodeId;
    CompletableFuture<Buffer> answer;
    if (underWay.incrementAndGet() > BusHandlers.REQUESTS_MAX) {
      answer =
          CompletableFuture.failedFuture(
              new ClusterException(Reason.REFUSED, what + ": too many requests in flight"));
    } else if (body.length() > BusHandlers.BODY_BYTES_MAX) {
      answer = handlers.bounded(body).toCompletionStage().toCompletableFuture();
    } else {
      answer = ask(what, nodeId, new BusFrame(operation, body.copy()), timeout);
    }
    return FutureAdapters.toCaller(
        FutureAdapters.within(what, timeout, answer, worker)
            .whenComplete((value, failure) -> {
              underWay.decrementAndGet();
              meters.operation("request", failure == null);
            }));
  }

  private CompletableFuture<Buffer> ask(
      String what, String nodeId, BusFrame frame, Duration timeout) {
    if (nodeId.equals(selfId)) {
      return handlers.answer(frame).toCompletionStage().toCompletableFuture();
    } else if (link == null) {
      return CompletableFuture.failedFuture(ClusterException.unknown(nodeId));
    }
    HazelcastSession joined = link.get();
    ClusteredEventBus bus = joined == null ? null : joined.bus();
    if (joined == null || bus == null || !joined.isRunning()) {
      return CompletableFuture.failedFuture(ClusterException.away(what));
    }
    String sessionId = joined.sessionIdOf(nodeId);
    if (sessionId == null) {
      return CompletableFuture.failedFuture(ClusterException.unknown(nodeId));
    }
    return bus.request(nodeId, sessionId, frame.encode(), timeout);
  }

  @Override
  public void publish(String topic, Buffer body) {
    if (body.length() <= BusHandlers.BODY_BYTES_MAX) {
      handlers.hear(new BusFrame(topic, body.copy()));
    }
    publishToOthers(topic, body);
  }

  @Override
  public void publishToOthers(String topic, Buffer body) {
    if (body.length() > BusHandlers.BODY_BYTES_MAX) {
      meters.publicationsDropped.increment();
      return;
    }
    BusFrame frame = new BusFrame(topic, body);
    if (link == null) {
      return;
    }
    HazelcastSession joined = link.get();
    ClusteredEventBus bus = joined == null ? null : joined.bus();
    if (joined == null || bus == null) {
      meters.publicationsDropped.increment();
    } else {
      bus.publish(joined.otherSessionIds(), frame.encode());
    }
  }
}
