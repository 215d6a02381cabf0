package io.phial.chaos.clients;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Baseline for UDP receive cost: a Netty channel that reads batches of 64 with {@code recvmmsg} and
 * only counts them. Prints its port, then the count ten times a second.
 */
public final class BareDatagrams {
  private static final int BATCH = 64;
  private static final int BYTES = 64;
  private static final int BUFFER_BYTES = 4 << 20;

  private BareDatagrams() {}

  /** Counts until it is killed. */
  public static void main(String[] args) throws InterruptedException {
    AtomicLong count = new AtomicLong();
    var channel =
        new Bootstrap()
            .group(new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory()))
            .channel(EpollDatagramChannel.class)
            .option(EpollChannelOption.SO_RCVBUF, BUFFER_BYTES)
            .option(EpollChannelOption.MAX_DATAGRAM_PAYLOAD_SIZE, BYTES)
            .option(
                EpollChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(BATCH * BYTES))
            .handler(
                new ChannelInboundHandlerAdapter() {
                  @Override
                  public void channelRead(ChannelHandlerContext context, Object message) {
                    ReferenceCountUtil.release(message);
                    count.lazySet(count.getPlain() + 1);
                  }
                })
            .bind("127.0.0.1", 0)
            .sync()
            .channel();
    System.out.println("port " + ((InetSocketAddress) channel.localAddress()).getPort());
    while (true) {
      Thread.sleep(100);
      System.out.println("count " + count.get());
    }
  }
}
