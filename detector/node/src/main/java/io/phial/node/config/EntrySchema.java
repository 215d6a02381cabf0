package io.phial.node.config;

import io.phial.common.Secret;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What the entries of one list may hold. The readers of both forms, the writer and the JSON Schema
 * all follow it.
 *
 * @param <T> what an entry becomes
 * @param fields the first is the id or the name
 * @param required the names of the options that every entry must have
 * @param constructor throws {@link IllegalArgumentException} with a message for the user. If one
 *     option is to blame, the message begins with its name.
 * @param completion adds the defaults that depend on the whole list
 * @param identity is equal for two entries that must not be in one list; empty if any may
 */
record EntrySchema<T>(
    List<Field> fields,
    List<String> required,
    int countMax,
    BiFunction<Place, Map<String, String>, T> constructor,
    UnaryOperator<List<T>> completion,
    Function<T, String> identity) {
  private static final int TYPOS_MAX = 2;

  Field key() {
    return fields.getFirst();
  }

  @Nullable Field field(String name) {
    for (Field field : fields) {
      if (field.name().equals(name)) {
        return field;
      }
    }
    return null;
  }

  @Nullable Field inOneLine(String typed) {
    String name = typed.toLowerCase(Locale.ROOT).replace('_', '-');
    return fields.stream().filter(it -> it.nameInOneLine().equals(name)).findAny().orElse(null);
  }

  boolean needsUrl() {
    return required.contains("url");
  }

  /** A receiver's stray word may be the second half of its password. */
  boolean mayQuoteWords() {
    return field("password") == null;
  }

  /** Says that an option does not exist. It is named if it cannot be a secret. */
  String unknown(String name, boolean isSurelyName) {
    String plain = name.toLowerCase(Locale.ROOT).replaceFirst("^every$", "interval");
    return fields.stream()
        .map(Field::name)
        .filter(
            known -> EditDistance.distance(known, plain) <= Math.min(TYPOS_MAX, known.length() / 2))
        .min(Comparator.comparingInt(known -> EditDistance.distance(known, plain)))
        .map(known -> "unknown option " + name + "; did you mean " + known + "?")
        .orElseGet(() ->
            "unknown option"
                + (isSurelyName ? " " + Secret.quote(name) : "")
                + "; the options are "
                + String.join(", ", fields.stream().map(Field::name).toList()));
  }

  /** Returns a schema whose entries must also have this option. */
  EntrySchema<T> requiring(String name) {
    return new EntrySchema<>(
        fields, List.of(key().name(), name), countMax, constructor, completion, identity);
  }

  /**
   * Reads the one-line form.
   *
   * @throws IllegalArgumentException with the first problem
   */
  List<T> parse(String text) {
    List<String> problems = new ArrayList<>();
    List<T> all =
        new EntryListReader<>(this, problems).read("", new YamlValue.Scalar(Place.FLAG, text));
    if (!problems.isEmpty()) {
      throw new IllegalArgumentException(problems.getFirst());
    }
    return all;
  }
}
