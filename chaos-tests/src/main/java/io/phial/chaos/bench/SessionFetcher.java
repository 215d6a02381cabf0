package io.phial.chaos.bench;

import io.phial.client.DrivenClient;
import io.phial.client.access.AccessProblems;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import javax.net.ssl.SSLContext;

/**
 * Sends {@code POST /v1/sessions} for a whole fleet over a few connections. Each client waits for
 * its response, which bounds the queue. Thread-safe.
 */
final class SessionFetcher implements AutoCloseable {
  private final List<URI> urls;
  private final TokenFile tokens;
  private final HttpClient http;
  private final Deque<Runnable> waiting = new ConcurrentLinkedDeque<>();
  private final ExecutorService threads = Executors.newFixedThreadPool(128);

  SessionFetcher(FleetOptions options, TokenFile tokens) throws IOException {
    this.tokens = tokens;
    urls = options.sessionsUrls;
    SSLContext tls = options.trust.tlsContext();
    http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(tls).build();
  }

  /** Queues a request to a random node. Its outcome arrives on another thread. */
  void fetch(String target, Consumer<ObjLongConsumer<DrivenClient>> done) {
    // Newest first: a request that timed out may have registered its client, so retries are urgent.
    waiting.push(
        () -> {
          try {
            done.accept(post(target));
          } catch (IOException e) {
            done.accept(refusal(AccessProblems.describe(e), 1));
          } catch (IllegalArgumentException e) {
            // The message would quote the token.
            done.accept(refusal("--token-file must hold one token per line", 1));
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
    threads.execute(() -> waiting.pop().run());
  }

  private ObjLongConsumer<DrivenClient> post(String target)
      throws IOException, InterruptedException {
    URI url = urls.get(ThreadLocalRandom.current().nextInt(urls.size()));
    HttpRequest request =
        HttpRequest.newBuilder(url.resolve(target))
            .header("Authorization", "Bearer " + tokens.next().orElse(""))
            .timeout(Duration.ofSeconds(10))
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() == 200) {
      return (client, nowNanos) -> client.onSessionResponse(response.body(), nowNanos);
    }
    String seconds = response.headers().firstValue("Retry-After").orElse("");
    int retrySeconds = seconds.matches("[0-9]{1,4}") ? Integer.parseInt(seconds) : 1;
    return refusal("HTTP " + response.statusCode(), retrySeconds);
  }

  // Every failure counts as a refusal, so that the report shows its reason.
  private static ObjLongConsumer<DrivenClient> refusal(String reason, int retrySeconds) {
    long retryNanos = TimeUnit.SECONDS.toNanos(retrySeconds);
    return (client, nowNanos) -> client.onSessionFailure(reason, retryNanos, nowNanos);
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
