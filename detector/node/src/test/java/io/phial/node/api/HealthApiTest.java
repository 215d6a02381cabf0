package io.phial.node.api;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.auth.Authenticator;
import io.phial.node.metrics.Metrics;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HealthApiTest {
  private final Vertx vertx = Vertx.vertx();
  private final Metrics metrics = new Metrics("test", "n1");
  private final FakeQueries queries = new FakeQueries();
  private final HttpClient client = HttpClient.newHttpClient();
  private int port;
  private HealthApi health;

  @BeforeEach
  void start() throws Exception {
    port = freePort();
    health = new HealthApi(vertx, "127.0.0.1", port, queries, Authenticator.OPEN, metrics);
    ApiFixture.await(health.start());
  }

  @AfterEach
  void stop() {
    ApiFixture.await(health.stop());
    ApiFixture.await(vertx.close());
    metrics.close();
  }

  private HttpResponse<String> get(String path) throws Exception {
    return client.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .timeout(Duration.ofSeconds(30))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void shouldTellHealthAndMetrics() throws Exception {
    assertThat(get("/livez").statusCode()).isEqualTo(200);
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
    HttpResponse<String> scrape = get("/metrics");
    assertThat(scrape.body()).contains("phial_build_info").contains("phial_health_requests_total");
    assertThat(scrape.headers().firstValue("content-type")).contains(Metrics.CONTENT_TYPE);
  }

  @Test
  void shouldAnswerProbesWhileIdleConnectionsStand() throws Exception {
    List<Socket> idle = new ArrayList<>();
    try {
      for (int i = 0; i < 200; i++) {
        idle.add(new Socket(InetAddress.getLoopbackAddress(), port));
      }
      assertThat(get("/livez").statusCode()).isEqualTo(200);
      assertThat(get("/readyz").statusCode()).isEqualTo(200);
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }

  @Test
  void shouldTellNothingElse() throws Exception {
    assertThat(get("/v1/nodes").statusCode()).isEqualTo(404);
    assertThat(get("/v1/clients").statusCode()).isEqualTo(404);
    assertThat(get("/").statusCode()).isEqualTo(404);
  }

  @Test
  void shouldNotOpenAPortWhenNoneIsGiven() {
    try (Metrics own = new Metrics("test", "n2")) {
      HealthApi none = new HealthApi(vertx, "127.0.0.1", 0, queries, Authenticator.OPEN, own);
      ApiFixture.await(none.start());
      ApiFixture.await(none.stop());
      assertThat(own.registry().get("phial.health.connections").gauge().value()).isZero();
    }
  }

  @Test
  void shouldAnswerWhileTheLoopOfTheApiIsBusy() throws Exception {
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    vertx.runOnContext(nothing -> released.join());
    try {
      assertThat(get("/readyz").statusCode()).isEqualTo(200);
    } finally {
      released.complete(true);
    }
  }
}
