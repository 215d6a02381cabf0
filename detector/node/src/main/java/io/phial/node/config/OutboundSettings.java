package io.phial.node.config;

import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How a node calls other programs. Immutable.
 *
 * @param httpsProxy the proxy for https URLs, or null
 * @param httpProxy the proxy for http URLs, or null
 * @param noProxy the entries of {@code NO_PROXY}, in lower case
 * @param caFile certificates to trust besides Java's own; empty for none
 */
public record OutboundSettings(
    @Nullable Url httpsProxy, @Nullable Url httpProxy, List<String> noProxy, String caFile) {
  /** No proxy, and Java's own certificates. */
  public static final OutboundSettings DIRECT = new OutboundSettings(null, null, List.of(), "");

  /** The settings whose defaults are the variables that other programs read. */
  static final Map<Setting<?>, String> VARIABLES =
      Map.of(
          Settings.OUTBOUND_HTTPS_PROXY, "HTTPS_PROXY",
          Settings.OUTBOUND_HTTP_PROXY, "HTTP_PROXY",
          Settings.OUTBOUND_NO_PROXY, "NO_PROXY");

  private static final Pattern WITH_PORT = Pattern.compile("(\\[.+]|[^:]+):(\\d{1,5})");
  private static final Pattern NETWORK = Pattern.compile("(.+)/(\\d{1,3})");

  /** Returns the settings of a node. */
  public static OutboundSettings of(NodeConfig config) {
    return new OutboundSettings(
        config.get(Settings.OUTBOUND_HTTPS_PROXY).stream().findAny().orElse(null),
        config.get(Settings.OUTBOUND_HTTP_PROXY).stream().findAny().orElse(null),
        List.of(
            config.get(Settings.OUTBOUND_NO_PROXY).toLowerCase(Locale.ROOT).split("[,\\s]+", -1)),
        config.get(Settings.OUTBOUND_CA_FILE));
  }

  /** Returns the proxy for a URL, or null to call it directly. Loopback needs no proxy. */
  public @Nullable Url proxyFor(Url url) {
    String host = url.bareHost().toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    boolean isDirect =
        (address == null ? host.equals("localhost") : address.isLoopbackAddress())
            || noProxy.stream().anyMatch(entry -> covers(entry, host, address, url.usedPort()));
    return isDirect ? null : url.isTls() ? httpsProxy : httpProxy;
  }

  /**
   * An entry is *, a domain with its subdomains, an address or a network, with an optional port.
   */
  private static boolean covers(
      String entry, String host, @Nullable InetAddress address, int port) {
    Matcher withPort = WITH_PORT.matcher(entry);
    if (withPort.matches()) {
      return Integer.parseInt(withPort.group(2)) == port
          && covers(withPort.group(1), host, address, port);
    } else if (entry.equals("*")) {
      return true;
    } else if (address == null) {
      String domain = entry.replaceFirst("^\\*?\\.", "");
      return !domain.isEmpty() && ("." + host).endsWith("." + domain);
    }
    Matcher network = NETWORK.matcher(entry);
    boolean isNetwork = network.matches();
    byte[] own = address.getAddress();
    byte[] listed =
        NetUtil.createByteArrayFromIpAddressString(isNetwork ? network.group(1) : entry);
    int hostBits = isNetwork ? 8 * own.length - Integer.parseInt(network.group(2)) : 0;
    return listed != null
        && listed.length == own.length
        && new BigInteger(1, own).xor(new BigInteger(1, listed)).bitLength() <= hostBits;
  }
}
