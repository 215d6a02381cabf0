package io.phial.agent;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.phial.client.access.DaemonThreads;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers HTTP requests for a few short texts, on one thread that waits for no caller. Any pod can
 * reach this port, and a readiness probe depends on it. The JDK's server gives each caller a
 * thread, so a few hundred silent connections would make the pod unready.
 */
final class StatusHttpServer implements AutoCloseable {
  /** Beyond this, the oldest connection is closed. A probe sends its request at once. */
  private static final int CONNECTIONS_MAX = 256;

  private static final int REQUEST_BYTES_MAX = 2_048;

  /** An HTTP response in ASCII. */
  record Answer(int status, String text) {}

  /** Answers one path. It must not block, but may answer later. */
  interface Handler {
    CompletableFuture<Answer> answer();

    static Handler of(Supplier<Answer> atOnce) {
      return () -> CompletableFuture.completedFuture(atOnce.get());
    }
  }

  private static final Handler NOT_FOUND = Handler.of(() -> new Answer(404, "no such path\n"));

  private final Map<String, Handler> paths;
  private final ServerSocketChannel server = ServerSocketChannel.open();
  private final Selector selector = Selector.open();
  private final Set<SocketChannel> oldestFirst = new LinkedHashSet<>();

  /** Binds the port. Requests are answered after {@link #start}. */
  StatusHttpServer(String address, int port, Map<String, Handler> paths) throws IOException {
    this.paths = Map.copyOf(paths);
    try {
      server.bind(new InetSocketAddress(InetAddress.getByName(address), port), 4 * CONNECTIONS_MAX);
      server.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
    } catch (IOException e) {
      close();
      throw new IOException(address + ":" + port + ": " + e.getMessage(), e);
    }
  }

  void start() {
    DaemonThreads.start("phial-agent-health", this::serve);
  }

  int port() {
    return server.socket().getLocalPort();
  }

  private void serve() {
    while (selector.isOpen()) {
      try {
        selector.select(this::onReady);
      } catch (IOException | ClosedSelectorException e) {
        // The loop ends if the port was closed.
      }
    }
    Set.copyOf(oldestFirst).forEach(this::drop);
  }

  private void onReady(SelectionKey key) {
    try {
      if (key.channel() instanceof SocketChannel caller) {
        read(caller, key);
      } else {
        accept();
      }
    } catch (IOException | RuntimeException e) {
      if (key.channel() instanceof SocketChannel caller) {
        drop(caller);
      }
    }
  }

  private void accept() throws IOException {
    SocketChannel caller = server.accept();
    if (caller != null) {
      oldestFirst.add(caller);
      caller
          .configureBlocking(false)
          .register(selector, SelectionKey.OP_READ, ByteBuffer.allocate(REQUEST_BYTES_MAX));
    }
    if (oldestFirst.size() > CONNECTIONS_MAX) {
      drop(oldestFirst.iterator().next());
    }
  }

  private void read(SocketChannel caller, SelectionKey key) throws IOException {
    var request = (ByteBuffer) key.attachment();
    boolean isOver = caller.read(request) < 0 || !request.hasRemaining();
    String head = ISO_8859_1.decode(request.duplicate().flip()).toString();
    if (isOver || head.contains("\r\n\r\n")) {
      key.interestOps(0);
      String[] words = head.split("[ ?]", 3);
      var _ =
          paths
              .getOrDefault(words.length < 3 ? "" : words[1], NOT_FOUND)
              .answer()
              .whenComplete((answer, failure) -> send(caller, answer));
      oldestFirst.removeIf(one -> !one.isOpen());
    }
  }

  /** Runs on the thread that has the answer, which is null if its handler has failed. */
  private static void send(SocketChannel caller, @Nullable Answer answer) {
    try (caller) {
      if (answer != null) {
        String response =
            ("HTTP/1.1 " + answer.status + (answer.status == 200 ? " OK" : " Failed"))
                + "\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\nConnection: close"
                + ("\r\nContent-Length: " + answer.text.length() + "\r\n\r\n" + answer.text);
        // It fits into the buffer of any socket.
        caller.write(ISO_8859_1.encode(response));
      }
    } catch (IOException e) {
      // The caller has given up.
    }
  }

  private void drop(SocketChannel caller) {
    oldestFirst.remove(caller);
    closeQuietly(caller);
  }

  @Override
  public void close() {
    closeQuietly(server);
    closeQuietly(selector);
  }

  private static void closeQuietly(Closeable resource) {
    try {
      resource.close();
    } catch (IOException e) {
      // Nothing more can be done with it.
    }
  }
}
