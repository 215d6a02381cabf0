package io.phial.node.config;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Parses and validates the value of a setting.
 *
 * @param <T> the value
 * @param bound completes the sentence "the option must be …"
 * @param reader throws {@link IllegalArgumentException} for a text outside the bound
 * @param holdsSecrets whether the text must never be shown; the value then masks itself
 * @param entries null unless the value is a list of entries, which a file may give as maps
 */
record ValueType<T>(
    String bound,
    Function<String, T> reader,
    boolean holdsSecrets,
    @Nullable EntrySchema<?> entries) {
  ValueType(String bound, Function<String, T> reader) {
    this(bound, reader, false);
  }

  ValueType(String bound, Function<String, T> reader, boolean holdsSecrets) {
    this(bound, reader, holdsSecrets, null);
  }

  ValueType<T> withSecrets() {
    return new ValueType<>(bound, reader, true);
  }

  T parse(String text) {
    return reader.apply(text);
  }
}
