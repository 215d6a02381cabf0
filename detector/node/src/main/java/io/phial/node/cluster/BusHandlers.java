package io.phial.node.cluster;

import static io.phial.common.Bounds.check;

import io.phial.node.cluster.ClusterException.Reason;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's request handlers and topic listeners. They run on one context of the node's own
 * Vert.x, because the bus's Vert.x can be closed at any time.
 */
final class BusHandlers {
  private static final Logger LOG = LoggerFactory.getLogger(BusHandlers.class);
  private static final int HANDLER_SECONDS_MAX = 60;

  /** Maximum requests in flight per direction. */
  static final int REQUESTS_MAX = 1_024;

  /** The largest body of a request, reply or publication. */
  static final int BODY_BYTES_MAX = 8 << 20;

  private final Context context;
  private final Map<String, NodeBus.Handler> handlers = new ConcurrentHashMap<>();
  private final Map<String, List<Consumer<Buffer>>> listeners = new ConcurrentHashMap<>();
  private final AtomicInteger serving = new AtomicInteger();

  BusHandlers(Vertx vertx) {
    this.context = vertx.getOrCreateContext();
  }

  void serve(String operation, NodeBus.Handler handler) {
    check(handlers.putIfAbsent(operation, handler) == null, "operation", "served once", operation);
  }

  void listen(String topic, Consumer<Buffer> listener) {
    listeners.computeIfAbsent(topic, t -> new CopyOnWriteArrayList<>()).add(listener);
  }

  /** Runs a task on the handlers' context. Drops it if the node's Vert.x is closed. */
  void run(Runnable task) {
    context.runOnContext(v -> task.run());
  }

  /** Handles a request, or rejects it if too many are in flight. Completes on any thread. */
  Future<Buffer> answer(BusFrame request) {
    NodeBus.Handler handler = handlers.get(request.name());
    if (handler == null) {
      return Future.failedFuture(
          new ClusterException(Reason.UNKNOWN, request.name() + " is not served here"));
    }
    if (serving.incrementAndGet() > REQUESTS_MAX) {
      serving.decrementAndGet();
      return Future.failedFuture(
          new ClusterException(Reason.REFUSED, "too many requests in flight"));
    }
    Promise<Buffer> answer = Promise.promise();
    context.runOnContext(v ->
        handle(handler, request.body())
            .timeout(HANDLER_SECONDS_MAX, TimeUnit.SECONDS)
            .compose(this::bounded)
            .onComplete(answer));
    return answer.future().onComplete(done -> serving.decrementAndGet());
  }

  private static Future<Buffer> handle(NodeBus.Handler handler, Buffer body) {
    try {
      return handler.handle(body);
    } catch (RuntimeException e) {
      LOG.warn("a bus handler threw: {}", ClusterException.brief(e));
      return Future.failedFuture(e);
    }
  }

  /** Returns the body, or fails if it is too large. */
  Future<Buffer> bounded(Buffer body) {
    if (body.length() <= BODY_BYTES_MAX) {
      return Future.succeededFuture(body);
    }
    return Future.failedFuture(
        new ClusterException(
            Reason.REFUSED,
            "body must be at most " + BODY_BYTES_MAX + " bytes, was " + body.length()));
  }

  /** Hands a publication to the listeners of its topic. */
  void hear(BusFrame publication) {
    List<Consumer<Buffer>> topic = listeners.get(publication.name());
    if (topic != null) {
      run(() -> topic.forEach(listener -> tell(listener, publication.body())));
    }
  }

  private static void tell(Consumer<Buffer> listener, Buffer body) {
    try {
      listener.accept(body);
    } catch (RuntimeException e) {
      LOG.warn("a bus listener threw: {}", ClusterException.brief(e));
    }
  }
}
