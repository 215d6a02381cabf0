package io.phial.agent;

import io.phial.common.DurationText;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Watches a loopback port. Within the timeout, the port must accept a connection and, if a path is
 * set, answer {@code GET} with a status of 200 to 399.
 *
 * <p>A refused connection on a port that worked before is stronger evidence than a timeout, because
 * it comes from the kernel. A second check confirms it.
 */
final class PortWatch implements ProgramWatch {
  private static final int STATUS_LINE_BYTES_MAX = 256;
  private static final Pattern STATUS_LINE = Pattern.compile("HTTP/1\\.[01] \\d{3}");
  private static final long CONFIRM_MILLIS = 100;

  // Short, because the same thread checks the process.
  private static final int STAY_OPEN_MILLIS = 50;

  private final int port;
  private final @Nullable String path;
  private final Duration timeout;
  private final boolean refusedIsGone;
  private boolean served;

  /**
   * Creates the watch.
   *
   * @param path begins with a slash; null for a plain connection
   * @param refusedIsGone whether a refused connection, after good ones, means that the program is
   *     gone
   */
  PortWatch(int port, @Nullable String path, Duration timeout, boolean refusedIsGone) {
    this.port = port;
    this.path = path;
    this.timeout = timeout;
    this.refusedIsGone = refusedIsGone;
  }

  @Override
  public WatchResult look() {
    WatchResult seen = ask();
    if (seen.is(WatchResult.State.ALIVE)) {
      served = true;
      return seen;
    }
    if (!seen.is(WatchResult.State.ABSENT) || !served) {
      return seen;
    }
    if (!refusedIsGone) {
      return WatchResult.silent(seen.detail());
    }
    pause();
    if (!ask().is(WatchResult.State.ABSENT)) {
      return WatchResult.silent("port " + port + " was briefly closed");
    }
    served = false;
    return WatchResult.gone("nothing is listening on port " + port + " any more");
  }

  private static void pause() {
    try {
      Thread.sleep(CONFIRM_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Probes the port. Returns ABSENT if the connection is refused. */
  private WatchResult ask() {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), port), (int) timeout.toMillis());
      if (path == null) {
        return staysOpen(socket)
            ? WatchResult.alive("port " + port + " accepts connections", 0)
            : WatchResult.silent("port " + port + " accepts connections but closes them at once");
      }
      socket
          .getOutputStream()
          .write(
              ("GET "
                      + path
                      + " HTTP/1.1\r\nHost: localhost:"
                      + port
                      + "\r\nConnection: close\r\n\r\n")
                  .getBytes(StandardCharsets.US_ASCII));
      return judge(statusLine(socket, deadlineNanos));
    } catch (ConnectException e) {
      return WatchResult.absent("nothing is listening on port " + port);
    } catch (IOException e) {
      return WatchResult.silent(
          "no answer on port " + port + " within " + DurationText.exact(timeout));
    }
  }

  /** A proxy without a backend accepts a connection, then closes it without sending anything. */
  private static boolean staysOpen(Socket socket) {
    try {
      socket.setSoTimeout(STAY_OPEN_MILLIS);
      return socket.getInputStream().read() >= 0;
    } catch (IOException e) {
      return e instanceof SocketTimeoutException;
    }
  }

  // Check the deadline after each read, so a slow response cannot exceed it.
  private static String statusLine(Socket socket, long deadlineNanos) throws IOException {
    byte[] bytes = new byte[STATUS_LINE_BYTES_MAX];
    String start = "";
    while (start.length() < bytes.length && start.indexOf('\n') < 0) {
      long leftMillis = (deadlineNanos - System.nanoTime()) / 1_000_000;
      if (leftMillis <= 0) {
        throw new IOException("too slow");
      }
      socket.setSoTimeout((int) leftMillis);
      int read = socket.getInputStream().read(bytes, start.length(), bytes.length - start.length());
      if (read < 0) {
        break;
      }
      start = new String(bytes, 0, start.length() + read, StandardCharsets.ISO_8859_1);
    }
    return start;
  }

  private WatchResult judge(String line) {
    if (!STATUS_LINE.matcher(line).lookingAt()) {
      return WatchResult.silent("port " + port + " did not send an HTTP response");
    }
    String detail = "port " + port + " answers " + line.substring(9, 12);
    boolean isGood = line.charAt(9) == '2' || line.charAt(9) == '3';
    return isGood ? WatchResult.alive(detail, 0) : WatchResult.silent(detail);
  }
}
