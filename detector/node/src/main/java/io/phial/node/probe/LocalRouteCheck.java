package io.phial.node.probe;

import io.netty.util.NetUtil;
import io.phial.protocol.ProbeResult.Outcome;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.List;

/*
 * The error of a connection does not tell a missing route from an ICMP message of a distant router.
 * Connecting a UDP socket does: it consults only this host's routing table, and sends nothing.
 */

/** Finds local evidence that this node cannot call. Thread-safe; no method blocks. */
final class LocalRouteCheck {
  /** Only a default route leads to these. They belong to a root name server. */
  private static final List<InetAddress> FAR_AWAY =
      List.of(
          NetUtil.createInetAddressFromIpAddressString("198.41.0.4"),
          NetUtil.createInetAddressFromIpAddressString("2001:503:ba3e::2:30"));

  private LocalRouteCheck() {}

  static ProbeFailure noRoute() {
    return new ProbeFailure(Outcome.NOT_MADE, "this node has no route to the network");
  }

  static ProbeFailure noSocket() {
    return new ProbeFailure(Outcome.NOT_MADE, "this node has no free file descriptor or port");
  }

  /**
   * Returns whether this node has neither a route to any of some addresses, nor a default route.
   * With one, its network works, and a target that only has IPv6 must not pass for blind time.
   */
  static boolean isCutOffFrom(List<InetAddress> addresses) {
    return !addresses.isEmpty()
        && addresses.stream().noneMatch(LocalRouteCheck::leadTo)
        && FAR_AWAY.stream().noneMatch(LocalRouteCheck::leadTo);
  }

  /** Throws {@link #noSocket} if it cannot ask. */
  static boolean leadTo(InetAddress address) {
    try (DatagramChannel socket = DatagramChannel.open()) {
      return connects(socket, address);
    } catch (IOException e) {
      throw noSocket();
    }
  }

  private static boolean connects(DatagramChannel socket, InetAddress address) {
    try {
      return socket.connect(new InetSocketAddress(address, 9)).isConnected();
    } catch (IOException | UnsupportedAddressTypeException e) {
      return false;
    }
  }
}
