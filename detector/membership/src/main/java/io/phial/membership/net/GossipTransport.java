package io.phial.membership.net;

import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.util.NetUtil;
import io.phial.Endpoint;
import io.phial.common.MalformedFrameException;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.membership.gossip.ConnectResult;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.FrameCodec;
import io.phial.membership.wire.GossipBandwidthLimit;
import io.phial.membership.wire.GossipBandwidthLimit.TrafficClass;
import io.phial.membership.wire.GossipRefusalReply;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.logging.Logger;
import io.vertx.core.internal.logging.LoggerFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives sealed frames within the bandwidth budget, over UDP and TCP ({@link
 * GossipTcpConnections}) on the same port number. Confined to one context.
 */
final class GossipTransport {
  private static final Logger LOG = LoggerFactory.getLogger(GossipTransport.class);

  /** Budget of membership traffic; heartbeats are never held back. */
  private static final int BYTES_PER_SECOND_MAX = 262_144;

  private static final int SOCKET_BUFFER_BYTES = 1 << 20;

  /** Minimum time between refusal replies, to limit the cost of a flood. */
  private static final long REFUSAL_NANOS = 20_000_000L;

  /** Receives transport events on the transport's context. */
  interface Listener {
    /** A valid frame arrived from this cluster. */
    void onFrame(Endpoint from, Frame frame);

    /** As {@link GossipLoop.Listener#onStream}. */
    void onStream(Channel channel, byte[] unread);

    /** As {@link GossipLoop.Listener#onListening}. */
    default void onListening(int port, int room) {}

    /** The connection to an observed node ended. {@code closed} is true for a clean close. */
    void onConnectionLost(String nodeId, boolean closed);

    /**
     * This node rejected a peer's datagram or, if {@code byOther}, the peer rejected this node's.
     */
    void onRefused(Endpoint from, Kind reason, boolean byOther);
  }

  private final Context context;
  private final FrameCodec codec;
  private final Listener listener;
  private final GossipCounts counts;
  private final GossipBandwidthLimit budget;
  private final GossipTcpConnections streams;

  private final ByteBuffer out = ByteBuffer.allocate(FrameCodec.DATAGRAM_BYTES_MAX);

  private @Nullable Datagrams port;
  private boolean stopped;
  private long refusedNanos = System.nanoTime() - REFUSAL_NANOS;

  /** Creates the transport without opening the port. Must be called on {@code context}. */
  GossipTransport(
      Vertx vertx,
      Context context,
      long idleMillis,
      GossipSeal seal,
      GossipCounts counts,
      Listener listener) {
    this.context = context;
    this.codec = seal.datagrams();
    this.listener = listener;
    this.counts = counts;
    this.budget = new GossipBandwidthLimit(BYTES_PER_SECOND_MAX);

    this.streams =
        new GossipTcpConnections(
            vertx,
            GossipLoop.CONNECTIONS_MAX,
            idleMillis,
            seal.streams(),
            counts,
            this::deliver,
            listener);
  }

  /** Opens the datagram socket and the server on the same port number. */
  Future<Void> start(Endpoint bind) {
    ContextInternal internal = (ContextInternal) context;
    var opened = new Datagrams(internal.owner().transport().datagramChannelFactory().newChannel());
    return opened
        .bind(internal.nettyEventLoop(), address(bind), internal.promise())
        .compose(bound -> {
          port = opened;
          return streams.start(bind).onFailure(e -> opened.close());
        })
        .mapEmpty();
  }

  Future<Void> stop() {
    if (stopped) {
      return Future.succeededFuture();
    }
    stopped = true;
    return Future.join(port == null ? Future.succeededFuture() : port.close(), streams.stop())
        .mapEmpty();
  }

