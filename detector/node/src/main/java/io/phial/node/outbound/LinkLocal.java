package io.phial.node.outbound;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.HexFormat;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Recognizes link-local addresses and the metadata services of clouds, which hand out credentials.
 */
public final class LinkLocal {
  /** Why such an address is refused. */
  public static final String REFUSAL =
      "the address is link-local or a metadata service; probe.link-local allows those";

  /** Those outside 169.254.0.0/16: of AWS, Google, Oracle (two), Alibaba and Azure. */
  private static final Set<InetAddress> METADATA =
      Stream.of(
              "fd00:ec2::254",
              "fd20:ce::254",
              "fd00:c1::a9fe:a9fe",
              "192.0.0.192",
              "100.100.100.200",
              "168.63.129.16")
          .map(NetUtil::createInetAddressFromIpAddressString)
          .collect(Collectors.toSet());

  /** An IPv6 address with one of these starts ends in an IPv4 address (RFC 4291, RFC 6052). */
  private static final Set<String> EMBEDDING =
      Set.of("0".repeat(24), "0".repeat(20) + "ffff", "0064ff9b" + "0".repeat(16));

  private LinkLocal() {}

  /** Returns whether an address is one. */
  public static boolean covers(InetAddress written) {
    InetAddress address = unwrapped(written);
    return address.isLinkLocalAddress() || METADATA.contains(address);
  }

  /** Returns the IPv4 address that an IPv6 address stands for, or else the address itself. */
  static InetAddress unwrapped(InetAddress address) {
    byte[] bytes = address.getAddress();
    return bytes.length == 16 && EMBEDDING.contains(HexFormat.of().formatHex(bytes, 0, 12))
        ? InetAddress.ofLiteral(NetUtil.bytesToIpAddress(bytes, 12, 4))
        : address;
  }

  /** Returns whether a host is one as it is written. Resolves no name. */
  public static boolean covers(String host) {
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    // A proxy may read 2852039166 or 0xa9.254.43518 as an address, and know names that we do not.
    return address != null
        ? covers(address)
        : host.matches(
            "(?i)((0x\\p{XDigit}+|\\d+)\\.?){1,4}|metadata(\\.google\\.internal|\\.goog)?\\.?");
  }
}
