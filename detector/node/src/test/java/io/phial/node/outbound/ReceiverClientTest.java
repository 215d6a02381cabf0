package io.phial.node.outbound;

import static io.phial.node.api.ApiFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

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
    var receiver = new ReceiverClient(vertx, Url.parseWithUser(url), Duration.ofSeconds(5));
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
