package io.phial.node.ingress;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.ChannelOutputShutdownEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import io.phial.common.Nanos;
import io.phial.core.routing.Router;
import io.phial.node.sockets.ConnectionCloser;
import io.phial.node.sockets.ServerSocketSetup;
import io.phial.protocol.ClientIds;
import io.vertx.core.internal.ContextInternal;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A connection that uses its Netty channel directly. A Vert.x socket and its queues would use more
 * memory than all other state of a mostly idle client. Confined to its event loop.
 */
public abstract class NettyConnection extends ChannelInboundHandlerAdapter {
  // How long a client gets to read the remaining output of a closing connection.
  private static final long CLOSING_MILLIS_MAX = 5_000;
  // How long held output may wait for the reply to a durable report.
  private static final long HELD_MILLIS_MAX = Router.CONFIRMATION_NANOS / Nanos.MILLI;
  // The name of the handler that Vert.x installs on accepted connections.
  private static final String SOCKET = "handler";

  private final ContextInternal context;
  private final Channel channel;
  private boolean reading;
  // Index in the ConnectionGroup, or -1.
  int place = -1;

  /** Wraps a channel from a {@link ConnectionIngress}. Call {@link #takeOver} to start reading. */
  protected NettyConnection(Channel channel) {
    this.context = ContextInternal.current().unwrap();
    this.channel = channel;
  }

  /** Creates the next protocol phase of a connection. Call {@link #handOver} to switch to it. */
  protected NettyConnection(NettyConnection before) {
    this.context = before.context;
    this.channel = before.channel;
  }

  /**
   * Installs this handler and starts reading.
   *
   * @param codecs handlers to install ahead of this one
   */
  public final void takeOver(ChannelHandler... codecs) {
    channel.config().setRecvByteBufAllocator(FixedReadBufferAllocator.INSTANCE);
    // A write fails once the client has reset the connection, but its goodbye may still be unread.
    // Netty then shuts down only the output, and closes when it reaches the end of the input.
    channel.config().setAutoClose(false);
    ChannelPipeline pipeline = channel.pipeline();
    if (pipeline.get(SOCKET) != null) {
      pipeline.remove(SOCKET);
    }
    pipeline.addLast(codecs).addLast(this);
  }

  /** Replaces this handler with the one for the next protocol phase. */
  protected final void handOver(NettyConnection next) {
    ChannelPipeline pipeline = channel.pipeline();
    pipeline.replace(this, pipeline.context(this).name(), next);
  }

  /** Handles incoming bytes or a decoded message. The implementation must release the message. */
  protected abstract void onMessage(Object message);

  /** Called once when either side has closed the connection. */
  protected abstract void onClosed();

  /** Called when a write fails. */
  protected abstract void onUnsent();

  /** Called on a decoding or I/O error, just before the connection is closed. */
  protected void onFailure(Throwable cause) {}

  @Override
  public final void channelRead(ChannelHandlerContext inner, Object message) {
    reading = true;
    // A chunk of bytes was charged when it was read.
    if (message instanceof ByteBuf || chargeMessage()) {
      context.dispatch(() -> onMessage(message));
    } else {
      ReferenceCountUtil.release(message);
    }
  }

  /**
   * Counts a message against the connection's rate. Only a subclass that parses bytes itself needs
   * to call this.
   *
   * @return false if the message must be dropped
   */
  protected final boolean chargeMessage() {
    return ThrottledConnection.charge(channel);
  }

  /** Flushes all replies to one read together. */
  @Override
  public final void channelReadComplete(ChannelHandlerContext inner) {
    reading = false;
    inner.flush();
  }

  @Override
  public final void channelInactive(ChannelHandlerContext inner) {
    context.dispatch(this::onClosed);
  }

  /** Limits how long a connection stays open after a failed write. */
  @Override
  public final void userEventTriggered(ChannelHandlerContext inner, Object event) {
    if (event instanceof ChannelOutputShutdownEvent) {
      closeSoon();
    }
    inner.fireUserEventTriggered(event);
  }

