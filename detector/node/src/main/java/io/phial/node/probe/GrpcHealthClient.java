package io.phial.node.probe;

import com.google.protobuf.InvalidProtocolBufferException;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.phial.node.config.ProbeTarget;
import io.phial.node.config.Url;
import io.phial.node.outbound.Outbound;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Checks other programs' health with gRPC over HTTP/2, with or without TLS. */
final class GrpcHealthClient {
  private static final int ANSWER_BYTES_MAX = 1024;
  private static final String NOT_GRPC = "the answer is not that of a gRPC health check";

  /** gRPC's status codes, by number (grpc/grpc, {@code doc/statuscodes.md}). */
  private static final List<String> CODES =
      List.of(
          "OK",
          "CANCELLED",
          "UNKNOWN",
          "INVALID_ARGUMENT",
          "DEADLINE_EXCEEDED",
          "NOT_FOUND",
          "ALREADY_EXISTS",
          "PERMISSION_DENIED",
          "RESOURCE_EXHAUSTED",
          "FAILED_PRECONDITION",
          "ABORTED",
          "OUT_OF_RANGE",
          "UNIMPLEMENTED",
          "INTERNAL",
          "UNAVAILABLE",
          "DATA_LOSS",
          "UNAUTHENTICATED");

  private GrpcHealthClient() {}

  /**
   * Succeeds if the service in the URL's path is SERVING. Without one, it asks about the server.
   */
  static Future<Void> call(
      ProbeTarget target, Dialer dialer, Outbound outbound, LongConsumer onCertificate) {
    Url url = target.url();
    if (!url.isTls()) {
      return dialer.connect(url).compose(channel -> check(channel, target));
    }
    return dialer
        .onLoop(outbound.trustManager())
        .map(trust -> new TlsHandshake(trust, url.bareHost(), onCertificate))
        .compose(tls -> dialer.connect(url).compose(channel -> overTls(channel, tls, target)));
  }

  private static Future<Void> overTls(Channel channel, TlsHandshake tls, ProbeTarget target) {
    return tls.run(channel)
        .compose(isHttp2 ->
            isHttp2
                ? check(channel, target)
                : ProbeFailure.failWithBadAnswer(
                    "the server does not offer HTTP/2, which gRPC needs"));
  }

  private static Future<Void> check(Channel channel, ProbeTarget target) {
    String service = target.url().uri().getRawPath().replaceFirst("^/", "");
    Buffer question = GrpcHealthMessages.framed(GrpcHealthMessages.request(service));
    var request =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1,
            HttpMethod.POST,
            GrpcHealthMessages.CHECK_PATH,
            Unpooled.wrappedBuffer(question.getBytes()));
    request
        .headers()
        .set("host", target.address())
        .set("content-type", "application/grpc+proto")
        .set("te", "trailers");
    Buffer body = Buffer.buffer();
    return new HttpExchange(
            request,
            head -> true,
            chunk -> {
              if (body.length() <= ANSWER_BYTES_MAX) {
                body.appendBytes(ByteBufUtil.getBytes(chunk));
              }
            })
        .overHttp2(channel)
        .compose(answer -> {
          String problem = problem(answer, body);
          return problem == null
              ? Future.succeededFuture()
              : ProbeFailure.failWithBadAnswer(problem);
        });
  }

  /** Leaves out {@code grpc-message}, because a cause quotes nothing of the answer. */
  private static @Nullable String problem(HttpResponse answer, Buffer body) {
    String code = answer.headers().get("grpc-status", "");
    if (code.matches("[1-9]\\d?")) {
      return describe(Integer.parseInt(code));
    } else if (answer.status().code() != 200) {
      return "answered with HTTP status " + answer.status().code();
    } else if (!code.equals("0")
        || body.length() < GrpcHealthMessages.PREFIX_BYTES
        || body.length() > ANSWER_BYTES_MAX
        || body.getByte(0) != 0) {
      return NOT_GRPC;
    }
    try {
      String status =
          GrpcHealthMessages.status(body.getBuffer(GrpcHealthMessages.PREFIX_BYTES, body.length()));
      return status.equals("SERVING") ? null : "the health status is " + status;
    } catch (InvalidProtocolBufferException _) {
      return NOT_GRPC;
    }
  }

  private static String describe(int code) {
    String name = code < CODES.size() ? CODES.get(code) : "" + code;
    return "gRPC status "
        + name
        + switch (name) {
          case "NOT_FOUND" -> ": the server does not know this service";
          case "UNIMPLEMENTED" -> ": the server has no health service";
          default -> "";
        };
  }
}
