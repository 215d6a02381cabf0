package io.phial.controller;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.client.access.TlsContexts;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** Calls the API server with the token of the pod. All calls block. Thread-safe. */
final class ApiServerClient {
  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

  /** As in client-go. */
  private static final int RETRIES_MAX = 10;

  private static final long RETRY_AFTER_SECONDS_MAX = 60;
  private static final int STATUS_BYTES_MAX = 4_096;

  /** The API server has answered with an error. */
  static final class StatusException extends IOException {
    private static final long serialVersionUID = 1;

    final int code;

    /** Negative unless the server asks for another attempt. */
    private final long retryAfterSeconds;

    StatusException(int code, String message, String retryAfter) {
      super(
          "the Kubernetes API server answers " + code + (message.isEmpty() ? "" : ": " + message));
      this.code = code;
      boolean mayRepeat = (code == 429 || code >= 500) && retryAfter.matches("\\d{1,9}");
      this.retryAfterSeconds = mayRepeat ? Long.parseLong(retryAfter) : -1;
    }
  }

  /** One attempt. */
  interface Call<T> {
    T run() throws IOException, InterruptedException;
  }

  private final String url;
  private final Path tokenFile;
  private final Duration timeout;
  private final HttpClient http;

  /**
   * Creates the client.
   *
   * @param account has the files {@code token} and {@code ca.crt}, if the server needs them
   * @param timeout how long the server may be silent
   */
  ApiServerClient(String url, Path account, Duration timeout) throws IOException {
    this.url = url;
    this.tokenFile = account.resolve("token");
    this.timeout = timeout;
    // With HTTP/1.1, a timeout closes the connection. One of HTTP/2 stays in use, although TCP may
    // retransmit on it only two minutes after the network is back.
    var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    if (Files.exists(account.resolve("ca.crt"))) {
      builder.sslContext(TlsContexts.trusting(Files.readString(account.resolve("ca.crt"))));
    }
    this.http = builder.build();
  }

  /** Returns the client for the cluster of this pod, or for {@code KUBERNETES_MASTER}. */
  static ApiServerClient of(Map<String, String> environment) throws IOException {
    String host = environment.getOrDefault("KUBERNETES_SERVICE_HOST", "kubernetes.default.svc");
    String own =
        "https://"
            + (host.contains(":") ? "[" + host + "]" : host)
            + ":"
            + environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443");
    return new ApiServerClient(
        environment.getOrDefault("KUBERNETES_MASTER", own), ACCOUNT, Duration.ofSeconds(10));
  }

  Duration timeout() {
    return timeout;
  }

  /** Repeats a call while the server asks for that with {@code Retry-After}. */
  static <T> T retry(Call<T> call, Consumer<StatusException> onRefusal)
      throws IOException, InterruptedException {
    for (int retries = 0; ; retries++) {
      try {
        return call.run();
      } catch (StatusException e) {
        if (e.retryAfterSeconds < 0 || retries == RETRIES_MAX) {
          throw e;
        }
        onRefusal.accept(e);
        Thread.sleep(Duration.ofSeconds(Math.min(e.retryAfterSeconds, RETRY_AFTER_SECONDS_MAX)));
      }
    }
  }

  /** Passes on the items of one page, and returns its metadata. */
  JsonView list(String path, Consumer<JsonView> items) throws IOException, InterruptedException {
    // A page takes the server longer than a pong.
    Duration patience = timeout.multipliedBy(3);
    var request = HttpRequest.newBuilder(URI.create(url + path)).timeout(patience);
    authorization().ifPresent(value -> request.header("Authorization", value));
    HttpResponse<InputStream> answer =
        http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
    var count = new AtomicLong();
    Thread guard = Thread.startVirtualThread(() -> closeIfStalled(answer.body(), count, patience));
    try (InputStream body = answer.body()) {
      if (answer.statusCode() != 200) {
        throw refusal(answer, new String(body.readNBytes(STATUS_BYTES_MAX), UTF_8));
      }
      return ObjectParser.readList(body, items.andThen(_ -> count.incrementAndGet()));
    } catch (JacksonException e) {
      throw new IOException(e);
    } finally {
      guard.interrupt();
    }
  }

  /** Creates an object. */
  void create(String path, Map<String, ?> object) throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(url + path))
            .timeout(timeout)
            .header("Content-Type", "application/json")
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    JsonMapper.shared().writeValueAsString(object)));
    authorization().ifPresent(value -> request.header("Authorization", value));
    HttpResponse<String> answer = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    if (answer.statusCode() / 100 != 2) {
      throw refusal(answer, answer.body());
    }
  }

  /** The timeout of a request ends with the headers. */
  private static void closeIfStalled(InputStream body, AtomicLong count, Duration patience) {
    try (body) {
      long before;
      do {
        before = count.get();
        Thread.sleep(patience);
      } while (count.get() > before);
    } catch (InterruptedException | IOException _) {
      // The list has ended.
    }
  }

  /** Opens a watch. Unlike a plain response, a WebSocket lets the client ask for a sign of life. */
  WebSocket watch(String path, WebSocket.Listener listener)
      throws IOException, InterruptedException {
    WebSocket.Builder builder = http.newWebSocketBuilder().connectTimeout(timeout);
    // The server refuses a WebSocket without it.
    builder.header("Origin", url);
    authorization().ifPresent(value -> builder.header("Authorization", value));
    try {
      return builder.buildAsync(URI.create(url.replaceFirst("^http", "ws") + path), listener).get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof WebSocketHandshakeException refused) {
        throw refusal(refused.getResponse(), String.valueOf(refused.getResponse().body()));
      }
      throw new IOException(e);
    }
  }

  /** The kubelet replaces the token before it expires. */
  private Optional<String> authorization() throws IOException {
    return Files.exists(tokenFile)
        ? Optional.of("Bearer " + Files.readString(tokenFile).strip())
        : Optional.empty();
  }

  private static StatusException refusal(HttpResponse<?> answer, String body) {
    String message;
    try {
      message = JsonView.parse(body).text("/message");
    } catch (JacksonException _) {
      message = Reconciler.line(body);
    }
    return new StatusException(
        answer.statusCode(), message, answer.headers().firstValue("Retry-After").orElse(""));
  }
}
