package io.phial.node.access.http;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.CurrentKeyRing;
import io.phial.core.wire.KeyRing;
import io.phial.core.wire.MalformedFrameException;
import io.phial.core.wire.ValueSeal;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.access.BeatUrlParameters;
import io.phial.node.access.BeatUrlParameters.Unreadable;
import io.phial.node.access.IngressCounters;
import io.phial.node.access.Problem;
import io.phial.node.access.SessionlessBeatSink;
import io.phial.node.access.SessionlessBeatSink.Owner;
import io.phial.node.access.http.HttpBeat.Answer;
import io.phial.node.auth.Rights;
import io.phial.node.sockets.ConnectionCloser;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.json.JsonObject;
import java.security.SecureRandom;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives beats as {@code PUT} or {@code POST /v1/clients/{id}/beat} and goodbyes as {@code
 * DELETE}. If another node owns the client's slot, the request is forwarded to that node's API, at
 * most once. Runs on the API's event loop.
 *
 * <p>The body is the payload. An oversized body is rejected without being buffered.
 */
public final class HttpIngress {
  /** A client without a profile that declares at least this interval is a job. */
  private static final long JOB_NANOS_MIN = 60_000_000_000L;

  private static final int RETRY_MILLIS = 1000;

  /** The timeout for receiving a complete body, in milliseconds. */
  static final long BODY_MILLIS_MAX = 10_000;

  /** What the parameters of a beat declare. */
  private record Declared(ClientSpec spec, ClientTraits usage, int silenceMillis) {
    static Declared of(Map<String, String> parameters) throws Unreadable {
      return new Declared(
          BeatUrlParameters.spec(
              BeatUrlParameters.id(parameters.get("id")), Transport.UDP, parameters),
          BeatUrlParameters.usage(parameters),
          BeatUrlParameters.silenceMillis(parameters.get("quiet")));
    }
  }

  private final Vertx vertx;
  private final SessionlessBeatSink sink;
  private final HttpBeatForwarder hop;
  private final IngressCounters counters;
  private final int payloadBytesMax;

  /**
   * Creates the ingress.
   *
   * @param payloadBytesMax longer bodies are rejected
   * @param forwardsMax limit on pending forwarded beats; further beats are rejected
   * @param seal protects forwarded beats; see {@link #seal}
   */
  public HttpIngress(
      Vertx vertx,
      SessionlessBeatSink sink,
      int payloadBytesMax,
      int forwardsMax,
      ValueSeal seal,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.sink = sink;
    this.payloadBytesMax = payloadBytesMax;
    this.counters = new IngressCounters(meters, "http");
    this.hop = new HttpBeatForwarder(vertx, forwardsMax, seal);
  }

  /**
   * Creates the seal for forwarded beats. Without gossip keys, open nodes share a public key of
   * zeros. Other nodes then use a random key, and so accept no forwarded beat.
   */
  public static ValueSeal seal(String clusterName, @Nullable CurrentKeyRing keys, boolean isOpen) {
    if (keys != null) {
      return new ValueSeal(clusterName, keys);
    }
    SecureRandom random = new SecureRandom();
    byte[] key = new byte[16];
    if (!isOpen) {
      random.nextBytes(key);
    }
    return new ValueSeal(clusterName, new CurrentKeyRing(KeyRing.of(1, key), random::nextLong));
  }

  /** Counts, logs and answers a request whose id or parameters are invalid. */
  public void refuseInvalid(HttpServerRequest request, String id, String reason) {
    counters.malformed.increment();
    counters.logRefused(id, address(request), reason);
    problem(request, 400, reason);
  }

  /**
   * Handles a beat or a goodbye.
   *
   * @param parameters the decoded query parameters and {@code id}
   * @param rights the caller has checked that these cover the id
   * @throws Unreadable if the id is reserved or a duration is out of range
   */
  public void take(HttpServerRequest request, Map<String, String> parameters, Rights rights)
      throws Unreadable {
    boolean goodbye = request.method().equals(HttpMethod.DELETE);
    Declared declared = Declared.of(parameters);
    body(
        request,
        payloadBytesMax,
        payload -> {
          var beat = new HttpBeat(goodbye, parameters, payload, address(request), rights.subject());
          Context own = vertx.getOrCreateContext();
          route(beat, declared)
              .onSuccess(answer -> own.runOnContext(nothing -> send(request, answer)));
        });
  }

