package io.phial.agent;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/**
 * The agent's preStop hook. Notifies the agent that the pod is stopping, so the program's exit
 * counts as clean. It runs as a separate process because an HTTP hook cannot reach the loopback
 * interface.
 */
public final class PreStopHook {
  private static final int MILLIS = 3000;

  private PreStopHook() {}

  /** Exits with 0 if the agent accepted the request. */
  public static void main(String[] args) throws IOException {
    String port = System.getenv(AgentOption.PORT.environmentName());
    System.exit(tell(port == null ? AgentOption.PORT.defaultText() : port) ? 0 : 1);
  }

  static boolean tell(String port) throws IOException {
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(port)), MILLIS);
      socket.setSoTimeout(MILLIS);
      socket
          .getOutputStream()
          .write(
              "PUT /v1/ending HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
                  .getBytes(StandardCharsets.US_ASCII));
      byte[] status = socket.getInputStream().readNBytes(12);
      return new String(status, StandardCharsets.US_ASCII).endsWith(" 200");
    }
  }
}
