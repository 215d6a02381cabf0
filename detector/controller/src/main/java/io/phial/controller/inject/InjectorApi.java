package io.phial.controller.inject;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.client.access.TlsContexts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/** The injector's calls to the API server. All of them block. Thread-safe. */
final class InjectorApi implements PodAdmission.ObjectReader {
  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

  /** Two calls must fit into the webhook's timeout. */
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final String url;
  private final Path tokenFile;
  private final HttpClient http;

  InjectorApi(String url, Path tokenFile, HttpClient.Builder http) {
    this.url = url;
    this.tokenFile = tokenFile;
    // With HTTP/1.1, a timeout closes the connection, so the next call may reach another server.
    this.http = http.version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT).build();
  }

  static InjectorApi inPod() throws IOException {
    String host = System.getenv().getOrDefault("KUBERNETES_SERVICE_HOST", "kubernetes.default.svc");
    String port = System.getenv().getOrDefault("KUBERNETES_SERVICE_PORT", "443");
    var tls = TlsContexts.trusting(Files.readString(ACCOUNT.resolve("ca.crt")));
    return new InjectorApi(
        "https://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + port,
        ACCOUNT.resolve("token"),
        HttpClient.newBuilder().sslContext(tls));
  }

  @Override
  public JsonNode get(String path) throws IOException {
    return send("GET", path, "");
  }

  /**
   * Makes the API server trust the injector. The chart cannot, because it renders before the
   * certificate exists. It leaves the field out, so an upgrade keeps what is set here.
   */
  void publish(String webhook, String ca) throws IOException {
    String path = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/" + webhook;
    JsonNode object = get(path);
    if (!(object.at("/webhooks/0/clientConfig") instanceof ObjectNode config)) {
      throw new IOException("the MutatingWebhookConfiguration " + webhook + " is missing");
    }
    String trusted =
        new String(Base64.getDecoder().decode(config.path("caBundle").asString("")), UTF_8);
    if (!trusted.contains(ca.strip())) {
      // Replicas get a new certificate up to a minute apart, so the previous one must stay valid.
      String previous = trusted.split("(?<=-----END CERTIFICATE-----)", 2)[0];
      String bundle = (ca.strip() + "\n" + previous).strip();
      config.put("caBundle", Base64.getEncoder().encodeToString(bundle.getBytes(UTF_8)));
      var _ = send("PUT", path, object.toString());
    }
  }

  private JsonNode send(String method, String path, String body) throws IOException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + path))
            .header("Authorization", "Bearer " + Files.readString(tokenFile).strip())
            .header("Content-Type", "application/json")
            .header("User-Agent", "phial-injector")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    String call = method + " " + path;
    var pending = http.sendAsync(request, HttpResponse.BodyHandlers.ofByteArray());
    try {
      HttpResponse<byte[]> answer = pending.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      return switch (answer.statusCode()) {
        case HttpURLConnection.HTTP_OK -> WebhookServer.MAPPER.readTree(answer.body());
        case HttpURLConnection.HTTP_NOT_FOUND -> MissingNode.getInstance();
        default -> throw new IOException(call + " got status " + answer.statusCode());
      };
    } catch (JacksonException e) {
      throw new IOException(call + " got an answer that is too large or malformed", e);
    } catch (ExecutionException e) {
      throw new IOException(call + " failed: " + e.getCause(), e);
    } catch (TimeoutException e) {
      throw new IOException(call + " got no answer in time", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(call + " was interrupted", e);
    } finally {
      pending.cancel(true);
    }
  }
}
