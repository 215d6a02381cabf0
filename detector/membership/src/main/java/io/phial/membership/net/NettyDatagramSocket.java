package io.phial.membership.net;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.InetSocketAddress;

/**
 * A UDP socket for gossip or for beats. Vert.x's own reads one datagram per turn of the loop, and
 * allocates the size of the kernel's buffer for each. Confined to one event loop.
 */
public abstract class NettyDatagramSocket extends SimpleChannelInboundHandler<DatagramPacket> {
  /**
   * How many datagrams to read before yielding the event loop. Other work may then take 100 ms, and
   * the next tick judges, so a backlog of beats must not need several turns.
   */
  public static final int READS_PER_TURN = 1_024;

  /** Not writable while the unsent bytes are over their limit. */
  protected final DatagramChannel channel;

  /**
   * Configures a channel that is not bound yet.
   *
   * @param readBytesMax the buffer for one read; longer input is truncated
   * @param receiveBufferBytes the kernel's buffer, which the kernel may cap
   */
  protected NettyDatagramSocket(
      DatagramChannel channel, int readBytesMax, int receiveBufferBytes, int unsentBytesMax) {
    super(DatagramPacket.class);
    this.channel = channel;
    var buffers = new FixedRecvByteBufAllocator(readBytesMax).maxMessagesPerRead(READS_PER_TURN);
    channel
        .config()
        .setRecvByteBufAllocator(buffers)
        .setWriteBufferWaterMark(new WriteBufferWaterMark(unsentBytesMax / 2, unsentBytesMax))
        .setOption(ChannelOption.SO_RCVBUF, receiveBufferBytes);
  }

  /** Binds the socket and starts reading. Returns the future of the given promise. */
  protected final Future<Void> bind(
      EventLoop loop, InetSocketAddress address, Promise<Void> bound) {
    new Bootstrap()
        .group(loop)
        .channelFactory(() -> channel)
        .handler(this)
        .bind(address)
        .addListener(done -> bound.complete(null, done.cause()));
    return bound.future();
  }

  /** Copies the bytes into a packet, which the caller must write to the channel. */
  protected final DatagramPacket packet(byte[] data, InetSocketAddress to) {
    return new DatagramPacket(channel.alloc().directBuffer(data.length).writeBytes(data), to);
  }

  /** Closes the socket. Thread-safe. */
  public final Future<Void> close() {
    Promise<Void> closed = Promise.promise();
    channel.close().addListener(done -> closed.complete());
    return closed.future();
  }
}
