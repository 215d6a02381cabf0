package io.phial.chaos.limits;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One connection to a node's API. A loop must cost the caller far less than the node. */
final class Caller implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 10_000;

  /** The status is 0 if there was no answer. */
  record Answer(int status, String head, String body) {
    /** Returns the first group of a pattern in the head, or nothing. */
    String find(String regex) {
      Matcher found = Pattern.compile(regex, Pattern.CASE_INSENSITIVE).matcher(head);
      return found.find() ? found.group(1) : "";
    }
  }

  /** The HTTP port of a node. */
  final InetSocketAddress node;

  /** Empty for a stranger. */
  final String token;

  private final String source;
  private @Nullable Socket socket;
  private InputStream in = InputStream.nullInputStream();

  Caller(InetSocketAddress node, String source, String token) {
    this.node = node;
    this.source = source;
    this.token = token;
  }

  /** Connects to the port that is this far from the node's HTTP port. */
  Socket connect(int offset) throws IOException {
    Socket opened = new Socket();
    try {
      opened.setSoLinger(true, 0);
      opened.setSoTimeout(TIMEOUT_MILLIS);
      opened.bind(new InetSocketAddress(source, 0));
      opened.connect(
          new InetSocketAddress(node.getAddress(), node.getPort() + offset), TIMEOUT_MILLIS);
      return opened;
    } catch (IOException e) {
      opened.close();
      throw e;
    }
  }

  Answer ask(String line) {
    return ask(line, "", "");
  }

  /** Takes a line such as {@code GET /livez}, and headers that each end in CR LF. */
  Answer ask(String line, String headers, String body) {
    try {
      send(line, headers, body);
      StringBuilder head = new StringBuilder();
      while (head.length() < 4 || !head.substring(head.length() - 4).equals("\r\n\r\n")) {
        int next = in.read();
        if (next < 0) {
          throw new EOFException();
        }
        head.append((char) next);
      }
      var start = new Answer(Integer.parseInt(head.substring(9, 12)), head.toString(), "");
      String length = start.find("content-length: (\\d+)");
      byte[] rest = in.readNBytes(length.isEmpty() ? 0 : Integer.parseInt(length));
      if (length.isEmpty() || !start.find("connection: (close)").isEmpty()) {
        close();
      }
      return new Answer(start.status, start.head, new String(rest, ISO_8859_1));
    } catch (IOException e) {
      close();
      return new Answer(0, "", e.toString());
    }
  }

  /** Sends a request, and hangs up before its answer can have come. */
  void abandon(String line, String headers, String body) throws IOException, InterruptedException {
    try {
      send(line, headers, body);
      Thread.sleep(20);
    } finally {
      close();
    }
  }

  private void send(String line, String headers, String body) throws IOException {
    if (socket == null) {
      socket = connect(0);
      in = new BufferedInputStream(socket.getInputStream());
    }
    String request =
        line
            + " HTTP/1.1\r\nHost: localhost\r\n"
            + (token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n")
            + headers
            + ("Content-Length: " + body.length() + "\r\n\r\n" + body);
    socket.getOutputStream().write(request.getBytes(ISO_8859_1));
  }

  @Override
  public void close() {
    Socket open = socket;
    socket = null;
    try {
      if (open != null) {
        open.close();
      }
    } catch (IOException alreadyGone) {
      // The next request opens another.
    }
  }
}
