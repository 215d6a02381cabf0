package io.phial.agent;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts every certificate. Only for checks that never leave the machine, where no certificate
 * could name the address.
 */
final class TrustAllManager implements X509TrustManager {
  /** One context lets each check resume the session of the last. */
  private static @Nullable SSLContext context;

  private TrustAllManager() {}

  /** Returns a TLS socket that is not connected yet. */
  static synchronized Socket newSocket() throws IOException {
    try {
      if (context == null) {
        SSLContext made = SSLContext.getInstance("TLS");
        made.init(null, new TrustManager[] {new TrustAllManager()}, null);
        context = made;
      }
      return context.getSocketFactory().createSocket();
    } catch (GeneralSecurityException e) {
      throw new SSLException(e);
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) {}

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) {}

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
