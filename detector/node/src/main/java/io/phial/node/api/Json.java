package io.phial.node.api;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;

/** Converts this package's records to and from JSON, for the API and for replies between nodes. */
public final class Json {
  static final JsonMapper MAPPER =
      JsonMapper.builder()
          // A newer node may send additional fields.
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .build();

  private Json() {}

  /** Encodes a record as UTF-8 JSON. */
  public static byte[] encode(Object value) {
    try {
      return MAPPER.writeValueAsBytes(value);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("cannot encode the record as JSON", e);
    }
  }

  /**
   * Decodes a record from UTF-8 JSON.
   *
   * @throws IllegalArgumentException if the JSON is not a valid record of that type
   */
  public static <T> T decode(byte[] json, Class<T> type) {
    try {
      T value = MAPPER.readValue(json, type);
      if (value == null) {
        throw new IllegalArgumentException("not a " + type.getSimpleName() + " but null");
      }
      return value;
    } catch (IOException e) {
      throw new IllegalArgumentException("not a " + type.getSimpleName(), e);
    }
  }
}
