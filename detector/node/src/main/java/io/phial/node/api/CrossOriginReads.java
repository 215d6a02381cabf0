package io.phial.node.api;

import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Lets pages of the configured origins read the API (Fetch Standard, "CORS protocol"). The live
 * pages of the cluster's members may read too, so that they outlive their node. Confined to one
 * event loop.
 */
final class CrossOriginReads {
  private static final int REMEMBERED_MAX = 64;
  private static final Pattern LOOPBACK =
      Pattern.compile("//(127\\.0\\.0\\.1|\\[::1]|\\[0:0:0:0:0:0:0:1]):");

  private final List<String> origins;
  private final Supplier<List<String>> nodeUrls;

  /** Members whose page has read from here. A page may stay open after gossip forgets its node. */
  private final ArrayDeque<String> remembered = new ArrayDeque<>();

  CrossOriginReads(List<String> origins, Supplier<List<String>> nodeUrls) {
    this.nodeUrls = nodeUrls;
    this.origins = origins;
  }

  /** Adds the CORS headers. Returns true if the request was a preflight and is now answered. */
  boolean take(HttpServerRequest request) {
    if (origins.isEmpty() && request.getHeader("origin") == null) {
      return false;
    }
    HttpServerResponse response = request.response().putHeader("vary", "origin");
    String origin = origins.contains("*") ? "*" : request.getHeader("origin");
    if (origin == null || !(origins.contains(origin) || isMember(origin))) {
      return false;
    }
    response.putHeader("access-control-allow-origin", origin);
    if (!request.method().equals(HttpMethod.OPTIONS)) {
      return false;
    }
    response
        .setStatusCode(204)
        .putHeader("access-control-allow-methods", "GET, HEAD")
        .putHeader("access-control-allow-headers", "last-event-id, cache-control, content-type")
        .putHeader("access-control-max-age", "600")
        .end()
        .onFailure(cause -> response.reset());
    return true;
  }

  private boolean isMember(String origin) {
    if (remembered.contains(origin)) {
      return true;
    }
    // Browsers omit the default port.
    List<String> spellings = List.of(origin, origin + ":80");
    for (String url : nodeUrls.get()) {
      if (spellings.contains(url)
          || spellings.contains(LOOPBACK.matcher(url).replaceFirst("//localhost:"))) {
        if (remembered.size() == REMEMBERED_MAX) {
          remembered.remove();
        }
        remembered.add(origin);
        return true;
      }
    }
    return false;
  }
}
