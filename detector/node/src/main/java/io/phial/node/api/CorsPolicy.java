package io.phial.node.api;

import io.phial.node.auth.OriginPolicy;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.List;

/**
 * Lets pages of the configured origins read the API (Fetch Standard, "CORS protocol"). The live
 * pages of the cluster's members may read too, so that they outlive their node. Confined to one
 * event loop.
 */
final class CorsPolicy {
  private final List<String> origins;
  private final OriginPolicy policy;

  CorsPolicy(List<String> origins, OriginPolicy policy) {
    this.origins = origins;
    this.policy = policy;
  }

  /** Adds the CORS headers. Returns true if the request was a preflight and is now answered. */
  boolean take(HttpServerRequest request) {
    if (origins.isEmpty() && request.getHeader("origin") == null) {
      return false;
    }
    HttpServerResponse response = request.response().putHeader("vary", "origin");
    String origin = origins.contains("*") ? "*" : request.getHeader("origin");
    if (origin == null || !policy.isNamed(origin)) {
      return false;
    }
    response.putHeader("access-control-allow-origin", origin);
    if (!request.method().equals(HttpMethod.OPTIONS)) {
      return false;
    }
    response
        .setStatusCode(204)
        .putHeader("access-control-allow-methods", "GET, HEAD")
        .putHeader(
            "access-control-allow-headers",
            "authorization, last-event-id, cache-control, content-type")
        .putHeader("access-control-max-age", "600")
        .end()
        .onFailure(cause -> response.reset());
    return true;
  }
}
