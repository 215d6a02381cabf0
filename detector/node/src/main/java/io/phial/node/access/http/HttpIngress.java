package io.phial.node.access.http;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.ClientTraits;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.access.BeatUrlParameters;
import io.phial.node.access.BeatUrlParameters.Unreadable;
import io.phial.node.access.IngressCounters;
import io.phial.node.access.Problem;
import io.phial.node.access.SessionlessBeatSink;
import io.phial.node.access.SessionlessBeatSink.Owner;
import io.phial.node.auth.Rights;
import io.phial.node.sockets.ConnectionCloser;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.util.Map;
import java.util.function.Consumer;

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
   */
  public HttpIngress(
      Vertx vertx,
      SessionlessBeatSink sink,
      int payloadBytesMax,
      int forwardsMax,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.sink = sink;
    this.payloadBytesMax = payloadBytesMax;
    this.counters = new IngressCounters(meters, "http");
    this.hop = new HttpBeatForwarder(vertx, forwardsMax);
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
   * @throws Unreadable if the id is reserved or a duration is out of range
   */
  public void take(HttpServerRequest request, Map<String, String> parameters, Rights rights)
      throws Unreadable {
    boolean goodbye = request.method().equals(HttpMethod.DELETE);
    String id = BeatUrlParameters.id(parameters.get("id"));
    ClientSpec spec = BeatUrlParameters.spec(id, Transport.UDP, parameters);
    ClientTraits usage = BeatUrlParameters.usage(parameters);
    int silenceMillis = BeatUrlParameters.silenceMillis(parameters.get("quiet"));
    body(
        request,
        payload -> {
          Owner owner = sink.ownerOf(id);
          if (owner instanceof Owner.Here && goodbye) {
            goodbyeHere(request, id);
          } else if (owner instanceof Owner.Here) {
            beatHere(request, profiled(spec, usage), payload, silenceMillis);
          } else if (owner instanceof Owner.There there) {
            pass(request, there, payload);
          } else {
            refuse(request, "starting", RETRY_MILLIS);
          }
        });
  }

  /** A client that names a profile is expected to follow the interval in each response. */
  private ClientSpec profiled(ClientSpec spec, ClientTraits usage) {
    boolean follows = !usage.profile().isEmpty();
    ClientSpec profiled = sink.profiled(spec, usage, follows);
    if (!profiled.isJob() && profiled.profile() == 0 && spec.intervalNanos() >= JOB_NANOS_MIN) {
      return profiled.withGrace(ClientSpec.defaultGraceNanos(spec.intervalNanos()));
    }
    return follows ? profiled.withTerms(profiled.terms().following()) : profiled;
  }

  private void body(HttpServerRequest request, Consumer<Buffer> whole) {
    Buffer body = Buffer.buffer();
    boolean[] tooLong = {declaredLength(request) > payloadBytesMax};
    if (tooLong[0]) {
      tooLong(request);
    } else if (request.version() != HttpVersion.HTTP_1_0
        && "100-continue".equalsIgnoreCase(request.getHeader(HttpHeaders.EXPECT))) {
      request.response().writeContinue().onFailure(failure -> counters.unsent.increment());
    }
    request.handler(
        chunk -> {
          if (!tooLong[0] && body.length() + chunk.length() > payloadBytesMax) {
            tooLong[0] = true;
            tooLong(request);
          } else if (!tooLong[0]) {
            body.appendBuffer(chunk);
          }
        });
    long timer =
        vertx.setTimer(
            BODY_MILLIS_MAX,
            late -> {
              tooLong[0] = true;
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
          if (!tooLong[0]) {
            whole.accept(body);
          }
        });
    // The connection is gone, so no response is possible.
    request.exceptionHandler(
        failure -> {
          vertx.cancelTimer(timer);
          tooLong[0] = true;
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

  private void goodbyeHere(HttpServerRequest request, String id) {
    Context own = vertx.getOrCreateContext();
    sink.goodbye(id)
        .onSuccess(known -> own.runOnContext(nothing -> saidGoodbye(request, id, known)))
        .onFailure(e -> own.runOnContext(nothing -> refuse(request, "busy", RETRY_MILLIS)));
  }

  private void beatHere(
      HttpServerRequest request, ClientSpec spec, Buffer payload, int silenceMillis) {
    Context own = vertx.getOrCreateContext();
    if (payload.length() > sink.payloadBytesMax(spec)) {
      counters.oversized.increment();
      String bound = "payload must be at most " + sink.payloadBytesMax(spec) + " bytes";
      problem(request, 413, bound + " for this profile");
      return;
    }
    sink.sentFrom(spec, address(request));
    sink.beat(spec, "http", payload.getBytes())
        .compose(taken -> silent(spec.id(), taken, silenceMillis))
        .onSuccess(taken -> own.runOnContext(nothing -> taken(request, spec, taken)))
        .onFailure(e -> own.runOnContext(nothing -> refuse(request, "busy", RETRY_MILLIS)));
  }

  private Future<Registration> silent(String id, Registration taken, int silenceMillis) {
    boolean announced = silenceMillis > 0 && taken instanceof Registration.Accepted;
    return announced ? sink.silent(id, silenceMillis).map(taken) : Future.succeededFuture(taken);
  }

  private void saidGoodbye(HttpServerRequest request, String id, boolean known) {
    if (known) {
      counters.goodbyes.increment();
      answer(request, 200, new JsonObject().put("id", id));
    } else {
      problem(request, 404, "no client " + id);
    }
  }

  private void taken(HttpServerRequest request, ClientSpec spec, Registration taken) {
    if (taken instanceof Registration.Refused refused) {
      refuse(request, refused.reason(), refused.retryAfterMillis());
      return;
    }
    counters.beats.increment();
    int chosen = ((Registration.Accepted) taken).intervalMillis();
    long millis = chosen > 0 ? chosen : spec.intervalNanos() / 1_000_000;
    answer(
        request,
        200,
        new JsonObject().put("id", spec.id()).put("intervalMs", millis == 0 ? null : millis));
  }

  private void pass(HttpServerRequest request, Owner.There there, Buffer payload) {
    if (request.getHeader(HttpBeatForwarder.HEADER) != null) {
      // The two nodes have different views. Forwarding again could cause a loop.
      refuse(request, "owner changing", RETRY_MILLIS);
      return;
    }
    Future<HttpBeatForwarder.Answer> answer =
        hop.pass(there.http(), request.method(), request.uri(), payload, address(request));
    answer
        .onSuccess(passed -> passed(request, passed))
        .onFailure(e -> refuse(request, "owner not reached", RETRY_MILLIS));
  }

  private void passed(HttpServerRequest request, HttpBeatForwarder.Answer answer) {
    if (answer.retryAfter() != null) {
      request.response().putHeader(HttpHeaders.RETRY_AFTER, answer.retryAfter());
    }
    answer(request, answer.status(), answer.body());
  }

  private void refuse(HttpServerRequest request, String reason, int retryAfterMillis) {
    counters.refused.increment();
    long seconds = Math.max(1, (retryAfterMillis + 999) / 1000);
    request.response().putHeader(HttpHeaders.RETRY_AFTER, Long.toString(seconds));
    problem(request, 503, reason + ", try again");
  }

  /** Anyone can send the forwarding header, so only a node's own address is left out. */
  private String address(HttpServerRequest request) {
    SocketAddress sender = request.connection().remoteAddress();
    String forwarded = request.getHeader(HttpBeatForwarder.HEADER);
    if (forwarded == null) {
      return String.valueOf(sender);
    }
    String claimed = ClientIds.printable(forwarded);
    return sender != null && sink.isNode(sender.hostAddress())
        ? claimed
        : sender + " for " + claimed;
  }

  private void problem(HttpServerRequest request, int status, String detail) {
    answer(request, status, Problem.of(status, detail));
  }

  private void answer(HttpServerRequest request, int status, JsonObject body) {
    answer(request, status, body.toBuffer());
  }

  private void answer(HttpServerRequest request, int status, Buffer body) {
    if (request.response().ended() || request.response().closed()) {
      return;
    }
    request
        .response()
        .setStatusCode(status)
        .putHeader("content-type", status < 400 ? "application/json" : Problem.CONTENT_TYPE)
        .putHeader("cache-control", "no-store")
        .end(body)
        .onFailure(failure -> counters.unsent.increment());
  }
}
