package io.phial.agent;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts every certificate. Only for checks that never leave the machine, where no certificate
 * could name the address. Java would add checks of its own to a plain trust manager.
 */
final class TrustAllManager extends X509ExtendedTrustManager {
  /** One context lets each check resume the session of the last. */
  private static @Nullable SSLContext context;

  private TrustAllManager() {}

  /** Returns a TLS socket on top of a connected one, which the caller must close too. */
  static synchronized Socket secure(Socket plain, String host) throws IOException {
    try {
      if (context == null) {
        SSLContext made = SSLContext.getInstance("TLS");
        made.init(null, new TrustManager[] {new TrustAllManager()}, null);
        context = made;
      }
      return context.getSocketFactory().createSocket(plain, host, plain.getPort(), false);
    } catch (GeneralSecurityException e) {
      throw new SSLException(e);
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) {}

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) {}

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
