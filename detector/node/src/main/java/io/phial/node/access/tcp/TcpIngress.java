package io.phial.node.access.tcp;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.phial.node.access.AlternativeEndpoints;
import io.phial.node.access.BeatSink;
import io.phial.node.access.ConnectionGroup;
import io.phial.node.access.ConnectionTimingWheel;
import io.phial.node.access.IngressCounters;
import io.phial.node.access.PlainAndTlsListener;
import io.phial.node.access.TimerOnDemand;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes beats over plain TCP; {@code docs/reference/protocol.md} has the format. One event loop serves all
 * connections of an ingress.
 *
 * <p>What a client sends can change nothing but its own record and the counters; whatever goes
 * wrong while one connection is served ends that connection only.
 */
public final class TcpIngress {
  private static final String TOO_MANY = "ERR too many connections\n";

  private final Vertx vertx;
  private final TcpIngressOptions options;
  private final ServerSocketSetup sockets;
  private final int tlsPortWanted;
  private final PlainAndTlsListener ports;
  private final BeatSink sink;
  private final IngressCounters counters;

  // Below: the event loop's own, but for the port.
  private final ConnectionGroup<TcpConnection> connections = new ConnectionGroup<>();
  // With the time of their arrival and in that order: a sweep looks at the expired ones only.
  private final LinkedHashMap<TcpConnection, Long> unauthenticated = new LinkedHashMap<>();
  private @Nullable Context context;
  private final ConnectionTimingWheel<TcpConnection> rounds =
      new ConnectionTimingWheel<>(System.nanoTime());
  private long sweepTimer = -1;
  private final TimerOnDemand turns;

  /** Creates an ingress without TLS; starts nothing. */
  public TcpIngress(Vertx vertx, TcpIngressOptions options, BeatSink sink, MeterRegistry meters) {
    this(vertx, options, ServerSocketSetup.plain(), ClientProtocolSettings.OFF, sink, meters);
  }

  /**
   * Creates the ingress; starts nothing.
   *
   * @param tlsPort a second port, inside TLS; 0 for any free one, {@link
   *     ClientProtocolSettings#OFF} for none
   */
  public TcpIngress(
      Vertx vertx,
      TcpIngressOptions options,
      ServerSocketSetup sockets,
      int tlsPort,
      BeatSink sink,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.options = options;
    this.sockets = sockets;
    this.tlsPortWanted = tlsPort;
    this.sink = sink;
    this.counters = new IngressCounters(meters, "tcp");
    this.ports =
        new PlainAndTlsListener(vertx, sockets, options.host(), counters, this::onConnection);
    this.turns =
        new TimerOnDemand(
            vertx, ConnectionTimingWheel.TICK_MILLIS, () -> rounds.turn(System.nanoTime()));
  }

  /** Binds the port; on an event loop of its own. Call once. */
  public Future<Void> start() {
    context = DedicatedEventLoop.of(vertx);
    return DedicatedEventLoop.call(context, this::listen);
  }

  /** The bound port, 0 before the start. */
  public int port() {
    return ports.port();
  }

  /** The bound port inside TLS, 0 when there is none. */
  public int tlsPort() {
    return ports.tlsPort();
  }

  /**
   * Tells clients that understand it to go elsewhere; they are served for as long as they stay.
   *
   * @param others other nodes; may be empty
   */
  public void drain(AlternativeEndpoints others) {
    Context own = context;
    if (own != null) {
      own.runOnContext(
          unused -> {
            int turn = 0;
            for (TcpConnection connection : connections.all()) {
              connection.move(others, turn++);
            }
          });
    }
  }

  /**
   * Closes the ports and all connections. Nobody gets a verdict for that: the clients are dropped.
   */
  public Future<Void> stop() {
    return DedicatedEventLoop.callIfStarted(context, this::close);
  }

  private Future<Void> listen() {
    long sweepMillis = Math.max(1, options.strangerMillisMax() / 4);
    sweepTimer = vertx.setPeriodic(sweepMillis, timer -> sweep());
    return ports.open(options.port(), tlsPortWanted);
  }

  private Future<Void> close() {
    vertx.cancelTimer(sweepTimer);
    turns.end();
    for (TcpConnection connection : connections.all()) {
      connection.drop();
    }
    return ports.close(connections.all());
  }

  private void onConnection(Channel channel) {
    if (connections.size() >= options.connectionsMax()) {
      counters.connectionsRefused.increment();
      refuse(channel);
      return;
    }
    counters.connectionsOpened.increment();
    long nowNanos = System.nanoTime();
    TcpConnection connection = new TcpConnection(channel, this, nowNanos);
    connections.add(connection);
    unauthenticated.put(connection, nowNanos);
    rounds.turn(nowNanos);
    rounds.add(connection);
    turns.begin();
    connection.takeOver();
  }

  private void refuse(Channel channel) {
    var unused =
        channel
            .writeAndFlush(ByteBufUtil.writeAscii(channel.alloc(), TOO_MANY))
            .addListener(
                sent -> {
                  if (!sent.isSuccess()) {
                    counters.unsent.increment();
                  }
                })
            .addListener(ChannelFutureListener.CLOSE);
  }

  ServerSocketSetup sockets() {
    return sockets;
  }

  TcpIngressOptions options() {
    return options;
  }

  BeatSink sink() {
    return sink;
  }

  IngressCounters counters() {
    return counters;
  }

  /** A connection has become a client's. */
  void identified(TcpConnection connection) {
    unauthenticated.remove(connection);
  }

  /** A connection is due earlier than it was. */
  void watch(TcpConnection connection) {
    rounds.sooner(connection);
  }

  /** A connection is closed. */
  void ended(TcpConnection connection) {
    counters.connectionsClosed.increment();
    connections.remove(connection);
    unauthenticated.remove(connection);
  }

  private void sweep() {
    long nowNanos = System.nanoTime();
    long limitNanos = TimeUnit.MILLISECONDS.toNanos(options.strangerMillisMax());
    Iterator<Map.Entry<TcpConnection, Long>> oldest = unauthenticated.entrySet().iterator();
    while (oldest.hasNext()) {
      Map.Entry<TcpConnection, Long> stranger = oldest.next();
      if (nowNanos - stranger.getValue() < limitNanos) {
        return;
      }
      oldest.remove();
      stranger.getKey().expel();
    }
  }
}
