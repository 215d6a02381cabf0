package io.phial.client;

import io.phial.client.access.Credentials;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Prepares a new connection for beats: sets up TLS and reads the token. A worker runs each step,
 * and the beat loop waits for the socket in between.
 */
final class TcpHandshake {
  private final SocketChannel socket;
  private final Credentials credentials;
  private final @Nullable String tlsHost;
  private @Nullable TlsConnection tls;
  private String token = "";

  /** The node's certificate must name {@code tlsHost}, which is null without TLS. */
  TcpHandshake(SocketChannel socket, Credentials credentials, @Nullable String tlsHost) {
    this.socket = socket;
    this.credentials = credentials;
    this.tlsHost = tlsHost;
  }

  /** Returns the socket operation to wait for before the next step, or 0 when done. */
  int step() throws IOException {
    // This throws if the client gave up while the step was queued.
    var node = (InetSocketAddress) socket.getRemoteAddress();
    if (tlsHost == null) {
      credentials.warnIfExposed(node.getAddress());
    } else if (tls == null) {
      tls = new TlsConnection(socket, credentials.tlsEngine(tlsHost, node.getPort()));
    }
    int awaited = tls == null ? 0 : tls.handshake();
    if (awaited == 0) {
      token = credentials.token();
    }
    return awaited;
  }

  @Nullable TlsConnection tls() {
    return tls;
  }

  /** Returns the line to send first; empty without a token. */
  byte[] authLine() {
    return (token.isEmpty() ? "" : "AUTH " + token + "\n").getBytes(StandardCharsets.US_ASCII);
  }
}
