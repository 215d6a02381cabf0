package io.phial.node.cluster;

import io.phial.node.cluster.ClusterException.Reason;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The clustered event bus of one session. Each session has one address, which names it. A
 * publication is a message to each of them that expects no reply.
 */
final class ClusteredEventBus {
  private static final String TOPICS = "phial.topics";
  private static final String NODE = "phial.node.";

  /** First byte of a successful reply. A rejection starts with its reason code instead. */
  private static final byte ANSWERED = 0;

  private final String ownAddress;
  private final BusSeal seal;
  private final BusHandlers handlers;
  private final ClusterMeters meters;
  private final Vertx vertx;
  private final Context context;
  private final AtomicInteger publishing = new AtomicInteger();

  ClusteredEventBus(
      String sessionId, Vertx vertx, BusSeal seal, BusHandlers handlers, ClusterMeters meters) {
    this.ownAddress = NODE + sessionId;
    this.seal = seal;
    this.handlers = handlers;
    this.meters = meters;
    this.vertx = vertx;
    this.context = vertx.getOrCreateContext();
  }

  /** Returns the id of the session that has an address. */
  static String sessionIdOf(String address) {
    return address.substring(NODE.length());
  }

  /** Registers the consumer. */
  Future<Void> open() {
    return vertx.eventBus().consumer(ownAddress, this::onMessage).completion();
  }

  /** Sends a request to another node. The result completes on any thread. */
  CompletableFuture<Buffer> request(
      String nodeId, String sessionId, Buffer frame, Duration timeout) {
    CompletableFuture<Buffer> answer = new CompletableFuture<>();
    DeliveryOptions delivery = new DeliveryOptions().setSendTimeout(timeout.toMillis());
    String address = NODE + sessionId;
    onLoop(
        () -> {
          Buffer question = seal.seal(address, frame);
          vertx
              .eventBus()
              .request(address, question, delivery)
              .onSuccess(reply -> take(seal.open(seal.answerTo(question), reply.body()), answer))
              .onFailure(e -> answer.completeExceptionally(explain(nodeId, timeout, e)));
        },
        answer);
    return answer;
  }

  /** Completes a request with its reply, which is null if decryption failed. */
  private static void take(@Nullable Buffer reply, CompletableFuture<Buffer> answer) {
    if (reply == null || reply.length() == 0) {
      answer.completeExceptionally(
          new ClusterException(Reason.FAILED, "the reply is not from this cluster"));
      return;
    }
    int code = reply.getByte(0);
    Buffer body = reply.getBuffer(1, reply.length());
    if (code == ANSWERED) {
      answer.complete(body);
    } else {
      answer.completeExceptionally(new ClusterException(Reason.ofCode(code), body.toString()));
    }
  }

  private static ClusterException explain(String nodeId, Duration timeout, Throwable failure) {
    ReplyFailure type = failure instanceof ReplyException reply ? reply.failureType() : null;
    if (type == ReplyFailure.NO_HANDLERS) {
      return ClusterException.unknown(nodeId);
    }
    return type == ReplyFailure.TIMEOUT
        ? ClusterException.timeout("request to " + nodeId, timeout.toMillis())
        : ClusterException.failed("request to " + nodeId, failure);
  }

  /** Publishes a frame to some sessions. Drops and counts it if too many are in flight. */
  void publish(List<String> sessionIds, Buffer frame) {
    if (publishing.get() >= BusHandlers.REQUESTS_MAX) {
      meters.publicationsDropped.increment();
      return;
    }
    publishing.incrementAndGet();
    CompletableFuture<Void> written = new CompletableFuture<>();
    var _ =
        written.whenComplete((none, failure) -> {
          publishing.decrementAndGet();
          if (failure != null) {
            meters.publicationsDropped.increment();
          }
        });
    onLoop(
        () -> {
          Buffer sealed = seal.seal(TOPICS, frame);
          Future.join(
                  sessionIds.stream()
                      .map(it -> vertx.eventBus().sender(NODE + it).write(sealed))
                      .toList())
              .onComplete(all -> written.complete(null), written::completeExceptionally);
        },
        written);
  }

  /** Replies only to authentic requests, so that outsiders cannot detect this node. */
  private void onMessage(Message<Object> message) {
    boolean isRequest = message.replyAddress() != null;
    BusFrame frame = open(isRequest ? ownAddress : TOPICS, message);
    if (frame != null && !isRequest) {
      handlers.hear(frame);
    } else if (frame != null && message.body() instanceof Buffer question) {
      handlers
          .answer(frame)
          .map(body -> Buffer.buffer().appendByte(ANSWERED).appendBuffer(body))
          .otherwise(ClusteredEventBus::refusal)
          .onSuccess(answer -> reply(message, seal.answerTo(question), answer));
    }
  }

  private @Nullable BusFrame open(String place, Message<Object> message) {
    Buffer frame = seal.open(place, message.body());
    try {
      return frame == null ? null : BusFrame.decode(frame);
    } catch (IllegalArgumentException e) {
      seal.malformed();
      return null;
    }
  }

  /** Encrypts and sends a reply or a rejection. */
  private void reply(Message<Object> message, String place, Buffer answer) {
    onLoop(() -> message.reply(seal.seal(place, answer)), new CompletableFuture<>());
  }

  private static Buffer refusal(Throwable failure) {
    Reason reason = failure instanceof ClusterException known ? known.reason() : Reason.FAILED;
    return Buffer.buffer(new byte[] {(byte) reason.code()})
        .appendString(ClusterException.brief(failure));
  }

  private void onLoop(Runnable task, CompletableFuture<?> otherwise) {
    try {
      context.runOnContext(v -> task.run());
    } catch (RejectedExecutionException e) {
      otherwise.completeExceptionally(ClusterException.away("event bus"));
    }
  }
}
