package io.phial.node.access.http;

import io.phial.node.access.Problem;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.Map;

/**
 * A beat or goodbye whose sender has the right to send it.
 *
 * @param parameters the query parameters and {@code id}
 * @param address the sender's host:port
 * @param subject of the sender's token or certificate; empty on an open node
 */
record HttpBeat(
    boolean goodbye,
    Map<String, String> parameters,
    Buffer payload,
    String address,
    String subject) {
  /**
   * The response for the sender.
   *
   * @param retryAfterSeconds 0 for none
   * @param body JSON
   */
  record Answer(int status, int retryAfterSeconds, String body) {
    static Answer ok(JsonObject body) {
      return new Answer(200, 0, body.encode());
    }

    static Answer problem(int status, String detail) {
      return new Answer(status, 0, Problem.of(status, detail).encode());
    }

    static Answer of(JsonObject json) {
      return new Answer(
          json.getInteger("status"), json.getInteger("retry"), json.getString("body"));
    }

    JsonObject toJson() {
      return JsonObject.of("status", status, "retry", retryAfterSeconds, "body", body);
    }
  }

  static HttpBeat of(JsonObject json) {
    Map<String, String> parameters = new HashMap<>();
    json.getJsonObject("parameters")
        .forEach(entry -> parameters.put(entry.getKey(), (String) entry.getValue()));
    return new HttpBeat(
        json.getBoolean("goodbye"),
        parameters,
        json.getBuffer("payload"),
        json.getString("address"),
        json.getString("subject"));
  }

  JsonObject toJson() {
    return new JsonObject()
        .put("goodbye", goodbye)
        .put("parameters", parameters)
        .put("payload", payload)
        .put("address", address)
        .put("subject", subject);
  }

  String id() {
    return parameters.get("id");
  }
}
