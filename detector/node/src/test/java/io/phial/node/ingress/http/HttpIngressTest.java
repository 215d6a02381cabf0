package io.phial.node.ingress.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.node.NodeFixture;
import io.phial.node.api.ApiFixture;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.Rights;
import io.phial.node.ingress.Await;
import io.phial.node.ingress.RecordingSink;
import io.phial.node.metrics.Metrics;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class HttpIngressTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final Vertx vertx = Vertx.vertx();
  private final RecordingSink sink = new RecordingSink();
  private final Metrics metrics = new Metrics("test", "n1");
  private int port;

  @BeforeEach
  void start() throws Exception {
    port = ApiFixture.serve(vertx, ingress(), metrics);
  }

  private HttpIngress ingress() {
    return new HttpIngress(vertx, sink, sink.profiles, 16, metrics.registry());
  }

  @AfterEach
  void stop() throws Exception {
    Await.completed(vertx.close());
    metrics.close();
  }

  @Test
  void shouldNotWaitForABodyForEver() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(40_000);
      OutputStream out = socket.getOutputStream();
      String head =
          "PUT /v1/clients/slow/beat HTTP/1.1\r\nhost: localhost\r\ncontent-length: 9\r\n\r\n";
      out.write(head.getBytes(StandardCharsets.US_ASCII));
      CompletableFuture<String> answer =
          CompletableFuture.supplyAsync(() -> {
            try {
              return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
      // Stop sending well before the timeout. A late byte would cause a reset and lose the
      // response.
      for (int i = 0; i < 4 && !answer.isDone(); i++) {
        out.write('x');
        answer.copy().completeOnTimeout("", 1, TimeUnit.SECONDS).join();
      }
      assertThat(answer.get(40, TimeUnit.SECONDS)).startsWith("HTTP/1.1 408 ");
    }
    assertThat(sink.calls).isEmpty();
  }

  @Test
  void shouldTakeBeatsAndGoodbyes() throws Exception {
    assertThat(send("PUT", "/v1/clients/a%2Fb/beat?interval=5s", "hot").statusCode())
        .isEqualTo(200);
    assertThat(send("POST", "/v1/clients/c/beat", "").body())
        .isEqualTo("{\"id\":\"c\",\"intervalMs\":null}");
    assertThat(send("DELETE", "/v1/clients/c/beat", "").statusCode()).isEqualTo(200);
    sink.forgetful = true;
    assertThat(send("DELETE", "/v1/clients/nobody/beat", "").statusCode()).isEqualTo(404);
    assertThat(sink.calls)
        .containsExactly("a/b 5000 http hot", "c 0 http ", "goodbye c", "goodbye nobody");
  }

  @ParameterizedTest
  @CsvSource({"2h30m, 9000000", "1.5s, 1500", "1d1h1m1.001s, 90061001", "604800000ms, 604800000"})
  void shouldAcceptDurationsAsPhialPrintsThem(String text, long millis) throws Exception {
    send("PUT", "/v1/clients/a/beat?nat=1m30s&interval=" + text + "&grace=" + text, "");

    assertThat(sink.calls).containsExactly("a " + millis + " http ");
  }

  @ParameterizedTest
  @CsvSource({"interval, 40d", "grace, 31d1s", "quiet, 25h", "nat, 1.5s"})
  void shouldNameTheDurationThatItRefuses(String name, String value) throws Exception {
    assertThat(send("PUT", "/v1/clients/a/beat?" + name + "=" + value, "").body())
        .contains(name + " must be ", ", was " + value);
  }

  @ParameterizedTest
  @CsvSource({"16, HTTP/1.1 100", "100000, HTTP/1.1 100"})
  void shouldAnswerAClientThatWaitsBeforeSendingItsBody(int length, String status)
      throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(40_000);
      String head = "PUT /v1/clients/a/beat HTTP/1.1\r\nexpect: 100-Continue\r\ncontent-length: ";
      socket
          .getOutputStream()
          .write((head + length + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));

      assertThat(socket.getInputStream().readNBytes(status.length()))
          .asString(StandardCharsets.US_ASCII)
          .isEqualTo(status);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"PUT", "DELETE"})
  void shouldRespondWithTheReplyOfTheOwner(String method) throws Exception {
    sink.withholding = true;
    var refused = start(method, "/v1/clients/a/beat?quiet=1m", "");
    sink.reply(new Reply.Refused("busy", 7_200));
    assertThat(refused.get().statusCode()).isEqualTo(503);
    assertThat(refused.get().headers().firstValue("retry-after")).contains("8");
    var confirmed = start(method, "/v1/clients/a/beat?quiet=1m", "");
    sink.reply(Reply.APPLIED);
    assertThat(confirmed.get().statusCode()).isEqualTo(200);
  }

  @Test
  void shouldNotRepeatAnOutdatedPlainBeat() throws Exception {
    sink.withholding = true;
    var waiting = start("PUT", "/v1/clients/a/beat", "");
    sink.reply(Reply.Status.OUTDATED);
    assertThat(waiting.get().statusCode()).isEqualTo(503);
  }

  @Test
  void shouldRepeatAnOutdatedDurableReportOnlyWhileItsClientWaits() throws Exception {
    sink.withholding = true;
    var waiting = start("DELETE", "/v1/clients/a/beat", "");
    sink.awaitWithheld(1);
    sink.sinceNanos = 7;
    sink.reply(Reply.Status.OUTDATED);
    sink.reply(Reply.APPLIED);
    assertThat(waiting.get().statusCode()).isEqualTo(200);

    try (Socket left = new Socket(InetAddress.getLoopbackAddress(), port)) {
      left.getOutputStream()
          .write("DELETE /v1/clients/b/beat HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    }
    sink.reply(Reply.Status.OUTDATED);
    var dropped = metrics.registry().counter("phial_ingress_dropped", "transport", "http");
    Await.until(dropped::count, 1.0);
    assertThat(sink.ages).containsExactly(0L, 7L, 7L);
  }

  @Test
  void shouldCountTheTokenCheckTowardsTheAgeOfARequest() throws Exception {
    long before = sink.sinceNanos;
    Authenticator slow =
        (token, tls, host) -> {
          sink.sinceNanos = before + 1;
          return vertx.timer(1).map(Rights.ALL);
        };
    port = ApiFixture.serve(vertx, ingress(), slow, metrics);
    send("PUT", "/v1/clients/a/beat", "hot");
    assertThat(sink.ages).containsExactly(0L);
  }

  @Test
  void shouldTakeAnIdWhoseSlashesAProxyDecoded() throws Exception {
    send("PUT", "/v1/clients/a/b/beat/beat", "");
    send("DELETE", "/v1/clients/a/b/beat", "");

    assertThat(sink.calls).containsExactly("a/b/beat 0 http ", "goodbye a/b");
  }

  @Test
  void shouldReportIdsThatLookLikePathsUnchanged() throws Exception {
    for (String id : List.of("a/../b", "a//b", "..", "/", "100%", "a%2Fb", "a+b;c")) {
      send("PUT", "/v1/clients/" + id.replace("%", "%25") + "/beat", "");
      assertThat(sink.calls).endsWith(id + " 0 http ");
    }
  }

  @Test
  void shouldTakeABeatWhoseSenderLeftWhileItsTokenWasChecked() throws Exception {
    int otherPort =
        ApiFixture.serve(
            vertx, ingress(), (token, tls, host) -> vertx.timer(200).map(Rights.ALL), metrics);

    for (String payload : List.of("", "ok")) {
      String head = "PUT /v1/clients/job/beat HTTP/1.1\r\ncontent-length: " + payload.length();
      try (Socket job = new Socket(InetAddress.getLoopbackAddress(), otherPort)) {
        job.getOutputStream()
            .write((head + "\r\n\r\n" + payload).getBytes(StandardCharsets.US_ASCII));
      }
      NodeFixture.until("the beat " + payload, () -> sink.calls.contains("job 0 http " + payload));
    }
  }

  @Test
  void shouldRefuseWhatItCannotTake() throws Exception {
    assertThat(send("PUT", "/v1/clients/a%0Ab/beat", "").statusCode()).isEqualTo(400);
    assertThat(send("PUT", "/v1/clients/tcp:a/beat", "").statusCode()).isEqualTo(400);
    assertThat(send("PUT", "/v1/clients/a/beat?interval=1", "").statusCode()).isEqualTo(400);
    assertThat(send("PUT", "/v1/clients/a/beat?intervall=1s", "").statusCode()).isEqualTo(400);
    assertThat(send("GET", "/v1/clients/a/beat", "").statusCode()).isEqualTo(405);
    assertThat(send("PUT", "/v1/clients/a/b", "").statusCode()).isEqualTo(405);
    assertThat(send("PUT", "/v1/clients/strict/a/beat?quiet=11m", "").statusCode()).isEqualTo(400);
    assertThat(sink.calls).isEmpty();
    sink.full = true;
    HttpResponse<String> full = send("PUT", "/v1/clients/a/beat", "");
    assertThat(full.statusCode()).isEqualTo(503);
    assertThat(full.headers().firstValue("retry-after")).contains("2");
  }

  @Test
  void shouldKeepTheEndOfALongBodyInWholeCharacters() throws Exception {
    send("PUT", "/v1/clients/a/beat", "€".repeat(1_000_000) + "ok");
    send("PUT", "/v1/clients/b/beat", "x".repeat(16));

    assertThat(sink.calls).containsExactly("a 0 http €€€€ok", "b 0 http " + "x".repeat(16));
    var oversized = metrics.registry().counter("phial_ingress_oversized", "transport", "http");
    assertThat(oversized.count()).isEqualTo(1);
  }

  @Test
  void shouldKeepMoreOfTheLogOfAJob() throws Exception {
    send("PUT", "/v1/clients/a/beat?exit=0", "a".repeat(100_000) + "x".repeat(1024));

    assertThat(((Report.Run) sink.reports.get(0)).payload()).asString().isEqualTo("x".repeat(1024));
  }

  @Test
  void shouldCountABeatWhoseLongBodyDoesNotEndInTime() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(40_000);
      String head = "PUT /v1/clients/a/beat HTTP/1.1\r\ncontent-length: 100000\r\n\r\n";
      socket.getOutputStream().write((head + "x".repeat(99)).getBytes(StandardCharsets.US_ASCII));

      assertThat(socket.getInputStream().readAllBytes()).asString().startsWith("HTTP/1.1 200 ");
    }
    assertThat(sink.calls).containsExactly("a 0 http " + "x".repeat(16));
  }

  private HttpResponse<String> send(String method, String path, String body) throws Exception {
    return start(method, path, body).get();
  }

  private CompletableFuture<HttpResponse<String>> start(String method, String path, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .timeout(Duration.ofSeconds(20))
            .build();
    return HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString());
  }
}
