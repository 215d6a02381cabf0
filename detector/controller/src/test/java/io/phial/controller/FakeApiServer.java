package io.phial.controller;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Answers lists and watches on a socket. Like a server without a watch cache, it sends no
 * bookmarks.
 */
final class FakeApiServer implements AutoCloseable {
  private static final int TEXT = 0x81;
  private static final int PING = 0x89;
  private static final int PONG = 0x8A;

  /** An open watch. */
  static final class Watch {
    final String target;
    private final DataOutputStream out;
    volatile boolean isSilent;
    volatile int pongs;

    Watch(String target, DataOutputStream out) {
      this.target = target;
      this.out = out;
    }

    synchronized void send(String type, String object) throws IOException {
      byte[] event = "{\"type\": \"%s\", \"object\": %s}".formatted(type, object).getBytes(UTF_8);
      out.write(TEXT);
      if (event.length < 126) {
        out.write(event.length);
      } else if (event.length < 65_536) {
        out.write(126);
        out.writeShort(event.length);
      } else {
        out.write(127);
        out.writeLong(event.length);
      }
      out.write(event);
    }

    private synchronized void pong() throws IOException {
      if (!isSilent) {
        out.write(new byte[] {(byte) PONG, 0});
        pongs++;
      }
    }
  }

  /** The bodies of the lists, by the end of their targets. Other lists are empty. */
  final Map<String, String> pages = new ConcurrentHashMap<>();

  /** Raw answers that the next requests for pods get instead. The connection stays open. */
  final Queue<String> answers = new ConcurrentLinkedQueue<>();

  final List<String> targets = new CopyOnWriteArrayList<>();
  volatile String answerToAll = "";
  volatile boolean swallowsFrames;
  private final List<Watch> watches = new CopyOnWriteArrayList<>();
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());

  FakeApiServer() throws IOException {
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          Socket socket = server.accept();
          sockets.add(socket);
          Thread.startVirtualThread(() -> serve(socket));
        }
      } catch (IOException _) {
        // It was closed.
      }
    });
  }

  ApiServerClient client(Duration timeout) throws IOException {
    return new ApiServerClient(
        "http://127.0.0.1:" + server.getLocalPort(), Path.of("none"), timeout);
  }

  static String answer(int code, String header, String body) {
    return "HTTP/1.1 %s X\r\nConnection: close\r\n%sContent-Length: %s\r\n\r\n%s"
        .formatted(code, header.isEmpty() ? "" : header + "\r\n", body.length(), body);
  }

  static String page(String next, String... items) {
    return "{\"metadata\": {\"resourceVersion\": \"1\", \"continue\": \"%s\"}, \"items\": [%s]}"
        .formatted(next, String.join(",", items));
  }

  List<Watch> watches(String plural) {
    return watches.stream().filter(one -> one.target.contains("/" + plural + "?")).toList();
  }

  long lists(String plural) {
    return targets.stream().filter(one -> one.contains("/" + plural + "?limit=500")).count();
  }

  private void serve(Socket socket) {
    try (socket) {
      var lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      String target = String.valueOf(lines.readLine()).replaceAll("^GET | HTTP/1.1$", "");
      Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
      lines
          .lines()
          .takeWhile(line -> !line.isEmpty())
          .forEach(line -> headers.put(line.split(": ", 2)[0], line.split(": ", 2)[1]));
      targets.add(target);
      var out = new DataOutputStream(socket.getOutputStream());
      String given = target.contains("/pods?") ? answers.poll() : null;
      String key = headers.get("Sec-WebSocket-Key");
      if (given != null || !answerToAll.isEmpty()) {
        out.writeBytes(given != null ? given : answerToAll);
      } else if (key != null) {
        upgrade(key, out);
        follow(new Watch(target, out), socket.getInputStream());
      } else if (headers.containsKey("Upgrade")) {
        // An HTTP/2 connection outlives its timeouts, and stays stuck after the network is back.
        out.writeBytes(answer(400, "", "only HTTP/1.1"));
      } else {
        String end = target.substring(target.lastIndexOf('/') + 1);
        out.writeBytes(answer(200, "", pages.getOrDefault(end, page(""))));
      }
      socket.getInputStream().readAllBytes();
    } catch (IOException | NoSuchAlgorithmException | UncheckedIOException _) {
      // The client has gone.
    }
  }

  private static void upgrade(String key, DataOutputStream out)
      throws IOException, NoSuchAlgorithmException {
    byte[] hash =
        MessageDigest.getInstance("SHA-1")
            .digest((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").getBytes(UTF_8));
    out.writeBytes(
        "HTTP/1.1 101 X\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: "
            + Base64.getEncoder().encodeToString(hash)
            + "\r\n\r\n");
  }

  private void follow(Watch watch, InputStream in) throws IOException {
    watch.isSilent = swallowsFrames;
    watches.add(watch);
    while (in.read() == PING) {
      // An empty ping has only its length and a mask.
      in.skipNBytes(5);
      watch.pong();
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
