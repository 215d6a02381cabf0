package io.phial.node.api;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Gauge;
import io.phial.node.auth.Rights;
import io.phial.node.sockets.BudgetedTransport;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Floods without a token. The bounds on time are lower bounds, which a slow machine also meets. */
@Timeout(60)
class HttpFloodTest {
  private static final Rights READER =
      new Rights("reader", List.of(), List.of("*"), false, Long.MAX_VALUE);

  private final List<Socket> sockets = new ArrayList<>();
  private final ApiFixture api =
      new ApiFixture(ApiFixture.SETTINGS, true, (token, tls, host) -> check(token));

  /** A wrong token takes 20 ms on the event loop. It stands for a TLS handshake. */
  private static Future<Rights> check(String token) {
    long beganNanos = System.nanoTime();
    while ("wrong".equals(token) && System.nanoTime() - beganNanos < 20_000_000) {
      Thread.onSpinWait();
    }
    return Future.succeededFuture("good".equals(token) ? READER : Rights.NONE);
  }

  @AfterEach
  void stop() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    api.close();
  }

  private Socket open(int port) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    sockets.add(socket);
    socket.setSoTimeout(30_000);
    return socket;
  }

  private static Socket ask(Socket socket, String path, String token) throws IOException {
    String request =
        "HEAD "
            + path
            + " HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer "
            + token
            + "\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  private static int status(Socket socket) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = socket.getInputStream().read();
      assertThat(next).isNotNegative();
      head.append((char) next);
    }
    return Integer.parseInt(head.substring(9, 12));
  }

  private long floodMillis(int port, String path, int expectedStatus) throws IOException {
    long beganNanos = System.nanoTime();
    List<Socket> flood = new ArrayList<>();
    for (int i = 0; i < 24; i++) {
      flood.add(ask(open(port), path, "wrong"));
    }
    for (Socket socket : flood) {
      assertThat(status(socket)).isEqualTo(expectedStatus);
    }
    return (System.nanoTime() - beganNanos) / 1_000_000;
  }

  @Test
  void shouldGiveCallersWithoutRightsAQuarterOfTheEventLoop() throws Exception {
    // This is 480 ms of work, of which at most 200 ms go on credit.
    assertThat(floodMillis(api.port, "/v1/nodes", 401)).isGreaterThan(4L * 280);
  }

  @Test
  void shouldKeepAGoodConnectionFromTheAddressOfAFlood() throws Exception {
    Socket good = open(api.port);
    assertThat(status(ask(good, "/v1/whoami", "good"))).isEqualTo(200);
    for (int i = 0; i < 2 * ApiFixture.SETTINGS.connectionsMax(); i++) {
      open(api.port);
    }
    while (api.counter("phial.http.connections.refused") < 64) {
      Thread.sleep(5);
    }
    assertThat(status(ask(good, "/v1/whoami", "good"))).isEqualTo(200);
  }

  @Test
  void shouldServeManyPublicRequestsOnOneConnection() throws Exception {
    Socket browser = open(api.port);
    for (int i = 0; i < 20; i++) {
      assertThat(status(ask(browser, "/", "x".repeat(5_000)))).isEqualTo(200);
    }
  }

  @Test
  void shouldShareScrapesOnTheHealthPort() throws Exception {
    AtomicLong scrapes = new AtomicLong();
    Gauge.builder("scrapes", scrapes::incrementAndGet).register(api.metrics.registry());
    assertThat(api.metrics.scrape()).contains("scrapes");
    int port = freePort();
    Vertx vertx = BudgetedTransport.open(new VertxOptions());
    try {
      var health =
          new HealthApi(
              vertx,
              "127.0.0.1",
              port,
              api.queries,
              (token, tls, host) -> check(token),
              api.metrics);
      ApiFixture.await(health.start());
      scrapes.set(0);
      long millis = floodMillis(port, "/metrics", 200);
      assertThat(scrapes.get()).isBetween(1L, millis / 100);
    } finally {
      ApiFixture.await(vertx.close());
    }
  }
}
