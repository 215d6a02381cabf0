package io.phial.chaos.bench;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The sockets of a UDP fleet. Each destination has its own, because datagrams for a host that does
 * not answer ARP stay in the send buffer and block all others. Confined to the fleet's thread.
 */
final class UdpFleetSockets {
  private static final int BUFFER_BYTES = 4 << 20;

  private record Route(@Nullable InetSocketAddress to, int socket) {}

  private final Selector selector;
  private final Map<Route, DatagramChannel> open = new HashMap<>();

  UdpFleetSockets(Selector selector) {
    this.selector = selector;
  }

  /** Sends through the destination's socket of this number. Returns false if that fails. */
  boolean send(InetSocketAddress to, int socket, byte[] data) {
    try {
      return !to.isUnresolved() && socket(to, socket).send(ByteBuffer.wrap(data), to) > 0;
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
      socket.register(selector, SelectionKey.OP_READ);
      socket.setOption(StandardSocketOptions.SO_RCVBUF, BUFFER_BYTES);
      socket.setOption(StandardSocketOptions.SO_SNDBUF, BUFFER_BYTES);
    }
    return socket;
  }

  /** Closes the sockets of the matching destinations. */
  void closeIf(Predicate<InetSocketAddress> obsolete) throws IOException {
    for (Route route : List.copyOf(open.keySet())) {
      if (route.to() != null && obsolete.test(route.to())) {
        open.remove(route).close();
      }
    }
  }

  void close() throws IOException {
    for (DatagramChannel socket : open.values()) {
      socket.close();
    }
  }
}
