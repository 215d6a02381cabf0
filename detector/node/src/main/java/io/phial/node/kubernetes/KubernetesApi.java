package io.phial.node.kubernetes;

import io.phial.client.access.TlsContexts;
import io.phial.protocol.ClientIds;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Calls the Kubernetes API with the pod's service account. All calls block. Thread-safe. */
public final class KubernetesApi {
  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** The API server answered with an error. */
  public static final class RefusedException extends IOException {
    private final int status;

    RefusedException(int status, String message) {
      super(message);
      this.status = status;
    }

    /** Returns the HTTP status, such as 404 or 409. */
    public int status() {
      return status;
    }
  }

  private final String url;
  private final Path tokenFile;
  private final HttpClient client;

  KubernetesApi(String url, Path tokenFile, HttpClient.Builder client) {
    this.url = url;
    this.tokenFile = tokenFile;
    // With HTTP/1.1, a timeout closes the connection, so the next call may reach another server.
    this.client = client.version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT).build();
  }

  /**
   * Returns the API of this pod's cluster. It needs no DNS, which may fail together with a machine.
   *
   * @throws IOException outside a pod, or if the pod has no service-account token
   */
  public static KubernetesApi inPod() throws IOException {
    String host = System.getenv("KUBERNETES_SERVICE_HOST");
    if (host == null || !Files.exists(ACCOUNT)) {
      throw new IOException("this process must run in a pod that has a service-account token");
    }
    String port = System.getenv().getOrDefault("KUBERNETES_SERVICE_PORT", "443");
    var tls = TlsContexts.trusting(Files.readString(ACCOUNT.resolve("ca.crt")));
    return new KubernetesApi(
        "https://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + port,
        ACCOUNT.resolve("token"),
        HttpClient.newBuilder().sslContext(tls));
  }

  /** Reads an object or a list. */
  public JsonObject get(String path) throws IOException {
    return send("GET", path, null);
  }

  /**
   * Sends a request and returns the answer. The body of a PATCH is a strategic merge patch.
   *
   * @throws RefusedException if the status is not 2xx
   * @throws IOException if there is no answer within {@link #TIMEOUT}; the request may still have
   *     taken effect
   */
  public JsonObject send(String method, String path, @Nullable JsonObject body) throws IOException {
    String type = method.equals("PATCH") ? "strategic-merge-patch+json" : "json";
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + path))
            .header("Authorization", "Bearer " + Files.readString(tokenFile).replaceAll("\\s", ""))
            .header("Content-Type", "application/" + type)
            .header("User-Agent", "phial")
            .method(method, HttpRequest.BodyPublishers.ofString(body == null ? "" : body.encode()))
            .build();
    String call = method + " " + path.replaceFirst("\\?.*", "");
    var pending = client.sendAsync(request, HttpResponse.BodyHandlers.ofByteArray());
    try {
      var response = pending.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      JsonObject answer = new JsonObject(Buffer.buffer(response.body()));
      int status = response.statusCode();
      if (status / 100 != 2) {
        String message = ClientIds.printable(answer.getString("message", ""));
        throw new RefusedException(status, call + " got status " + status + ": " + message);
      }
      return answer;
    } catch (DecodeException e) {
      // The parser's message quotes the answer, which may be a Secret.
      throw new IOException(call + " got an answer that is not JSON");
    } catch (ExecutionException e) {
      throw new IOException(call + " failed: " + e.getCause(), e);
    } catch (TimeoutException e) {
      throw new IOException(call + " got no answer from the API server in time", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(call + " was interrupted", e);
    } finally {
      pending.cancel(true);
    }
  }
}
