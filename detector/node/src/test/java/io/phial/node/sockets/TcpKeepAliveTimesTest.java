package io.phial.node.sockets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.epoll.EpollChannelOption;
import io.phial.node.ingress.Await;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class TcpKeepAliveTimesTest {
  @ParameterizedTest
  @CsvSource({
    // longest interval; idle, between probes, user timeout in ms
    "300,300,30,420000",
    "2,60,6,84000",
    "3600,3600,360,5040000",
    "86400,7200,720,10080000",
  })
  void shouldKeepTheProportionsWithinTheBounds(
      int longest, int newIdle, int newInterval, int newUserTimeout) {
    assertThat(TcpKeepAliveTimes.of(longest * 1_000_000_000L))
        .isEqualTo(new TcpKeepAliveTimes(newIdle, newInterval, newUserTimeout));
  }

  @Test
  void shouldTellTheKernelOfAStandingConnection() throws Exception {
    Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
    try {
      assumeTrue(vertx.isNativeTransportEnabled(), "native transport");
      ServerSocketSetup sockets = ServerSocketSetup.plain();
      CompletableFuture<Channel> accepted = new CompletableFuture<>();
      NetServer server =
          vertx
              .createNetServer(sockets.plain(new NetServerOptions()).setHost("127.0.0.1"))
              .connectHandler(socket ->
                  accepted.complete(
                      ((NetSocketInternal) socket).channelHandlerContext().channel()));
      Await.completed(server.listen());
      try (Socket client = new Socket(InetAddress.getLoopbackAddress(), server.actualPort())) {
        assertThat(client.isConnected()).isTrue();
        Channel channel = accepted.get(20, TimeUnit.SECONDS);
        assertThat(times(channel)).isEqualTo(new TcpKeepAliveTimes(300, 30, 420_000));
        sockets.suit(channel, 0);
        assertThat(times(channel)).isEqualTo(new TcpKeepAliveTimes(300, 30, 420_000));
        sockets.suit(channel, 3_600_000_000_000L);
        assertThat(times(channel)).isEqualTo(new TcpKeepAliveTimes(3_600, 360, 5_040_000));
      }
    } finally {
      Await.completed(vertx.close());
    }
  }

  /** Reads the timeouts back from the kernel. */
  private static TcpKeepAliveTimes times(Channel channel) {
    ChannelConfig config = channel.config();
    return new TcpKeepAliveTimes(
        config.getOption(EpollChannelOption.TCP_KEEPIDLE),
        config.getOption(EpollChannelOption.TCP_KEEPINTVL),
        config.getOption(EpollChannelOption.TCP_USER_TIMEOUT));
  }
}
