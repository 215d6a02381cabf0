package io.phial.node.ingress;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import io.phial.node.auth.Rights;
import io.vertx.core.AsyncResult;
import io.vertx.core.internal.ContextInternal;
import org.jspecify.annotations.Nullable;

/**
 * Reads the start of a connection until it has the credentials, and has them checked. It then
 * passes the input on and removes itself, so an idle connection keeps no buffer. Confined to its
 * event loop.
 */
public abstract class CredentialsReader extends ChannelInboundHandlerAdapter {
  private final ContextInternal loop = ContextInternal.current();
  private final ConnectionGuard guard;
  private @Nullable ByteBuf held;
  private boolean isChecking;

  /** Creates the reader of one connection. Call in its Vert.x context. */
  protected CredentialsReader(ConnectionGuard guard) {
    this.guard = guard;
  }

  /**
   * Finds the token within a bounded number of bytes. Bytes that it consumes are not passed on.
   *
   * @return null to wait for more input, or an empty string if the client sends no token
   */
  protected abstract @Nullable String token(ByteBuf input);

  /** Called before the input is passed on, if the client's token was not accepted. */
  protected void onDenied(Denial denial) {}

  @Override
  public final void channelRead(ChannelHandlerContext context, Object message) {
    held = append(held, (ByteBuf) message);
    String token = isChecking ? null : token(held);
    if (token != null) {
      isChecking = true;
      loop.dispatch(() ->
          guard.authenticate(
              context.channel(),
              token.isEmpty() ? null : token,
              result -> onChecked(context, result)));
    }
  }

  private void onChecked(ChannelHandlerContext context, AsyncResult<Rights> result) {
    if (result.failed()) {
      onDenied(Denial.of(result.cause()));
    }
    ByteBuf rest = held;
    held = null;
    context.fireChannelRead(rest).fireChannelReadComplete();
    context.pipeline().remove(this);
  }

  @Override
  public final void handlerRemoved(ChannelHandlerContext context) {
    ReferenceCountUtil.release(held);
    held = null;
  }

  /** Copies and releases a chunk, whose buffer may be far larger than its content. */
  static ByteBuf append(@Nullable ByteBuf held, ByteBuf chunk) {
    try {
      return (held == null ? Unpooled.buffer(chunk.readableBytes()) : held).writeBytes(chunk);
    } finally {
      chunk.release();
    }
  }
}
