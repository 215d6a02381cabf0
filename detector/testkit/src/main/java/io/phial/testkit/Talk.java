package io.phial.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;

/** Sends bytes to a local port and reads the whole response. */
public final class Talk {
  /** The maximum number of response bytes to read: {@value}. */
  public static final int ANSWER_BYTES_MAX = 1 << 20;

  private static final int TIMEOUT_MILLIS = 20_000;

  private Talk() {}

  /**
   * Sends all bytes, half-closes the connection and reads until the peer closes it.
   *
   * @return the response with one character per byte; empty if the peer reset the connection
   * @throws SocketTimeoutException if the peer neither sends nor closes for 20 s
   */
  public static String over(int port, byte[]... said) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      try {
        for (byte[] bytes : said) {
          socket.getOutputStream().write(bytes);
        }
        socket.shutdownOutput();
        byte[] answer = socket.getInputStream().readNBytes(ANSWER_BYTES_MAX);
        return new String(answer, StandardCharsets.ISO_8859_1);
      } catch (SocketTimeoutException e) {
        throw e;
      } catch (IOException e) {
        return "";
      }
    }
  }

  /** Returns whether a response leaks an exception or a stack trace. */
  public static boolean isTrace(String answer) {
    return answer.contains("Exception") || answer.contains("\tat ");
  }
}
