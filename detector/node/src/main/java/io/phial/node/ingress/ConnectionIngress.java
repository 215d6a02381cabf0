package io.phial.node.ingress;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.phial.common.Nanos;
import io.phial.node.auth.Authenticator;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.config.StartException;
import io.phial.node.eventloop.DedicatedEventLoop;
import io.phial.node.eventloop.TimerOnDemand;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.AcceptQueue;
import io.phial.node.sockets.AdmissionBacklog;
import io.phial.node.sockets.OpenFileBudget;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.TcpServerConfig;
import java.net.InetSocketAddress;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the protocols with lasting connections have in common: a plain port and a TLS port, access
 * control, and the deadlines of the connections. One event loop serves them all. Only {@link
 * #start}, the ways to stop and the port getters may be called from other threads.
 *
 * @param <O> the protocol's options
 * @param <C> the protocol's connections
 */
public abstract class ConnectionIngress<
    O extends ConnectionIngress.Options, C extends ClientConnection> {

  /** The options that every protocol has. */
  public interface Options {
    /** Returns the address to bind. */
    String host();

    /** Returns the plain port; 0 for any free one, {@link ClientProtocolSettings#OFF} for none. */
    int port();

    /** Returns the limit on open connections. */
    int connectionsMax();
  }

  /** A connection that has not named its client yet, and how to get rid of it. */
  private record UnnamedConnection(long dueNanos, Runnable expel) {}

  // Replies are a few bytes each. Left alone, Linux lets the send buffer of a client that never
  // reads grow to 4 MiB (tcp(7), tcp_wmem). It doubles this value for its own bookkeeping.
  private static final int SEND_BUFFER_BYTES = 32_768;

  private static final long RIGHTS_CHECK_NANOS = 5 * Nanos.SECOND;

  /** Thousands of clients may share one token, and must not all come back at once. */
  private static final int DISMISSALS_PER_SECOND = 200;

  private final Vertx vertx;
  private final ServerSocketSetup sockets;
  private final IngressCounters counters;
  private final ConnectionGuard guard;
  private final O options;
  private final String protocol;
  private final int tlsPortWanted;
  private final ReportSink sink;
  private final ClientProfiles profiles;
  private final TimerOnDemand turns;
  private final ConnectionGroup<C> connections = new ConnectionGroup<>();
  private final ConnectionTimingWheel<C> rounds = new ConnectionTimingWheel<>(System.nanoTime());
  // In arrival order, so a sweep can stop at the first one that is not due.
  private final Map<NettyConnection, UnnamedConnection> unnamedConnections = new LinkedHashMap<>();
  private @Nullable Context context;
  private @Nullable Channel plain;
  private @Nullable NetServer secure;
  private boolean closed;
  private long rightsDueNanos = System.nanoTime();
  private volatile int port;
  private volatile int tlsPort;

  /**
   * Creates the ingress without opening its ports.
   *
   * @param protocol its name in settings, metrics and logs
   * @param tlsPort like {@link Options#port}, for TLS
   */
  @SuppressWarnings("this-escape") // The timer first runs when a connection arrives.
  protected ConnectionIngress(
      Vertx vertx,
      String protocol,
      O options,
      ServerSocketSetup sockets,
      int tlsPort,
      Authenticator authenticator,
      ReportSink sink,
      ClientProfiles profiles,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.options = options;
    this.sockets = sockets;
    this.protocol = protocol;
    this.tlsPortWanted = tlsPort;
    this.sink = sink;
    this.profiles = profiles;
    counters = new IngressCounters(meters, protocol);
    guard =
        new ConnectionGuard(
            vertx,
            authenticator,
            options.connectionsMax(),
            sockets.tlsWeight(),
            counters.connectionsExpelled,
            CallerRateLimits.ofClients(counters.throttled),
            AdmissionBacklog.of(vertx));
    turns = new TimerOnDemand(vertx, ConnectionTimingWheel.TICK_MILLIS, this::turn);
  }

  /** Takes over or closes a connection that was just accepted. */
  protected abstract void onConnection(Channel channel);

  /** Returns what tells a client, before it has sent anything, to come back; or nothing. */
  protected String comeBackAfter(int millis) {
    return "";
  }

  /** Opens the ports on a dedicated event loop. Call once. */
  public final Future<Void> start() {
    context = DedicatedEventLoop.of(vertx);
    return DedicatedEventLoop.call(context, () -> open(options.port(), tlsPortWanted));
  }

  /**
   * Opens the ports. Call once, on the event loop that will serve them.
   *
   * @param wanted the plain port; 0 for any free port, {@link ClientProtocolSettings#OFF} for none
   * @param tlsWanted the TLS port, with the same special values
   */
  private Future<Void> open(int wanted, int tlsWanted) {
    Future<Void> opened =
        wanted == ClientProtocolSettings.OFF
            ? Future.succeededFuture()
            : StartException.naming(protocol + ".port", wanted, openPlain(wanted));
    return tlsWanted == ClientProtocolSettings.OFF
        ? opened
        : opened.compose(done ->
            StartException.naming(protocol + ".tls-port", tlsWanted, openSecure(tlsWanted)));
  }

  private void onAccepted(Channel channel) {
    if (closed) {
      // Accepted just before the listener closed.
      var _ = channel.close();
    } else {
      if (channel.isOpen()) {
        channel.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
      }
      guard.limit(channel, false);
      onConnection(channel);
    }
  }

  private Future<Void> openPlain(int wanted) {
    VertxInternal inner = (VertxInternal) vertx;
    ContextInternal loop = ContextInternal.current();
    ServerBootstrap server =
        new ServerBootstrap()
            .group(inner.acceptorEventLoopGroup(), loop.nettyEventLoop())
            .channelFactory(inner.transport().serverChannelFactory(false))
            // Otherwise a restarted node could not bind the port for a minute.
            .option(ChannelOption.SO_REUSEADDR, true)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    loop.dispatch(() -> onAccepted(channel));
                  }
                });
    TcpServerConfig config = new TcpServerConfig(sockets.plain(new NetServerOptions()));
    inner.transport().configure(config.getTransportConfig(), false, server);
    Promise<Void> opened = loop.promise();
    ChannelFutureListener onBound = bound -> loop.runOnContext(_ -> onBound(bound, opened));
    server.bind(new InetSocketAddress(options.host(), wanted)).addListener(onBound);
    return opened.future();
  }

  private void onBound(ChannelFuture bound, Promise<Void> opened) {
    if (bound.isSuccess() && closed) {
      var _ = bound.channel().close();
      opened.fail("listener was closed while binding");
    } else if (bound.isSuccess()) {
      plain = bound.channel();
      port = ((InetSocketAddress) bound.channel().localAddress()).getPort();
      OpenFileBudget.of(vertx).addClientPort(port, counters.connectionsRefused);
      guard.limitPort(port, false);
      if (guard.isOpen()) {
        // Under access control, the guard paces new connections by their address.
        var queue =
            new AcceptQueue(
                ContextInternal.current().nettyEventLoop(),
                AdmissionBacklog.of(vertx),
                this::comeBackAfter,
                counters.connectionsRefused::increment);
        OpenFileBudget.of(vertx).acceptThrough(port, queue);
      }
      opened.complete();
    } else {
      opened.fail(bound.cause());
    }
  }

  private Future<Void> openSecure(int wanted) {
    NetServerOptions config = sockets.secure(new NetServerOptions());
    NetServer server = vertx.createNetServer(config.setHost(options.host()).setPort(wanted));
    secure = server;
    server.connectHandler(
        socket -> onAccepted(((NetSocketInternal) socket).channelHandlerContext().channel()));
    // The handshake failed: the peer does not use TLS, or uses an incompatible version.
    server.exceptionHandler(failure -> counters.malformed.increment());
    return server
        .listen()
        .map(listening -> {
          tlsPort = listening.actualPort();
          guard.limitPort(tlsPort, true);
          OpenFileBudget.of(vertx).addClientPort(tlsPort, counters.connectionsRefused);
          sockets.follow(listening::updateSSLOptions);
          return null;
        });
  }

  /** Returns the plain port, or 0 if it is not bound. Thread-safe. */
  public int port() {
    return port;
  }

  /** Returns the TLS port, or 0 if it is not bound. Thread-safe. */
  public int tlsPort() {
    return tlsPort;
  }

  /** Runs a task on the event loop, unless the ingress was never started. */
  protected final void onLoop(Runnable task) {
    if (context != null) {
      context.runOnContext(_ -> task.run());
    }
  }

  /**
   * Closes the ports and all connections.
   *
   * @param sendAway tells the clients, on the event loop
   * @param waitMillis how long the clients then get to leave by themselves
   */
  protected final Future<Void> stop(Runnable sendAway, long waitMillis) {
    return DedicatedEventLoop.callIfStarted(
        context,
        () -> {
          turns.end();
          sendAway.run();
          boolean waits = waitMillis > 0 && connections.size() > 0;
          return waits ? vertx.timer(waitMillis).compose(waited -> close()) : close();
        });
  }

  private Future<Void> close() {
    closed = true;
    Promise<Void> plainClosed = Promise.promise();
    if (plain == null) {
      plainClosed.complete();
    } else {
      plain.close().addListener(done -> plainClosed.complete());
    }
    List.copyOf(unnamedConnections.keySet()).forEach(NettyConnection::cut);
    connections.all().forEach(NettyConnection::cut);
    Future<Void> secureClosed = secure == null ? Future.succeededFuture() : secure.close();
    return Future.join(plainClosed.future(), secureClosed).mapEmpty();
  }

  /** Counts an open connection and watches its deadline. */
  protected final void add(C connection) {
    counters.connectionsOpened.increment();
    connections.add(connection);
    rounds.resume(System.nanoTime());
    rounds.add(connection);
    turns.begin();
  }

  /** Reschedules a connection whose deadline has moved earlier. */
  public final void watch(C connection) {
    rounds.sooner(connection);
  }

  /** Called when a connection that was added has closed. */
  public final void ended(C connection) {
    counters.connectionsClosed.increment();
    connections.remove(connection);
    unnamedConnections.remove(connection);
  }

  /** Expels a connection unless it is removed in time. The time must be the same for all. */
  protected final void addStranger(NettyConnection connection, long nanos, Runnable expel) {
    unnamedConnections.put(connection, new UnnamedConnection(System.nanoTime() + nanos, expel));
    turns.begin();
  }

  /** Called when a connection has named its client, or has closed before that. */
  public final void removeStranger(NettyConnection connection) {
    unnamedConnections.remove(connection);
  }

  /** Returns how many connections have yet to name their client. */
  protected final int unnamedConnections() {
    return unnamedConnections.size();
  }

  private boolean turn() {
    long nowNanos = System.nanoTime();
    while (!unnamedConnections.isEmpty()) {
      Iterator<UnnamedConnection> oldest = unnamedConnections.values().iterator();
      UnnamedConnection unnamed = oldest.next();
      if (nowNanos - unnamed.dueNanos() < 0) {
        break;
      }
      oldest.remove();
      unnamed.expel().run();
    }
    if (!guard.isOpen() && nowNanos - rightsDueNanos >= 0) {
      rightsDueNanos = nowNanos + (dismissEnded() ? RIGHTS_CHECK_NANOS : Nanos.SECOND);
    }
    return rounds.turn(nowNanos) || !unnamedConnections.isEmpty();
  }

  /** Closes the connections whose rights have ended. Returns false if some may be left. */
  private boolean dismissEnded() {
    int dismissed = 0;
    for (C connection : connections.all()) {
      String why = connection.isOver() ? null : guard.whyEnded(connection.channel());
      if (why != null) {
        connection.dismiss(why);
        if (++dismissed == DISMISSALS_PER_SECOND) {
          return false;
        }
      }
    }
    return true;
  }

  /** Whether a new connection is over the limit. Untrusted ones have a limit of their own. */
  protected final boolean isFull() {
    // An open node has only handshakes in its pool, and those are no connections yet.
    return connections.size() - (guard.isOpen() ? 0 : guard.otherUntrusted())
        >= options.connectionsMax();
  }

  /** Returns the connections that were added and have not ended. */
  protected final ConnectionGroup<C> connections() {
    return connections;
  }

  /** Returns the protocol's limits. */
  public final O options() {
    return options;
  }

  /** Returns the socket options of the ports. */
  public final ServerSocketSetup sockets() {
    return sockets;
  }

  /** Returns the profiles that declarations are checked against. */
  public final ClientProfiles profiles() {
    return profiles;
  }

  /** Returns where the reports go. */
  public final ReportSink sink() {
    return sink;
  }

  /** Returns the access control of the ports. */
  public final ConnectionGuard guard() {
    return guard;
  }

  /** Returns the protocol's counters. */
  public final IngressCounters counters() {
    return counters;
  }
}
