package io.phial.node.access.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.registry.ClientSpec;
import io.phial.core.wire.Endpoint;
import io.phial.node.NodeFixture;
import io.phial.node.access.Await;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.access.BeatUrlParameters.Unreadable;
import io.phial.node.access.SessionlessBeatSink;
import io.phial.node.api.ApiFixture;
import io.phial.node.auth.Rights;
import io.phial.node.metrics.Metrics;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpVersion;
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
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two APIs: the first knows that the second is the owner. */
@Timeout(60)
class HttpIngressTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final Vertx vertx = Vertx.vertx();
  private final Recording first = new Recording();
  private final Recording second = new Recording();
  private final Metrics metrics = new Metrics("test", "n1");
  private int firstPort;
  private int secondPort;

  private static final class Recording implements SessionlessBeatSink {
    final List<String> calls = new CopyOnWriteArrayList<>();
    volatile Owner owner = new Owner.Here();
    volatile Registration answer = new Registration.Accepted(0);

    volatile String sender = "";

    @Override
    public void sentFrom(ClientSpec spec, String address) {
      sender = address;
    }

    @Override
    public Owner ownerOf(String id) {
      return owner;
    }

    @Override
    public Future<Registration> beat(ClientSpec spec, String protocol, byte[] payload) {
      String said = new String(payload, StandardCharsets.UTF_8);
      calls.add(spec.id() + " " + spec.intervalNanos() / 1_000_000 + " " + protocol + " " + said);
      return Future.succeededFuture(answer);
    }

    @Override
    public Future<Boolean> silent(String id, int millis) {
      calls.add("silent " + id + " " + millis);
      return Future.succeededFuture(true);
    }

    @Override
    public Future<Boolean> goodbye(String id) {
      calls.add("bye " + id);
      return Future.succeededFuture(!id.equals("nobody"));
    }
  }

  @BeforeEach
  void start() throws Exception {
    firstPort = serve(first);
    secondPort = serve(second);
  }

  private int serve(SessionlessBeatSink sink) {
    return ApiFixture.serve(vertx, ingress(sink), metrics);
  }

  private HttpIngress ingress(SessionlessBeatSink sink) {
    return new HttpIngress(
        vertx, sink, 16, 8, HttpIngress.seal("test", null, true), new SimpleMeterRegistry());
  }

  @AfterEach
  void stop() throws Exception {
    Await.completed(vertx.close());
    metrics.close();
  }

  @Test
  void shouldNotWaitForABodyForEver() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), firstPort)) {
      socket.setSoTimeout(40_000);
      OutputStream out = socket.getOutputStream();
      String head =
          "PUT /v1/clients/slow/beat HTTP/1.1\r\nhost: localhost\r\ncontent-length: 9\r\n\r\n";
      out.write(head.getBytes(StandardCharsets.US_ASCII));
      CompletableFuture<String> answer =
          CompletableFuture.supplyAsync(
              () -> {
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
    assertThat(first.calls).isEmpty();
  }

  @Test
  void shouldTakeBeatsAndGoodbyes() throws Exception {
    assertThat(send("PUT", "/v1/clients/a%2Fb/beat?interval=5s", "hot").statusCode())
        .isEqualTo(200);
    assertThat(send("POST", "/v1/clients/c/beat", "").body())
        .isEqualTo("{\"id\":\"c\",\"intervalMs\":null}");
    assertThat(send("DELETE", "/v1/clients/c/beat", "").statusCode()).isEqualTo(200);
    assertThat(send("DELETE", "/v1/clients/nobody/beat", "").statusCode()).isEqualTo(404);
    assertThat(first.calls)
        .containsExactly("a/b 5000 http hot", "c 0 http ", "bye c", "bye nobody");
  }

  @ParameterizedTest
  @CsvSource({"2h30m, 9000000", "1.5s, 1500", "1d1h1m1.001s, 90061001", "2678400000ms, 2678400000"})
  void shouldAcceptDurationsAsPhialPrintsThem(String text, long millis) throws Exception {
    send("PUT", "/v1/clients/a/beat?nat=1m30s&interval=" + text + "&grace=" + text, "");

    assertThat(first.calls).containsExactly("a " + millis + " http ");
  }

  @ParameterizedTest
  @CsvSource({"interval, 40d", "grace, 31d1s", "quiet, 25h", "nat, 1.5s"})
  void shouldNameTheDurationThatItRefuses(String name, String value) throws Exception {
    assertThat(send("PUT", "/v1/clients/a/beat?" + name + "=" + value, "").body())
        .contains(name + " must be ", ", was " + value);
  }

  @ParameterizedTest
  @CsvSource({"16, HTTP/1.1 100", "17, HTTP/1.1 413"})
  void shouldAnswerAClientThatWaitsBeforeSendingItsBody(int length, String status)
      throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), firstPort)) {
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

  @Test
  void shouldPassBeatsToTheOwnerOnce() throws Exception {
    first.owner = new SessionlessBeatSink.Owner.There("n2", new Endpoint("127.0.0.1", secondPort));
    assertThat(send("PUT", "/v1/clients/a/beat?interval=5s", "hot").statusCode()).isEqualTo(200);
    assertThat(second.calls).containsExactly("a 5000 http hot");
    second.owner = new SessionlessBeatSink.Owner.There("n1", new Endpoint("127.0.0.1", firstPort));
    HttpResponse<String> circle = send("PUT", "/v1/clients/a/beat", "");
    assertThat(circle.statusCode()).isEqualTo(503);
    assertThat(circle.body()).contains("owner changing");
    assertThat(first.calls).isEmpty();
  }

  @Test
  void shouldPassOnWhenTheOwnerWantsABeatAgain() throws Exception {
    first.owner = new SessionlessBeatSink.Owner.There("n2", new Endpoint("127.0.0.1", secondPort));
    second.answer = new Registration.Refused("busy", 7_200);
    HttpResponse<String> refused = send("PUT", "/v1/clients/a/beat", "");
    assertThat(refused.statusCode()).isEqualTo(503);
    assertThat(refused.headers().firstValue("retry-after")).contains("8");
  }

  @Test
  void shouldTellWhenTheOwnerIsAway() throws Exception {
    first.owner = new SessionlessBeatSink.Owner.There("n2", new Endpoint("127.0.0.1", 1));
    HttpResponse<String> answer = send("PUT", "/v1/clients/a/beat", "");
    assertThat(answer.statusCode()).isEqualTo(503);
    assertThat(answer.headers().firstValue("retry-after")).contains("1");
    first.owner = new SessionlessBeatSink.Owner.Nobody();
    assertThat(send("PUT", "/v1/clients/a/beat", "").body()).contains("starting");
  }

  @Test
  void shouldTakeAnIdWhoseSlashesAProxyDecoded() throws Exception {
    send("PUT", "/v1/clients/a/b/beat/beat", "");
    send("DELETE", "/v1/clients/a/b/beat", "");

    assertThat(first.calls).containsExactly("a/b/beat 0 http ", "bye a/b");
  }

  @Test
  void shouldForwardIdsThatLookLikePathsUnchanged() throws Exception {
    first.owner = new SessionlessBeatSink.Owner.There("n2", new Endpoint("127.0.0.1", secondPort));
    for (String id : List.of("a/../b", "a//b", "..", "/", "100%", "a%2Fb", "a+b;c")) {
      send("PUT", "/v1/clients/" + id.replace("%", "%25") + "/beat", "");
      assertThat(second.calls).endsWith(id + " 0 http ");
    }
  }

  @Test
  void shouldTakeABeatWhoseSenderLeftWhileItsTokenWasChecked() throws Exception {
    var beats =
        new HttpIngress(
            vertx, second, 16, 8, HttpIngress.seal("test", null, false), metrics.registry());
    int port =
        ApiFixture.serve(
            vertx, beats, (token, tls, host) -> vertx.timer(200).map(Rights.ALL), metrics);

    for (String payload : List.of("", "ok")) {
      String head = "PUT /v1/clients/job/beat HTTP/1.1\r\ncontent-length: " + payload.length();
      try (Socket job = new Socket(InetAddress.getLoopbackAddress(), port)) {
        job.getOutputStream()
            .write((head + "\r\n\r\n" + payload).getBytes(StandardCharsets.US_ASCII));
      }
      NodeFixture.until(
          "the beat " + payload, () -> second.calls.contains("job 0 http " + payload));
    }
  }

  @Test
  void shouldHideAForwardedBeatAndRefuseItsReplayOrForgery() throws Exception {
    List<Buffer> wire = new CopyOnWriteArrayList<>();
    HttpServer tap =
        vertx
            .createHttpServer()
            .requestHandler(
                request ->
                    request
                        .body()
                        .onSuccess(wire::add)
                        .compose(
                            body ->
                                vertx.executeBlocking(
                                    () -> Buffer.buffer(forward(secondPort, body).body())))
                        .onSuccess(wire::add)
                        .onSuccess(request.response()::end));
    int tapPort = Await.completed(tap.listen(0, "127.0.0.1")).actualPort();
    first.owner = new SessionlessBeatSink.Owner.There("n2", new Endpoint("127.0.0.1", tapPort));
    NodeFixture.until(
        "forwarded", () -> send("PUT", "/v1/clients/secret/beat", "secret").statusCode() == 200);
    assertThat(second.sender).startsWith("127.0.0.1:");
    assertThat(wire).noneMatch(bytes -> bytes.toString().contains("secret"));
    second.calls.clear();

    Buffer recorded = wire.get(wire.size() - 2);
    assertThat(forward(secondPort, recorded).statusCode()).isEqualTo(403);
    int restarted = serve(second);
    Buffer changed = recorded.copy().setByte(30, (byte) ~recorded.getByte(30));
    assertThat(forward(restarted, changed).statusCode()).isEqualTo(403);
    forward(restarted, recorded);
    var closed =
        new HttpIngress(
            vertx, second, 16, 8, HttpIngress.seal("test", null, false), metrics.registry());
    assertThat(forward(ApiFixture.serve(vertx, closed, metrics), recorded).statusCode())
        .isEqualTo(403);
    assertThat(second.calls).isEmpty();
  }

  private static HttpResponse<byte[]> forward(int port, Buffer body) throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + HttpBeatForwarder.PATH))
            .POST(HttpRequest.BodyPublishers.ofByteArray(body.getBytes()))
            .build(),
        HttpResponse.BodyHandlers.ofByteArray());
  }

  @Test
  void shouldRefuseWhatItCannotTake() throws Exception {
    assertThat(send("PUT", "/v1/clients/a/beat", "x".repeat(17)).statusCode()).isEqualTo(413);
    assertThat(send("PUT", "/v1/clients/a%0Ab/beat", "").statusCode()).isEqualTo(400);
    assertThat(send("PUT", "/v1/clients/tcp:a/beat", "").statusCode()).isEqualTo(400);
    assertThat(send("PUT", "/v1/clients/a/beat?interval=1", "").statusCode()).isEqualTo(400);
    assertThat(send("PUT", "/v1/clients/a/beat?intervall=1s", "").statusCode()).isEqualTo(400);
    assertThat(send("GET", "/v1/clients/a/beat", "").statusCode()).isEqualTo(405);
    assertThat(send("PUT", "/v1/clients/a/b", "").statusCode()).isEqualTo(405);
    first.answer = new Registration.Refused("node full", 5000);
    HttpResponse<String> full = send("PUT", "/v1/clients/a/beat", "");
    assertThat(full.statusCode()).isEqualTo(503);
    assertThat(full.headers().firstValue("retry-after")).contains("5");
  }

  @ParameterizedTest
  @CsvSource({"HTTP_1_1, close", "HTTP_2,"})
  void shouldCloseTheConnectionAfterARefusalOnlyInHttp1(HttpVersion version, String expected)
      throws Exception {
    // The API's plain port has no HTTP/2.
    HttpServer server =
        vertx
            .createHttpServer()
            .requestHandler(
                beat -> {
                  try {
                    ingress(first).take(beat, Map.of("id", "a"), Rights.ALL);
                  } catch (Unreadable e) {
                    throw new AssertionError(e);
                  }
                });
    int port = Await.completed(server.listen(0, "127.0.0.1")).actualPort();
    HttpClientOptions options = new HttpClientOptions().setProtocolVersion(version);
    HttpClientRequest request =
        Await.completed(
            vertx
                .createHttpClient(options)
                .request(HttpMethod.PUT, port, "127.0.0.1", "/v1/clients/a/beat"));
    HttpClientResponse refused = Await.completed(request.send("x".repeat(17)));
    assertThat(refused.version()).isEqualTo(version);
    assertThat(refused.statusCode()).isEqualTo(413);
    assertThat(refused.getHeader("connection")).isEqualTo(expected);
  }

  private HttpResponse<String> send(String method, String path, String body) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + firstPort + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .timeout(Duration.ofSeconds(20))
            .build();
    return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
  }
}
