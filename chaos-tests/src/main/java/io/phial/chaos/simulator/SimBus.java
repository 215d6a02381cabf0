package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.node.replication.Peers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;

/** One node's event bus. It finds other nodes through Hazelcast, and loses what it cannot send. */
record SimBus(SimProcess process) {
  /** Runs a task in another process, if that is in reach. */
  void send(SimProcess other, Consumer<SimProcess> task) {
    Network network = process.cluster.network;
    if (process.store.isSharedWith(other.store) && !network.isBlocked(process.node, other.node)) {
      other.inbox.later(network.segmentNanos(process.node, other.node), () -> task.accept(other));
    }
  }

  /** Calls another node. Fails if the answer takes too long. */
  <T> Future<T> request(String node, Function<SimProcess, Future<T>> handler) {
    return request(node, handler, Peers.TIMEOUT_MILLIS);
  }

  <T> Future<T> request(String node, Function<SimProcess, Future<T>> handler, long timeoutMillis) {
    Promise<T> reply = Promise.promise();
    SimProcess target = process.run.process(node);
    if (target != null) {
      send(target, other -> answer(other, handler.apply(other), reply));
    }
    return limited(reply.future(), timeoutMillis);
  }

  private <T> void answer(SimProcess other, Future<T> result, Promise<T> reply) {
    Network network = process.cluster.network;
    result.onComplete(done -> {
      if (!network.isBlocked(process.node, other.node)) {
        long backNanos = network.segmentNanos(other.node, process.node);
        process.inbox.later(backNanos, () -> reply.handle(done));
      }
    });
  }

  /** Returns a result that fails if some work takes longer than a request may. */
  <T> Future<T> limited(Future<T> work) {
    return limited(work, Peers.TIMEOUT_MILLIS);
  }

  private <T> Future<T> limited(Future<T> work, long timeoutMillis) {
    Promise<T> result = Promise.promise();
    work.onComplete(result::tryComplete, result::tryFail);
    process.inbox.later(
        timeoutMillis * MILLI,
        () -> {
          if (!result.future().isComplete()) {
            result.fail(new TimeoutException());
          }
        });
    return result.future();
  }
}
