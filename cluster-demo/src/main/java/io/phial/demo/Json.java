package io.phial.demo;

import com.fasterxml.jackson.databind.ObjectMapper;

/** Holds the mapper, so that Jackson loads at its first use and does not delay the nodes' start. */
final class Json {
  static final ObjectMapper MAPPER = new ObjectMapper();

  private Json() {}

  static String write(Object value) {
    return MAPPER.valueToTree(value).toString();
  }
}
