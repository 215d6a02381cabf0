package io.phial.node.ingress;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.json.JsonObject;

/** The body of every HTTP error: a problem document (RFC 9457). */
public final class HttpProblem {
  /** The media type of a problem document. */
  public static final String CONTENT_TYPE = "application/problem+json";

  private HttpProblem() {}

  /** Creates a document. The detail tells the caller in one sentence what was wrong. */
  public static JsonObject of(int status, String detail) {
    return new JsonObject()
        .put("type", "about:blank")
        .put("title", HttpResponseStatus.valueOf(status).reasonPhrase())
        .put("status", status)
        .put("detail", detail);
  }
}
