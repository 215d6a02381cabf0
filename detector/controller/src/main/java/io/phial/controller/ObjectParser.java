package io.phial.controller;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.util.function.Consumer;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads whatever the API server has accepted. An object may have 1.5 MB, and any team can fill a
 * page with them, so only one is a tree at a time. Thread-safe.
 */
final class ObjectParser {
  /** One object that broke a limit of the parser would fail the list of all namespaces. */
  private static final JsonMapper MAPPER =
      new JsonMapper(
          JsonFactory.builder()
              .streamReadConstraints(
                  StreamReadConstraints.builder()
                      .maxNameLength(Integer.MAX_VALUE)
                      .maxNestingDepth(Integer.MAX_VALUE)
                      .build())
              .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
              .build());

  private ObjectParser() {}

  /** Passes on each item of a list as it arrives, and returns the metadata of the list. */
  static JsonView readList(InputStream json, Consumer<JsonView> items) {
    JsonView metadata = JsonView.parse("{}");
    try (JsonParser in = MAPPER.createParser(json)) {
      in.nextToken();
      for (String name = in.nextName(); name != null; name = in.nextName()) {
        JsonToken value = in.nextToken();
        if (name.equals("items") && value == JsonToken.START_ARRAY) {
          while (in.nextToken() == JsonToken.START_OBJECT) {
            accept(copy(in), items);
          }
        } else if (name.equals("metadata")) {
          metadata = new JsonView(MAPPER.readTree(copy(in)));
        } else {
          in.skipChildren();
        }
      }
    }
    return metadata;
  }

  /** Passes on an event of a watch. */
  static void readEvent(String json, Consumer<JsonView> events) {
    try (JsonParser in = MAPPER.createParser(json)) {
      in.nextToken();
      accept(copy(in), events);
    }
  }

  private static synchronized void accept(byte[] json, Consumer<JsonView> consumer) {
    consumer.accept(new JsonView(MAPPER.readTree(json)));
  }

  /** Leaves out {@code managedFields}, which is often half of an object, and nested deeply. */
  private static byte[] copy(JsonParser in) {
    var rest = new ByteArrayOutputStream();
    try (JsonGenerator out = MAPPER.createGenerator(rest)) {
      do {
        if (in.hasToken(JsonToken.PROPERTY_NAME) && in.currentName().equals("managedFields")) {
          in.nextToken();
          in.skipChildren();
        } else {
          out.copyCurrentEvent(in);
        }
      } while (!out.streamWriteContext().inRoot() && in.nextToken() != null);
    }
    return rest.toByteArray();
  }
}
