package io.phial.node.gossip;

import io.netty.channel.Channel;
import io.netty.util.NetUtil;
import io.phial.Endpoint;
import io.phial.core.member.ProbeResult;
import io.phial.core.wire.Frame;
import io.phial.core.wire.FrameCodec;
import io.phial.core.wire.GossipBandwidthLimit;
import io.phial.core.wire.GossipBandwidthLimit.Share;
import io.phial.core.wire.GossipRefusalReply;
import io.phial.core.wire.MalformedFrameException;
import io.phial.core.wire.MalformedFrameException.Kind;
import io.phial.node.config.NodeConfig;
import io.phial.node.datagram.DatagramPort;
import io.phial.node.datagram.PortOptions;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and receives sealed frames within the bandwidth budget, over UDP and TCP ({@link
 * GossipStreams}) on the same port number. Confined to one context.
 */
final class GossipTransport {
  private static final Logger LOG = LoggerFactory.getLogger(GossipTransport.class);

  /** One byte over the limit, to detect oversized datagrams. */
  private static final int READ_BYTES_MAX = FrameCodec.DATAGRAM_BYTES_MAX + 1;

  /** Size of the socket's send and receive buffers. */
  private static final int BUFFER_BYTES = 1 << 20;

  /** Budget of membership traffic; heartbeats are never held back. */
  private static final int BYTES_PER_SECOND_MAX = 262_144;

  /** Minimum time between refusal replies, to limit the cost of a flood. */
  private static final long REFUSAL_NANOS = 20_000_000L;

  /** Receives transport events on the transport's context. */
  interface Listener {
    /** A valid frame arrived from this cluster. */
    void onFrame(Endpoint from, Frame frame);

    /** As {@link GossipLoop.Listener#onStream}. */
    void onStream(Channel channel, byte[] unread);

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
  private final GossipMeters meters;
  private final GossipBandwidthLimit budget;
  private final GossipStreams streams;

  private final ByteBuffer out = ByteBuffer.allocate(FrameCodec.DATAGRAM_BYTES_MAX);

  private @Nullable DatagramPort port;
  private boolean stopped;
  private long refusedNanos = System.nanoTime() - REFUSAL_NANOS;

  /** Creates the transport without opening the port. Must be called on {@code context}. */
  GossipTransport(
      Vertx vertx,
      Context context,
      NodeConfig.Gossip config,
      GossipSeal seal,
      GossipMeters meters,
      Listener listener) {
    this.context = context;
    this.codec = seal.datagrams();
    this.listener = listener;
    this.meters = meters;
    this.budget = new GossipBandwidthLimit(BYTES_PER_SECOND_MAX);

    this.streams =
        new GossipStreams(
            vertx,
            config.connectionsMax(),
            config.idleTimeout().toMillis(),
            seal.streams(),
            meters,
            this::deliver,
            listener);
  }

  /** Opens the datagram socket and the server on the same port number. */
  Future<Void> start(Endpoint bind) {
    PortOptions options =
        new PortOptions(address(bind), false, READ_BYTES_MAX, BUFFER_BYTES, BUFFER_BYTES);
    return DatagramPort.open(context, options, new Datagrams())
        .compose(
            opened -> {
              port = opened;
              return streams.start(bind);
            })
        .mapEmpty();
  }

  Future<Void> stop() {
    stopped = true;
    return Future.join(port == null ? Future.succeededFuture() : port.close(), streams.stop())
        .mapEmpty();
  }

  /** Sends a datagram. Throws if the frame is too large, which is a bug in the caller. */
  void send(Endpoint to, Frame frame) {
    DatagramPort open = port;
    if (open == null || stopped) {
      return;
    }
    out.clear();
    int length = codec.encode(frame, out);
    Share share = GossipBandwidthLimit.shareOf(frame);
    if (!budget.take(share, length + GossipMeters.UDP_HEADER_BYTES, System.nanoTime())) {
      meters.withheld(share);
      return;
    }
    meters.datagramOut(length);
    write(open, Arrays.copyOf(out.array(), length), to);
  }

  private static void write(DatagramPort open, byte[] datagram, Endpoint to) {
    InetSocketAddress address = address(to);
    if (!address.isUnresolved()) {
      open.send(datagram, address);
    }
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
    Share share = GossipBandwidthLimit.shareOf(frame);
    if (!budget.take(share, bytes.length(), System.nanoTime()) || !streams.send(to, bytes)) {
      meters.withheld(share);
    }
  }

  /** Tries to connect and reports the result. */
  void probe(String nodeId, Endpoint to, BiConsumer<String, ProbeResult> answer) {
    streams.probe(nodeId, to, answer);
  }

  /** Keeps a connection open to each of these nodes and to no others. */
  void observe(Map<String, Endpoint> subjects) {
    streams.observe(subjects);
  }

  private final class Datagrams implements DatagramPort.Receiver {
    @Override
    public void onDatagram(DatagramPort from, byte[] data, int length) {
      meters.datagramIn(length);
      if (length > FrameCodec.DATAGRAM_BYTES_MAX) {
        meters.dropped(Kind.TOO_BIG);
        return;
      }
      InetSocketAddress sender = from.sender();
      onPacket(
          new Endpoint(NetUtil.toAddressString(sender.getAddress()), sender.getPort()),
          Arrays.copyOf(data, length));
    }

    @Override
    public void onBatchEnd() {}

    @Override
    public void onUnsent(int datagrams) {
      // Treat this as packet loss, which the detector tolerates.
    }

    @Override
    public void onError(Throwable defect) {
      LOG.error("failed to handle a gossip datagram; dropped", defect);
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
      meters.dropped(e.kind());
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
    DatagramPort open = port;
    if (open != null && now - refusedNanos >= REFUSAL_NANOS) {
      refusedNanos = now;
      write(open, refusal, to);
    }
  }

  private void deliver(Endpoint from, Frame frame) {
    meters.framesIn.increment();
    try {
      listener.onFrame(from, frame);
    } catch (RuntimeException e) {
      LOG.error("failed to handle a frame from {}; dropped", from, e);
    }
  }
}
