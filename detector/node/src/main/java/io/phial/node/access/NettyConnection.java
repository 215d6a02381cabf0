package io.phial.node.access;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import io.phial.core.wire.ClientIds;
import io.phial.node.sockets.ConnectionCloser;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.internal.ContextInternal;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/**
 * A connection that is read and written on Netty's channel: a socket of Vert.x with its queues
 * takes more memory than all that we keep of a client that is silent most of the time. Belongs to
 * its event loop.
 */
public abstract class NettyConnection extends ChannelInboundHandlerAdapter {
  // Last words that nobody has read by then will not be read.
  private static final long CLOSING_MILLIS_MAX = 5_000;
  // What Vert.x calls the handler of a connection that it has accepted.
  private static final String SOCKET = "handler";

  private final ContextInternal context;
  private final Channel channel;
  private boolean reading;
  // Where it stands in its crowd, -1 for nowhere.
  int place = -1;

  /** Describes it when {@link PlainAndTlsListener} bring it; {@link #takeOver} begins. */
  protected NettyConnection(Channel channel) {
    this.context = ContextInternal.current().unwrap();
    this.channel = channel;
  }

  /** Describes the same connection in its next phase; {@link #handOver} begins. */
  protected NettyConnection(NettyConnection before) {
    this.context = before.context;
    this.channel = before.channel;
  }

  /**
   * Reads the connection from now on.
   *
   * @param codecs stand between it and the bytes
   */
  public final void takeOver(ChannelHandler... codecs) {
    channel.config().setRecvByteBufAllocator(FixedReadBufferAllocator.INSTANCE);
    ChannelPipeline pipeline = channel.pipeline();
    if (pipeline.get(SOCKET) != null) {
      pipeline.remove(SOCKET);
    }
    pipeline.addLast(codecs).addLast(this);
  }

  /** Has the connection read by its next phase from now on. */
  protected final void handOver(NettyConnection next) {
    ChannelPipeline pipeline = channel.pipeline();
    pipeline.replace(this, pipeline.context(this).name(), next);
  }

  /** Bytes came in, or what the handlers before this one made of them; to be released. */
  protected abstract void onMessage(Object message);

  /** The connection is closed, by either side; called once. */
  protected abstract void onClosed();

  /** Something could not be sent. */
  protected abstract void onUnsent();

  /** What came in cannot be read, or the connection is broken; its end follows. */
  protected void onFailure(Throwable cause) {}

  /** There may be room again for what is to be sent. */
  protected void onWritable() {}

  @Override
  public final void channelRead(ChannelHandlerContext inner, Object message) {
    reading = true;
    context.dispatch(() -> onMessage(message));
  }

  /** What was answered to all that came together leaves together. */
  @Override
  public final void channelReadComplete(ChannelHandlerContext inner) {
    reading = false;
    inner.flush();
  }

  @Override
  public final void channelInactive(ChannelHandlerContext inner) {
    context.dispatch(this::onClosed);
  }

  @Override
  public final void channelWritabilityChanged(ChannelHandlerContext inner) {
    if (channel.isWritable()) {
      context.dispatch(this::onWritable);
    }
  }

  /** A reset, or what is no TLS: the end follows. */
  @Override
  public final void exceptionCaught(ChannelHandlerContext inner, Throwable cause) {
    onFailure(cause);
    var unused = inner.close();
  }

  /** Runs a task on the event loop; any thread. */
  protected final void later(Runnable task) {
    context.runOnContext(unused -> task.run());
  }

  /** Runs a task as if the connection had something to read; on its event loop. */
  protected final void dispatch(Runnable task) {
    context.dispatch(task);
  }

  protected final Channel channel() {
    return channel;
  }

  protected final boolean isSsl() {
    return channel.pipeline().get(SslHandler.class) != null;
  }

  /** What its client is called while it does not say so: by the address it comes from. */
  protected final String anonymousId() {
    InetSocketAddress remote = (InetSocketAddress) channel.remoteAddress();
    String host = remote.getAddress().getHostAddress();
    boolean v6 = host.indexOf(':') >= 0;
    return ClientIds.ANONYMOUS_PREFIX + (v6 ? "[" + host + "]" : host) + ":" + remote.getPort();
  }

  /** Where buffers for {@link #write} come from. */
  protected final ByteBufAllocator alloc() {
    return channel.alloc();
  }

  /** Sends bytes, or what the handlers before this one make bytes of. */
  protected final void write(Object message) {
    var unused = written(message);
  }

  /** As {@link #write}, for who wants to know when it is sent. */
  final ChannelFuture written(Object message) {
    ChannelFuture written = reading ? channel.write(message) : channel.writeAndFlush(message);
    return written.addListener(sent -> check(sent.isSuccess()));
  }

  /** False while more waits than the client reads. */
  protected final boolean isWritable() {
    // A closed channel is not writable either, but nobody is to blame for that.
    return channel.isWritable() || !channel.isActive();
  }

  private void check(boolean sent) {
    if (!sent) {
      onUnsent();
    }
  }

  /**
   * Sends now what was written, so that {@link #isWritable} tells what the client leaves unread.
   */
  protected final void flush() {
    channel.flush();
  }

  /** Has the kernel watch it as suits its client; see {@link ServerSocketSetup#suit}. */
  protected final void suit(ServerSocketSetup sockets, long longestNanos) {
    sockets.suit(channel, longestNanos);
  }

  /** Closes it, whatever still waits. */
  final void cut() {
    var unused = channel.close();
  }

  /** Closes it without waiting for what was not read. */
  protected final void reset() {
    ConnectionCloser.reset(channel);
  }

  /** Closes it when the client has read what waits, or has had the time for it. */
  protected final void closeInOrder() {
    var unused =
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    closeSoon();
  }

  /** Closes it when its client does not do so within {@value #CLOSING_MILLIS_MAX} ms. */
  protected final void closeSoon() {
    if (channel.isOpen()) {
      var late =
          channel.eventLoop().schedule(this::reset, CLOSING_MILLIS_MAX, TimeUnit.MILLISECONDS);
      channel.closeFuture().addListener(closed -> late.cancel(false));
    }
  }
}
