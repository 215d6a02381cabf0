package io.phial.node.config;

import java.util.function.Function;

/**
 * Parses, validates and formats the value of a setting.
 *
 * @param <T> the value
 * @param bound completes the sentence "the option must be …"
 * @param reader throws {@link IllegalArgumentException} for a text outside the bound
 * @param writer writes a value as in a configuration file
 */
record ValueType<T>(String bound, Function<String, T> reader, Function<T, String> writer) {
  T parse(String text) {
    return reader.apply(text);
  }

  String format(T value) {
    return writer.apply(value);
  }
}
