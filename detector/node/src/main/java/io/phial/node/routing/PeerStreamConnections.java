package io.phial.node.routing;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.timeout.ReadTimeoutException;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.phial.Endpoint;
import io.phial.common.MalformedFrameException;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.net.GossipSeal;
import io.phial.membership.wire.AesGcmSeal;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.FrameCodec;
import io.phial.membership.wire.KeyRing;
import io.phial.membership.wire.ReplayGuard;
import io.phial.membership.wire.StreamPacket;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TCP connections that carry the streams: one to each peer's gossip port, and one from each.
 * Packets are sealed like gossip frames. One that cannot be written is dropped, because its stream
 * sends it again. Confined to the routing loop, except for {@link #accept}.
 */
public final class PeerStreamConnections implements Routing.Network {
  private static final Logger LOG = LoggerFactory.getLogger(PeerStreamConnections.class);

  /** The timeout for connecting to a peer. */
  public static final int CONNECT_MILLIS = 900;

  /** The least time between two attempts to connect to a peer. */
  public static final long DIAL_GAP_NANOS = 200 * MILLI;

  private static final int UNSENT_BYTES_MAX = 2 << 20;

  /** The receiver waits twice as long, so that no packet is written to a closed connection. */
  private static final long IDLE_NANOS = 30 * SECOND;

  private final EventLoop loop;
  private final NetClient client;
  private final Consumer<StreamPacket> receiver;
  private final @Nullable CurrentKeyRing keys;
  private final @Nullable AesGcmSeal seal;
  private final FrameCodec codec;
  private final ByteBuffer out = ByteBuffer.allocate(Integer.BYTES + StreamPacket.BYTES_MAX);
  private final Map<String, Outbound> outbound = new HashMap<>();
  private final AtomicInteger inbound = new AtomicInteger();
  private final int inboundMax;
  private final Counter bytesOut;
  private final Counter refused;
  private @Nullable KeyRing ring;

  /** Creates them without dialling. The receiver runs on the context. */
  public PeerStreamConnections(
      Context context,
      NodeConfig config,
      @Nullable CurrentKeyRing keys,
      Consumer<StreamPacket> receiver,
      MeterRegistry meters) {
    ContextInternal inner = (ContextInternal) context;
    this.loop = inner.nettyEventLoop();
    this.receiver = packet -> inner.dispatch(packet, receiver::accept);
    this.keys = keys;
    String cluster = config.get(Settings.CLUSTER_NAME);
    seal =
        keys == null
            ? null
            : new AesGcmSeal(cluster, keys.ring(), keys::newSalt, new ReplayGuard());
    codec =
        seal == null
            ? new FrameCodec(cluster)
            : GossipSeal.codec(cluster, config.gossip().seal(), seal);
    client =
        context
            .owner()
            .createNetClient(
                new NetClientOptions().setConnectTimeout(CONNECT_MILLIS).setTcpNoDelay(true));
    inboundMax = GossipLoop.CONNECTIONS_MAX;
    bytesOut = meters.counter("phial.stream.bytes.out");
    refused = meters.counter("phial.stream.connections.refused");
  }

  private FrameCodec codec() {
    if (keys != null && seal != null && !Objects.equals(keys.ring(), ring)) {
      ring = keys.ring();
      seal.ring(ring);
    }
    return codec;
  }

  private Buffer encode(Frame frame) {
    int length = codec().encode(frame, out.clear().position(Integer.BYTES));
    bytesOut.increment(out.position());
    return Buffer.buffer(out.position())
        .appendBytes(out.putInt(0, length).array(), 0, out.position());
  }

  /** Follows the addresses of the other nodes, and closes connections that are no longer used. */
  @Override
  public void onPeers(Map<String, Endpoint> addresses) {
    outbound.entrySet().removeIf(entry -> !entry.getValue().keepIf(addresses.get(entry.getKey())));
    addresses.forEach(
        (node, address) -> outbound.computeIfAbsent(node, id -> new Outbound(address)));
  }

  @Override
  public void transmit(String node, StreamPacket packet) {
    Outbound connection = outbound.get(node);
    if (connection != null) {
      connection.write(packet);
    }
  }

  /** TCP backs off for many seconds after a few losses, and a new connection does not. */
  @Override
  public void reconnect(String node) {
    Outbound connection = outbound.get(node);
    if (connection != null) {
      connection.dial();
    }
  }

  private final class Outbound {
    private final Endpoint address;
    private @Nullable NetSocket socket;

    /** What a new connection sends first; null unless one is being opened. */
    private @Nullable List<StreamPacket> early;

    private int earlyBytes;

    private long dialedNanos = System.nanoTime() - DIAL_GAP_NANOS;
    private long usedNanos;

    Outbound(Endpoint address) {
      this.address = address;
    }

    boolean keepIf(@Nullable Endpoint current) {
      boolean isCurrent = address.equals(current);
      if (!isCurrent || System.nanoTime() - usedNanos > IDLE_NANOS) {
        early = null;
        use(null);
      }
      return isCurrent;
    }

    void write(StreamPacket packet) {
      usedNanos = System.nanoTime();
      if (socket == null) {
        dial();
      } else if (!socket.writeQueueFull()) {
        socket.write(encode(packet)).otherwiseEmpty();
      }
      if (early != null && earlyBytes < UNSENT_BYTES_MAX) {
        StreamPacket.Batch batch = packet.batch();
        earlyBytes += 2_048 + (batch == null ? 0 : batch.messages().remaining());
        early.add(packet);
      }
    }

    void dial() {
      usedNanos = System.nanoTime();
      if (early != null || usedNanos - dialedNanos < DIAL_GAP_NANOS) {
        return;
      }
      dialedNanos = usedNanos;
      List<StreamPacket> first = new ArrayList<>();
      early = first;
      earlyBytes = 0;
      client
          .connect(address.port(), address.host())
          .onComplete(result -> onDialed(first, result.result()));
    }

    @SuppressWarnings("ReferenceEquality") // The list stands for its attempt.
    private void onDialed(List<StreamPacket> first, @Nullable NetSocket opened) {
      boolean isWanted = early == first;
      early = isWanted ? null : early;
      if (opened != null && !isWanted) {
        reset(opened);
      } else if (opened != null) {
        use(opened);
        opened.setWriteQueueMaxSize(UNSENT_BYTES_MAX).exceptionHandler(failure -> reset(opened));
        opened.closeHandler(closed -> socket = socket == opened ? null : socket);
        // One write, so that the greeting and the first packet share a segment.
        Buffer bytes = encode(new Frame.Hello(true));
        first.forEach(packet -> bytes.appendBuffer(encode(packet)));
        opened.write(bytes).otherwiseEmpty();
      }
    }

    private void use(@Nullable NetSocket next) {
      NetSocket before = socket;
      socket = next;
      if (before != null) {
        reset(before);
      }
    }
  }

  /** An orderly close would wait for a peer that has stopped reading. */
  private static void reset(NetSocket socket) {
    var _ = ((NetSocketInternal) socket).channelHandlerContext().close();
  }

  /** Takes over a connection that has sent its greeting. Call it on the connection's event loop. */
  public void accept(Channel channel, byte[] unread) {
    channel.closeFuture().addListener(closed -> inbound.decrementAndGet());
    if (inbound.incrementAndGet() > inboundMax) {
      refused.increment();
      var _ = channel.close();
      return;
    }
    channel
        .pipeline()
        .addLast(
            new LengthFieldBasedFrameDecoder(
                StreamPacket.BYTES_MAX, 0, Integer.BYTES, 0, Integer.BYTES),
            new Inbound())
        .fireChannelRead(Unpooled.wrappedBuffer(unread));
    channel
        .deregister()
        .addListener(deregistered ->
            loop.register(channel)
                .addListener(registered ->
                    channel
                        .pipeline()
                        .addFirst(new ReadTimeoutHandler(2 * IDLE_NANOS, TimeUnit.NANOSECONDS))));
  }

  private final class Inbound extends SimpleChannelInboundHandler<ByteBuf> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
      byte[] bytes = ByteBufUtil.getBytes(frame);
      if (loop.inEventLoop()) {
        decode(context.channel(), bytes);
      } else {
        loop.execute(() -> decode(context.channel(), bytes));
      }
    }

    private void decode(Channel channel, byte[] bytes) {
      try {
        if (codec().decode(ByteBuffer.wrap(bytes)) instanceof StreamPacket packet) {
          receiver.accept(packet);
        }
      } catch (MalformedFrameException e) {
        // An unknown frame may come from a newer node.
        if (e.kind() != MalformedFrameException.Kind.UNKNOWN) {
          refused.increment();
          var _ = channel.close();
        }
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (!(cause instanceof IOException
          || cause instanceof ReadTimeoutException
          || cause instanceof DecoderException)) {
        LOG.error("failed to handle a packet from {}", context.channel().remoteAddress(), cause);
      }
      var _ = context.channel().close();
    }
  }
}
