package io.phial.node.probe;

import io.phial.node.config.Url;
import io.phial.node.outbound.AddressScope;
import io.phial.protocol.ProbeResult.Outcome;
import java.net.InetAddress;
import java.net.SocketException;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the site of one call from steering it into a narrower {@link AddressScope}. The first
 * request is compared with the {@linkplain PinnedAddresses pinned addresses}, and each later one
 * with the server that has redirected. Confined to the call's event loop.
 */
final class ScopeGuard {
  private final AddressScope.Classifier classifier;
  private final UnaryOperator<List<InetAddress>> pin;

  /** Empty if only a proxy knows them. */
  private List<InetAddress> sources = List.of();

  private @Nullable String previousHost;

  /**
   * Creates the guard.
   *
   * @param pin takes the present addresses of the target's host, and returns the pinned ones
   */
  ScopeGuard(AddressScope.Classifier classifier, UnaryOperator<List<InetAddress>> pin) {
    this.classifier = classifier;
    this.pin = pin;
  }

  /** Takes the addresses of the next request's host, before any of them is judged. */
  void onResolved(List<InetAddress> addresses) {
    if (previousHost == null) {
      sources = pin.apply(addresses);
    }
  }

  /** Takes the address that a request goes to, or all that a proxy may choose from. */
  void onConnected(Url url, List<InetAddress> addresses) {
    previousHost = url.bareHost();
    sources = addresses;
  }

  /** Returns why the next request must not go to an address, or null. */
  @Nullable ProbeFailure refusal(InetAddress address) {
    String step = sources.contains(address) ? null : forbiddenStepTo(scopeOf(address));
    if (step == null) {
      return null;
    }
    // Other nodes may get other addresses for the name, so they must repeat the call.
    return previousHost == null
        ? ProbeFailure.noAnswer("refused a DNS change " + step)
        : new ProbeFailure(Outcome.BAD_ANSWER, "refused a redirect " + step);
  }

  private @Nullable String forbiddenStepTo(AddressScope next) {
    String step = AddressScope.OUTSIDE.forbiddenStepTo(next);
    for (int i = 0; step != null && i < sources.size(); i++) {
      step = scopeOf(sources.get(i)).forbiddenStepTo(next);
    }
    return step;
  }

  private AddressScope scopeOf(InetAddress address) {
    try {
      return classifier.scopeOf(address);
    } catch (SocketException e) {
      throw LocalRouteCheck.noSocket();
    }
  }

  /**
   * Returns why a proxy must not call a host whose addresses this node cannot tell, or null. Behind
   * a proxy, that may hold for every public site. With TLS, the server has to prove its name.
   */
  @Nullable ProbeFailure refusalOfUnresolved(Url url) {
    String host = url.bareHost();
    boolean isProven = url.isTls() && host.matches("(?i).+\\.(?!localhost\\.?$)[a-z][^.]*\\.?");
    return previousHost == null || previousHost.equalsIgnoreCase(host) || isProven
        ? null
        : new ProbeFailure(
            Outcome.BAD_ANSWER, "refused a redirect to a host whose address only the proxy knows");
  }
}
