package io.phial.node.ingress;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.phial.common.TokenBucket;
import io.phial.node.sockets.ConnectionCloser;
import java.util.concurrent.TimeUnit;

/**
 * Stops reading a trusted connection while it has used up its own allowance and its subject's. It
 * comes before TLS in the pipeline. Confined to its event loop.
 *
 * <p>A read costs one per message, but at least one, and at least one per {@value #MESSAGE_BYTES}
 * bytes. Input that never becomes a message therefore counts too.
 */
final class ThrottledConnection extends ChannelDuplexHandler {
  private static final int MESSAGE_BYTES = 512;
  private static final int BURST_MESSAGES = 256;
  // Netty keeps reading after the peer has closed, even if it was told to stop.
  private static final int DEBT_MESSAGES_MAX = 512;

  // On HTTP, this is the subject of the latest request.
  String subject;

  private final CallerRateLimits subjects;
  private final TokenBucket own;
  private int prepaidMessages;
  private boolean isInDebt;
  private boolean isPaused;

  ThrottledConnection(String subject, CallerRateLimits subjects) {
    this.subject = subject;
    this.subjects = subjects;
    this.own = new TokenBucket(BURST_MESSAGES, subjects.connectionPerSecond());
  }

  /** Counts a message. Returns false if it must be dropped, because the connection was reset. */
  static boolean charge(Channel channel) {
    ThrottledConnection limited = channel.pipeline().get(ThrottledConnection.class);
    if (limited == null) {
      return true;
    }
    if (limited.prepaidMessages > 0) {
      limited.prepaidMessages--;
      return true;
    }
    return limited.spend(channel, 1);
  }

  private boolean spend(Channel channel, int messages) {
    long nowNanos = System.nanoTime();
    double left = own.left(nowNanos) - messages;
    if (left < 0 && subjects.take(subject, messages, nowNanos)) {
      return true;
    }
    own.spend(messages);
    isInDebt = left < 0;
    if (left >= -DEBT_MESSAGES_MAX) {
      return true;
    }
    if (channel.isOpen()) {
      subjects.onThrottled();
      ConnectionCloser.reset(channel);
    }
    return false;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf chunk = (ByteBuf) message;
    prepaidMessages = Math.max(1, chunk.readableBytes() / MESSAGE_BYTES);
    if (!spend(context.channel(), prepaidMessages)) {
      chunk.release();
      return;
    }
    context.fireChannelRead(chunk);
    // If a later handler has stopped reading, resuming is up to that handler.
    if (isInDebt && !isPaused && context.channel().config().isAutoRead()) {
      pause(context.channel());
    }
  }

  private void pause(Channel channel) {
    isPaused = true;
    subjects.onThrottled();
    channel.config().setAutoRead(false);
    double missingMessages = 1 - own.left(System.nanoTime());
    long nanos = (long) (missingMessages * 1e9 / subjects.connectionPerSecond());
    var _ = channel.eventLoop().schedule(() -> resume(channel), nanos, TimeUnit.NANOSECONDS);
  }

  private void resume(Channel channel) {
    isPaused = false;
    isInDebt = false;
    if (channel.isOpen()) {
      channel.config().setAutoRead(true);
    }
  }

  /** Keeps decoders that want the rest of a message, and other handlers, from ending a pause. */
  @Override
  public void read(ChannelHandlerContext context) {
    if (isPaused) {
      context.channel().config().setAutoRead(false);
    } else {
      context.read();
    }
  }
}
