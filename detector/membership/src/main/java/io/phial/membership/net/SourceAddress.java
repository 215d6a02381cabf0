package io.phial.membership.net;

import io.netty.channel.Channel;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HexFormat;

/**
 * The key of every limit per address: the IPv4 address or the IPv6 /64, since one host can use a
 * whole /64.
 */
public final class SourceAddress {
  private static final int IPV6_NETWORK_BYTES = 8;

  private SourceAddress() {}

  /** Returns the key of an address. */
  public static String of(InetAddress address) {
    byte[] bytes = address.getAddress();
    return HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, IPV6_NETWORK_BYTES));
  }

  /** Returns the key of a numeric address. Any other text is its own key. */
  public static String of(String host) {
    // The parser refuses a scope that is the name of an interface.
    InetAddress parsed = NetUtil.createInetAddressFromIpAddressString(host.split("%", 2)[0]);
    return parsed == null ? host : of(parsed);
  }

  /** Returns the key of a connection's peer, or an empty string if that is unknown. */
  public static String of(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress peer ? of(peer.getAddress()) : "";
  }
}
