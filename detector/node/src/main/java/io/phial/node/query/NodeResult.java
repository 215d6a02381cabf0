package io.phial.node.query;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.phial.node.api.Json;
import io.vertx.core.buffer.Buffer;

/**
 * One node's part of an answer about all clients. Between nodes, it is the value's JSON with one
 * more field.
 *
 * @param slots how many slots the value covers; see {@link ClusterQueries#isPartial}
 */
record NodeResult<T>(@JsonUnwrapped T value, int slots) {
  private record Covered(int slots) {}

  Buffer encode() {
    return Buffer.buffer(Json.encode(this));
  }

  static <T> NodeResult<T> decode(Buffer body, Class<T> type) {
    byte[] json = body.getBytes();
    return new NodeResult<>(Json.decode(json, type), Json.decode(json, Covered.class).slots());
  }
}
