package io.phial.controller.inject;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.json.JsonMapper;

/** Serves the webhook and the injector's probes over TLS, on one port. */
final class WebhookServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WebhookServer.class);
  private static final int THREADS = 8;

  /** These bound the heap that one request takes. Kubernetes stores no pod of 2 MB. */
  static final JsonMapper MAPPER =
      new JsonMapper(
          JsonFactory.builder()
              .streamReadConstraints(
                  StreamReadConstraints.builder()
                      .maxDocumentLength(2_000_000)
                      .maxTokenCount(100_000)
                      .build())
              .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
              .build());

  private final HttpsServer server;

  /** Its queue holds at most one request for each connection. */
  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);

  WebhookServer(
      InetSocketAddress address, SSLContext tls, PodAdmission admission, BooleanSupplier isReady)
      throws IOException {
    server = HttpsServer.create(address, 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.setExecutor(threads);
    server.createContext("/livez", call -> send(call, 200, "{}"));
    server.createContext("/readyz", call -> send(call, isReady.getAsBoolean() ? 200 : 503, "{}"));
    server.createContext("/pods", call -> review(call, admission));
  }

  /** Takes a certificate and its elliptic-curve key as PEM. */
  static SSLContext tls(String certificate, String key)
      throws IOException, GeneralSecurityException {
    byte[] encoded = Base64.getMimeDecoder().decode(key.replaceAll("-----[A-Z ]+-----", ""));
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "injector",
        KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(encoded)),
        new char[0],
        CertificateFactory.getInstance("X.509")
            .generateCertificates(new ByteArrayInputStream(certificate.getBytes(UTF_8)))
            .toArray(Certificate[]::new));
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    return context;
  }

  /** Returns the port. */
  int start() {
    server.start();
    return server.getAddress().getPort();
  }

  private static void review(HttpExchange call, PodAdmission admission) throws IOException {
    try {
      send(call, 200, admission.answer(MAPPER.readTree(call.getRequestBody())).toString());
    } catch (JacksonException e) {
      // Its message may quote the pod, and with it a secret.
      LOG.warn("a pod gets no sidecar, because its review is too large or malformed");
      send(call, 400, "{}");
    } catch (RuntimeException e) {
      LOG.error("a pod gets no sidecar", e);
      send(call, 500, "{}");
    }
  }

  private static void send(HttpExchange call, int status, String json) throws IOException {
    try (call) {
      byte[] body = json.getBytes(UTF_8);
      call.getResponseHeaders().set("Content-Type", "application/json");
      call.sendResponseHeaders(status, body.length);
      call.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    server.stop(1);
    threads.shutdown();
  }
}
