package io.phial.node.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.Channel;
import io.phial.node.auth.Authenticator;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.ingress.tcp.TcpIngressOptions;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ConnectionIngressTest {
  private final Vertx vertx = Vertx.vertx();
  private final BlockingQueue<Channel> connected = new LinkedBlockingQueue<>();
  private final RecordingSink sink = new RecordingSink();

  private final class Bare extends ConnectionIngress<TcpIngressOptions, ClientConnection> {
    Bare(int port) {
      super(
          vertx,
          "tcp",
          OpenIngress.tcpOptions(port),
          ServerSocketSetup.plain(),
          ClientProtocolSettings.OFF,
          Authenticator.OPEN,
          sink,
          sink.profiles,
          new SimpleMeterRegistry());
    }

    @Override
    protected void onConnection(Channel channel) {
      connected.add(channel);
    }

    <T> T ask(Supplier<T> question) throws Exception {
      Promise<T> answer = Promise.promise();
      onLoop(() -> answer.complete(question.get()));
      return Await.completed(answer.future());
    }
  }

  @AfterEach
  void stop() throws Exception {
    Await.completed(vertx.close());
  }

  @Test
  void shouldStayOnItsLoop() throws Exception {
    Bare ports = new Bare(0);
    Await.completed(ports.start());
    try (Socket client = new Socket(InetAddress.getLoopbackAddress(), ports.port())) {
      Channel channel = connected.poll(10, TimeUnit.SECONDS);
      assertThat(channel.remoteAddress()).isEqualTo(client.getLocalSocketAddress());
      assertThat(ports.ask(() -> channel.eventLoop().inEventLoop())).isTrue();
    }
  }

  @Test
  void shouldTellWhyAPortCannotBeOpened() throws Exception {
    Bare first = new Bare(0);
    Await.completed(first.start());
    Bare second = new Bare(first.port());
    assertThat(Await.failure(second.start())).hasMessageContaining("in use");
    Await.completed(second.stop(() -> {}, 0));
    assertThat(second.port()).isZero();
  }
}
