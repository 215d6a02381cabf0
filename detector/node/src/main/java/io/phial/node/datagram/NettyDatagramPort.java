package io.phial.node.datagram;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.unix.UnixChannel;
import io.phial.membership.net.NettyDatagramSocket;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.net.InetSocketAddress;

/** A socket based on Netty channels, for machines without {@link SocketCalls}. */
final class NettyDatagramPort extends NettyDatagramSocket implements DatagramPort {
  private static final int BATCH = 64;
  private static final InetSocketAddress NOBODY = new InetSocketAddress(0);

  private final Receiver receiver;
  private final byte[] scratch;
  private InetSocketAddress sender = NOBODY;
  private boolean reading;

  private NettyDatagramPort(
      Receiver receiver, DatagramChannel channel, int readBytesMax, PortOptions options) {
    super(channel, readBytesMax, options.receiveBufferBytes(), options.unsentBytesMax());
    this.receiver = receiver;
    this.scratch = new byte[options.datagramBytesMax()];
  }

  /**
   * Opens a socket.
   *
   * @param epoll true if the event loop uses Linux epoll
   */
  static Future<DatagramPort> open(
      EventLoop loop, boolean epoll, PortOptions options, Receiver receiver) {
    DatagramChannel channel = epoll ? new EpollDatagramChannel() : new NioDatagramChannel();
    int bytesMax = options.datagramBytesMax();
    var port =
        new NettyDatagramPort(receiver, channel, epoll ? BATCH * bytesMax : bytesMax, options);
    if (epoll) {
      channel.config().setOption(EpollChannelOption.SO_REUSEPORT, options.shared());
      channel.config().setOption(EpollChannelOption.MAX_DATAGRAM_PAYLOAD_SIZE, bytesMax);
    }
    return port.bind(loop, options.address(), Promise.promise()).map(port);
  }

  @Override
  public int port() {
    return channel.localAddress().getPort();
  }

  @Override
  public long drops() {
    return channel instanceof UnixChannel open && open.fd().isOpen()
        ? KernelDrops.of(open.fd().intValue())
        : 0;
  }

  @Override
  public boolean wasCrowded(long readBytes) {
    return channel instanceof UnixChannel open
        && open.fd().isOpen()
        && KernelDrops.wasCrowded(open.fd().intValue(), readBytes);
  }

  @Override
  public InetSocketAddress sender() {
    return sender;
  }

  @Override
  public void answer(byte[] data) {
    send(data, sender);
  }

  @Override
  public void send(byte[] data, InetSocketAddress to) {
    if (!channel.isWritable()) {
      receiver.onUnsent(1);
      return;
    }
    DatagramPacket packet = packet(data, to);
    // Failures go to exceptionCaught, which avoids allocating a promise per reply.
    var _ =
        reading
            ? channel.write(packet, channel.voidPromise())
            : channel.writeAndFlush(packet, channel.voidPromise());
  }

  @Override
  public void steer(int mask, int sockets) {
    // Not supported. Each event loop forwards beats for other shards instead.
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
    reading = true;
    sender = packet.sender();
    ByteBuf content = packet.content();
    int length = Math.min(content.readableBytes(), scratch.length);
    content.readBytes(scratch, 0, length);
    receiver.onDatagram(this, scratch, length);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    reading = false;
    receiver.onBatchEnd();
    context.flush();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException) {
      // Reads do not fail on an unconnected socket, so this was a send to an unreachable address.
      receiver.onUnsent(1);
    } else {
      receiver.onError(cause);
    }
  }
}
