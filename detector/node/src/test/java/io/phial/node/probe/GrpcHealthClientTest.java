package io.phial.node.probe;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.phial.node.config.Expectation;
import io.phial.node.ingress.Await;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.protocol.ProbeResult;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class GrpcHealthClientTest {
  private static final HealthCheckResponse SERVING =
      HealthCheckResponse.newBuilder().setStatus(ServingStatus.SERVING).build();

  private final Vertx vertx = Vertx.vertx();
  private final ProbeExecutor calls = new ProbeExecutor(vertx, new ProbeAllowList(true, List.of()));
  private final Set<HttpConnection> gone = ConcurrentHashMap.newKeySet();

  @AfterEach
  void stop() throws Exception {
    Await.completed(vertx.close());
  }

  private ProbeResult check(int port, String timeout) throws Exception {
    var options = Map.of("url", "grpc://127.0.0.1:" + port, "interval", "1m", "timeout", timeout);
    return Await.completed(
        calls.call("", Expectation.of("app", options).probe(), first -> first, end -> {}));
  }

  // Simulates power loss after one response: the connection stays open but silent.
  private void answerOnce(HttpServerRequest request) {
    if (gone.add(request.connection())) {
      request
          .response()
          .setChunked(true)
          .putHeader("content-type", "application/grpc+proto")
          .putTrailer("grpc-status", "0")
          .end(GrpcHealthMessages.framed(Buffer.buffer(SERVING.toByteArray())));
    }
  }

  @Test
  void shouldReachWhoTookTheAddressOfADeadHost() throws Exception {
    HttpServer server = vertx.createHttpServer().requestHandler(this::answerOnce);
    int port = Await.completed(server.listen(0, "127.0.0.1")).actualPort();
    for (int i = 0; i < 3; i++) {
      assertThat(check(port, "15s")).isEqualTo(ProbeResult.PASSED);
    }
  }

  @Test
  void shouldQuoteNothingOfAnotherProtocol() throws Exception {
    var server =
        vertx.createNetServer().connectHandler(socket -> socket.write("SECRET-0123456789"));
    int port = Await.completed(server.listen(0, "127.0.0.1")).actualPort();

    assertThat(check(port, "15s").cause()).isNotEmpty().doesNotContain("SECRE", "5345");
  }

  @Test
  void shouldLeaveNoConnectionBehind() throws Exception {
    Set<HttpConnection> open = ConcurrentHashMap.newKeySet();
    HttpServer server =
        vertx
            .createHttpServer()
            .connectionHandler(connection -> {
              open.add(connection);
              connection.closeHandler(closed -> open.remove(connection));
            })
            .requestHandler(request -> gone.add(request.connection()));
    int port = Await.completed(server.listen(0, "127.0.0.1")).actualPort();
    // On a slow machine, a call can time out before it has reached the server.
    for (int tries = 0; gone.isEmpty(); tries++) {
      assertThat(tries).isLessThan(100);
      assertThat(check(port, "200ms").cause()).isEqualTo("timed out after 200ms");
    }
    Await.until(open::size, 0);
  }
}
