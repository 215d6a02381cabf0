package io.phial.chaos.benchmark.cost;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.phial.demo.NodePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.function.IntFunction;

/**
 * Sends the beats of many clients in turn, as a proxy would: over keep-alive connections to one
 * port, each with one request at a time. Not thread-safe.
 */
final class HttpLoad implements AutoCloseable {
  private final Selector selector = Selector.open();
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(4096);
  private final byte[] answer = new byte[4096];
  private final int clients;
  private int next;

  /** Connects, and gives each connection the header lines for its number. */
  HttpLoad(int port, int clients, int connections, IntFunction<String> headers) throws IOException {
    this.clients = clients;
    for (int i = 0; i < connections; i++) {
      String end = " HTTP/1.1\r\nHost: " + NodePorts.HOST + "\r\n" + headers.apply(i) + "\r\n";
      SocketChannel socket =
          SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      send(socket.configureBlocking(false).register(selector, SelectionKey.OP_READ, end));
    }
  }

  /** Sends as fast as the server answers, and returns how many beats it accepted. */
  long run(Duration time) throws IOException {
    long accepted = 0;
    for (long start = System.nanoTime(); System.nanoTime() - start < time.toNanos(); ) {
      selector.select(100);
      for (SelectionKey key : selector.selectedKeys()) {
        // On loopback, so short an answer comes in one piece.
        int length = Math.max(0, ((SocketChannel) key.channel()).read(buffer.clear()));
        buffer.flip().get(answer, 0, length);
        String text = new String(answer, 0, length, ISO_8859_1);
        if (text.startsWith("HTTP/1.1 200")) {
          accepted++;
        } else if (!text.startsWith("HTTP/1.1 503")) { // Nodes pace new clients with 503.
          throw new IOException("a beat got " + (length == 0 ? "a closed connection" : text));
        }
        send(key);
      }
      selector.selectedKeys().clear();
    }
    return accepted;
  }

  private void send(SelectionKey key) throws IOException {
    next = (next + 1) % clients;
    String request = "PUT /v1/clients/http-" + next + "/beat?interval=30s" + key.attachment();
    ((SocketChannel) key.channel()).write(buffer.clear().put(request.getBytes(ISO_8859_1)).flip());
  }

  @Override
  public void close() throws IOException {
    for (SelectionKey key : selector.keys()) {
      key.channel().close();
    }
    selector.close();
  }
}
