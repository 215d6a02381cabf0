package io.phial.membership.net;

import io.netty.channel.Channel;
import io.phial.Endpoint;
import io.phial.common.FairShares;
import io.phial.common.LruMap;
import io.phial.common.MalformedFrameException;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.membership.gossip.ConnectResult;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.FrameCodec;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Manages TCP connections between nodes, for large frames, probes and crash detection. Each frame
 * has a 4-byte length prefix. Runs on the gossip event loop.
 *
 * <p>An inbound connection is closed if it sends no authentic frame within {@value
 * #STRANGER_MILLIS} ms, sends an invalid frame or idles too long. Unauthenticated connections share
 * a buffer limit of {@value #STRANGERS_BYTES_MAX} bytes. At that limit or the connection limit, the
 * address with the most of them loses its oldest, since real nodes authenticate within
 * milliseconds. An address that has wasted {@value #WASTED_BYTES_MAX} bytes may start connections
 * only with a small frame, for ten seconds.
 */
final class GossipTcpConnections {
  static final long STRANGER_MILLIS = 10_000;

  private static final int STRANGERS_BYTES_MAX = 8 * 1024 * 1024;
  private static final int WASTED_BYTES_MAX = 1024 * 1024;
  private static final int SMALL_FRAME_BYTES = 4096;
  private static final int STREAMS_MAX = 64;
  private static final int KEEP_ALIVES_PER_IDLE = 2;
  private static final int STRANGER_UNKNOWN_FRAMES_MAX = 8;
  private static final int LENGTH_BYTES = 4;

  private record Waste(long bytes, long atNanos) {}

  private final Vertx vertx;

  private final int connectionsMax;
  private final long idleMillis;
  private final FrameCodec codec;
  private final GossipCounts counts;
  private final BiConsumer<Endpoint, Frame> onFrame;
  private final GossipTransport.Listener listener;
  private final NetClient client;
  private final Map<String, CrashDetectionConnection> crashConnections = new HashMap<>();
  private final FairShares<Reader> unauthenticated = new FairShares<>();
  private final Map<String, Waste> wasted = new LruMap<>(4096);
  private int strangersBytes;
  private @Nullable NetServer server;
  private int outbound;

  /** Creates an instance without opening the port. */
  GossipTcpConnections(
      Vertx vertx,
      int connectionsMax,
      long idleMillis,
      FrameCodec codec,
      GossipCounts counts,
      BiConsumer<Endpoint, Frame> onFrame,
      GossipTransport.Listener listener) {
    this.vertx = vertx;

    this.connectionsMax = connectionsMax;
    this.idleMillis = idleMillis;
    this.codec = codec;
    this.counts = counts;
    this.onFrame = onFrame;
    this.listener = listener;
    this.client =
        vertx.createNetClient(
            new NetClientOptions()
                .setConnectTimeout(GossipLoop.CONNECT_TIMEOUT_MILLIS)
                .setTcpNoDelay(true)
                .setReconnectAttempts(0));
  }

  Future<NetServer> start(Endpoint bind) {
    NetServerOptions options =
        new NetServerOptions()
            .setTcpNoDelay(true)
            .setIdleTimeout((int) Math.min(Integer.MAX_VALUE, idleMillis))
            .setIdleTimeoutUnit(TimeUnit.MILLISECONDS);
    NetServer opening = vertx.createNetServer(options).connectHandler(this::onConnect);
    server = opening;
    return opening
        .listen(bind.port(), bind.host())
        .onSuccess(bound ->
            listener.onListening(bound.actualPort(), Math.min(connectionsMax, STREAMS_MAX)));
  }

  Future<Void> stop() {
    crashConnections.values().forEach(CrashDetectionConnection::end);
    crashConnections.clear();
    return Future.join(server == null ? Future.succeededFuture() : server.close(), client.close())
        .mapEmpty();
  }

  /** Encodes a frame with its length prefix. */
  Buffer encode(Frame frame) {
    int rosterBytes = frame instanceof Frame.Sync sync ? FrameCodec.bytesMax(sync.states()) : 0;
    ByteBuffer buffer =
        ByteBuffer.allocate(
            Math.min(FrameCodec.DATAGRAM_BYTES_MAX + rosterBytes, FrameCodec.STREAM_BYTES_MAX));
    int length = codec.encode(frame, buffer);
    return Buffer.buffer(length + LENGTH_BYTES)
        .appendInt(length)
        .appendBytes(buffer.array(), 0, length);
  }

  /** Sends over a new connection, best effort. Returns false if too many sends are in progress. */
  boolean send(Endpoint to, Buffer bytes) {
    if (outbound >= STREAMS_MAX) {
      return false;
    }
    outbound++;
    client
        .connect(to.port(), to.host())
        .compose(connection -> connection.end(bytes))
        .onSuccess(done -> counts.streamOut(bytes.length()))
        .onComplete(done -> outbound--)
        .otherwiseEmpty();
    return true;
  }

  /** Tries to connect and reports the result. */
  void probe(String nodeId, Endpoint to, BiConsumer<String, ConnectResult> answer) {
    client
        .connect(to.port(), to.host())
        .onComplete(result -> {
          if (result.succeeded()) {
            result.result().close().otherwiseEmpty();
            answer.accept(nodeId, ConnectResult.ACCEPTED);
          } else {
            answer.accept(nodeId, resultOf(result.cause()));
          }
        });
  }

  // A refusal can come from the host or a firewall (ICMP "port unreachable" looks the same).
  private static ConnectResult resultOf(Throwable cause) {
    return ConnectFailures.isRefused(cause) ? ConnectResult.REFUSED : ConnectResult.NO_ANSWER;
  }

  /** Keeps a connection open to each of these nodes and to no others. */
  void observe(Map<String, Endpoint> subjects) {
    crashConnections
        .entrySet()
        .removeIf(entry -> {
          boolean gone = !entry.getValue().to().equals(subjects.get(entry.getKey()));
          if (gone) {
            entry.getValue().end();
          }
          return gone;
        });
    subjects.forEach((id, to) -> crashConnections.computeIfAbsent(id, key -> open(key, to)));
  }

  /** Returns the nodes to which connections have kept failing while they were among these. */
  List<String> failingAmong(Set<String> alive) {
    List<String> failing = new ArrayList<>();
    crashConnections.forEach((id, connection) -> {
      if (!alive.contains(id)) {
        connection.forgetFailures();
      } else if (connection.keepsFailing()) {
        failing.add(id);
      }
    });
    Collections.sort(failing);
    return failing;
  }

  private CrashDetectionConnection open(String id, Endpoint to) {

    CrashDetectionConnection line =
        new CrashDetectionConnection(
            vertx,
            client,
            to,
            () -> encode(new Frame.Hello(false)),
            Math.max(1, idleMillis / KEEP_ALIVES_PER_IDLE),
            closed -> listener.onConnectionLost(id, closed));
    line.connect();
    return line;
  }

  private void onConnect(NetSocket connection) {
    if (counts.connections.get() >= connectionsMax && !closeEldestStranger()) {
      counts.refused.incrementAndGet();
      connection.close().otherwiseEmpty();
      return;
    }
    counts.connections.incrementAndGet();
    Reader reader = new Reader(connection);
    unauthenticated.add(reader, reader.source);
    long timer = vertx.setTimer(STRANGER_MILLIS, id -> reader.closeStranger());
    connection.handler(reader::read);
    connection.exceptionHandler(e -> connection.close().otherwiseEmpty());
    connection.closeHandler(v -> {
      reader.ended();
      vertx.cancelTimer(timer);
    });
  }

  private long wastedBytes(String source) {
    Waste last = wasted.get(source);
    long oldNanos = System.nanoTime() - STRANGER_MILLIS * 1_000_000;
    return last != null && last.atNanos - oldNanos > 0 ? last.bytes : 0;
  }

  private boolean closeEldestStranger() {
    Reader eldest = unauthenticated.oldestOfLargest(0);
    if (eldest == null) {
      return false;
    }
    counts.refused.incrementAndGet();
    eldest.close();
    return true;
  }

  /** Reads length-prefixed frames. An invalid length closes the connection. */
  private final class Reader {
    private final NetSocket connection;
    private final Endpoint from;
    private final String source;
    private Buffer pending = Buffer.buffer();
    private int unproven;
    private int unknownFrames;
    private boolean closed;

    Reader(NetSocket connection) {
      this.connection = connection;
      this.from =
          new Endpoint(connection.remoteAddress().hostAddress(), connection.remoteAddress().port());
      this.source = SourceAddress.of(from.host());
    }

    void closeStranger() {
      if (unauthenticated.contains(this)) {
        close();
      }
    }

    private void close() {
      ended();
      connection.close().otherwiseEmpty();
    }

    /** Releases the connection's quota without waiting for the socket to close. */
    void ended() {
      if (!closed) {
        closed = true;
        counts.connections.decrementAndGet();
        if (unproven > SMALL_FRAME_BYTES && unauthenticated.contains(this)) {
          wasted.put(source, new Waste(wastedBytes(source) + unproven, System.nanoTime()));
        }
        pending = Buffer.buffer();
        noStranger();
      }
    }

    private void noStranger() {
      if (unauthenticated.contains(this)) {
        unauthenticated.remove(this);
        strangersBytes -= unproven;
      }
    }

    void read(Buffer chunk) {
      if (closed) {
        return;
      }
      counts.tcpIn.addAndGet(chunk.length());
      pending.appendBuffer(chunk);
      if (unauthenticated.contains(this)) {
        unproven += chunk.length();
        strangersBytes += chunk.length();
        while (strangersBytes > STRANGERS_BYTES_MAX) {
          closeEldestStranger();
        }
      }
      while (!closed && pending.length() >= LENGTH_BYTES) {
        int length = pending.getInt(0);
        if (length < 1 || length > FrameCodec.STREAM_BYTES_MAX) {
          counts.dropped(length < 1 ? Kind.MALFORMED : Kind.TOO_BIG);
          close();
        } else if (length > SMALL_FRAME_BYTES
            && unauthenticated.contains(this)
            && wastedBytes(source) > WASTED_BYTES_MAX) {
          counts.refused.incrementAndGet();
          close();
        } else if (pending.length() < LENGTH_BYTES + length) {
          return;
        } else {
          byte[] frame = pending.getBytes(LENGTH_BYTES, LENGTH_BYTES + length);
          pending = pending.getBuffer(LENGTH_BYTES + length, pending.length());
          take(frame);
        }
      }
    }

    /** Reports must not load the gossip loop, so their connection moves to another. */
    private void handOver() {
      byte[] unread = pending.getBytes();
      ended();
      Channel channel = ((NetSocketInternal) connection).channelHandlerContext().channel();
      channel.pipeline().toMap().values().forEach(channel.pipeline()::remove);
      listener.onStream(channel, unread);
    }

    private void take(byte[] bytes) {
      try {
        Frame frame = codec.decode(ByteBuffer.wrap(bytes));
        noStranger();
        if (frame instanceof Frame.Hello hello && hello.carriesStream()) {
          handOver();
        } else {
          onFrame.accept(from, frame);
        }
      } catch (MalformedFrameException e) {
        counts.dropped(e.kind());
        // An unknown frame may come from a newer node. Any other error closes the connection.
        if (e.kind() != Kind.UNKNOWN) {
          close();
        } else if (++unknownFrames > STRANGER_UNKNOWN_FRAMES_MAX) {
          // Anyone can claim a newer version, and would keep the gossip event loop busy.
          closeStranger();
        }
      }
    }
  }
}
