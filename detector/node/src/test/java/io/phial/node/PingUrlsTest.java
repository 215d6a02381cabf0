package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(180)
class PingUrlsTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String BACKUP = "/v1/expectations/backup";
  private static final String WEEKDAYS = BACKUP + "?cron=0+3+*+*+1-5&tz=Europe/Berlin";
  private static final String SECRET = "0123456789abcdefghijkl";

  private final List<PhialNode> running = new ArrayList<>();
  @TempDir private Path directory;
  private PhialNode node;
  private String token = "";

  @AfterEach
  void stop() throws Exception {
    for (PhialNode one : running) {
      await(one.stop());
    }
    running.clear();
  }

  private void start(Map<String, String> settings) throws Exception {
    node = new PhialNode(NodeFixture.config("n1", settings), "test");
    running.add(node);
    await(node.start());
    until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
  }

  /** Repeats the request while the node asks for that. Pings carry no token. */
  private HttpResponse<String> call(String method, String path, String body) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.info().http() + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (!token.isEmpty() && !path.startsWith("/ping/")) {
      request.header("authorization", "Bearer " + token);
    }
    var response = new AtomicReference<HttpResponse<String>>();
    until(
        path,
        () -> {
          response.set(HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString()));
          return response.get().statusCode() != 503;
        });
    return response.get();
  }

  private int status(String method, String path) throws Exception {
    return call(method, path, "").statusCode();
  }

  private JsonObject json(String method, String path) throws Exception {
    return new JsonObject(call(method, path, "").body());
  }

  private String declare(String path) throws Exception {
    return json("PUT", path).getString("pingPath");
  }

  /** Pings, and returns the verdict, the reason and the payload. */
  private String ping(String method, String path, String body) throws Exception {
    assertThat(call(method, path, body).statusCode()).isEqualTo(200);
    return backup();
  }

  private String backup() throws Exception {
    JsonObject job = json("GET", "/v1/clients/backup");
    return job.getString("verdict")
        + "|"
        + job.getString("reason")
        + "|"
        + job.getString("payload", "");
  }

  @Test
  void shouldListARunOnceIfItsReportIsRepeated() throws Exception {
    start(Map.of());
    String url = declare(WEEKDAYS);
    for (String step :
        List.of("/start?rid=a", "/3?rid=a", "/start?rid=b", "/0?rid=b", "/4?rid=b")) {
      ping("POST", url + step, "");
      ping("POST", url + step, "");
    }

    JsonArray runs = json("GET", "/v1/history?kind=run").getJsonArray("entries");
    assertThat(runs).map(run -> ((JsonObject) run).getInteger("exitCode")).containsExactly(4, 0, 3);
    assertThat(runs.getJsonObject(2).fieldNames()).contains("durationMs");
  }

  @Test
  void shouldQuoteNoOlderLogForAMissedRun() throws Exception {
    start(Map.of());
    String url = declare(BACKUP + "?interval=2s&grace=1s");
    ping("POST", url + "/3", "disk full");
    until("the failure", () -> call("GET", "/v1/alerts", "").body().contains("disk full"));
    ping("POST", url + "/0", "all is well");

    until("the missed run", () -> !alert().getString("reason").contains("run failed"));
    assertThat(alert().getString("details")).isEmpty();
  }

  private JsonObject alert() throws Exception {
    return json("GET", "/v1/alerts").getJsonArray("alerts").stream()
        .map(JsonObject.class::cast)
        .filter(alert -> alert.getString("subject").equals("backup"))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void shouldFollowTheConvention() throws Exception {
    start(Map.of());
    String url = declare(WEEKDAYS);

    assertThat(ping("GET", url + "/start?rid=1&create=1&rid=2", "")).startsWith("ALIVE");
    assertThat(ping("POST", url + "/3", "disk full")).matches("DEAD.*exit code 3.*\\|disk full");
    assertThat(ping("HEAD", url + "/start", "")).matches("DEAD.*\\|disk full");
    assertThat(ping("GET", url + "/fail", "")).as("no log of the run before").matches("DEAD.*\\|");
    assertThat(ping("POST", url + "/log", "step 1")).matches("DEAD.*\\|step 1");
    assertThat(ping("GET", url + "/255", "")).matches("DEAD.*exit code 255.*\\|step 1");
    for (String success : List.of("", "/", "/0")) {
      ping("GET", url + "/fail", "");
      assertThat(ping("HEAD", url + success, "")).startsWith("ALIVE");
    }
    for (String wrong : List.of("/OK", "/stop", "/fail/x", "/0?exit=3", "?run=start&exit=3")) {
      assertThat(status("GET", url + wrong)).isEqualTo(400);
    }
    assertThat(ping("GET", url + "?rid=1&exit=4", "")).matches("DEAD.*exit code 4.*");
    assertThat(ping("GET", url + "?run=start", "")).startsWith("DEAD");
    assertThat(status("GET", url + "?exit=")).isEqualTo(400);
    ping("POST", url + "/0", "all is well");
    ping("GET", url + "/start", "");
    assertThat(ping("DELETE", "/v1/clients/backup/beat?failure=full", "")).matches("DEAD.*\\|");
    ping("GET", url, "");
    assertThat(status("DELETE", url)).isEqualTo(405);
    assertThat(status("GET", url + "0")).isEqualTo(404);
    assertThat(status("GET", "/ping/")).isEqualTo(404);
    assertThat(backup()).startsWith("ALIVE");
  }

  @Test
  void shouldKeepAUrlUntilItIsReplacedOrForgotten() throws Exception {
    start(Map.of());
    assertThat(status("PUT", BACKUP + "?new-url=true")).isEqualTo(409);
    assertThat(status("PUT", BACKUP + "?grace=1h")).isEqualTo(400);
    assertThat(call("PUT", WEEKDAYS + "&grace=5", "").body()).contains("grace must be a duration");
    assertThat(status("PUT", WEEKDAYS + "&min=1")).isEqualTo(400);
    assertThat(declare(BACKUP)).isNull();
    String first = declare(WEEKDAYS);

    for (String again : List.of(WEEKDAYS, BACKUP + "?interval=90d&max-run=2h", BACKUP)) {
      assertThat(declare(again)).isNull();
      assertThat(status("GET", first)).isEqualTo(200);
    }
    assertThat(status("PUT", BACKUP + "?min=2")).isEqualTo(409);
    assertThat(call("GET", "/v1/expectations", "").body())
        .contains("\"interval\":\"90d\"", "\"max-run\":\"2h\"");

    String second = declare(BACKUP + "?new-url=true");
    assertThat(status("GET", first)).isEqualTo(404);
    assertThat(status("GET", second)).isEqualTo(200);
    status("DELETE", BACKUP);
    assertThat(status("GET", second)).isEqualTo(404);
    assertThat(declare(WEEKDAYS)).isNotNull().isNotEqualTo(second);
  }

  @Test
  void shouldNoticeAJobThatNeverRuns() throws Exception {
    start(Map.of("expect.within", "1h"));
    declare(BACKUP + "?interval=100ms&grace=100ms");

    NodeFixture.untilLast(node, "backup", "DEAD");
  }

  @Test
  void shouldTakeALongLogWithoutATokenAndShowTheSecretNowhere() throws Exception {
    TokenIssuer issuer = TokenIssuer.generate();
    Path keys = Files.writeString(directory.resolve("jwks.json"), issuer.jwks());
    List<String> all = List.of("*");
    token =
        issuer.issue(new Rights("s", all, all, all, true, System.currentTimeMillis() + 3_600_000));
    var logs = new ListAppender<ILoggingEvent>();
    logs.list = new CopyOnWriteArrayList<>();
    logs.start();
    var logger = (Logger) LoggerFactory.getLogger("io.phial");
    Level before = logger.getLevel();
    logger.setLevel(Level.DEBUG);
    logger.addAppender(logs);
    try {
      start(Map.of("auth.jwks", keys.toString(), "node.data-dir", directory + "/data"));
      String url = declare(WEEKDAYS);
      String secret = url.substring("/ping/".length());
      StringBuilder shown = new StringBuilder();

      String log = "copied\n".repeat(150_000) + "+ curl " + url + "\nüberfüllt";
      assertThat(ping("POST", url + "/fail", log))
          .startsWith("DEAD")
          .endsWith("copied\n".repeat(100) + "+ curl /ping/" + "*".repeat(36) + "\nüberfüllt");
      for (int rest = 980; rest < 1070; rest += 7) {
        String kept = ping("POST", url + "/log", "x".repeat(99) + secret + "x".repeat(rest));
        assertThat(kept).matches(".*\\|[x*]{1024}");
      }
      for (String path : List.of(url + "/" + secret, url + "x", "/v1/expectations", "/metrics")) {
        shown.append(call("GET", path, "").body());
      }
      stop();
      try (Stream<Path> files = Files.list(directory.resolve("data"))) {
        for (Path file : files.toList()) {
          shown.append(Files.readString(file, StandardCharsets.ISO_8859_1));
        }
      }
      logs.list.forEach(event -> shown.append(event.getFormattedMessage()));
      assertThat(shown.toString()).contains("with a new ping URL").doesNotContain(secret);
    } finally {
      logger.detachAppender(logs);
      logger.setLevel(before);
    }
  }

  @Test
  void shouldKeepTheUrlAndTheLogOfAFailureThroughRestarts() throws Exception {
    Map<String, String> settings = Map.of("node.data-dir", directory.toString());
    start(settings);
    String url = declare(WEEKDAYS);
    ping("POST", url + "/2", "disk full");

    for (int restart = 0; restart < 2; restart++) {
      stop();
      start(settings);
      until("the failure", () -> backup().matches("DEAD.*exit code 2.*\\|disk full"));
    }
    assertThat(ping("GET", url, "")).matches("ALIVE.*\\|");
  }

  @Test
  void shouldAnswerOnAnyNodeAndKeepTheLogThroughATakeover() throws Exception {
    running.addAll(NodeFixture.two(Map.of()));
    node = running.get(0);
    String url = declare(WEEKDAYS);
    node = running.get(1);
    until("the URL at n2", () -> status("GET", url + "/start") == 200);
    ping("POST", url + "/2", "disk full");

    int owner = json("GET", "/v1/clients/backup").getString("home").equals("n1") ? 0 : 1;
    await(running.remove(owner).stop());
    node = running.get(0);

    until("the failure", () -> backup().matches("DEAD.*exit code 2.*\\|disk full"));
  }

  @Test
  void shouldTakeASecretFromTheSettings() throws Exception {
    Path file = Files.writeString(directory.resolve("secret"), SECRET + "\n");
    String job = "backup cron='0 3,15 * * 1,5' tz=Asia/Tokyo secret-file=" + file;
    start(Map.of("expect.ids", "shop min=2, " + job + ", report interval=1h"));

    assertThat(ping("GET", "/ping/" + SECRET + "/7", "")).contains("exit code 7");
    assertThat(call("GET", "/v1/expectations", "").body()).contains("0 3,15 * * 1,5", "Asia/Tokyo");
    assertThat(status("GET", "/ping/")).as("a job without a secret").isEqualTo(404);
    assertThat(status("PUT", BACKUP + "?new-url=true")).isEqualTo(409);
  }

  @Test
  void shouldSayWhatIsWrongWithAJobInTheSettings() throws Exception {
    String good = " secret-file=" + Files.writeString(directory.resolve("good"), SECRET);
    String weak = " secret-file=" + Files.writeString(directory.resolve("weak"), "hunter2");
    Map.of(
            "a cron=0 3 * * *",
            "'3' is not an option",
            "a every=1h",
            "did you mean interval?",
            "a cron='0 3 * *'",
            "five fields",
            "a interval=1h" + weak,
            "22 to 128 characters",
            "a" + good,
            "only a job or a probe takes a secret",
            "a interval=1h" + good + ",b interval=1h" + good,
            "needs its own secret")
        .forEach((ids, problem) ->
            assertThatThrownBy(() -> NodeFixture.config("n1", Map.of("expect.ids", ids)))
                .hasMessageContaining(problem)
                .hasMessageNotContaining("hunter2"));
  }

  @Test
  void shouldChangeNothingWhenSomebodyLooksAtTheUrl() throws Exception {
    start(Map.of());
    String url = declare(WEEKDAYS);
    String failed = ping("GET", url + "/3", "");
    assertThat(failed).startsWith("DEAD");

    for (String agent : List.of("Slackbot-LinkExpanding 1.0", "Mozilla/5.0 (X11) Firefox/140.0")) {
      for (String method : List.of("GET", "HEAD")) {
        var request =
            HttpRequest.newBuilder(URI.create("http://" + node.info().http() + url))
                .header("user-agent", agent)
                .method(method, HttpRequest.BodyPublishers.noBody());
        var answer = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertThat(answer.statusCode()).isEqualTo(405);
        assertThat(answer.headers().firstValue("content-type").orElseThrow())
            .startsWith("text/html");
        assertThat(answer.body().contains("Nothing was reported")).isEqualTo(method.equals("GET"));
      }
    }
    assertThat(backup()).isEqualTo(failed);
    assertThat(ping("HEAD", url, "")).startsWith("ALIVE");
  }
}
