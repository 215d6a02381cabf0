package io.phial.demo;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.phial.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;

/**
 * UDP sockets on loopback that drop and delay datagrams, without needing privileges. All receivers
 * and timers run on one thread, the only one that may call {@link #carry} and {@link #send}.
 */
final class LossyNetwork implements AutoCloseable {
  private static final int IN_FLIGHT_MAX = 65_536;
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("demo-network", true), NioIoHandler.newFactory());
  final AtomicLong relayed = new AtomicLong();
  final AtomicLong lost = new AtomicLong();

  /** Counts the datagrams that were dropped because too many were in flight. */
  final AtomicLong overflowed = new AtomicLong();

  private final RandomGenerator random;
  private int inFlight;

  LossyNetwork(RandomGenerator random) {
    this.random = random;
  }

  /** Opens a socket, on any free port for 0. The receiver gets the sender's port and the data. */
  Channel open(int port, BiConsumer<Integer, byte[]> receiver) {
    Channel socket;
    try {
      // Netty would bind later, on its own thread.
      DatagramChannel bound = DatagramChannel.open(StandardProtocolFamily.INET);
      socket = new NioDatagramChannel(bound.bind(new InetSocketAddress(LOOPBACK, port)));
    } catch (IOException e) {
      throw new DemoException("cannot open UDP port " + port + " on loopback: " + e.getMessage());
    }
    var handler =
        new SimpleChannelInboundHandler<DatagramPacket>() {
          @Override
          protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
            receiver.accept(packet.sender().getPort(), ByteBufUtil.getBytes(packet.content()));
          }
        };
    socket.pipeline().addLast(handler);
    var _ = loop.register(socket);
    return socket;
  }

  static Endpoint endpoint(Channel socket) {
    return new Endpoint(NodePorts.HOST, ((InetSocketAddress) socket.localAddress()).getPort());
  }

  /** Sends a datagram over a link to a port on loopback. */
  void send(LinkConditions link, Channel socket, byte[] data, int port) {
    InetSocketAddress to = new InetSocketAddress(LOOPBACK, port);
    carry(link, () -> write(socket, new DatagramPacket(Unpooled.wrappedBuffer(data), to)));
  }

  private static void write(Channel socket, DatagramPacket packet) {
    var _ = socket.writeAndFlush(packet); // a failure is one more lost datagram
  }

  /** Runs the delivery of a datagram after the link's delay, or never. */
  void carry(LinkConditions link, Runnable delivery) {
    long delayNanos = link.drawDelayNanos(random);
    if (delayNanos == LinkConditions.LOST) {
      lost.incrementAndGet();
    } else if (inFlight >= IN_FLIGHT_MAX) {
      overflowed.incrementAndGet();
    } else {
      inFlight++;
      var _ = loop.schedule(() -> deliver(delivery), delayNanos, TimeUnit.NANOSECONDS);
    }
  }

  private void deliver(Runnable delivery) {
    inFlight--;
    relayed.incrementAndGet();
    delivery.run();
  }

  /** Runs a task again and again, with this pause. */
  void every(long millis, Runnable task) {
    var _ = loop.scheduleWithFixedDelay(task, millis, millis, TimeUnit.MILLISECONDS);
  }

  /** Closes all sockets and drops the datagrams in flight. */
  @Override
  public void close() {
    var _ = loop.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