  private Future<Answer> route(HttpBeat beat, Declared declared) {
    Owner owner = sink.ownerOf(beat.id());
    if (owner instanceof Owner.There there) {
      return hop.pass(there.http(), beat)
          .otherwise(e -> refusal("owner not reached", RETRY_MILLIS));
    }
    return owner instanceof Owner.Here
        ? here(beat, declared)
        : Future.succeededFuture(refusal("starting", RETRY_MILLIS));
  }

  /** Answers and returns true if the request claims to be a beat that another node forwarded. */
  public boolean takeForwarded(
      HttpServerRequest request, BiConsumer<HttpServerRequest, String> identified) {
    if (!HttpBeatForwarder.PATH.equals(request.path())
        || !request.method().equals(HttpMethod.POST)) {
      return false;
    }
    body(request, HttpBeatForwarder.SEALED_BYTES_MAX, bytes -> receive(request, bytes, identified));
    return true;
  }

  private void receive(
      HttpServerRequest request, Buffer sealed, BiConsumer<HttpServerRequest, String> identified) {
    Context own = vertx.getOrCreateContext();
    try {
      hop.receive(
              sealed.getBytes(),
              beat -> {
                identified.accept(
                    request, "node at " + request.connection().remoteAddress().hostAddress());
                Promise<Answer> answer = Promise.promise();
                // Seal the reply here, not on the shard's event loop.
                forwarded(beat)
                    .onComplete(done -> own.runOnContext(nothing -> answer.handle(done)));
                return answer.future();
              })
          .compose(reply -> request.response().end(reply))
          .onFailure(failure -> counters.unsent.increment());
    } catch (MalformedFrameException | RuntimeException e) {
      String reason = "a forwarded beat must be new and sealed with this node's gossip.keys";
      counters.malformed.increment();
      counters.logRefused("", address(request), reason);
      problem(request, 403, reason);
    }
  }

  private Future<Answer> forwarded(HttpBeat beat) {
    if (!(sink.ownerOf(beat.id()) instanceof Owner.Here)) {
      // The two nodes have different views. Forwarding again could cause a loop.
      return Future.succeededFuture(refusal("owner changing", RETRY_MILLIS));
    }
    try {
      return here(beat, Declared.of(beat.parameters()));
    } catch (Unreadable e) {
      return Future.succeededFuture(Answer.problem(400, e.getMessage()));
    }
  }

  /** A client that names a profile is expected to follow the interval in each response. */
  private ClientSpec profiled(ClientSpec spec, ClientTraits usage) {
    boolean follows = !usage.profile().isEmpty();
    ClientSpec profiled = sink.profiled(spec, usage, follows);
    if (!profiled.isJob()
        && profiled.profile().isEmpty()
        && spec.intervalNanos() >= JOB_NANOS_MIN) {
      return profiled.withGrace(ClientSpec.defaultGraceNanos(spec.intervalNanos()));
    }
    return follows ? profiled.withTerms(profiled.terms().following()) : profiled;
  }

  private void body(HttpServerRequest request, int bytesMax, Consumer<Buffer> whole) {
    Buffer body = Buffer.buffer();
    boolean[] isDropped = {declaredLength(request) > bytesMax};
    if (isDropped[0]) {
      tooLong(request);
    } else if (request.version() != HttpVersion.HTTP_1_0
        && "100-continue".equalsIgnoreCase(request.getHeader(HttpHeaders.EXPECT))) {
      request.response().writeContinue().onFailure(failure -> counters.unsent.increment());
    }
    request.handler(
        chunk -> {
          if (!isDropped[0] && body.length() + chunk.length() > bytesMax) {
            isDropped[0] = true;
            tooLong(request);
          } else if (!isDropped[0]) {
            body.appendBuffer(chunk);
          }
        });
    long timer =
        vertx.setTimer(
            BODY_MILLIS_MAX,
            late -> {
              isDropped[0] = true;
              counters.connectionsExpelled.increment();
              if (!request.response().headWritten()) {
                problem(request, 408, "request body must arrive within 10 s");
              }
              // Close after a rejection too, or the connection would wait for the rest of the body.
              request.connection().close().onFailure(failure -> counters.unsent.increment());
            });
    request.endHandler(
        end -> {
          vertx.cancelTimer(timer);
          if (!isDropped[0]) {
            whole.accept(body);
          }
        });
    // The connection is gone, so no response is possible.
    request.exceptionHandler(
        failure -> {
          vertx.cancelTimer(timer);
          // A complete body may still be queued, if the request waited for its token check.
          isDropped[0] |= !(failure instanceof HttpClosedException);
        });
  }

