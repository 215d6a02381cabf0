package io.phial.chaos.load;

import io.netty.channel.IoEventLoop;
import io.netty.channel.nio.NioIoOps;
import io.netty.channel.nio.NioSelectableChannelIoHandle;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The sockets of a UDP fleet. Each destination has its own, because datagrams for a host that does
 * not answer ARP stay in the send buffer and block all others. Confined to the event loop, which
 * closes them when it ends.
 */
final class UdpSockets {
  private static final int BUFFER_BYTES = 4 << 20;
  private static final int READS_MAX = 4_096;

  private record Route(@Nullable InetSocketAddress to, int socket) {}

  private final IoEventLoop loop;
  private final BiConsumer<SocketAddress, ByteBuffer> receiver;
  private final Map<Route, DatagramChannel> open = new HashMap<>();
  private final ByteBuffer in = ByteBuffer.allocate(256);

  UdpSockets(IoEventLoop loop, BiConsumer<SocketAddress, ByteBuffer> receiver) {
    this.loop = loop;
    this.receiver = receiver;
  }

  /** Sends through the destination's socket of this number. Returns false if that fails. */
  boolean send(InetSocketAddress to, int socket, ByteBuffer data) {
    try {
      return !to.isUnresolved() && socket(to, socket).send(data, to) > 0;
    } catch (IOException e) {
      // The client notices through the missing ack.
      return false;
    }
  }

  DatagramChannel socket(InetSocketAddress to, int number) throws IOException {
    // Loopback needs no ARP. Sharing keeps a client's cookie valid at all nodes, as in the SDK.
    Route route = new Route(to.getAddress().isLoopbackAddress() ? null : to, number);
    DatagramChannel socket = open.get(route);
    if (socket == null) {
      socket = DatagramChannel.open();
      open.put(route, socket);
      socket.configureBlocking(false);
      socket.socket().setReceiveBufferSize(BUFFER_BYTES);
      socket.socket().setSendBufferSize(BUFFER_BYTES);
      loop.register(new Reader(socket)).syncUninterruptibly().getNow().submit(NioIoOps.READ);
    }
    return socket;
  }

  /** Reads into one buffer, whereas Netty's own channel allocates for every datagram. */
  @SuppressWarnings("try") // Netty declares that close() throws any exception.
  private final class Reader extends NioSelectableChannelIoHandle<DatagramChannel> {
    Reader(DatagramChannel socket) {
      super(socket);
    }

    @Override
    protected void handle(DatagramChannel socket, SelectionKey key) {
      try {
        SocketAddress from;
        for (int i = 0; i < READS_MAX && (from = socket.receive(in.clear())) != null; i++) {
          receiver.accept(from, in.flip());
        }
      } catch (IOException e) {
        // The clients notice through the missing acks.
      }
    }
  }

  /** Closes the sockets of the matching destinations. */
  void closeIf(Predicate<InetSocketAddress> obsolete) {
    for (Route route : List.copyOf(open.keySet())) {
      if (route.to() != null && obsolete.test(route.to())) {
        Objects.requireNonNull(open.remove(route)).socket().close();
      }
    }
  }
}
