package io.phial.node.access.http;

import io.phial.core.wire.Endpoint;
import io.phial.core.wire.MalformedFrameException;
import io.phial.core.wire.ReplayGuard;
import io.phial.core.wire.ValueSeal;
import io.phial.node.access.http.HttpBeat.Answer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Carries a beat to the node that owns the client, without using the store or the bus. Connections,
 * pending requests and time are bounded. Confined to the API's event loop.
 *
 * <p>Requests and replies are sealed with the gossip keys, and a request is accepted once. It must
 * also quote a recent stamp from one of the owner's replies. So a recorded request is useless
 * later, at another node or after a restart, and the nodes' clocks need not agree.
 */
final class HttpBeatForwarder {
  static final String PATH = "/internal/beats";

  /** Enough for the longest payload, parameters and subject. */
  static final int SEALED_BYTES_MAX = 16_384;

  private static final String PLACE = "http beat";
  private static final String STAMP = "stamp";
  private static final long STAMP_AGE_NANOS_MAX = 5_000_000_000L;
  private static final int STAMPS_MAX = 1024;
  private static final int CONNECTIONS_PER_NODE_MAX = 8;
  private static final int CONNECT_MILLIS = 500;
  private static final long TIMEOUT_MILLIS = 1000;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final int waitingMax;
  private final HttpClient client;
  private final ValueSeal seal;
  private final ReplayGuard seen = new ReplayGuard();
  private final long stampOffset = RANDOM.nextLong();
  private final Map<Endpoint, Long> stamps = new HashMap<>();
  private int pending;

  /**
   * Creates a forwarder without connecting.
   *
   * @param waitingMax limit on pending beats; further beats fail immediately
   */
  HttpBeatForwarder(Vertx vertx, int waitingMax, ValueSeal seal) {
    this.waitingMax = waitingMax;
    this.seal = seal;
    HttpClientOptions options =
        new HttpClientOptions().setConnectTimeout(CONNECT_MILLIS).setIdleTimeout(30);
    this.client =
        vertx.createHttpClient(
            options,
            new PoolOptions()
                .setHttp1MaxSize(CONNECTIONS_PER_NODE_MAX)
                .setMaxWaitQueueSize(waitingMax));
  }

  Future<Answer> pass(Endpoint to, HttpBeat beat) {
    if (pending >= waitingMax) {
      return Future.failedFuture("too many forwarded beats are pending");
    }
    pending++;
    return exchange(to, beat)
        // A reply without an answer only brought a new stamp.
        .compose(reply -> reply.isEmpty() ? exchange(to, beat) : Future.succeededFuture(reply))
        .expecting(reply -> !reply.isEmpty())
        .map(Answer::of)
        .timeout(2 * TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .onComplete(done -> pending--);
  }

  private Future<JsonObject> exchange(Endpoint to, HttpBeat beat) {
    RequestOptions options =
        new RequestOptions()
            .setMethod(HttpMethod.POST)
            .setHost(to.host())
            .setPort(to.port())
            .setURI(PATH)
            .setTimeout(TIMEOUT_MILLIS);
    return client
        .request(options)
        .compose(
            request -> {
              // Seal only now, because the owner refuses a request that many others have overtaken.
              byte[] sealed = seal(PLACE, beat.toJson(), stamps.getOrDefault(to, 0L));
              return request
                  .send(Buffer.buffer(sealed))
                  .compose(HttpBeatForwarder::body)
                  .compose(body -> openReply(to, sealed, body));
            });
  }

  private static Future<Buffer> body(HttpClientResponse response) {
    String length = response.getHeader("content-length");
    if (length == null || length.length() > 4 || response.getHeader("transfer-encoding") != null) {
      response.request().reset();
      return Future.failedFuture("the reply must declare a length below 10000 bytes");
    }
    return response.body();
  }

  private Future<JsonObject> openReply(Endpoint from, byte[] request, Buffer body) {
    try {
      JsonObject reply = Buffer.buffer(seal.open(replyTo(request), body.getBytes())).toJsonObject();
      if (stamps.size() == STAMPS_MAX) {
        stamps.clear();
      }
      stamps.put(from, ((Number) reply.remove(STAMP)).longValue());
      return Future.succeededFuture(reply);
    } catch (MalformedFrameException e) {
      return Future.failedFuture(e);
    }
  }

  /**
   * Hands a forwarded beat to its owner, and returns the sealed reply.
   *
   * @throws MalformedFrameException if the request is forged or replayed
   */
  Future<Buffer> receive(byte[] sealed, Function<HttpBeat, Future<Answer>> owner)
      throws MalformedFrameException {
    JsonObject request = Buffer.buffer(seal.openOnce(PLACE, sealed, seen)).toJsonObject();
    long ageNanos = stamp() - request.getLong(STAMP);
    Future<JsonObject> reply =
        ageNanos >= 0 && ageNanos <= STAMP_AGE_NANOS_MAX
            ? owner.apply(HttpBeat.of(request)).map(Answer::toJson)
            : Future.succeededFuture(new JsonObject());
    return reply.map(json -> Buffer.buffer(seal(replyTo(sealed), json, stamp())));
  }

  private long stamp() {
    return stampOffset + System.nanoTime();
  }

  private byte[] seal(String place, JsonObject message, long stamp) {
    return seal.seal(place, 0, message.put(STAMP, stamp).toBuffer().getBytes());
  }

  private static String replyTo(byte[] request) {
    return PLACE + " reply " + ValueSeal.idOf(request);
  }
}
