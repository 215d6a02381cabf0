package io.phial.client.access;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * Sends HTTPS requests to a chosen address, and verifies the certificate against the URL's host.
 * The JDK alone would always use the first address of a name, even if that node is dead.
 */
final class FixedAddressSockets extends SSLSocketFactory {
  private final SSLContext context;
  private final SocketAddress address;

  FixedAddressSockets(SSLContext context, SocketAddress address) {
    this.context = context;
    this.address = address;
  }

  boolean uses(SSLContext other) {
    return context.equals(other);
  }

  void serve(HttpURLConnection request) {
    ((HttpsURLConnection) request).setSSLSocketFactory(this);
  }

  /** The JDK connects this plain socket, then passes it to the next method. */
  @Override
  public Socket createSocket() {
    return new Socket(Proxy.NO_PROXY) {
      @Override
      public void connect(SocketAddress first, int timeoutMillis) throws IOException {
        setTcpNoDelay(true);
        super.connect(address, timeoutMillis);
      }
    };
  }

  @Override
  public Socket createSocket(Socket plain, String host, int port, boolean autoClose)
      throws IOException {
    var socket = (SSLSocket) context.getSocketFactory().createSocket(plain, host, port, autoClose);
    // This holds even if the program has installed a lenient default HostnameVerifier.
    socket.setSSLParameters(TlsContexts.verifyingHost(socket.getSSLParameters()));
    return socket;
  }

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    throw otherAddress();
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress local, int localPort)
      throws IOException {
    throw otherAddress();
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws IOException {
    throw otherAddress();
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort)
      throws IOException {
    throw otherAddress();
  }

  private IOException otherAddress() {
    return new IOException("this factory connects only to " + address);
  }

  @Override
  public String[] getDefaultCipherSuites() {
    return context.getSocketFactory().getDefaultCipherSuites();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return context.getSocketFactory().getSupportedCipherSuites();
  }
}
