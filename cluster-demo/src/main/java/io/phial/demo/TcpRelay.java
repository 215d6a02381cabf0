package io.phial.demo;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Passes gossip connections to one node, and refuses them while that node is dead. Thread-safe.
 *
 * <p>Nodes recognise a crash by a closed connection followed by a refused one. The relay therefore
 * closes its port before it passes on the end of a connection. It uses plain sockets, because a
 * Vert.x server does not close in that order.
 */
final class TcpRelay {
  /** The kernel closes a dying process's sockets one by one. This lets it finish. */
  private static final long EXIT_MILLIS = 30;

  private static final int CONNECT_MILLIS_MAX = 1_000;

  @FunctionalInterface
  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  private record Listener(ServerSocket socket, Thread acceptor) {}

  private final InetSocketAddress own;
  private final InetSocketAddress node;
  private final AtomicBoolean opening = new AtomicBoolean();
  private volatile @Nullable Listener listener;

  TcpRelay(int port, int nodePort) {
    this.own = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    this.node = new InetSocketAddress(InetAddress.getLoopbackAddress(), nodePort);
  }

  /** The node was heard from, so the port should be open. Never blocks. */
  void onNodeHeard() {
    if (listener == null && opening.compareAndSet(false, true)) {
      inThread(() -> {
        try {
          mirror();
        } finally {
          opening.set(false);
        }
      });
    }
  }

  /** Opens or closes the port to match the node's. */
  private synchronized void mirror() throws IOException, InterruptedException {
    Listener open = listener;
    try (Socket probe = new Socket()) {
      probe.connect(node, CONNECT_MILLIS_MAX);
    } catch (IOException e) {
      if (open != null && !(e instanceof SocketTimeoutException)) {
        open.socket().close();
        // The port stays open until the blocked accept has returned.
        open.acceptor().join();
        listener = null;
      }
      return;
    }
    if (open == null) {
      ServerSocket socket = new ServerSocket(own.getPort(), 0, own.getAddress());
      listener = new Listener(socket, inThread(() -> accept(socket)));
    }
  }

  private void accept(ServerSocket socket) throws IOException {
    while (!socket.isClosed()) {
      Socket peer = socket.accept();
      inThread(() -> relay(peer));
    }
  }

  private void relay(Socket peer) throws IOException, InterruptedException {
    try (peer;
        Socket onward = new Socket()) {
      try {
        onward.connect(node, CONNECT_MILLIS_MAX);
        inThread(() -> copyAndClose(peer, onward));
        onward.getInputStream().transferTo(peer.getOutputStream());
      } finally {
        Thread.sleep(EXIT_MILLIS);
        mirror();
      }
    }
  }

  private static void copyAndClose(Socket from, Socket to) throws IOException {
    try (to) {
      from.getInputStream().transferTo(to.getOutputStream());
    }
  }

  private static Thread inThread(Work work) {
    Thread thread =
        new Thread(
            () -> {
              try {
                work.run();
              } catch (IOException e) {
                // A socket was closed or refused, which is how each of these threads ends.
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            },
            "tcp-relay");
    thread.setDaemon(true);
    thread.start();
    return thread;
  }
}
