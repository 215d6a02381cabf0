package io.phial.node.ingress.tcp;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.phial.node.auth.Authenticator;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.ConnectionGroup;
import io.phial.node.ingress.ConnectionGuard;
import io.phial.node.ingress.ConnectionTimingWheel;
import io.phial.node.ingress.Denial;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.ingress.PlainAndTlsListener;
import io.phial.node.ingress.TimerOnDemand;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.sockets.ServerSocketSetup;
import io.phial.node.sockets.SourceAddress;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Receives beats over TCP, in the format described in {@code docs/reference/protocol.md}. One event
 * loop serves all connections.
 *
 * <p>A client's input affects only its own record and the counters. An error on one connection
 * closes only that connection.
 */
public final class TcpIngress {
  private static final String TOO_MANY = "ERR too many connections\n";

  private final Vertx vertx;
  private final TcpIngressOptions options;
  private final ServerSocketSetup sockets;
  private final int tlsPortWanted;
  private final PlainAndTlsListener ports;
  private final ReportSink sink;
  private final ClientProfiles profiles;
  private final IngressCounters counters;
  private final ConnectionGuard guard;

  // The fields below are confined to the event loop.
  private final ConnectionGroup<TcpConnection> connections = new ConnectionGroup<>();
  // Connect times in arrival order, so a sweep can stop at the first unexpired entry.
  private final LinkedHashMap<TcpConnection, Long> unauthenticated = new LinkedHashMap<>();
  private final AnonymousQuota<Channel> anonymous;
  private @Nullable Context context;
  private final ConnectionTimingWheel<TcpConnection> rounds =
      new ConnectionTimingWheel<>(System.nanoTime());
  private long sweepTimer = -1;
  private final TimerOnDemand turns;

  /**
   * Creates the ingress without opening its ports.
   *
   * @param tlsPort the TLS port; 0 for any free port, {@link ClientProtocolSettings#OFF} for none
   */
  public TcpIngress(
      Vertx vertx,
      TcpIngressOptions options,
      ServerSocketSetup sockets,
      int tlsPort,
      Authenticator authenticator,
      ReportSink sink,
      ClientProfiles profiles,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.options = options;
    this.sockets = sockets;
    this.tlsPortWanted = tlsPort;
    this.sink = sink;
    this.profiles = profiles;
    this.counters = new IngressCounters(meters, "tcp");
    this.guard =
        new ConnectionGuard(
            vertx, authenticator, options.connectionsMax(), sockets.tlsWeight(), counters);
    this.anonymous = new AnonymousQuota<>(guard.untrustedMax());
    this.ports =
        new PlainAndTlsListener(
            vertx, sockets, options.host(), counters, guard, this::onConnection);
    this.turns =
        new TimerOnDemand(
            vertx, ConnectionTimingWheel.TICK_MILLIS, () -> rounds.turn(System.nanoTime()));
  }

  /** Opens the ports on a dedicated event loop. Call once. */
  public Future<Void> start() {
    context = DedicatedEventLoop.of(vertx);
    return DedicatedEventLoop.call(context, this::listen);
  }

  /** The bound port, 0 before the start. */
  public int port() {
    return ports.port();
  }

  /** Returns the TLS port, or 0 if it is not bound. */
  public int tlsPort() {
    return ports.tlsPort();
  }

  /**
   * Redirects the clients that support it. They are served until they disconnect.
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

  /** Closes the ports and all connections. The clients are dropped without a verdict. */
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
    if (connections.size() - guard.otherUntrusted() >= options.connectionsMax()) {
      counters.connectionsRefused.increment();
      refuse(channel);
      return;
    }
    counters.connectionsOpened.increment();
    long nowNanos = System.nanoTime();
    TcpConnection connection = new TcpConnection(channel, this, nowNanos);
    connections.add(connection);
    unauthenticated.put(connection, nowNanos);
    rounds.resume(nowNanos);
    rounds.add(connection);
    turns.begin();
    connection.takeOver(new AuthLineReader(guard, connection));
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

  ClientProfiles profiles() {
    return profiles;
  }

  ReportSink sink() {
    return sink;
  }

  ConnectionGuard guard() {
    return guard;
  }

  IngressCounters counters() {
    return counters;
  }

  /** Counts a registration or recovery of an anonymous client. Returns null if it may go on. */
  @Nullable Denial chargeAnonymous(Channel channel) {
    if (guard.isOpen()) {
      return null;
    }
    Denial denial = anonymous.charge(channel, SourceAddress.of(channel), System.nanoTime());
    if (denial == null) {
      guard.keep(channel);
    }
    return denial;
  }

  /** Called when a connection closes or names its client. */
  void releaseAnonymous(Channel channel) {
    anonymous.release(channel);
  }

  /** Called when a connection has registered a client. */
  void identified(TcpConnection connection) {
    unauthenticated.remove(connection);
  }

  /** Reschedules a connection whose deadline has moved earlier. */
  void watch(TcpConnection connection) {
    rounds.sooner(connection);
  }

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
