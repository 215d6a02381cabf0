package io.phial.node.ingress.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.phial.Transport;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.report.Sender;
import io.phial.core.spec.ClientSpec;
import io.phial.node.auth.Rights;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.HttpProblem;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.ingress.Payloads;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.ConnectionCloser;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.BeatLine;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ChecksLine;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.LineParser;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Receives beats as {@code PUT} or {@code POST /v1/clients/{id}/beat} and goodbyes and failures as
 * {@code DELETE}. The response waits for the reply of the client's owner. Runs on the API's event
 * loop.
 *
 * <p>The body is the payload. Only the end of a long body is kept, and only that takes memory.
 */
public final class HttpIngress {
  private static final int RETRY_MILLIS = 1000;

  /** The pause before an outdated durable report is sent to its owner again. */
  public static final int REPEAT_MILLIS = 250;

  private static final int REPEATS_MAX = 32;
  private static final byte[] NO_PAYLOAD = {};

  /** The timeout for receiving a complete body, in milliseconds. */
  static final long BODY_MILLIS_MAX = 10_000;

  private final Vertx vertx;
  private final ReportSink sink;
  private final ClientProfiles profiles;
  private final IngressCounters counters;
  private final int payloadBytesMax;

  /**
   * Creates the ingress.
   *
   * @param payloadBytesMax longer bodies are shortened, unless they are the log of a job
   */
  public HttpIngress(
      Vertx vertx,
      ReportSink sink,
      ClientProfiles profiles,
      int payloadBytesMax,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.sink = sink;
    this.profiles = profiles;
    this.payloadBytesMax = payloadBytesMax;
    this.counters = new IngressCounters(meters, "http");
  }

  /** Returns the age to pass to {@link #take}. Call it when the request's head is read. */
  public long inputSinceNanos() {
    return sink.inputSinceNanos();
  }

  /** Counts, logs and answers a request whose id or parameters are invalid. */
  public void refuseInvalid(HttpServerRequest request, String id, String reason) {
    counters.malformed.increment();
    counters.logRefused(id, address(request), reason);
    problem(request, 400, reason);
  }

  /**
   * Handles a beat, a goodbye or a failure.
   *
   * @param parameters the decoded query parameters and {@code id}
   * @param rights the caller has checked that these cover the id
   * @param sinceNanos the earliest time at which the request may have arrived
   * @throws InvalidParameterException if the id is reserved or a duration is out of range
   */
  public void take(
      HttpServerRequest request, Map<String, String> parameters, Rights rights, long sinceNanos)
      throws InvalidParameterException {
    String id = BeatUrlParameters.id(Objects.requireNonNull(parameters.get("id")));
    boolean isCheck = parameters.containsKey("check");
    String failure = parameters.getOrDefault("failure", isCheck ? "check failed" : null);
    if (request.method().equals(HttpMethod.DELETE) && failure == null) {
      // It may retire a job that has failed, so the history must say who sent it.
      String how =
          rights.subject().isEmpty() ? "" : "shut down gracefully, sent by " + rights.caller();
      Report goodbye = new Report.Goodbye(new Sender.Named(id), how);
      body(request, 0, ignored -> report(request, id, goodbye, sinceNanos));
      return;
    }
    ClientSpec declared = BeatUrlParameters.spec(id, Transport.UDP, parameters);
    Caller caller = new Caller(address(request));
    if (BeatUrlParameters.isRun(parameters)) {
      Report.Run run = BeatUrlParameters.run(declared, parameters, caller, profiles);
      int bytesMax = bytesMax(run.spec());
      body(request, bytesMax, payload -> report(request, id, run.with(payload), sinceNanos));
      return;
    }
    ClientSpec spec =
        profiled(
            declared,
            BeatUrlParameters.traits(parameters),
            !"false".equals(parameters.get("follow")));
    if (failure != null && isCheck) {
      var down = new Report.ProbeFailed(spec, caller, failedCheck(parameters, failure));
      body(request, 0, ignored -> report(request, id, down, sinceNanos));
      return;
    }
    String protocol =
        "true".equals(parameters.get("service")) ? Report.DeclaredBeat.HTTP_SERVICE : "http";
    int quietMillis = BeatUrlParameters.silenceMillis(parameters.get("quiet"));
    body(
        request,
        bytesMax(spec),
        payload -> {
          var beat = new Report.DeclaredBeat(spec, caller, protocol, payload, quietMillis);
          if (failure != null) {
            reportFailure(request, beat, LineParser.reason(failure), sinceNanos);
          } else if (isWithinProfile(request, beat)) {
            report(request, id, beat, sinceNanos);
          }
        });
  }

