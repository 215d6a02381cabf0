package io.phial.agent;

import com.sun.net.httpserver.Headers;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may use the local API, which acts with the agent's token. Listening on loopback is
 * not enough: a browser or a proxy on this host can relay requests from the network.
 */
final class LocalApiGuard {
  private static final Pattern LOOPBACK =
      Pattern.compile("(?i)(localhost\\.?|127(\\.\\d{1,3}){3}|\\[::1])(:\\d{1,5})?");

  private LocalApiGuard() {}

  /** Returns why the request is refused, or null. */
  static @Nullable String problem(Headers request) {
    String host = request.getFirst("Host");
    if (host != null && !LOOPBACK.matcher(host).matches()) {
      return "Host must be localhost or 127.0.0.1";
    }
    // The agent serves no page, so every origin is foreign. Images and frames send no Origin.
    String site = request.getFirst("Sec-Fetch-Site");
    if (request.containsKey("Origin") || (site != null && !site.equals("none"))) {
      return "web pages must not call the agent";
    }
    boolean isRelayed =
        List.of("Forwarded", "X-Forwarded-For", "Via").stream().anyMatch(request::containsKey);
    return isRelayed ? "call the agent directly, not through a proxy" : null;
  }
}
