package io.phial.node.ingress;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.sockets.OpenFileBudget;
import io.phial.node.sockets.ServerSocketSetup;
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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Listens on a protocol's plain port and TLS port. Confined to the event loop that serves their
 * connections, except for the port getters.
 *
 * <p>Vert.x accepts the TLS connections. Netty accepts the plain ones directly, because Vert.x adds
 * about 110 bytes per connection, a tenth of what Netty needs for an idle one.
 */
public final class PlainAndTlsListener {
  // Replies are a few bytes each. Left alone, Linux lets the send buffer of a client that never
  // reads grow to 4 MiB (tcp(7), tcp_wmem). It doubles this value for its own bookkeeping.
  private static final int SEND_BUFFER_BYTES = 32_768;

  private final Vertx vertx;
  private final ServerSocketSetup sockets;
  private final String host;
  private final IngressCounters counters;
  private final ConnectionGuard guard;
  private final Consumer<Channel> connected;
  private @Nullable Channel plain;
  private @Nullable NetServer secure;
  private boolean closed;
  private volatile int port;
  private volatile int tlsPort;

  /**
   * Creates a listener without opening the ports.
   *
   * @param connected receives each channel before the first read and wraps it in a {@link
   *     NettyConnection}
   */
  public PlainAndTlsListener(
      Vertx vertx,
      ServerSocketSetup sockets,
      String host,
      IngressCounters counters,
      ConnectionGuard guard,
      Consumer<Channel> connected) {
    this.vertx = vertx;
    this.sockets = sockets;
    this.host = host;
    this.counters = counters;
    this.guard = guard;
    this.connected = connected;
  }

  /**
   * Opens the ports. Call once, on the event loop that will serve them.
   *
   * @param wanted the plain port; 0 for any free port, {@link ClientProtocolSettings#OFF} for none
   * @param tlsWanted the TLS port, with the same special values
   */
  public Future<Void> open(int wanted, int tlsWanted) {
    Future<Void> opened =
        wanted == ClientProtocolSettings.OFF ? Future.succeededFuture() : openPlain(wanted);
    return tlsWanted == ClientProtocolSettings.OFF
        ? opened
        : opened.compose(done -> openSecure(tlsWanted));
  }

  private void onConnection(Channel channel) {
    if (closed) {
      // Accepted just before the listener closed.
      var unused = channel.close();
    } else {
      if (channel.isOpen()) {
        channel.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
      }
      guard.limit(channel, false);
      connected.accept(channel);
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
                    loop.dispatch(() -> onConnection(channel));
                  }
                });
    TcpServerConfig options = new TcpServerConfig(sockets.plain(new NetServerOptions()));
    inner.transport().configure(options.getTransportConfig(), false, server);
    Promise<Void> opened = loop.promise();
    ChannelFutureListener onBound = bound -> loop.runOnContext(unused -> onBound(bound, opened));
    server.bind(new InetSocketAddress(host, wanted)).addListener(onBound);
    return opened.future();
  }

  private void onBound(ChannelFuture bound, Promise<Void> opened) {
    if (bound.isSuccess() && closed) {
      var unused = bound.channel().close();
      opened.fail("listener was closed while binding");
    } else if (bound.isSuccess()) {
      plain = bound.channel();
      port = ((InetSocketAddress) bound.channel().localAddress()).getPort();
      OpenFileBudget.of(vertx).addClientPort(port, counters.connectionsRefused);
      guard.limitPort(port, false);
      opened.complete();
    } else {
      opened.fail(bound.cause());
    }
  }

  private Future<Void> openSecure(int wanted) {
    NetServerOptions options = sockets.secure(new NetServerOptions());
    NetServer server = vertx.createNetServer(options.setHost(host).setPort(wanted));
    secure = server;
    server.connectHandler(
        socket -> onConnection(((NetSocketInternal) socket).channelHandlerContext().channel()));
    // The handshake failed: the peer does not use TLS, or uses an incompatible version.
    server.exceptionHandler(failure -> counters.malformed.increment());
    return server
        .listen()
        .map(
            listening -> {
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

  /**
   * Closes the ports and their remaining connections.
   *
   * @param left the connections that are still open
   */
  public Future<Void> close(Iterable<? extends NettyConnection> left) {
    closed = true;
    Promise<Void> plainClosed = Promise.promise();
    Channel listening = plain;
    if (listening == null) {
      plainClosed.complete();
    } else {
      listening.close().addListener(done -> plainClosed.complete());
    }
    left.forEach(NettyConnection::cut);
    Future<Void> secureClosed = secure == null ? Future.succeededFuture() : secure.close();
    return Future.join(plainClosed.future(), secureClosed).mapEmpty();
  }
}
