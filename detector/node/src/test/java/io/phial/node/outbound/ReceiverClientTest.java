package io.phial.node.outbound;

import static io.phial.node.api.ApiFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.common.Secret;
import io.phial.node.config.Url;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReceiverClientTest {
  private final Vertx vertx = Vertx.vertx();

  @AfterEach
  void stop() {
    await(vertx.close());
  }

  private ReceiverClient.Answer post(String url) {
    var receiver =
        new ReceiverClient(
            vertx,
            Url.parseWithUser(url),
            Duration.ofSeconds(5),
            List.of(Secret.of("Bearer hush-key")));
    return await(receiver.post(Map.of(), Buffer.buffer("hello")));
  }

  @Test
  void shouldSendTheUserAndPasswordAsAHeaderAndFollowNoRedirect() {
    List<String> seen = new CopyOnWriteArrayList<>();
    HttpServer server =
        vertx
            .createHttpServer()
            .requestHandler(request -> {
              seen.add(request.uri() + " " + request.getHeader("authorization"));
              request.response().setStatusCode(303).putHeader("location", "/other").end();
            });
    int port = await(server.listen(0, "127.0.0.1")).actualPort();
    ReceiverClient.Answer answer =
        post("http://ann:a+b%2F:c@d@127.0.0.1:" + port + "/x%20y?to=e@f");
    byte[] pair = "ann:a+b/:c@d".getBytes(StandardCharsets.UTF_8);
    assertThat(seen)
        .containsExactly("/x%20y?to=e@f Basic " + Base64.getEncoder().encodeToString(pair));
    assertThat(answer).isEqualTo(new ReceiverClient.Answer(303, "HTTP status 303", 0));
  }

  @Test
  void shouldNameNoSecretInAFailure() {
    ReceiverClient.Answer answer = post("http://hush:hush@hush.example.invalid/hush");
    assertThat(answer.isOk()).isFalse();
    assertThat(answer.text()).isNotEmpty().doesNotContain("hush");
  }

  @Test
  void shouldNotQuoteAnAnswerThatEchoesTheRequest() {
    var server =
        vertx
            .createNetServer()
            .connectHandler(socket -> socket.handler(request -> socket.write("/hush a b\r\n\r\n")));
    int port = await(server.listen(0, "127.0.0.1")).actualPort();
    assertThat(post("http://127.0.0.1:" + port + "/hush").text())
        .isEqualTo("the answer is not HTTP");
  }

  private String answering(int status, String body) {
    HttpServer server =
        vertx
            .createHttpServer()
            .requestHandler(it -> it.response().setStatusCode(status).end(body));
    return "127.0.0.1:" + await(server.listen(0, "127.0.0.1")).actualPort();
  }

  @Test
  void shouldShowTheStartOfARefusalInOneLineWithoutSecrets() {
    String body =
        "too long\r\n\u001b[2J \\/bot12345%3AhushA?sig=hushB hushC hush-key " + "x ".repeat(9_000);
    ReceiverClient.Answer answer =
        post("http://ann:hushC@" + answering(400, body) + "/bot12345:hushA?sig=hushB");
    assertThat(answer.isRefusal()).isTrue();
    assertThat(answer.text())
        .startsWith("HTTP status 400: too long ?[2J")
        .doesNotContain("hush", "12345")
        .hasSizeLessThan(250);
  }

  @Test
  void shouldShowNoHalfOfASecretAtTheEndOfWhatItReads() {
    String server = answering(400, " ".repeat(4_090) + "hushhushhush");
    assertThat(post("http://" + server + "/hushhushhush").text()).isEqualTo("HTTP status 400");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"message": "You are being rate limited.", "retry_after": 64.57} | 65000
          {"ok":false,"error_code":429,"parameters":{"retry_after":35}} | 35000
          """)
  void shouldReadAPauseFromTheBody(String body, long millis) {
    ReceiverClient.Answer answer = post("http://" + answering(429, body));
    assertThat(answer.retryAfterMillis()).isEqualTo(millis);
    assertThat(answer.isRefusal()).isFalse();
  }

  @Test
  void shouldTakeTheStatusOfAnAnswerThatNeverEnds() {
    HttpServer server =
        vertx
            .createHttpServer()
            .requestHandler(request -> request.response().setChunked(true).write("more"));
    int port = await(server.listen(0, "127.0.0.1")).actualPort();
    assertThat(post("http://127.0.0.1:" + port).isOk()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "7,7000",
    "'Thu, 01 Jan 1970 00:01:10 GMT',10000",
    "'Thu, 01 Jan 1970 00:00:10 GMT',0",
    "999999999999999,3600000",
    "-1,0",
    "soon,0",
    "'',0"
  })
  void shouldReadRetryAfter(String header, long millis) {
    assertThat(ReceiverClient.pauseMillis(header, 60_000)).isEqualTo(millis);
  }
}
