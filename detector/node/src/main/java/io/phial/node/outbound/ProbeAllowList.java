package io.phial.node.outbound;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import io.netty.util.NetUtil;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The addresses that probes may call. Immutable.
 *
 * @param networks empty for all
 */
public record ProbeAllowList(boolean allowsLinkLocal, List<IpSubnetFilterRule> networks) {
  /** Why an address outside the networks is refused. */
  public static final String OUTSIDE = "the address is not in probe.networks";

  /** Reads the settings. */
  public static ProbeAllowList of(NodeConfig config) {
    return new ProbeAllowList(
        config.get(Settings.PROBE_LINK_LOCAL),
        config.get(Settings.PROBE_NETWORKS).stream()
            .map(it -> new IpSubnetFilterRule(it, IpFilterRuleType.ACCEPT))
            .toList());
  }

  /** Returns why an address must not be called, or null. */
  public @Nullable String refusal(InetAddress address) {
    if (!allowsLinkLocal && LinkLocal.covers(address)) {
      return LinkLocal.REFUSAL;
    }
    var socket = new InetSocketAddress(address, 0);
    return networks.isEmpty() || networks.stream().anyMatch(it -> it.matches(socket))
        ? null
        : OUTSIDE;
  }

  /** Returns why a host must not be called as it is written, or null. Resolves no name. */
  public @Nullable String refusal(String host) {
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    if (address != null) {
      return refusal(address);
    }
    return !allowsLinkLocal && LinkLocal.covers(host) ? LinkLocal.REFUSAL : null;
  }
}
