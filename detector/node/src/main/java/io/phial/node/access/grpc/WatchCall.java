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
 * One Watch call. After each change that may concern its service it asks what is true now, one
 * question at a time, and tells the client if that differs from what it told last: so nothing piles
 * up for a slow reader. Belongs to the event loop of its call.
 *
 * <p>An answer that may become another one without a change is asked for again, when it is its
 * turn. As long as nobody can answer, what was told last holds for a while.
 */
final class WatchCall {
  private static final int READ_MAX = 256;
  private static final int UNANSWERED_MAX = 10;
  private static final int GROUP_COST = 64;
  // A group may change often; each question goes to all nodes.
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
  private int unanswered;
  private boolean asking;
  private boolean askAgain;
  private boolean isClosed;

  /** What its port does for it. */
  interface Calls {
    /** Has it ask once more, when it is its turn. */
    void again(WatchCall watch);

    /** It is over. */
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

  void start() {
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

  /** Asks what is true now. */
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

  /** What its question costs, in looks at a client: a group is searched among all. */
  int cost() {
    return service.startsWith(HealthService.GROUP) ? GROUP_COST : 1;
  }

  private void tell(ServingStatus status) {
    if (!isClosed && status != told) {
      told = status;
      response.write(HealthMessages.response(status)).onFailure(failure -> close());
    }
  }

  /** Stops; the call itself is over already. */
  void close() {
    if (!isClosed) {
      isClosed = true;
      if (subscription != null) {
        subscription.close();
      }
      calls.ended(this);
    }
  }

  /** Ends the call: the node stops, and the client shall ask another one. */
  void end() {
    close();
    response.status(GrpcStatus.UNAVAILABLE).end().otherwiseEmpty();
  }
}
