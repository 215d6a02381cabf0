package io.phial.agent;

import io.phial.Endpoint;
import io.phial.common.DurationText;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Watches a local port. Within the timeout, the port must accept a connection and, if a path is
 * set, answer {@code GET} with a status of 200 to 399. As the kubelet does, it follows redirects on
 * the same machine, and trusts any certificate there.
 *
 * <p>A refused connection on a port that worked before is stronger evidence than a timeout, because
 * it comes from the kernel. A second check confirms it.
 */
final class PortWatch implements ProgramWatch {
  private static final int HEAD_BYTES_MAX = 16_384;
  private static final int REDIRECTS_MAX = 10;
  private static final Pattern STATUS_LINE = Pattern.compile("HTTP/1\\.[01] \\d{3}");
  private static final Pattern LOCATION = Pattern.compile("(?im)^location:[ \\t]*(.*?)[ \\t]*$");
  private static final Pattern LOCAL =
      Pattern.compile("(?i)https?://(localhost|127\\.0\\.0\\.1|\\[::1])(:\\d{1,5})?([/?#].*)?");
  private static final long CONFIRM_MILLIS = 100;

  // Short, because the same thread checks the process.
  private static final int STAY_OPEN_MILLIS = 50;

  private final int port;
  private final @Nullable String path;
  private final Duration timeout;
  private final boolean refusedIsGone;
  private final PodProbe probe;
  private boolean served;

  /**
   * Creates the watch.
   *
   * @param path begins with a slash; null for a plain connection
   * @param refusedIsGone whether a refused connection, after good ones, means that the program is
   *     gone
   * @param probe the probe of the pod whose way of calling the port to copy
   */
  PortWatch(
      int port, @Nullable String path, Duration timeout, boolean refusedIsGone, PodProbe probe) {
    this.probe = probe;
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
    try (Socket socket = newSocket(probe.isTls())) {
      socket.connect(address(port), (int) timeout.toMillis());
      if (path == null) {
        return (!probe.host().isEmpty() || staysOpen(socket))
            ? WatchResult.alive("port " + port + " accepts connections", 0)
            : WatchResult.silent("port " + port + " accepts connections but closes them at once");
      }
      return follow(get(socket, port, path, deadlineNanos), path, deadlineNanos);
    } catch (ConnectException e) {
      return WatchResult.absent("nothing is listening on port " + port);
    } catch (IOException e) {
      return WatchResult.silent(
          "no answer on port " + port + " within " + DurationText.exact(timeout));
    }
  }

  private static Socket newSocket(boolean isTls) throws IOException {
    return isTls ? TrustAllManager.newSocket() : new Socket(Proxy.NO_PROXY);
  }

  private InetSocketAddress address(int number) {
    return probe.host().isEmpty()
        ? new InetSocketAddress(InetAddress.getLoopbackAddress(), number)
        : new InetSocketAddress(probe.host(), number);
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

  /** Follows the redirects that begin with this answer. */
  private WatchResult follow(String firstHead, String firstPath, long deadlineNanos)
      throws IOException {
    String head = firstHead;
    String host = probe.host().isEmpty() ? "localhost" : probe.host();
    String from =
        (probe.isTls() ? "https://" : "http://")
            + new Endpoint(host, port)
            + firstPath.replaceAll("[^\\w/.~-]", "_");
    String calledHost = URI.create(from).getHost();
    for (int redirects = 1; isRedirect(head); redirects++) {
      Matcher location = LOCATION.matcher(head);
      if (!location.find()) {
        break;
      } else if (redirects == REDIRECTS_MAX) {
        return WatchResult.silent(
            "port " + port + " redirects " + REDIRECTS_MAX + " times in a row");
      }
      try {
        URI to = URI.create(from).resolve(location.group(1));
        from = to.toString();
        if (probe.host().isEmpty()
            ? !LOCAL.matcher(from).matches()
            : !calledHost.equals(to.getHost())) {
          break;
        }
        head = get(to, deadlineNanos);
      } catch (IllegalArgumentException | ConnectException | SSLException e) {
        return WatchResult.silent("port " + port + " redirects to an address that does not work");
      }
    }
    return judge(head);
  }

  private static boolean isRedirect(String head) {
    return STATUS_LINE.matcher(head).lookingAt() && head.charAt(9) == '3';
  }

  private String get(URI to, long deadlineNanos) throws IOException {
    boolean isTls = to.getScheme().equalsIgnoreCase("https");
    int port = to.getPort() >= 0 ? to.getPort() : isTls ? 443 : 80;
    String target =
        (to.getRawPath().isEmpty() ? "/" : to.getRawPath())
            + (to.getRawQuery() == null ? "" : "?" + to.getRawQuery());
    try (Socket socket = newSocket(isTls)) {
      socket.connect(address(port), leftMillis(deadlineNanos));
      return get(socket, port, target, deadlineNanos);
    }
  }

  /** Returns the start of the answer: its status line, or the whole head of a redirect. */
  private String get(Socket socket, int port, String target, long deadlineNanos)
      throws IOException {
    String request = "GET " + target + " HTTP/1.1\r\n" + headers(port) + "\r\n";
    socket.setSoTimeout(leftMillis(deadlineNanos));
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    byte[] chunk = new byte[256];
    String start = "";
    while (start.length() < HEAD_BYTES_MAX
        && !start.contains(isRedirect(start) ? "\r\n\r\n" : "\n")) {
      // Check the deadline before each read, so a slow response cannot exceed it.
      socket.setSoTimeout(leftMillis(deadlineNanos));
      int read = socket.getInputStream().read(chunk);
      if (read < 0) {
        break;
      }
      start += new String(chunk, 0, read, StandardCharsets.ISO_8859_1);
    }
    return start;
  }

  private String headers(int number) {
    List<String> lines = new ArrayList<>(probe.headers());
    boolean isProbe = !probe.host().isEmpty();
    List<String> usual =
        isProbe
            ? List.of(
                "Host: " + new Endpoint(probe.host(), number),
                "User-Agent: kube-probe/phial",
                "Accept: */*")
            : List.of("Host: localhost:" + number);
    for (String line : usual) {
      if (lines.stream()
          .noneMatch(it -> it.regionMatches(true, 0, line, 0, line.indexOf(':') + 1))) {
        lines.add(line);
      }
    }
    lines.add("Connection: close");
    return String.join("\r\n", lines) + "\r\n";
  }

  private static int leftMillis(long deadlineNanos) throws IOException {
    long millis = (deadlineNanos - System.nanoTime()) / 1_000_000;
    if (millis <= 0) {
      throw new IOException("too slow");
    }
    return (int) millis;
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
