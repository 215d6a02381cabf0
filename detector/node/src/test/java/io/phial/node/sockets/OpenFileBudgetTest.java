package io.phial.node.sockets;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.epoll.Epoll;
import io.phial.node.NodeFixture;
import io.phial.node.ingress.Await;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServerOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class OpenFileBudgetTest {
  private final List<Socket> sockets = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldRefuseClientsButServeHttpWhenFilesAreShort(boolean isNative) throws Exception {
    Vertx vertx = BudgetedTransport.open(new VertxOptions().setPreferNativeTransport(isNative));
    try {
      assertThat(vertx.isNativeTransportEnabled()).isEqualTo(isNative && Epoll.isAvailable());
      OpenFileBudget budget = OpenFileBudget.of(vertx);
      budget.fit(40, 0);
      Counter refused = new SimpleMeterRegistry().counter("refused");
      ConnectionLimit limit = new ConnectionLimit(1000, budget);
      var tcp = vertx.createNetServer().connectHandler(socket -> socket.write("+"));
      var http =
          vertx
              .createHttpServer(new HttpServerOptions().setHttp2ClearTextEnabled(false))
              .connectionHandler(limit::opened)
              .requestHandler(request -> request.response().end());
      Await.completed(Future.all(tcp.listen(0, "127.0.0.1"), http.listen(0, "127.0.0.1")));
      budget.addClientPort(tcp.actualPort(), refused);

      connect(tcp.actualPort(), 30);
      Await.until(refused::count, 10.0);
      Socket idlest = connect(http.actualPort(), 1);
      Socket check = connect(http.actualPort(), 30);
      check.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      assertThat(check.getInputStream().read()).isEqualTo('H');
      assertThat(idlest.getInputStream().read()).isEqualTo(-1);

      closeAll();
      NodeFixture.until(
          "room for a client", () -> connect(tcp.actualPort(), 1).getInputStream().read() == '+');
      Await.completed(http.close());
    } finally {
      closeAll();
      Await.completed(vertx.close());
    }
  }

  /** Opens connections and returns the last one. */
  private Socket connect(int port, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
    }
    Socket last = sockets.get(sockets.size() - 1);
    last.setSoTimeout(30_000);
    return last;
  }

  private void closeAll() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
