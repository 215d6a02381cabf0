package io.phial.chaos.clients;

import io.netty.bootstrap.AbstractBootstrap;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.NetServer;
import io.vertx.mqtt.MqttServer;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicLong;

/** Stock servers without Phial's state, as baselines for the cost of clients. */
public final class BareServer {
  private static final String HOST = "127.0.0.1";
  private static final int BATCH = 64;
  private static final int BYTES = 64;

  private BareServer() {}

  /**
   * Prints its port and serves until it is killed.
   *
   * @param args netty-tcp, netty-udp, vertx-tcp, vertx-websocket or vertx-mqtt
   */
  public static void main(String[] args) throws InterruptedException {
    switch (args[0]) {
      case "netty-tcp" -> answerConnections();
      case "netty-udp" -> countDatagrams();
      default -> System.out.println("port " + vertx(args[0]).await());
    }
  }

  private static Future<Integer> vertx(String kind) {
    Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
    HttpServerOptions uncompressed =
        new HttpServerOptions()
            .setPerFrameWebSocketCompressionSupported(false)
            .setPerMessageWebSocketCompressionSupported(false);
    return switch (kind) {
      case "vertx-tcp" ->
          vertx
              .createNetServer()
              .connectHandler(socket -> socket.handler(bytes -> socket.write("ACK\n")))
              .listen(0, HOST)
              .map(NetServer::actualPort);
      case "vertx-websocket" ->
          vertx
              .createHttpServer(uncompressed)
              .webSocketHandler(ws -> ws.textMessageHandler(text -> ws.writeTextMessage("ACK")))
              .listen(0, HOST)
              .map(HttpServer::actualPort);
      case "vertx-mqtt" ->
          MqttServer.create(vertx)
              .endpointHandler(endpoint -> endpoint.accept(false))
              .listen(0, HOST)
              .map(MqttServer::actualPort);
      default -> throw new IllegalArgumentException("no server for " + kind);
    };
  }

  private static void answerConnections() throws InterruptedException {
    boolean epoll = Epoll.isAvailable();
    IoHandlerFactory io = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    listen(
        new ServerBootstrap()
            .group(new MultiThreadIoEventLoopGroup(1, io))
            .channel(epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class)
            .childHandler(new Answers()));
  }

  /** Reads batches with {@code recvmmsg}, and prints the count ten times a second. */
  private static void countDatagrams() throws InterruptedException {
    AtomicLong count = new AtomicLong();
    listen(
        new Bootstrap()
            .group(new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory()))
            .channel(EpollDatagramChannel.class)
            .option(EpollChannelOption.SO_RCVBUF, 4 << 20)
            .option(EpollChannelOption.MAX_DATAGRAM_PAYLOAD_SIZE, BYTES)
            .option(
                EpollChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(BATCH * BYTES))
            .handler(
                new ChannelInboundHandlerAdapter() {
                  @Override
                  public void channelRead(ChannelHandlerContext context, Object message) {
                    ReferenceCountUtil.release(message);
                    count.lazySet(count.getPlain() + 1);
                  }
                }));
    while (true) {
      Thread.sleep(100);
      System.out.println("count " + count.get());
    }
  }

  private static void listen(AbstractBootstrap<?, ?> server) throws InterruptedException {
    var address = (InetSocketAddress) server.bind(HOST, 0).sync().channel().localAddress();
    System.out.println("port " + address.getPort());
  }

  /** The handler shared by all connections. Replies {@code ACK} to any input. */
  @Sharable
  private static final class Answers extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ReferenceCountUtil.release(message);
      var unused =
          context.writeAndFlush(
              ByteBufUtil.writeAscii(context.alloc(), "ACK\n"), context.voidPromise());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var unused = context.close();
    }
  }
}
