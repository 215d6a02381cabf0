package io.phial.node.outbound;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Who can reach an address. A site may lead a probe only to an address that is at least as exposed
 * as its own. Immutable.
 *
 * @param isOwn whether this machine has the address. A call to it passes no firewall, whatever its
 *     range is.
 */
public record AddressScope(Range range, boolean isOwn) {
  /** The scope of a site of which nothing is known. */
  public static final AddressScope OUTSIDE = new AddressScope(Range.PUBLIC, false);

  /** Linux takes 0.0.0.0 for loopback. So are {@code ::} and {@code ::1}, once unwrapped. */
  private static final List<IpSubnetFilterRule> LOOPBACK = networks("127.0.0.0/8", "0.0.0.0/8");

  /** What the internet does not route (RFC 6890), but for the ranges for documentation. */
  private static final List<IpSubnetFilterRule> PRIVATE =
      networks(
          "10.0.0.0/8",
          "100.64.0.0/10",
          "172.16.0.0/12",
          "192.0.0.0/24",
          "192.168.0.0/16",
          "198.18.0.0/15",
          "224.0.0.0/3",
          "64:ff9b:1::/48",
          "fc00::/7",
          "fec0::/10",
          "ff00::/8");

  /** From the most exposed to the least. */
  public enum Range {
    PUBLIC,
    PRIVATE,
    LOOPBACK
  }

  /** Finds the scope of an address, as {@link AddressScope#of} does. */
  @FunctionalInterface
  public interface Classifier {
    /** Throws if it cannot list this machine's addresses. */
    AddressScope scopeOf(InetAddress address) throws SocketException;
  }

  private static List<IpSubnetFilterRule> networks(String... all) {
    return Stream.of(all).map(it -> new IpSubnetFilterRule(it, IpFilterRuleType.ACCEPT)).toList();
  }

  /**
   * Returns the present scope of an address. Sends nothing.
   *
   * @throws SocketException if no file descriptor is free to list this machine's addresses
   */
  public static AddressScope of(InetAddress written) throws SocketException {
    InetAddress address = LinkLocal.unwrapped(written);
    var socket = new InetSocketAddress(address, 0);
    if (LOOPBACK.stream().anyMatch(it -> it.matches(socket))) {
      return new AddressScope(Range.LOOPBACK, true);
    }
    boolean isPrivate =
        LinkLocal.covers(address) || PRIVATE.stream().anyMatch(it -> it.matches(socket));
    return new AddressScope(
        isPrivate ? Range.PRIVATE : Range.PUBLIC,
        NetworkInterface.getByInetAddress(address) != null);
  }

  /** Describes the step to another scope if a site must not take it, and returns null if it may. */
  public @Nullable String forbiddenStepTo(AddressScope next) {
    String from = range == Range.PUBLIC ? "from a public address" : "from a private address";
    if (next.range.compareTo(range) > 0) {
      return from + (next.range == Range.LOOPBACK ? " to loopback" : " to a private one");
    }
    return next.isOwn && !isOwn ? from + " to the node's own" : null;
  }
}
