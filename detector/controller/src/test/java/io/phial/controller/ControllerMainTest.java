package io.phial.controller;

import static io.phial.controller.KubernetesWatchTest.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ControllerMainTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final String CLIENTS =
      """
      {"clients": [{"id": "a", "health": "WELL"}, {"id": "b", "health": "KEEPS_FAILING"},
                   {"id": "c", "health": "RESTARTING"}, {"id": "d", "health": "DEAD"}]}
      """;

  private final List<String> beats = new CopyOnWriteArrayList<>();
  private final AtomicLong seconds = new AtomicLong();
  private final FakeApiServer kubernetes = new FakeApiServer();
  private final HttpServer nodes = HttpServer.create(ANY_PORT, 0, "/", this::answer);
  private final KubernetesWatch watch =
      new KubernetesWatch(kubernetes.client(Duration.ofSeconds(10)), false);
  private final ControllerMain main =
      new ControllerMain(
          new HttpPhialApi(url(nodes), "", ""),
          watch,
          Map.of("PHIAL_MACHINE", "m1"),
          () -> TimeUnit.SECONDS.toNanos(seconds.get()));
  private final HttpServer health = main.endpoints().serve(ANY_PORT);
  private volatile boolean isCutOff;

  ControllerMainTest() throws IOException {
    nodes.start();
  }

  @AfterEach
  void stop() throws IOException {
    watch.close();
    kubernetes.close();
    nodes.stop(0);
    health.stop(0);
  }

  /** A pod that Kubernetes has deleted can run on for a while, beside its successor. */
  @ParameterizedTest
  @CsvSource({"401, 0", "403, 1"})
  void aControllerReportsNoFailureIfItsPodMayHaveBeenReplaced(int status, int failures)
      throws InterruptedException {
    refuse(status);
    turnAt(0);
    turnAt(60);
    assertThat(beats).hasSize(failures).allMatch(beat -> beat.startsWith("DELETE"));
  }

  @Test
  void aControllerThatWasCutOffReportsItsTroubleOnlyIfThatLasts() throws InterruptedException {
    refuse(403);
    isCutOff = true;
    turnAt(600);
    turnAt(640);
    isCutOff = false;
    turnAt(650);
    assertThat(beats).isEmpty();
    turnAt(686);
    assertThat(beats).singleElement().asString().contains("blind:", "403:", "forbidden");
  }

  @Test
  void shouldBeReadyOnceItHasLoadedAndLiveUntilItHangs() throws Exception {
    turnAt(2);
    assertThat(get("/readyz").statusCode()).isEqualTo(503);
    assertThat(get("/livez").statusCode()).isEqualTo(200);
    watch.start();
    await(() -> watch.gap().isEmpty());
    turnAt(4);
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
    assertThat(get("/metrics").body()).contains("\nphial_controller_blind 1.0\n");
    turnAt(100);
    assertThat(beats).hasSize(2).allMatch(beat -> beat.startsWith("PUT"));
    assertThat(get("/metrics").body())
        .contains(
            "\nphial_controller_blind 0.0\n",
            "\nphial_controller_blind_seconds_total 60.0\n",
            "\nphial_controller_lists_total{kind=\"Pod\"} 1\n");
    seconds.set(300);
    assertThat(get("/livez").statusCode()).isEqualTo(503);
  }

  @Test
  void shouldHaveEachMetricInTheReference() throws Exception {
    assertThat(
            Pattern.compile("# HELP (\\w+) (.*)\n# TYPE \\w+ (\\w+)\n\\w+(?:\\{(\\w+))?")
                .matcher(get("/metrics").body())
                .results()
                .map(it ->
                    "|`%s`|%s|%s|%s|"
                        .formatted(
                            it.group(1),
                            it.group(3),
                            it.group(4) == null ? "" : "`" + it.group(4) + "`",
                            it.group(2))))
        .isNotEmpty()
        .containsExactlyElementsOf(
            Files.readAllLines(Path.of("../../docs/reference/metrics.md")).stream()
                .filter(line -> line.startsWith("|`phial_controller_"))
                .toList());
  }

  @Test
  void shouldAskTheNodesForThePodsThatFailButCountAsLive() throws IOException {
    assertThat(new HttpPhialApi(url(nodes), "", "").unreliablePods("shop/web"))
        .containsOnly("b", "c");
  }

  private void refuse(int status) throws InterruptedException {
    kubernetes.answerToAll = FakeApiServer.answer(status, "", "{\"message\": \"forbidden\"}");
    watch.start();
    await(() -> watch.gap().filter(Blindness.Gap::isOutage).isPresent());
  }

  private void turnAt(long second) {
    seconds.set(second);
    main.beat(main.work());
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (!isCutOff) {
        if (exchange.getRequestURI().getPath().endsWith("/beat")) {
          beats.add(exchange.getRequestMethod() + " " + exchange.getRequestURI().getQuery());
        }
        String query = String.valueOf(exchange.getRequestURI().getQuery());
        byte[] body = (query.contains("prefix=shop/web/") ? CLIENTS : "{}").getBytes(UTF_8);
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
      }
    }
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(URI.create(url(health) + path)).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  private static String url(HttpServer server) {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }
}
