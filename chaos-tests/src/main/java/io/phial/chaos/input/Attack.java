package io.phial.chaos.input;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/** Sends malformed input to local ports. Every step has a timeout. Not thread-safe. */
public final class Attack implements AutoCloseable {
  /** How a connection ends. The last two leave it open until the attack is closed. */
  enum Ending {
    CLOSE,
    RESET,
    HALF_CLOSE,
    HANG
  }

  private final List<SocketChannel> opened = new ArrayList<>();

  /** Sends numbered datagrams, with short pauses to avoid overflowing the receive buffer. */
  public static void datagrams(int port, int count, IntFunction<byte[]> datagram)
      throws IOException, InterruptedException {
    try (DatagramChannel channel = DatagramChannel.open()) {
      for (int i = 0; i < count; i++) {
        channel.send(ByteBuffer.wrap(datagram.apply(i)), local(port));
        Thread.sleep(i % 50 == 49 ? 5 : 0);
      }
    }
  }

  /** Makes numbered connections, one after another. The source picks how each one ends. */
  public void streams(int port, int count, Malformed source, IntFunction<byte[]> stream)
      throws IOException, InterruptedException {
    for (int i = 0; i < count; i++) {
      stream(port, ByteBuffer.wrap(stream.apply(i)), source.oneOf(List.of(Ending.values())));
    }
  }

  /** Writes for at most about a second, and discards the replies. */
  void stream(int port, ByteBuffer bytes, Ending ending) throws IOException, InterruptedException {
    SocketChannel channel = SocketChannel.open();
    opened.add(channel);
    try {
      channel.socket().connect(local(port), 2_000);
      channel.configureBlocking(false);
      ByteBuffer replies = ByteBuffer.allocate(65_536);
      for (int pauses = 0; bytes.hasRemaining() && pauses < 100; pauses++) {
        channel.write(bytes);
        channel.read(replies.clear());
        Thread.sleep(bytes.hasRemaining() ? 10 : 0);
      }
      if (ending == Ending.HALF_CLOSE) {
        channel.shutdownOutput();
      } else if (ending != Ending.HANG) {
        channel.socket().setSoLinger(ending == Ending.RESET, 0);
        channel.close();
      }
    } catch (IOException e) {
      // Resetting or refusing the connection is a valid response.
      channel.close();
    }
  }

  private static InetSocketAddress local(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  @Override
  public void close() throws IOException {
    for (SocketChannel channel : opened) {
      channel.close();
    }
  }
}
