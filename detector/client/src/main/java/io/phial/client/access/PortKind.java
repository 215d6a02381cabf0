package io.phial.client.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.phial.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Locale;

/** Which of a node's plain ports an address is. */
public enum PortKind {
  /** The node's {@code tcp.port}. */
  HEARTBEATS,
  /** The node's {@code http.port}, maybe behind a proxy. */
  HTTP,
  /** Nothing answers, or another program does. */
  UNKNOWN;

  private static final int TIMEOUT_MILLIS = 1_000;
  private static final int ADDRESSES_MAX = 4;
  private static final int HEAD_BYTES_MAX = 4_096;

  /**
   * Asks the port, without a token. Both kinds refuse a request for an unknown path in a way of
   * their own, and close the connection. Blocks for a few seconds at most, besides DNS.
   */
  public static PortKind ask(Endpoint port) {
    try {
      InetAddress[] all = InetAddress.getAllByName(port.host());
      PortKind kind = UNKNOWN;
      for (int i = 0; kind == UNKNOWN && i < Math.min(all.length, ADDRESSES_MAX); i++) {
        kind = ask(port, all[i]);
      }
      return kind;
    } catch (UnknownHostException _) {
      return UNKNOWN;
    }
  }

  private static PortKind ask(Endpoint port, InetAddress address) {
    String request = "GET /v1/ HTTP/1.1\r\nHost: " + port + "\r\nConnection: close\r\n\r\n";
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(address, port.port()), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      if (new String(socket.getInputStream().readNBytes(4), ISO_8859_1).equals("ERR ")) {
        return HEARTBEATS;
      }
      String rest = new String(socket.getInputStream().readNBytes(HEAD_BYTES_MAX), ISO_8859_1);
      return rest.toLowerCase(Locale.ROOT).contains("\r\ncontent-type: application/problem+json")
          ? HTTP
          : UNKNOWN;
    } catch (IOException _) {
      return UNKNOWN;
    }
  }
}
