package io.phial.node.api;

import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.List;

/** Lets pages of the configured origins read the API (Fetch Standard, "CORS protocol"). */
final class CrossOriginReads {
  private final List<String> origins;

  CrossOriginReads(List<String> origins) {
    this.origins = origins;
  }

  /** Adds the CORS headers. Returns true if the request was a preflight and is now answered. */
  boolean take(HttpServerRequest request) {
    if (origins.isEmpty()) {
      return false;
    }
    HttpServerResponse response = request.response().putHeader("vary", "origin");
    String origin = origins.contains("*") ? "*" : request.getHeader("origin");
    if (origin == null || !origins.contains(origin)) {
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
}
