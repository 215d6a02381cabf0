package io.phial.controller;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads whatever the API server has accepted. One object that broke a limit of the parser would
 * fail the list of all namespaces. Thread-safe.
 */
final class LenientSerialization extends KubernetesSerialization {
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

  LenientSerialization() {
    super(MAPPER, true);
  }

  /** Leaves out {@code managedFields}, which can be nested deeply enough to overflow the stack. */
  @Override
  public <T> T unmarshal(InputStream json, TypeReference<T> type) {
    var rest = new ByteArrayOutputStream();
    try (JsonParser in = MAPPER.createParser(json);
        JsonGenerator out = MAPPER.createGenerator(rest)) {
      for (JsonToken token = in.nextToken(); token != null; token = in.nextToken()) {
        if (token == JsonToken.PROPERTY_NAME && in.currentName().equals("managedFields")) {
          in.nextToken();
          in.skipChildren();
        } else {
          out.copyCurrentEvent(in);
        }
      }
    }
    return super.unmarshal(new ByteArrayInputStream(rest.toByteArray()), type);
  }
}
