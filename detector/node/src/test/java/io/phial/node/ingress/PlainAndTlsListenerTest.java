package io.phial.node.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.Channel;
import io.phial.node.auth.Authenticator;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PlainAndTlsListenerTest {
  private final Vertx vertx = Vertx.vertx();
  private final Context loop = DedicatedEventLoop.of(vertx);
  private final IngressCounters counters = new IngressCounters(new SimpleMeterRegistry(), "tcp");
  private final BlockingQueue<Channel> connected = new LinkedBlockingQueue<>();
  private final PlainAndTlsListener ports = ports();

  private PlainAndTlsListener ports() {
    return new PlainAndTlsListener(
        vertx,
        ServerSocketSetup.plain(),
        "127.0.0.1",
        counters,
        new ConnectionGuard(vertx, Authenticator.OPEN, 1, 1, counters),
        connected::add);
  }

  @AfterEach
  void stop() throws Exception {
    Await.completed(vertx.close());
  }

  private <T> Future<T> onLoop(Supplier<Future<T>> task) {
    Promise<T> done = Promise.promise();
    loop.runOnContext(unused -> task.get().onComplete(done));
    return done.future();
  }

  @Test
  void shouldStayOnItsLoop() throws Exception {
    // The plain port's callback opens the TLS port, which must use the same event loop.
    Context after =
        Await.completed(
            onLoop(
                () ->
                    ports.open(0, ClientProtocolSettings.OFF).map(done -> Vertx.currentContext())));
    assertThat(after).isSameAs(loop);
    try (Socket client = new Socket(InetAddress.getLoopbackAddress(), ports.port())) {
      Channel channel = connected.poll(10, TimeUnit.SECONDS);
      assertThat(channel.remoteAddress()).isEqualTo(client.getLocalSocketAddress());
      boolean isHere =
          Await.completed(onLoop(() -> Future.succeededFuture(channel.eventLoop().inEventLoop())));
      assertThat(isHere).isTrue();
    }
  }

  @Test
  void shouldTellWhyAPortCannotBeOpened() throws Exception {
    Await.completed(onLoop(() -> ports.open(0, ClientProtocolSettings.OFF)));
    PlainAndTlsListener second = ports();
    assertThat(Await.failure(onLoop(() -> second.open(ports.port(), ClientProtocolSettings.OFF))))
        .hasMessageContaining("in use");
    Await.completed(onLoop(() -> second.close(List.of())));
    assertThat(second.port()).isZero();
  }
}
