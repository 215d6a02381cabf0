package io.phial.node.access;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.phial.node.config.ClientProtocolSettings;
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
 * The port of a protocol and its second one inside TLS, whose connections are all served by one
 * event loop. To be used there, but for the numbers of the ports.
 *
 * <p>Vert.x accepts those inside TLS. It keeps some 110 bytes of its own for each, a tenth of what
 * Netty takes for an idle connection, so that Netty accepts the plain ones.
 */
public final class PlainAndTlsListener {
  private final Vertx vertx;
  private final ServerSocketSetup sockets;
  private final String host;
  private final IngressCounters counters;
  private final Consumer<Channel> connected;
  private @Nullable Channel plain;
  private @Nullable NetServer secure;
  private boolean closed;
  private volatile int port;
  private volatile int tlsPort;

  /**
   * Creates them; opens nothing.
   *
   * @param connected takes each connection before anything of it is read, and makes it one of
   *     {@link NettyConnection}
   */
  public PlainAndTlsListener(
      Vertx vertx,
      ServerSocketSetup sockets,
      String host,
      IngressCounters counters,
      Consumer<Channel> connected) {
    this.vertx = vertx;
    this.sockets = sockets;
    this.host = host;
    this.counters = counters;
    this.connected = connected;
  }

  /**
   * Opens the ports, on the event loop that is to serve them. Call once.
   *
   * @param wanted 0 for any free one, {@link ClientProtocolSettings#OFF} for none
   * @param tlsWanted the same for the one inside TLS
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
      // It was accepted a moment before.
      var unused = channel.close();
    } else {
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
            // Else a node that is started anew could not open it for a minute.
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
      opened.fail("closed while it was opened");
    } else if (bound.isSuccess()) {
      plain = bound.channel();
      port = ((InetSocketAddress) bound.channel().localAddress()).getPort();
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
    // Whoever comes is not known yet: no TLS, or none that both speak.
    server.exceptionHandler(failure -> counters.malformed.increment());
    return server
        .listen()
        .map(
            listening -> {
              tlsPort = listening.actualPort();
              sockets.follow(listening::updateSSLOptions);
              return null;
            });
  }

  /** The bound port, 0 before that and when there is none; any thread. */
  public int port() {
    return port;
  }

  /** The bound port inside TLS, 0 before that and when there is none; any thread. */
  public int tlsPort() {
    return tlsPort;
  }

  /**
   * Closes the ports and what is left of their connections.
   *
   * @param left all that are open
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
