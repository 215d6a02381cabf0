package io.phial.chaos.load;

import io.phial.client.DrivenClient;
import io.phial.client.access.AccessErrorText;
import io.phial.protocol.RegistrationMessage.Refused;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;

/**
 * Sends {@code POST /v1/sessions} for a whole fleet over a few connections. Each client waits for
 * its response, which bounds the queue. Thread-safe.
 */
final class SessionFetcher implements AutoCloseable {
  private static final int THREADS = 512;
  private static final int TIMEOUT_MILLIS = 10_000;

  private final List<URI> urls;
  private final TokenFile tokens;
  private final SSLSocketFactory tls;
  private final Deque<Runnable> waiting = new ConcurrentLinkedDeque<>();
  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);

  SessionFetcher(FleetOptions options, TokenFile tokens) throws IOException {
    this.tokens = tokens;
    urls = options.sessionsUrls;
    tls = options.trust.tlsContext().getSocketFactory();
    // By default, only five idle connections to a node stay open.
    System.setProperty("http.maxConnections", Integer.toString(THREADS));
  }

  /** Queues a request to a random node. Its outcome arrives on another thread. */
  void fetch(String target, Consumer<ObjLongConsumer<DrivenClient>> done) {
    // Newest first: a request that timed out may have registered its client, so retries are urgent.
    waiting.push(() -> {
      try {
        done.accept(post(target));
      } catch (IOException e) {
        done.accept(refusal(AccessErrorText.describe(e), 1));
      } catch (IllegalArgumentException e) {
        // The message would quote the token.
        done.accept(refusal("--token-file must hold one token per line", 1));
      }
    });
    threads.execute(() -> waiting.pop().run());
  }

  private ObjLongConsumer<DrivenClient> post(String target) throws IOException {
    URI url = urls.get(ThreadLocalRandom.current().nextInt(urls.size()));
    // HttpClient would pass each request between several threads.
    var http = (HttpURLConnection) url.resolve(target).toURL().openConnection();
    if (http instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(tls);
    }
    http.setRequestMethod("POST");
    http.setInstanceFollowRedirects(false);
    http.setRequestProperty("Accept", "*/*");
    http.setRequestProperty("Authorization", "Bearer " + tokens.next().orElse(""));
    http.setConnectTimeout(TIMEOUT_MILLIS);
    http.setReadTimeout(TIMEOUT_MILLIS);
    int status = http.getResponseCode();
    String reason = "HTTP " + status;
    try (InputStream in = status < 400 ? http.getInputStream() : http.getErrorStream()) {
      String body = in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8);
      if (status == 200) {
        return (client, nowNanos) -> client.onSessionResponse(body, nowNanos);
      } else if (body.contains(Refused.NOT_REACHED)) {
        reason += ": " + Refused.NOT_REACHED; // The client backs off less after this one.
      }
    }
    String seconds = Objects.requireNonNullElse(http.getHeaderField("Retry-After"), "");
    int retrySeconds = seconds.matches("[0-9]{1,4}") ? Integer.parseInt(seconds) : 1;
    return refusal(reason, retrySeconds);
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
