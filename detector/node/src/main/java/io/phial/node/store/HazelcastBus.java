package io.phial.node.store;

import io.phial.node.store.ClusterException.Reason;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.MessageProducer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The clustered event bus of one session. Each node registers only two addresses: its own and one
 * for all topics. When a member is lost, every survivor has to scan all registrations.
 */
final class HazelcastBus {
  private static final String TOPICS = "phial.topics";
  private static final String NODE = "phial.node.";
  private static final String FROM = "from";

  /** First byte of a successful reply. A rejection starts with its reason code instead. */
  private static final byte ANSWERED = 0;

  private final String selfId;
  private final String ownAddress;
  private final BusSeal seal;
  private final BusHandlers handlers;
  private final ClusterMeters meters;
  private final Vertx vertx;
  private final Context context;
  private final AtomicInteger publishing = new AtomicInteger();
  private @Nullable MessageProducer<Buffer> topics;

  HazelcastBus(
      String selfId,
      String life,
      Vertx vertx,
      BusSeal seal,
      BusHandlers handlers,
      ClusterMeters meters) {
    this.selfId = selfId;
    this.ownAddress = address(selfId, life);
    this.seal = seal;
    this.handlers = handlers;
    this.meters = meters;
    this.vertx = vertx;
    this.context = vertx.getOrCreateContext();
  }

  /**
   * Returns the address of a node's session. With one address per node, stale registrations of
   * earlier sessions would get a share of the requests.
   */
  private static String address(String nodeId, String life) {
    return NODE + nodeId + "." + life;
  }

  String ownAddress() {
    return ownAddress;
  }

  /** Registers both consumers; completes when the cluster knows them. */
  Future<Void> open() {
    topics = vertx.eventBus().publisher(TOPICS, new DeliveryOptions().addHeader(FROM, selfId));
    MessageConsumer<Object> own = vertx.eventBus().consumer(ownAddress, this::onRequest);
    MessageConsumer<Object> common = vertx.eventBus().consumer(TOPICS, this::onPublication);
    return Future.all(own.completion(), common.completion()).mapEmpty();
  }

  /** Sends a request to another node. The result completes on any thread. */
  CompletableFuture<Buffer> request(String nodeId, String life, Buffer frame, Duration timeout) {
    CompletableFuture<Buffer> answer = new CompletableFuture<>();
    DeliveryOptions delivery = new DeliveryOptions().setSendTimeout(timeout.toMillis());
    String address = address(nodeId, life);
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

  /** Publishes a frame to the other nodes. Drops and counts it if too many are in flight. */
  void publish(Buffer frame) {
    MessageProducer<Buffer> producer = topics;
    if (producer == null || publishing.get() >= BusHandlers.REQUESTS_MAX) {
      meters.publicationsDropped.increment();
      return;
    }
    publishing.incrementAndGet();
    CompletableFuture<Void> written = new CompletableFuture<>();
    var unused =
        written.whenComplete(
            (none, failure) -> {
              publishing.decrementAndGet();
              if (failure != null) {
                meters.publicationsDropped.increment();
              }
            });
    onLoop(
        () ->
            producer
                .write(seal.seal(TOPICS, frame))
                .onSuccess(written::complete)
                .onFailure(written::completeExceptionally),
        written);
  }

  /** Replies only to authentic requests, so that outsiders cannot detect this node. */
  private void onRequest(Message<Object> message) {
    BusFrame frame = open(ownAddress, message);
    if (frame != null && message.body() instanceof Buffer question) {
      handlers
          .answer(frame)
          .map(body -> Buffer.buffer().appendByte(ANSWERED).appendBuffer(body))
          .otherwise(HazelcastBus::refusal)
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

  private void onPublication(Message<Object> message) {
    if (selfId.equals(message.headers().get(FROM))) {
      return; // already delivered locally when it was published
    }
    BusFrame frame = open(TOPICS, message);
    if (frame != null) {
      handlers.hear(frame);
    }
  }

  private void onLoop(Runnable task, CompletableFuture<?> otherwise) {
    try {
      context.runOnContext(v -> task.run());
    } catch (RejectedExecutionException e) {
      otherwise.completeExceptionally(ClusterException.away("event bus"));
    }
  }
}
