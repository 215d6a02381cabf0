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
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;

/** Checks other programs' health with gRPC over HTTP/2 without TLS. */
final class GrpcHealthClient {
  private static final int ANSWER_BYTES_MAX = 1024;

  private GrpcHealthClient() {}

  /**
   * Succeeds if the service in the URL's path is SERVING. Without one, it asks about the server.
   */
  static Future<Void> check(Channel channel, ProbeTarget target) {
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
        .compose(answer ->
            isServing(answer, body)
                ? Future.succeededFuture()
                : ProbeFailure.failWithBadAnswer("not SERVING"));
  }

  private static boolean isServing(HttpResponse answer, Buffer body) {
    boolean whole =
        answer.status().code() == 200
            && "0".equals(answer.headers().get("grpc-status"))
            && body.length() >= GrpcHealthMessages.PREFIX_BYTES
            && body.length() <= ANSWER_BYTES_MAX
            && body.getByte(0) == 0;
    try {
      return whole
          && GrpcHealthMessages.isServing(
              body.getBuffer(GrpcHealthMessages.PREFIX_BYTES, body.length()));
    } catch (InvalidProtocolBufferException e) {
      return false;
    }
  }
}
