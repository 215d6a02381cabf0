package io.phial.node.sockets;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.SavedText;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.config.StartException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.shareddata.Shareable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The CAs that are in {@code tls.client-ca} now. Handshakes and rights both ask this object, so
 * they never disagree. Thread-safe.
 */
public final class ClientCertificateAuthorities implements X509TrustManager, Shareable {
  private static final Logger LOG = LoggerFactory.getLogger(ClientCertificateAuthorities.class);
  private static final String KEY = ClientCertificateAuthorities.class.getName();
  private static final String SETTING = "tls.client-ca";
  private static final String NONE_LEFT =
      SETTING + " is empty or missing, so this node refuses all client certificates";

  private volatile @Nullable X509TrustManager current;
  private volatile LoadingCache<SSLSession, Boolean> sessions = uncheckedSessions();
  // Only loads access this field, and loads never overlap.
  private String used = "";

  private ClientCertificateAuthorities() {}

  /** Returns the CAs of a Vert.x instance. There are none at first. */
  public static ClientCertificateAuthorities of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, ClientCertificateAuthorities>getLocalMap(KEY)
        .computeIfAbsent(KEY, key -> new ClientCertificateAuthorities());
  }

  /**
   * Loads the file, if one is set, and follows it. It must hold a CA now. Later, emptying or
   * deleting it withdraws all CAs, while a malformed file changes nothing. Both are problems.
   */
  public Future<?> watch(Vertx vertx, ClientProtocolSettings.Sockets config, MeterRegistry meters) {
    String file = config.clientCa();
    if (file.isEmpty()) {
      return Future.succeededFuture();
    }
    Reloader reloader = new Reloader(meters, "phial.tls.reloads", SETTING);
    Supplier<Future<Boolean>> load =
        () -> vertx.executeBlocking(() -> load(vertx, Path.of(file)), false);
    return load.get()
        .transform(first -> {
          if (current == null) {
            String why = first.failed() ? first.cause().getMessage() : "it is empty or missing";
            throw new StartException(SETTING + " " + file + " cannot be used: " + why);
          }
          reloader.start(vertx, config.tlsReload(), load);
          return Future.succeededFuture();
        });
  }

  private boolean load(Vertx vertx, Path file) throws Exception {
    if (file.toFile().length() > TlsFiles.FILE_BYTES_MAX) {
      throw new IOException("it must be at most " + TlsFiles.FILE_BYTES_MAX + " bytes");
    }
    String pem = Files.notExists(file) ? "" : SavedText.decode(Files.readAllBytes(file));
    if (pem.equals(used)) {
      return false;
    }
    var options = new PemTrustOptions().addCertValue(Buffer.buffer(pem));
    current =
        pem.isBlank()
            ? null
            : (X509TrustManager) options.getTrustManagerFactory(vertx).getTrustManagers()[0];
    // This comes second, so that the new cache holds no result of the old CAs.
    sessions = uncheckedSessions();
    used = pem;
    Reloader.report(vertx, KEY, pem.isBlank() ? NONE_LEFT : "");
    LOG.info("loaded {} {} authorities={}", SETTING, file, getAcceptedIssuers().length);
    return true;
  }

  /**
   * True if a current CA vouches for the peer. The handshake does not prove that: it may be old, or
   * have resumed an old session. Checks each session once for each set of CAs.
   */
  public boolean vouchesFor(SSLSession session) {
    return sessions.get(session);
  }

  private LoadingCache<SSLSession, Boolean> uncheckedSessions() {
    return Caffeine.newBuilder().weakKeys().executor(Runnable::run).build(this::check);
  }

  private boolean check(SSLSession session) {
    try {
      var chain = session.getPeerCertificates();
      checkClientTrusted(Arrays.copyOf(chain, chain.length, X509Certificate[].class), "UNKNOWN");
      return true;
    } catch (CertificateException | SSLPeerUnverifiedException untrusted) {
      return false;
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    X509TrustManager manager = current;
    if (manager == null) {
      throw new CertificateException(NONE_LEFT);
    }
    manager.checkClientTrusted(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("these CAs vouch only for clients");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    X509TrustManager manager = current;
    return manager == null ? new X509Certificate[0] : manager.getAcceptedIssuers();
  }
}
