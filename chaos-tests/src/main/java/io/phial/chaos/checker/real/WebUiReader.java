package io.phial.chaos.checker.real;

import io.phial.harness.Member;
import io.phial.node.auth.SignIn;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** Signs in to one node as the web UI does, follows its events, and asks what its views ask. */
final class WebUiReader implements AutoCloseable {
  private static final List<String> PATHS =
      List.of(
          "/v1/summary",
          "/v1/alerts",
          "/v1/mutes",
          "/v1/clients?search=c1&limit=51",
          "/v1/groups?limit=50",
          "/v1/history?kind=alert&kind=notice&limit=1000",
          "/v1/availability?prefix=mqtt/&min=1&parts=48");

  private static final long PAUSE_MILLIS = 400;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Member node;
  private final Consumer<String> onFinding;
  private final String cookie;
  private final AtomicInteger answers = new AtomicInteger();
  private final Set<String> refused = ConcurrentHashMap.newKeySet();
  private final Thread thread = new Thread(this::read, "page-reader");

  /** Signs in and starts to read. */
  WebUiReader(Member node, String token, Consumer<String> onFinding)
      throws IOException, InterruptedException {
    this.node = node;
    this.onFinding = onFinding;
    HttpRequest signIn =
        request("/sign-in")
            .header("Authorization", "Bearer " + token)
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    HttpResponse<String> answer = http.send(signIn, BodyHandlers.ofString());
    cookie =
        answer
            .headers()
            .firstValue("set-cookie")
            .orElseThrow(() -> new IOException("cannot sign in: " + answer.body()))
            .replaceFirst(";.*", "");
    thread.setDaemon(true);
    thread.start();
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(NodeProcesses.uri(node, path))
        .header(SignIn.PAGE_HEADER, "1")
        .timeout(Duration.ofSeconds(10));
  }

  private HttpRequest signedIn(String path) {
    return request(path).header("Cookie", cookie).build();
  }

  private void read() {
    CompletableFuture<?> events = CompletableFuture.completedFuture(null);
    try {
      for (int turn = 0; ; turn = (turn + 1) % PATHS.size()) {
        if (events.isDone()) {
          events = http.sendAsync(signedIn("/v1/events"), BodyHandlers.discarding());
        }
        ask(PATHS.get(turn));
        Thread.sleep(PAUSE_MILLIS);
      }
    } catch (InterruptedException closed) {
      events.cancel(true);
    }
  }

  private void ask(String path) throws InterruptedException {
    try {
      HttpResponse<String> answer = http.send(signedIn(path), BodyHandlers.ofString());
      if (answer.statusCode() == 200) {
        answers.incrementAndGet();
      } else if (answer.statusCode() != 503 && refused.add(path)) {
        onFinding.accept(
            "the page's reader got " + answer.statusCode() + " for " + path + ": " + answer.body());
      }
    } catch (IOException e) {
      // The node may be frozen. A round without any answer is a finding.
    }
  }

  /** Returns the number of good answers since the last call. */
  int takeAnswers() {
    return answers.getAndSet(0);
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