  private static long declaredLength(HttpServerRequest request) {
    String length = request.getHeader("content-length");
    return length != null && length.matches("[0-9]{1,18}") ? Long.parseLong(length) : 0;
  }

  private void tooLong(HttpServerRequest request) {
    counters.oversized.increment();
    // Skip the rest of the body.
    ConnectionCloser.afterAnswer(request);
    problem(request, 413, "payload must be at most " + payloadBytesMax + " bytes");
  }

  private Future<Answer> here(HttpBeat beat, Declared declared) {
    Future<Answer> answer =
        beat.goodbye()
            ? sink.goodbye(beat.id()).map(known -> saidGoodbye(beat.id(), known))
            : beatHere(beat, profiled(declared.spec(), declared.usage()), declared.silenceMillis());
    return answer.otherwise(e -> refusal("busy", RETRY_MILLIS));
  }

  private Future<Answer> beatHere(HttpBeat beat, ClientSpec spec, int silenceMillis) {
    String tooLong = sink.ceilingProblem(spec, silenceMillis);
    if (tooLong != null) {
      counters.logRefused(spec.id(), beat.address(), tooLong);
      return Future.succeededFuture(Answer.problem(400, tooLong));
    }
    if (beat.payload().length() > sink.payloadBytesMax(spec)) {
      counters.oversized.increment();
      String bound = "payload must be at most " + sink.payloadBytesMax(spec) + " bytes";
      return Future.succeededFuture(Answer.problem(413, bound + " for this profile"));
    }
    sink.sentFrom(spec, beat.address());
    return sink.beat(spec, "http", beat.payload().getBytes(), beat.address(), beat.subject())
        .compose(taken -> silent(spec.id(), taken, silenceMillis))
        .map(taken -> taken(spec, taken));
  }

  private Future<Registration> silent(String id, Registration taken, int silenceMillis) {
    boolean announced = silenceMillis > 0 && taken instanceof Registration.Accepted;
    return announced ? sink.silent(id, silenceMillis).map(taken) : Future.succeededFuture(taken);
  }

  private Answer saidGoodbye(String id, boolean known) {
    if (!known) {
      return Answer.problem(404, "no client " + id);
    }
    counters.goodbyes.increment();
    return Answer.ok(new JsonObject().put("id", id));
  }

  private Answer taken(ClientSpec spec, Registration taken) {
    if (taken instanceof Registration.Refused refused) {
      return refusal(refused.reason(), refused.retryAfterMillis());
    }
    counters.beats.increment();
    int chosen = ((Registration.Accepted) taken).intervalMillis();
    long millis = chosen > 0 ? chosen : spec.intervalNanos() / 1_000_000;
    return Answer.ok(
        new JsonObject().put("id", spec.id()).put("intervalMs", millis == 0 ? null : millis));
  }

  private Answer refusal(String reason, int retryAfterMillis) {
    counters.refused.increment();
    int seconds = Math.max(1, (retryAfterMillis + 999) / 1000);
    return new Answer(503, seconds, Problem.of(503, reason + ", try again").encode());
  }

  private static String address(HttpServerRequest request) {
    return String.valueOf(request.connection().remoteAddress());
  }

  private void problem(HttpServerRequest request, int status, String detail) {
    send(request, Answer.problem(status, detail));
  }

  private void send(HttpServerRequest request, Answer answer) {
    if (request.response().ended() || request.response().closed()) {
      return;
    }
    if (answer.retryAfterSeconds() > 0) {
      request
          .response()
          .putHeader(HttpHeaders.RETRY_AFTER, Integer.toString(answer.retryAfterSeconds()));
    }
    int status = answer.status();
    request
        .response()
        .setStatusCode(status)
        .putHeader("content-type", status < 400 ? "application/json" : Problem.CONTENT_TYPE)
        .putHeader("cache-control", "no-store")
        .end(answer.body())
        .onFailure(failure -> counters.unsent.increment());
  }
}
