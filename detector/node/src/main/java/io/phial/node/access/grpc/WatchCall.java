package io.phial.node.access.grpc;

import io.phial.node.events.StatusFeed;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.server.GrpcServerResponse;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One Watch call. After each relevant change, it queries the current status and sends it if it
 * differs from the last one sent. Only one query runs at a time, so nothing piles up for a slow
 * reader. Confined to the call's event loop.
 *
 * <p>A status that can change without an event is polled. If queries fail, the last status stands
 * for a while.
 */
final class WatchCall {
  private static final int READ_MAX = 256;
  private static final int UNANSWERED_MAX = 10;
  private static final int GROUP_COST = 64;
  // Limits the query rate: a group may change often, and each query goes to all nodes.
  private static final long GAP_MILLIS = 100;

  private final Vertx vertx;
  private final Context context;
  private final String service;
  private final HealthService health;
  private final StatusFeed feed;
  private final GrpcServerResponse<Buffer, Buffer> response;
  private final Calls calls;
  private final AtomicBoolean woken = new AtomicBoolean();
  private StatusFeed.@Nullable Subscription subscription;
  private @Nullable ServingStatus told;
  private long position;
  private long expiry = -1;
  private int unanswered;
  private boolean asking;
  private boolean askAgain;
  private boolean isClosed;

  /** Callbacks to the server. */
  interface Calls {
    /** Queues the watch for another query. */
    void again(WatchCall watch);

    /** Called when the watch has ended. */
    void ended(WatchCall watch);
  }

  WatchCall(
      Vertx vertx,
      String service,
      HealthService health,
      StatusFeed feed,
      GrpcServerResponse<Buffer, Buffer> response,
      Calls calls) {
    this.vertx = vertx;
    this.context = vertx.getOrCreateContext();
    this.service = service;
    this.health = health;
    this.feed = feed;
    this.response = response;
    this.calls = calls;
  }

  /** Starts the watch, which ends when the caller's rights expire. */
  void start(long expiresAtMillis) {
    if (expiresAtMillis != Long.MAX_VALUE) {
      expiry =
          vertx.setTimer(
              Math.max(1, expiresAtMillis - System.currentTimeMillis()),
              timer -> end(GrpcStatus.UNAUTHENTICATED));
    }
    position = feed.position();
    subscription = feed.subscribe(this::wake);
    response.drainHandler(nothing -> ask());
    ask();
  }

  private void wake() {
    if (woken.compareAndSet(false, true)) {
      context.runOnContext(
          nothing -> {
            woken.set(false);
            read();
          });
    }
  }

  private void read() {
    boolean concerned = false;
    while (true) {
      StatusFeed.Changes changes = feed.read(position, READ_MAX);
      concerned |= changes.missed() > 0;
      for (StatusFeed.Status change : changes.changes()) {
        concerned |= HealthService.concerns(service, change);
      }
      if (changes.next() == position) {
        break;
      }
      position = changes.next();
    }
    if (concerned) {
      ask();
    }
  }

  /** Queries the current status. */
  void ask() {
    if (isClosed || response.writeQueueFull()) {
      return;
    }
    if (asking) {
      askAgain = true;
      return;
    }
    asking = true;
    askAgain = false;
    health
        .check(service)
        .onComplete(
            done ->
                context.runOnContext(
                    nothing -> {
                      onAnswer(done.result());
                      vertx.setTimer(GAP_MILLIS, timer -> onGap());
                    }));
  }

  private void onGap() {
    asking = false;
    if (askAgain) {
      ask();
    }
  }

  private void onAnswer(HealthService.@Nullable Answer answer) {
    if (answer != null) {
      unanswered = 0;
      tell(answer.serving());
    } else if (told == null || ++unanswered >= UNANSWERED_MAX) {
      tell(ServingStatus.UNKNOWN);
    }
    if (!isClosed && (answer == null || !answer.isSure())) {
      calls.again(this);
    }
  }

  /** Returns the cost of a query in client lookups. A group query searches all clients. */
  int cost() {
    return service.startsWith(HealthService.GROUP) ? GROUP_COST : 1;
  }

  private void tell(ServingStatus status) {
    if (!isClosed && status != told) {
      told = status;
      response.write(HealthMessages.response(status)).onFailure(failure -> close());
    }
  }

  /** Releases the watch after its call has ended. */
  void close() {
    if (!isClosed) {
      isClosed = true;
      vertx.cancelTimer(expiry);
      if (subscription != null) {
        subscription.close();
      }
      calls.ended(this);
    }
  }

  /** Ends the call, so that the client retries on another node or with a new token. */
  void end(GrpcStatus status) {
    if (!isClosed) {
      close();
      response.status(status).end().otherwiseEmpty();
    }
  }
}
