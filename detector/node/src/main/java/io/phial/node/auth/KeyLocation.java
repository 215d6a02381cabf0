package io.phial.node.auth;

import static io.phial.node.config.AuthSettings.DISCOVERY_PATH;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.client.access.TlsContexts;
import io.phial.node.config.Url;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.Nullable;

/**
 * A file or URL that holds public keys.
 *
 * @param serviceAccount the directory with the CA and token for the Kubernetes API; otherwise null
 */
record KeyLocation(String name, @Nullable Path serviceAccount) {
  static final int TIMEOUT_MILLIS = 3_000;
  private static final int BYTES_MAX = 256 * 1024;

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
    return !isUrl() && (Files.notExists(Path.of(name)) || read().isBlank());
  }

  /** Leaves out the path and query of a URL, which may hold a secret. */
  @Override
  public String toString() {
    return name.replaceFirst("(://[^/?#]*).*", "$1");
  }

  /** Asks this issuer where its keys are (OpenID Connect Discovery 1.0, section 4). Blocks. */
  KeyLocation discover() throws IOException {
    String text = new KeyLocation(name.replaceFirst("/$", "") + DISCOVERY_PATH, null).read();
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
    String keys = TokenClaims.text(document, "jwks_uri");
    // Only an issuer on loopback can have an http URL.
    if (!keys.startsWith("https://") && !keys.startsWith(this + "/")) {
      throw new IOException("its jwks_uri must be an https URL");
    }
    return new KeyLocation(keys, null);
  }

  /** Returns the content. Blocks. */
  String read() throws IOException {
    if (!isUrl()) {
      return readAndClose(Files.newInputStream(Path.of(name)));
    }
    var connection = (HttpURLConnection) URI.create(name).toURL().openConnection();
    try {
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      connection.setInstanceFollowRedirects(false);
      connection.setRequestProperty("Accept", "application/jwk-set+json, application/json, */*");
      if (serviceAccount != null && connection instanceof HttpsURLConnection secure) {
        String ca = Files.readString(serviceAccount.resolve("ca.crt"));
        secure.setSSLSocketFactory(TlsContexts.trusting(ca).getSocketFactory());
        String token = Files.readString(serviceAccount.resolve("token")).replaceAll("\\s", "");
        secure.setRequestProperty("Authorization", "Bearer " + token);
      }
      if (connection.getResponseCode() != HttpURLConnection.HTTP_OK) {
        throw new IOException("HTTP status must be 200, was " + connection.getResponseCode());
      }
      return readAndClose(connection.getInputStream());
    } finally {
      connection.disconnect();
    }
  }

  private static String readAndClose(InputStream in) throws IOException {
    try (in) {
      long startNanos = System.nanoTime();
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      byte[] chunk = new byte[4096];
      for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
        all.write(chunk, 0, count);
        if (all.size() > BYTES_MAX || System.nanoTime() - startNanos > 30_000_000_000L) {
          throw new IOException(
              "it must be at most " + BYTES_MAX + " bytes and arrive within 30 s");
        }
      }
      return all.toString(UTF_8);
    }
  }
}