  /**
   * Handles the results of a client's checks. The answer does not wait for the owner, because the
   * client's next beat may be waiting for it.
   *
   * @throws InvalidParameterException if the id is reserved or the results are invalid
   */
  public void takeChecks(HttpServerRequest request, Map<String, String> parameters)
      throws InvalidParameterException {
    String id = BeatUrlParameters.id(Objects.requireNonNull(parameters.get("id")));
    CheckResults results =
        ChecksLine.decode(
            ChecksLine.encode(
                parameters.getOrDefault("count", ""),
                parameters.getOrDefault("failed", ""),
                parameters.getOrDefault("period", ""),
                parameters.getOrDefault("reason", "")));
    if (results == null) {
      throw new InvalidParameterException(
          "count, failed and a period of 1ms to 24h are required, and failed must have at most"
              + " count bits");
    }
    sink.send(new Report.Checks(new Sender.Named(id), results));
    body(request, 0, ignored -> send(request, 200, startOfReply(id).append('}').toString(), 0));
  }

  private static FailedCheck failedCheck(Map<String, String> parameters, String failure) {
    return new FailedCheck(
        FailedCheck.State.valueOf(String.valueOf(parameters.get("check")).toUpperCase(Locale.ROOT)),
        (int)
            Math.max(
                0,
                Math.min(
                    BeatLine.millis(parameters.getOrDefault("wait", "0s")),
                    BeatCodec.SILENCE_MILLIS_MAX)),
        LineParser.reason(failure));
  }

  /**
   * Reports a failure. The beat registers an unknown client, whose first run must not go unseen.
   */
  private void reportFailure(
      HttpServerRequest request, Report.DeclaredBeat beat, String reason, long sinceNanos) {
    String id = beat.spec().id();
    Report failure = new Report.Failure(new Sender.Named(id), reason);
    Consumer<Reply> onRegistered =
        reply -> {
          if (reply instanceof Reply.Applied) {
            report(request, id, failure, sink.inputSinceNanos());
          } else {
            answer(request, id, beat, reply);
          }
        };
    request(
        request,
        failure,
        sinceNanos,
        REPEATS_MAX,
        reply -> {
          if (reply != Reply.Status.UNKNOWN) {
            answer(request, id, failure, reply);
          } else if (isWithinProfile(request, beat)) {
            request(request, beat, sinceNanos, REPEATS_MAX, onRegistered);
          }
        });
  }

  /**
   * Handles a request to the ping URL of an expected job. The body is its log.
   *
   * @param reason of a failure; may be empty
   * @param secret the URL's secret, which verbose tools write into their logs
   */
  public void ping(
      HttpServerRequest request,
      ClientSpec job,
      Step step,
      int exitCode,
      String reason,
      String secret) {
    long sinceNanos = sink.inputSinceNanos();
    ClientSpec spec = profiles.profiled(job, ClientTraits.NONE, false);
    Caller caller = new Caller(address(request));
    int bytesMax = bytesMax(spec);
    // A secret that the first cut splits escapes the mask. The second cut removes it.
    body(
        request,
        bytesMax + secret.length(),
        end -> {
          // This charset keeps every byte, also those that are no UTF-8.
          String text = new String(end, ISO_8859_1).replace(secret, "*".repeat(secret.length()));
          byte[] log = Payloads.end(text.getBytes(ISO_8859_1), bytesMax);
          Report run = new Report.Run(spec, caller, step, exitCode, log, reason);
          request(
              request,
              run,
              sinceNanos,
              REPEATS_MAX,
              reply -> answerPing(request, spec.id(), run, reply));
        });
  }

