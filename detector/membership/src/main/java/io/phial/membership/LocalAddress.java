package io.phial.membership;

import io.netty.util.NetUtil;
import io.phial.Endpoint;
import io.phial.membership.net.SeedResolver;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The addresses of this member.
 *
 * @param bind where it listens
 * @param advertised where the others send
 * @param mapsOwnName false if the user has given {@value #OWN_NAME} as a number, and so means it
 * @param inner the addresses of this machine at which it listens
 */
record LocalAddress(
    Endpoint bind, Endpoint advertised, boolean mapsOwnName, Set<InetAddress> inner) {
  /** Debian and Ubuntu give the machine's own name this address. */
  private static final String OWN_NAME = "127.0.1.1";

  /** Only the default route leads to this address (RFC 5737). */
  private static final Endpoint FAR_AWAY = new Endpoint("192.0.2.1", 1);

  /** Chooses the addresses. Blocks, and throws a {@link JoinException} if the options give none. */
  static LocalAddress of(MembershipOptions options, List<Endpoint> seeds) throws IOException {
    String told = options.getAdvertisedAddress();
    String host = options.getHost();
    boolean mapsOwnName = options.seedEndpoints().stream().noneMatch(LocalAddress::isOwnName);
    InetAddress local =
        host != null
            ? resolve("host", host)
            : told != null ? new InetSocketAddress(0).getAddress() : towards(seeds, mapsOwnName);
    int port = options.getPort() == 0 ? freePort(local) : options.getPort();
    // The name of an interface means nothing on another machine.
    Endpoint bind = new Endpoint(NetUtil.toAddressString(local), port);
    Endpoint outer =
        told == null
            ? bind
            : new MembershipOptions().setPort(port).parse("advertised address", told);
    InetAddress outerHost = resolve("advertised address", outer.host());
    if (outerHost.isAnyLocalAddress()) {
      throw new JoinException(
          "the other members cannot send to "
              + outer
              + ": set one address as the host or as the advertised address");
    }
    Set<InetAddress> inner =
        local.isAnyLocalAddress()
            ? NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .collect(Collectors.toSet())
            : Set.of(local);
    return new LocalAddress(
        bind, new Endpoint(NetUtil.toAddressString(outerHost), outer.port()), mapsOwnName, inner);
  }

  /** Returns the address under which the members know a seed, which may be this one. */
  Endpoint asKnown(Endpoint seed) {
    if (mapsOwnName && isOwnName(seed)) {
      return seed.port() == bind.port() ? advertised : new Endpoint(advertised.host(), seed.port());
    }
    InetAddress host = NetUtil.createInetAddressFromIpAddressString(seed.host());
    if (host == null) {
      return seed;
    }
    return seed.port() == bind.port() && inner.contains(host)
        ? advertised
        : new Endpoint(NetUtil.toAddressString(host), seed.port());
  }

  /** Says why some seeds cannot answer, each cause after a semicolon. Empty if none is known. */
  String obstacles(SeedResolver names, List<Endpoint> seeds) {
    InetAddress own = MemberList.addressOf(bind).getAddress();
    StringBuilder text = new StringBuilder();
    for (Endpoint seed : seeds) {
      List<InetAddress> hosts =
          names.addressesOf(seed).stream()
              .map(it -> MemberList.addressOf(asKnown(it)).getAddress())
              .toList();
      if (hosts.isEmpty()) {
        text.append("; the name " + seed.host() + " has no address");
      } else if (!own.isAnyLocalAddress() && hosts.stream().allMatch(it -> isApart(own, it))) {
        text.append(
            "; this member listens at "
                + bind.host()
                + ", which cannot reach "
                + seed
                + ", so set its host");
      }
    }
    return text.toString();
  }

  private static boolean isApart(InetAddress own, InetAddress other) {
    return own.getClass() != other.getClass()
        || (own.isLoopbackAddress() && !other.isLoopbackAddress());
  }

  private static boolean isOwnName(Endpoint seed) {
    return seed.host().equals(OWN_NAME);
  }

  private static InetAddress resolve(String option, String host) {
    try {
      return InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      throw new JoinException(
          option + " " + host + " has no address: check it, or do not set it", e);
    }
  }

  /** Picks loopback only if no seed needs another address. */
  private static InetAddress towards(List<Endpoint> seeds, boolean mapsOwnName) {
    if (seeds.isEmpty()) {
      return InetAddress.getLoopbackAddress();
    }
    boolean hasOwnName = mapsOwnName && seeds.stream().anyMatch(LocalAddress::isOwnName);
    return Stream.concat(seeds.stream(), hasOwnName ? Stream.of(FAR_AWAY) : Stream.empty())
        .flatMap(LocalAddress::sourceFor)
        .min(Comparator.comparing(InetAddress::isLoopbackAddress))
        .orElseThrow(() ->
            new JoinException(
                "this machine has no route to " + seeds + ": check the seeds, or set the host"));
  }

  /** Connecting a datagram socket sends nothing, but makes the kernel choose a route. */
  private static Stream<InetAddress> sourceFor(Endpoint seed) {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(seed.host(), seed.port()));
      return Stream.of(socket.getLocalAddress()).filter(it -> !it.isAnyLocalAddress());
    } catch (IOException e) {
      return Stream.empty();
    }
  }

  private static int freePort(InetAddress host) throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, host)) {
      return socket.getLocalPort();
    }
  }
}
