package io.phial.node.access.grpc;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;
import io.vertx.grpc.common.GrpcMessage;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.server.GrpcServerRequest;
import io.vertx.grpc.server.StatusException;
import java.util.ArrayList;
import java.util.List;

/**
 * A request that passes at most {@value #BYTES_MAX} bytes to vertx-grpc. The library's own limit
 * applies to each message, not to their number. Version 5.2.3 also throws at a compressed message
 * that names no encoding, and then buffers everything that follows.
 */
final class BoundedGrpcRequest extends HttpServerRequestWrapper {
  private static final int BYTES_MAX = 1024;

  private final Promise<Buffer> message = Promise.promise();
  private long bytes;

  BoundedGrpcRequest(HttpServerRequest request) {
    super((HttpServerRequestInternal) request);
  }

  @Override
  public HttpServerRequest handler(Handler<Buffer> deframer) {
    return super.handler(chunk -> onChunk(chunk, deframer));
  }

  private void onChunk(Buffer chunk, Handler<Buffer> deframer) {
    bytes += chunk.length();
    if (bytes > BYTES_MAX) {
      message.tryFail(new StatusException(GrpcStatus.RESOURCE_EXHAUSTED, "request is too long"));
      return;
    }
    try {
      deframer.handle(chunk);
    } catch (UnsupportedOperationException e) {
      refuse();
    }
  }

  /** The call's only message. Fails with a {@link StatusException} unless the stream broke. */
  Future<Buffer> readMessage(GrpcServerRequest<Buffer, Buffer> call) {
    List<GrpcMessage> messages = new ArrayList<>();
    call.messageHandler(messages::add);
    // These replace the library's handlers, so that every way to end completes the future.
    call.invalidMessageHandler(tooLong -> {});
    exceptionHandler(message::tryFail);
    response().exceptionHandler(message::tryFail);
    endHandler(
        end -> {
          if (messages.size() == 1 && isWholeBody(messages.get(0))) {
            message.tryComplete(messages.get(0).payload());
          } else {
            refuse();
          }
        });
    return message.future();
  }

  private boolean isWholeBody(GrpcMessage only) {
    return !only.isCompressed() && HealthMessages.PREFIX_BYTES + only.payload().length() == bytes;
  }

  private void refuse() {
    message.tryFail(
        new StatusException(
            GrpcStatus.INVALID_ARGUMENT, "expected one message without compression"));
  }
}
