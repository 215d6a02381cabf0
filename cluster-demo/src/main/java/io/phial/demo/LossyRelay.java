package io.phial.demo;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.phial.core.wire.Endpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * A loopback UDP relay that drops and delays datagrams in both directions, without needing
 * privileges. Like a NAT, it maps each client to its own port and expires idle mappings.
 *
 * <p>The relay runs on one thread of its own; its methods are thread-safe. Beyond {@value
 * #CLIENTS_MAX} clients or {@value #IN_FLIGHT_MAX} datagrams in flight, it drops datagrams and
 * counts them as overflow.
 */
public final class LossyRelay implements AutoCloseable {
  private static final int CLIENTS_MAX = 20_000;
  private static final int IN_FLIGHT_MAX = 65_536;
  private static final long SWEEP_SECONDS = 120;

  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("lossy-relay", true), NioIoHandler.newFactory());
  private final InetSocketAddress node;
  private final RandomGenerator random;
  private final AtomicLong relayed = new AtomicLong();
  private final AtomicLong lost = new AtomicLong();
  private final AtomicLong overflowed = new AtomicLong();
  private final ChannelFuture front;
  private volatile Link link;

  // The fields below are confined to the relay's thread.
  private final Map<InetSocketAddress, ChannelFuture> mappings = new HashMap<>();
  private final Set<InetSocketAddress> idle = new HashSet<>();
  private int inFlight;

  private LossyRelay(Endpoint node, Link link, RandomGenerator random) {
    this.node = new InetSocketAddress(node.host(), node.port());
    this.link = link;
    this.random = random;
    this.front = socket(this::onClientDatagram).bind(NodePorts.HOST, 0);
  }

  /** Starts a relay to the node on a free port; see {@link #endpoint()}. */
  public static LossyRelay start(Endpoint node, Link link, RandomGenerator random)
      throws IOException {
    LossyRelay relay = new LossyRelay(node, link, random);
    if (!relay.front.awaitUninterruptibly().isSuccess()) {
      relay.close();
      throw new IOException("cannot open a relay to " + node, relay.front.cause());
    }
    var unused =
        relay.loop.scheduleWithFixedDelay(relay::sweep, 0, SWEEP_SECONDS, TimeUnit.SECONDS);
    return relay;
  }

  /** Returns the address that clients use instead of the node's. */
  public Endpoint endpoint() {
    int port = ((InetSocketAddress) front.channel().localAddress()).getPort();
    return new Endpoint(NodePorts.HOST, port);
  }

  /** Changes the network conditions. Datagrams in flight are unaffected. */
  public void link(Link now) {
    link = now;
  }

  /**
   * Drops all mappings, like a restarted NAT. Clients get new ports, and replies to the old ports
   * are lost.
   */
  public void rebind() {
    loop.execute(() -> List.copyOf(mappings.keySet()).forEach(this::forget));
  }

  /** Datagrams that got through, both directions. */
  public long relayed() {
    return relayed.get();
  }

  /** Counts datagrams dropped by simulated loss or socket errors. */
  public long lost() {
    return lost.get();
  }

  /** Counts datagrams dropped because the relay was full. */
  public long overflowed() {
    return overflowed.get();
  }

  private Bootstrap socket(Consumer<DatagramPacket> receiver) {
    return new Bootstrap()
        .group(loop)
        .channel(NioDatagramChannel.class)
        .handler(
            new SimpleChannelInboundHandler<DatagramPacket>() {
              @Override
              protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
                receiver.accept(packet);
              }

              @Override
              public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                // A dead node's port causes an ICMP error.
                lost.incrementAndGet();
              }
            });
  }

  private void onClientDatagram(DatagramPacket packet) {
    InetSocketAddress client = packet.sender();
    idle.remove(client);
    if (mappings.size() >= CLIENTS_MAX && !mappings.containsKey(client)) {
      overflowed.incrementAndGet();
      return;
    }
    ChannelFuture own =
        mappings.computeIfAbsent(
            client, c -> socket(answer -> carry(answer, front, client)).connect(node));
    carry(packet, own, node);
  }

  /** Drops a datagram, or sends it through a socket after its delay. */
  private void carry(DatagramPacket packet, ChannelFuture socket, InetSocketAddress to) {
    long fateNanos = link.fateNanos(random);
    if (fateNanos == Link.LOST) {
      lost.incrementAndGet();
    } else if (inFlight >= IN_FLIGHT_MAX) {
      overflowed.incrementAndGet();
    } else {
      inFlight++;
      ByteBuf copy = Unpooled.wrappedBuffer(ByteBufUtil.getBytes(packet.content()));
      Runnable delivery = () -> deliver(socket, new DatagramPacket(copy, to));
      var unused = loop.schedule(delivery, fateNanos, TimeUnit.NANOSECONDS);
    }
  }

  private void deliver(ChannelFuture socket, DatagramPacket packet) {
    inFlight--;
    var unused = socket.addListener(opened -> write(socket.channel(), packet));
  }

  private void write(Channel socket, DatagramPacket packet) {
    ChannelFuture written = socket.writeAndFlush(packet);
    var unused = written.addListener(done -> (done.isSuccess() ? relayed : lost).incrementAndGet());
  }

  /** Forgets the clients that sent nothing since the last sweep. */
  private void sweep() {
    idle.forEach(this::forget);
    idle.clear();
    idle.addAll(mappings.keySet());
  }

  private void forget(InetSocketAddress client) {
    ChannelFuture own = mappings.remove(client);
    if (own != null) {
      var unused = own.channel().close();
    }
  }

  /** Stops the relay and drops datagrams in flight. */
  @Override
  public void close() {
    var unused = loop.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
