package io.phial.node.ingress;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.phial.common.TokenBucket;
import io.phial.membership.net.SourceAddress;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.Rights;
import io.phial.node.sockets.ConnectionCloser;
import org.jspecify.annotations.Nullable;

/**
 * Holds back a connection's input until the {@link UntrustedConnectionPool} gives it a turn, and
 * while its token is checked. It comes before TLS in the pipeline, and removes itself once the
 * connection has shown a right. Confined to its event loop.
 */
final class UntrustedConnection extends ChannelInboundHandlerAdapter {
  // Estimates of the memory that a connection needs before any input.
  private static final int PLAIN_BYTES = 2_048;
  private static final int TLS_BYTES = 16_384;
  // Enough for a TLS handshake with a certificate chain, and the longest token.
  private static final int BURST_BYTES = 12_288 + Authenticator.TOKEN_CHARS_MAX;
  // These two allow 32 beats per second.
  private static final int BYTES_PER_SECOND = 4_096;
  private static final int READ_BYTES_MIN = 128;
  // Keeps a turn short, also if the input is a series of tiny TLS records.
  private static final int TURN_BYTES_MAX = 2_048;
  // Netty keeps reading after the peer has closed, even if it was told to stop.
  private static final int HELD_BYTES_MAX = 131_072;
  private static final long PROGRESS_NANOS = 3_000_000_000L;

  final String source;
  // The pool keeps these five. The weight is 0 if the connection is exempt from eviction.
  long number;
  long placeInQueue;
  long turns;
  int weightBytes;
  long spentNanos;
  // The guard keeps these five.
  boolean needsOnlyHandshake;
  Rights rights = Rights.NONE;
  @Nullable Denial denial = Denial.NO_CREDENTIALS;
  int checksPending;
  boolean isTrusted;

  private final UntrustedConnectionPool pool;
  private final Channel channel;
  private final int baseBytes;
  private final long openedNanos = System.nanoTime();
  private final TokenBucket input = new TokenBucket(BURST_BYTES, BYTES_PER_SECOND);
  private long heardNanos = openedNanos;
  private @Nullable ByteBuf held;
  private @Nullable Long firstTurnNanos;
  private boolean isDelivering;
  private boolean hasInputEnded;

  UntrustedConnection(Channel channel, boolean isTls, UntrustedConnectionPool pool) {
    this.channel = channel;
    this.pool = pool;
    this.source = SourceAddress.of(channel);
    this.baseBytes = isTls ? TLS_BYTES : PLAIN_BYTES;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    // A cron job may send its token and its beat, and close before the token is checked.
    channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    pool.add(this, baseBytes);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    pool.remove(this);
    ReferenceCountUtil.release(held);
    held = null;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    context.fireChannelActive();
    pool.trim();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf chunk = (ByteBuf) message;
    heardNanos = System.nanoTime();
    if (weightBytes > 0 && weightBytes < HELD_BYTES_MAX) {
      pool.grow(this, chunk.readableBytes());
    }
    held = CredentialsReader.append(held, chunk);
    if (held.readableBytes() > (weightBytes > 0 ? HELD_BYTES_MAX : BYTES_PER_SECOND)) {
      pool.expel(this);
    } else if (held.readableBytes() >= BURST_BYTES) {
      channel.config().setAutoRead(false);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    proceed();
    pool.trim();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (!(event instanceof ChannelInputShutdownEvent)) {
      context.fireUserEventTriggered(event);
    } else if (hasGivenUp()) {
      pool.expel(this);
    } else {
      hasInputEnded = true;
      proceed();
    }
  }

  /**
   * True if a client that closes now has no use for the work it waits for. It cannot finish a TLS
   * handshake any more. A script closes right after its beat, but a client that first waited for
   * the answer will try again.
   */
  private boolean hasGivenUp() {
    return checksPending > 0
        ? System.nanoTime() - heardNanos > PROGRESS_NANOS
        : awaitsHandshake() && held != null;
  }

  private boolean awaitsHandshake() {
    return baseBytes == TLS_BYTES && firstTurnNanos == null;
  }

  /** True if the connection waits for its first turn, or had it a moment ago. */
  boolean isInProgress() {
    return firstTurnNanos == null
        ? held != null
        : System.nanoTime() - firstTurnNanos < PROGRESS_NANOS;
  }

  /** True if a TLS handshake has waited so long that it may time out before it is done. */
  boolean isStale() {
    return awaitsHandshake() && System.nanoTime() - openedNanos > PROGRESS_NANOS;
  }

  /** Takes the next step after new input, a turn or a check. */
  void proceed() {
    if (isDelivering
        || checksPending > 0
        || !channel.isOpen()
        || channel.pipeline().context(this) == null) {
      return;
    }
    SslHandler tls = needsOnlyHandshake ? channel.pipeline().get(SslHandler.class) : null;
    isTrusted |= tls != null && tls.handshakeFuture().isSuccess();
    if (isTrusted) {
      pool.refund(this);
      deliver();
      channel.pipeline().remove(this);
      channel
          .config()
          .setOption(ChannelOption.ALLOW_HALF_CLOSURE, OrderedReplies.of(channel) != null);
    }
    if (held == null) {
      if (hasInputEnded) {
        OrderedReplies.closeWhenSent(channel);
      }
    } else if (input.left(System.nanoTime()) > 0 && channel.isWritable()) {
      pool.enqueue(this, channel.eventLoop());
    } else {
      pool.expel(this);
    }
  }

  void renewInput() {
    input.spend(-BURST_BYTES);
  }

  /** Passes on the input of one turn, or all of it once the connection is trusted. */
  void deliver() {
    ByteBuf chunk = held;
    if (chunk != null && channel.isOpen()) {
      boolean wasFull = chunk.readableBytes() >= BURST_BYTES;
      if (isTrusted || chunk.readableBytes() <= TURN_BYTES_MAX) {
        held = null;
      } else {
        ByteBuf first = Unpooled.copiedBuffer(chunk.readSlice(TURN_BYTES_MAX));
        chunk.discardSomeReadBytes();
        chunk = first;
      }
      input.spend(Math.max(READ_BYTES_MIN, chunk.readableBytes()));
      if (wasFull && (held == null || held.readableBytes() < BURST_BYTES)) {
        channel.config().setAutoRead(true);
      }
      if (firstTurnNanos == null) {
        firstTurnNanos = System.nanoTime();
      }
      isDelivering = true;
      channel.pipeline().context(this).fireChannelRead(chunk).fireChannelReadComplete();
      isDelivering = false;
    }
  }

  void reset() {
    ConnectionCloser.reset(channel);
  }
}