  /** Closes the connection after an error, such as a reset or invalid TLS data. */
  @Override
  public final void exceptionCaught(ChannelHandlerContext inner, Throwable cause) {
    onFailure(cause);
    var _ = inner.close();
  }

  /** Runs a task on the event loop. Thread-safe. */
  protected final void later(Runnable task) {
    context.runOnContext(_ -> task.run());
  }

  /** Runs a task inline in the connection's Vert.x context. Call on the event loop. */
  protected final void dispatch(Runnable task) {
    context.dispatch(task);
  }

  protected final Channel channel() {
    return channel;
  }

  protected final boolean isSsl() {
    return channel.pipeline().get(SslHandler.class) != null;
  }

  /** Returns the client's address as host:port, or an empty string if unknown. Thread-safe. */
  public final String address() {
    return channel.remoteAddress() instanceof InetSocketAddress remote
        ? NetUtil.toSocketAddressString(remote)
        : "";
  }

  /**
   * Checks the client's right to beat. Call before anything is done in its name.
   *
   * @param id null for a client that only needs valid credentials
   * @return null if the client may go on
   */
  protected final @Nullable Denial admit(ConnectionGuard guard, @Nullable String id) {
    return guard.admit(channel, id);
  }

  /** Returns an id for an anonymous client, derived from its remote address. */
  protected final String anonymousId() {
    InetSocketAddress remote = (InetSocketAddress) channel.remoteAddress();
    String host = remote.getAddress().getHostAddress();
    boolean v6 = host.indexOf(':') >= 0;
    return ClientIds.ANONYMOUS_PREFIX + (v6 ? "[" + host + "]" : host) + ":" + remote.getPort();
  }

  /** Returns the allocator for buffers passed to {@link #write}. */
  protected final ByteBufAllocator alloc() {
    return channel.alloc();
  }

  /** Sends bytes, or a message that the codecs can encode. */
  protected final void write(Object message) {
    var _ = written(message);
  }

  /** Like {@link #write}, but returns a future that completes when the message is sent. */
  protected final ChannelFuture written(Object message) {
    ChannelFuture written = reading ? channel.write(message) : channel.writeAndFlush(message);
    return written.addListener(sent -> check(sent.isSuccess()));
  }

  /** Returns false while the client is too far behind in reading. */
  protected final boolean isWritable() {
    // Netty reports the maximum once the output is shut down. That is not a slow reader.
    return channel.isWritable()
        || !channel.isActive()
        || channel.bytesBeforeWritable() == Long.MAX_VALUE;
  }

  private void check(boolean sent) {
    if (!sent) {
      onUnsent();
    }
  }

  /** Flushes pending writes, so that {@link #isWritable} reflects only unread data. */
  protected final void flush() {
    channel.flush();
  }

  /** Adjusts TCP keep-alive to the client's profile; see {@link ServerSocketSetup#suit}. */
  protected final void suit(ServerSocketSetup sockets, long longestNanos) {
    sockets.suit(channel, longestNanos);
  }

  /** Closes the connection even if writes are pending. */
  final void cut() {
    var _ = channel.close();
  }

  /** Resets the connection, discarding unsent data. */
  protected final void reset() {
    ConnectionCloser.reset(channel);
  }

  /** Closes the connection once pending writes are sent, or after a timeout. */
  protected final void closeInOrder() {
    var _ = channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    closeSoon();
  }

  /** Resets the connection if it is still open {@value #CLOSING_MILLIS_MAX} ms after its output. */
  protected final void closeSoon() {
    if (channel.isOpen()) {
      long millis = CLOSING_MILLIS_MAX + (OrderedReplies.of(channel) == null ? 0 : HELD_MILLIS_MAX);
      var late = channel.eventLoop().schedule(this::reset, millis, TimeUnit.MILLISECONDS);
      channel.closeFuture().addListener(closed -> late.cancel(false));
    }
  }
}
