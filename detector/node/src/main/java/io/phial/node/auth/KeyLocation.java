package io.phial.node.auth;

import static io.phial.node.config.AuthSettings.DISCOVERY_PATH;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.common.SavedText;
import io.phial.node.config.Url;
import io.phial.node.outbound.Outbound;
import io.phial.node.outbound.OutboundHttp;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemTrustOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A file or URL that holds public keys.
 *
 * @param serviceAccount the directory with the CA and token for the Kubernetes API; otherwise null
 */
record KeyLocation(String name, @Nullable Path serviceAccount) {
  static final int TIMEOUT_MILLIS = 3_000;
  private static final int BYTES_MAX = 256 * 1024;
  private static final String TOO_LONG = "it must be at most " + BYTES_MAX + " bytes";
  private static final int READ_MILLIS = 8_000;

  /** Uses the pod's credentials for its own API server only, so that no other host gets them. */
  static KeyLocation inKubernetes(String name) {
    String host = name.startsWith("https://") ? Url.parse(name).host() : "";
    boolean isApiServer =
        host.matches("kubernetes\\.default(\\.svc(\\.cluster\\.local)?)?")
            || host.equals(System.getenv("KUBERNETES_SERVICE_HOST"));
    return new KeyLocation(
        name, isApiServer ? Path.of("/var/run/secrets/kubernetes.io/serviceaccount") : null);
  }

  boolean isUrl() {
    return name.contains("://");
  }

  /** True for a file that was deleted or emptied. Blocks. */
  boolean isGone() throws IOException {
    return !isUrl() && (Files.notExists(Path.of(name)) || readFile().isBlank());
  }

  /** Leaves out the path and query of a URL, which may hold a secret. */
  @Override
  public String toString() {
    return name.replaceFirst("(://[^/?#]*).*", "$1");
  }

  /** Asks this issuer to describe itself (OpenID Connect Discovery 1.0, section 4). Blocks. */
  JsonObject describe(OutboundHttp http) throws IOException {
    String text = new KeyLocation(name.replaceFirst("/$", "") + DISCOVERY_PATH, null).read(http);
    JsonObject document;
    try {
      document = new JsonObject(text);
    } catch (DecodeException e) {
      throw new IOException("it must be a JSON object", e);
    }
    String issuer = TokenClaims.text(document, "issuer");
    if (!issuer.equals(name)) {
      throw new IOException("it must name the same issuer, but names '" + issuer + "'");
    }
    return document;
  }

  /** Asks this issuer where its keys are. Blocks. */
  KeyLocation discover(OutboundHttp http) throws IOException {
    String keys = TokenClaims.text(describe(http), "jwks_uri");
    // Only an issuer on loopback can have an http URL.
    if (!keys.startsWith("https://") && !keys.startsWith(this + "/")) {
      throw new IOException("its jwks_uri must be an https URL");
    }
    return new KeyLocation(keys, null);
  }

  /** Returns the content. Blocks. */
  String read(OutboundHttp http) throws IOException {
    if (!isUrl()) {
      return readFile();
    }
    RequestOptions options =
        new RequestOptions().putHeader("accept", "application/jwk-set+json, application/json, */*");
    if (serviceAccount != null) {
      Buffer ca = Buffer.buffer(Files.readAllBytes(serviceAccount.resolve("ca.crt")));
      String token = Files.readString(serviceAccount.resolve("token")).replaceAll("\\s", "");
      options.setSslOptions(OutboundHttp.verifying(new PemTrustOptions().addCertValue(ca)));
      options.putHeader("authorization", "Bearer " + token);
    }
    var route = serviceAccount == null ? OutboundHttp.Route.BY_SETTINGS : OutboundHttp.Route.DIRECT;
    Future<String> content =
        http.send(
            Url.parse(name),
            route,
            options,
            READ_MILLIS,
            request -> request.send().compose(KeyLocation::body));
    try {
      return content.toCompletionStage().toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw new IOException(Outbound.describe(content.cause()), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("this node is stopping", e);
    }
  }

  private static Future<String> body(HttpClientResponse response) {
    Promise<String> whole = Promise.promise();
    Buffer all = Buffer.buffer();
    if (response.statusCode() != 200) {
      whole.fail("HTTP status must be 200, was " + response.statusCode());
    }
    response.exceptionHandler(whole::tryFail);
    response.endHandler(end -> whole.tryComplete(all.toString(UTF_8)));
    response.handler(chunk -> {
      if (all.length() > BYTES_MAX || all.appendBuffer(chunk).length() > BYTES_MAX) {
        whole.tryFail(TOO_LONG);
      }
    });
    return whole.future();
  }

  private String readFile() throws IOException {
    try (InputStream in = Files.newInputStream(Path.of(name))) {
      byte[] all = in.readNBytes(BYTES_MAX + 1);
      if (all.length > BYTES_MAX) {
        throw new IOException(TOO_LONG);
      }
      return SavedText.decode(all);
    }
  }
}