  /** Sends a datagram. Throws if the frame is too large, which is a bug in the caller. */
  void send(Endpoint to, Frame frame) {
    Datagrams open = port;
    if (open == null || stopped) {
      return;
    }
    out.clear();
    int length = codec.encode(frame, out);
    TrafficClass share = GossipBandwidthLimit.shareOf(frame);
    if (!budget.take(share, length + GossipCounts.UDP_HEADER_BYTES, System.nanoTime())) {
      counts.withheld(share);
      return;
    }
    counts.datagramOut(length);
    open.send(Arrays.copyOf(out.array(), length), to);
  }

  // Never resolves host names, which would block the event loop.
  private static InetSocketAddress address(Endpoint endpoint) {
    InetAddress host = NetUtil.createInetAddressFromIpAddressString(endpoint.host());
    return host == null
        ? InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port())
        : new InetSocketAddress(host, endpoint.port());
  }

  /** Sends a frame over a new connection, best effort. */
  void stream(Endpoint to, Frame frame) {
    Buffer bytes = streams.encode(frame);
    TrafficClass share = GossipBandwidthLimit.shareOf(frame);
    if (!budget.take(share, bytes.length(), System.nanoTime()) || !streams.send(to, bytes)) {
      counts.withheld(share);
    }
  }

  /** Tries to connect and reports the result. */
  void probe(String nodeId, Endpoint to, BiConsumer<String, ConnectResult> answer) {
    streams.probe(nodeId, to, answer);
  }

  /** Keeps a connection open to each of these nodes and to no others. */
  void observe(Map<String, Endpoint> subjects) {
    streams.observe(subjects);
  }

  /** See {@link GossipTcpConnections#failingAmong}. */
  List<String> failingAmong(Set<String> alive) {
    return streams.failingAmong(alive);
  }

  private void onDatagram(InetSocketAddress sender, byte[] data) {
    counts.datagramIn(data.length);
    if (data.length > FrameCodec.DATAGRAM_BYTES_MAX) {
      counts.dropped(Kind.TOO_BIG);
    } else {
      onPacket(new Endpoint(NetUtil.toAddressString(sender.getAddress()), sender.getPort()), data);
    }
  }

  private void onPacket(Endpoint from, byte[] bytes) {
    Kind refusal = GossipRefusalReply.decode(bytes);
    if (refusal != null) {
      listener.onRefused(from, refusal, true);
      return;
    }
    try {
      deliver(from, codec.decode(ByteBuffer.wrap(bytes)));
    } catch (MalformedFrameException e) {
      counts.dropped(e.kind());
      refuse(from, bytes.length, e.kind());
    }
  }

  // Without a readable reply, a misconfiguration would look like a network fault.
  private void refuse(Endpoint to, int length, Kind reason) {
    byte[] refusal = GossipRefusalReply.encode(reason);
    long now = System.nanoTime();
    if (refusal == null || length < GossipRefusalReply.BYTES || stopped) {
      return;
    }
    listener.onRefused(to, reason, false);
    Datagrams open = port;
    if (open != null && now - refusedNanos >= REFUSAL_NANOS) {
      refusedNanos = now;
      open.send(refusal, to);
    }
  }

  private void deliver(Endpoint from, Frame frame) {
    counts.framesIn.incrementAndGet();
    try {
      listener.onFrame(from, frame);
    } catch (RuntimeException e) {
      LOG.error("failed to handle a frame from " + from + "; dropped", e);
    }
  }

  private final class Datagrams extends NettyDatagramSocket {
    Datagrams(DatagramChannel channel) {
      // One byte over the limit, to detect oversized datagrams.
      super(channel, FrameCodec.DATAGRAM_BYTES_MAX + 1, SOCKET_BUFFER_BYTES, SOCKET_BUFFER_BYTES);
    }

    /** Sends a datagram, or drops it as the network might. */
    void send(byte[] data, Endpoint to) {
      InetSocketAddress address = address(to);
      if (!address.isUnresolved() && channel.isWritable()) {
        var _ = channel.writeAndFlush(packet(data, address));
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext unused, DatagramPacket packet) {
      byte[] data = ByteBufUtil.getBytes(packet.content());
      ((ContextInternal) context).dispatch(() -> onDatagram(packet.sender(), data));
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
