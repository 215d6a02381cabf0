package io.phial.node.clients;

import io.netty.util.NetUtil;
import io.phial.core.wire.Xxh64;
import io.phial.node.sockets.SourceAddress;
import java.net.InetAddress;

/**
 * Who registers a client.
 *
 * @param address host:port, which other words may follow; empty if unknown
 * @param subjectHash stands for the subject of its token or certificate; 0 for none
 */
record Caller(String address, long subjectHash) {
  static final Caller UNKNOWN = new Caller("", 0);

  static Caller of(String address, String subject) {
    return new Caller(address, subject.isEmpty() ? 0 : Xxh64.hash(subject, 0));
  }

  /** Returns the IPv4 address or the IPv6 /64. Empty for loopback, which may be a proxy for all. */
  String network() {
    String sender = address.split(" ", 2)[0];
    String host = sender.substring(0, Math.max(0, sender.lastIndexOf(':')));
    InetAddress parsed = NetUtil.createInetAddressFromIpAddressString(host);
    if (parsed == null) {
      return host;
    }
    return parsed.isLoopbackAddress() ? "" : SourceAddress.of(parsed);
  }
}
