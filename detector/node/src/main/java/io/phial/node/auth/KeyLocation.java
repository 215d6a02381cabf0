package io.phial.node.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.node.config.Url;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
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
  boolean isGone() throws IOException, GeneralSecurityException {
    return !isUrl() && (Files.notExists(Path.of(name)) || read().isBlank());
  }

  /** Returns the content. Blocks. */
  String read() throws IOException, GeneralSecurityException {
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
        secure.setSSLSocketFactory(trusting(serviceAccount.resolve("ca.crt")));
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

  private static SSLSocketFactory trusting(Path file) throws IOException, GeneralSecurityException {
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    try (InputStream in = Files.newInputStream(file)) {
      for (Certificate ca : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        trusted.setCertificateEntry("ca" + trusted.size(), ca);
      }
    }
    var managers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    managers.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, managers.getTrustManagers(), null);
    return context.getSocketFactory();
  }
}
