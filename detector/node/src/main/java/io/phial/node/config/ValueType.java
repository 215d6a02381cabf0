package io.phial.node.config;

import java.util.function.Function;

/**
 * Parses and validates the value of a setting.
 *
 * @param <T> the value
 * @param bound completes the sentence "the option must be …"
 * @param reader throws {@link IllegalArgumentException} for a text outside the bound
 */
record ValueType<T>(String bound, Function<String, T> reader) {
  T parse(String text) {
    return reader.apply(text);
  }
}