  /** Scripts that were written for healthchecks.io look for the word OK. */
  private void answerPing(HttpServerRequest request, String id, Report run, Reply reply) {
    if (reply instanceof Reply.Applied) {
      counters.beats.increment();
      send(request, 200, HttpHeaderValues.TEXT_PLAIN, "OK");
    } else {
      answer(request, id, run, reply);
    }
  }

  /** Answers a beat that exceeds a limit of its profile, and then returns false. */
  private boolean isWithinProfile(HttpServerRequest request, Report.DeclaredBeat beat) {
    String profile = beat.spec().profile();
    String tooLong = profiles.scheduleProblem(beat.spec());
    tooLong = tooLong == null ? profiles.quietProblem(profile, beat.quietMillis()) : tooLong;
    if (tooLong != null) {
      counters.logRefused(beat.spec().id(), beat.caller().address(), tooLong);
      problem(request, 400, tooLong);
      return false;
    }
    return true;
  }

  private int bytesMax(ClientSpec spec) {
    int ofProfile = Math.min(payloadBytesMax, profiles.payloadBytesMax(spec.profile()));
    return spec.isJob() ? Math.max(Payloads.LOG_BYTES, ofProfile) : ofProfile;
  }

  private void report(HttpServerRequest request, String id, Report report, long sinceNanos) {
    request(request, report, sinceNanos, REPEATS_MAX, reply -> answer(request, id, report, reply));
  }

  private void request(
      HttpServerRequest request,
      Report report,
      long sinceNanos,
      int repeatsLeft,
      Consumer<Reply> then) {
    Context own = vertx.getOrCreateContext();
    sink.request(report, sinceNanos)
        .onSuccess(reply -> {
          if (reply == Reply.Status.OUTDATED && report.isRetried() && repeatsLeft > 0) {
            own.runOnContext(_ -> repeat(request, report, repeatsLeft - 1, then));
          } else {
            own.runOnContext(_ -> then.accept(reply));
          }
        });
  }

  /**
   * Repeats a durable report that may have waited in a stall. If its connection is still open after
   * the loop has caught up, the client is still waiting, so the durable report is as good as new. A
   * plain beat is not worth the risk that a proxy has kept the connection open for a client that
   * has left.
   */
  private void repeat(
      HttpServerRequest request, Report report, int repeatsLeft, Consumer<Reply> then) {
    vertx.setTimer(
        REPEAT_MILLIS,
        timer -> {
          if (request.response().closed()) {
            counters.dropped.increment();
          } else {
            request(request, report, sink.inputSinceNanos(), repeatsLeft, then);
          }
        });
  }

  private void answer(HttpServerRequest request, String id, Report report, Reply reply) {
    switch (reply) {
      case Reply.Applied applied -> {
        StringBuilder body = startOfReply(id);
        if (report instanceof Report.Declaring beat) {
          counters.beats.increment();
          int chosen = applied.intervalMillis();
          long millis = chosen > 0 ? chosen : beat.spec().intervalNanos() / 1_000_000;
          if (!request.method().equals(HttpMethod.DELETE)) {
            body.append(",\"intervalMs\":").append(millis == 0 ? "null" : Long.toString(millis));
          }
        } else {
          (report instanceof Report.Failure ? counters.gone : counters.goodbyes).increment();
        }
        send(request, 200, body.append('}').toString(), 0);
      }
      case Reply.Status.UNKNOWN -> problem(request, 404, "no client " + id);
      case Reply.Refused refused when refused.cause() == Reply.Refused.Cause.KIND -> {
        counters.refused.increment();
        counters.logRefused(id, address(request), refused.reason());
        problem(request, 409, refused.reason());
      }
      default -> {
        counters.refused.increment();
        Reply.Refused refusal =
            reply instanceof Reply.Refused refused
                ? refused
                : new Reply.Refused("busy", RETRY_MILLIS);
        int seconds = Math.max(1, (refusal.retryAfterMillis() + 999) / 1000);
        send(request, 503, HttpProblem.of(503, refusal.reason() + ", try again").encode(), seconds);
      }
    }
  }

