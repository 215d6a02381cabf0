package io.phial.membership.net;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.DatagramPacket;
import io.phial.membership.wire.FrameCodec;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.logging.Logger;
import io.vertx.core.internal.logging.LoggerFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.function.BiConsumer;

/**
 * The datagram socket of gossip. Vert.x's own reads one datagram per turn of the loop, and
 * allocates the size of the kernel's buffer for each. Confined to one context.
 */
final class GossipSocket {
  private static final Logger LOG = LoggerFactory.getLogger(GossipSocket.class);

  /** One byte over the limit, to detect oversized datagrams. */
  private static final int READ_BYTES_MAX = FrameCodec.DATAGRAM_BYTES_MAX + 1;

  private static final int BUFFER_BYTES = 1 << 20;

  /** After a pause, the waiting beats must all be read before the next tick judges. */
  private static final int READS_PER_TURN = 1_024;

  private final Channel channel;

  private GossipSocket(Channel channel) {
    this.channel = channel;
  }

  static Future<GossipSocket> open(
      Context context, InetSocketAddress address, BiConsumer<InetSocketAddress, byte[]> receiver) {
    ContextInternal internal = (ContextInternal) context;
    var buffers = new FixedRecvByteBufAllocator(READ_BYTES_MAX).maxMessagesPerRead(READS_PER_TURN);
    var binding =
        new Bootstrap()
            .group(internal.nettyEventLoop())
            .channelFactory(internal.owner().transport().datagramChannelFactory())
            .option(ChannelOption.RECVBUF_ALLOCATOR, buffers)
            .option(ChannelOption.SO_RCVBUF, BUFFER_BYTES)
            .option(
                ChannelOption.WRITE_BUFFER_WATER_MARK,
                new WriteBufferWaterMark(BUFFER_BYTES / 2, BUFFER_BYTES))
            .handler(new Reader(internal, receiver))
            .bind(address);
    Promise<GossipSocket> opened = internal.promise();
    binding.addListener(
        bound -> opened.complete(new GossipSocket(binding.channel()), bound.cause()));
    return opened.future();
  }

  /** Sends a datagram, or drops it as the network might. */
  void send(byte[] data, InetSocketAddress to) {
    if (channel.isWritable()) {
      var packet = new DatagramPacket(channel.alloc().ioBuffer(data.length).writeBytes(data), to);
      var unused = channel.writeAndFlush(packet);
    }
  }

  Future<Void> close() {
    Promise<Void> closed = Promise.promise();
    channel.close().addListener(done -> closed.complete());
    return closed.future();
  }

  private static final class Reader extends SimpleChannelInboundHandler<DatagramPacket> {
    private final ContextInternal context;
    private final BiConsumer<InetSocketAddress, byte[]> receiver;

    Reader(ContextInternal context, BiConsumer<InetSocketAddress, byte[]> receiver) {
      this.context = context;
      this.receiver = receiver;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext unused, DatagramPacket packet) {
      byte[] data = ByteBufUtil.getBytes(packet.content());
      context.dispatch(() -> receiver.accept(packet.sender(), data));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext unused, Throwable cause) {
      // An IOException comes from a send to an unreachable address, which is like a lost packet.
      if (!(cause instanceof IOException)) {
        LOG.error("failed to handle a gossip datagram; dropped", cause);
      }
    }
  }
}
