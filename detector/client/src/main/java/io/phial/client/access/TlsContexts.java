package io.phial.client.access;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;

/** Creates TLS contexts. Clients that trust the same certificates share one. Thread-safe. */
public final class TlsContexts {
  private static final int SHARED_MAX = 8;
  private static final Map<String, SSLContext> SHARED = new HashMap<>();

  private TlsContexts() {}

  static SSLContext ofJdk() throws IOException {
    try {
      return SSLContext.getDefault();
    } catch (GeneralSecurityException e) {
      throw new IOException("this Java runtime cannot use TLS: " + e.getMessage(), e);
    }
  }

  /** Returns a context that trusts only these certificates. */
  public static synchronized SSLContext trusting(String pem) {
    if (SHARED.size() > SHARED_MAX) {
      SHARED.clear();
    }
    return SHARED.computeIfAbsent(pem, TlsContexts::create);
  }

  private static SSLContext create(String pem) {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      var in = new ByteArrayInputStream(pem.getBytes(StandardCharsets.ISO_8859_1));
      for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        store.setCertificateEntry("ca-" + store.size(), each);
      }
      if (store.size() == 0) {
        throw new IllegalArgumentException("it holds no certificate");
      }
      TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException("it must hold PEM certificates", e);
    }
  }

  /** Makes the handshake fail unless the certificate names the host. */
  static SSLParameters verifyingHost(SSLParameters parameters) {
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    return parameters;
  }
}