  /** Writes by hand, because a JSON generator costs more than judging the beat. */
  private static StringBuilder startOfReply(String id) {
    StringBuilder body = new StringBuilder(64).append("{\"id\":\"");
    JsonStringEncoder.getInstance().quoteAsString(id, body);
    return body.append('"');
  }

  /** A client that names a profile is expected to follow the interval in each response. */
  private ClientSpec profiled(ClientSpec spec, ClientTraits traits, boolean mayFollow) {
    boolean follows = mayFollow && !traits.profile().isEmpty();
    ClientSpec profiled = profiles.profiled(spec, traits, follows);
    return follows ? profiled.withPreferences(profiled.preferences().following()) : profiled;
  }

  /** Reads a body of any length, and passes on at most its last {@code bytesMax} bytes. */
  private void body(HttpServerRequest request, int bytesMax, Consumer<byte[]> then) {
    String length = request.getHeader(HttpHeaders.CONTENT_LENGTH);
    if ((length == null || length.equals("0"))
        && request.getHeader(HttpHeaders.TRANSFER_ENCODING) == null) {
      // Most beats have no body, and need neither a buffer nor a timer.
      then.accept(NO_PAYLOAD);
      return;
    }
    if (request.version() != HttpVersion.HTTP_1_0
        && "100-continue".equalsIgnoreCase(request.getHeader(HttpHeaders.EXPECT))) {
      request.response().writeContinue().onFailure(failure -> counters.unsent.increment());
    }
    Buffer[] end = {Buffer.buffer()};
    boolean[] isOver = {false};
    request.handler(chunk -> {
      // One byte more shows that the body was too long.
      int bytes = end[0].appendBuffer(chunk).length();
      end[0] = end[0].getBuffer(Math.max(0, bytes - bytesMax - 1), bytes);
    });
    Runnable finish =
        () -> {
          if (!isOver[0]) {
            isOver[0] = true;
            then.accept(counters.shortened(end[0].getBytes(), bytesMax));
          }
        };
    long timer =
        vertx.setTimer(
            BODY_MILLIS_MAX,
            late -> {
              counters.connectionsExpelled.increment();
              // Otherwise the connection would wait for the rest of the body.
              request.response().endHandler(sent -> ConnectionCloser.evict(request.connection()));
              if (end[0].length() > bytesMax) {
                finish.run();
              } else {
                isOver[0] = true;
                problem(
                    request,
                    408,
                    "request body must arrive within " + BODY_MILLIS_MAX / 1_000 + " s");
              }
            });
    request.endHandler(ended -> {
      vertx.cancelTimer(timer);
      finish.run();
    });
    // The connection is gone, so no response is possible.
    request.exceptionHandler(failure -> {
      vertx.cancelTimer(timer);
      // A complete body may still be queued, if the request waited for its token check.
      isOver[0] |= !(failure instanceof HttpClosedException);
    });
  }

  private static String address(HttpServerRequest request) {
    return String.valueOf(request.connection().remoteAddress());
  }

  private void problem(HttpServerRequest request, int status, String detail) {
    send(request, status, HttpProblem.of(status, detail).encode(), 0);
  }

  private void send(HttpServerRequest request, int status, String body, int retryAfterSeconds) {
    if (retryAfterSeconds > 0 && !request.response().ended()) {
      request.response().putHeader(HttpHeaders.RETRY_AFTER, Integer.toString(retryAfterSeconds));
    }
    send(
        request,
        status,
        status < 400 ? HttpHeaderValues.APPLICATION_JSON : HttpProblem.CONTENT_TYPE,
        body);
  }

  private void send(HttpServerRequest request, int status, CharSequence type, String body) {
    if (request.response().ended() || request.response().closed()) {
      return;
    }
    request
        .response()
        .setStatusCode(status)
        .putHeader(HttpHeaders.CONTENT_TYPE, type)
        .putHeader(HttpHeaders.CACHE_CONTROL, HttpHeaderValues.NO_STORE)
        .end(body)
        .onFailure(failure -> counters.unsent.increment());
  }
}
