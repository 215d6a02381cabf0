package io.phial.node.config;

import io.phial.common.Secret;
import io.phial.node.config.YamlValue.Absent;
import io.phial.node.config.YamlValue.Mapping;
import io.phial.node.config.YamlValue.Pair;
import io.phial.node.config.YamlValue.Scalar;
import io.phial.node.config.YamlValue.Sequence;
import io.phial.protocol.ClientIds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads lists of entries against their schema, as maps or in the one-line form, and finds all their
 * errors. An id must be unique in all the lists that one reader reads. Not thread-safe.
 *
 * @param <T> what an entry becomes
 */
final class EntryListReader<T> {
  private static final Pattern LAST_BREAKS = Pattern.compile("(?<!\n)\n++\\z");
  private static final Pattern WORD = Pattern.compile("[\\w.-]+");

  private record Problem(Entry entry, Place place, String text) {}

  private final EntrySchema<T> schema;
  private final List<String> problems;
  private final Map<String, Place> taken = new HashMap<>();
  private final List<Problem> found = new ArrayList<>();
  private int count;

  EntryListReader(EntrySchema<T> schema, List<String> problems) {
    this.schema = schema;
    this.problems = problems;
  }

  /**
   * Returns the valid entries of a list, and adds a problem for each error in the others.
   *
   * @param name of the list, for errors; may be empty
   */
  List<T> read(String name, YamlValue list) {
    List<YamlValue> items =
        switch (list) {
          case Sequence sequence -> sequence.items();
          case Scalar _, Absent _ -> List.of(list);
          case Mapping _ when schema.countMax() == 1 -> List.of(list);
          case Mapping _ -> {
            problems.add(
                list.place()
                    .describe("a list is needed here, not a map; begin each entry with '- '"));
            yield List.of();
          }
        };
    List<Entry> entries = items.stream().flatMap(item -> entries(item).stream()).toList();
    count += entries.size();
    if (count > schema.countMax()) {
      found.clear();
      problems.add(
          list.place()
              .describe(
                  (name.isEmpty() ? "the files" : name)
                      + " must have at most "
                      + schema.countMax()
                      + " entries, was "
                      + count));
      return List.of();
    }
    List<T> all = new ArrayList<>();
    for (Entry entry : entries) {
      int before = found.size();
      T built = build(entry);
      boolean isValid = found.size() == before && !entry.isDamaged;
      // With an example in the place of its id, it would seem to repeat another.
      String id = entry.options.get(schema.key().name());
      String identity = built == null ? "" : schema.identity().apply(built);
      if (built != null && (isValid || identity.equals(id)) && isNew(entry, identity) && isValid) {
        all.add(built);
      }
    }
    report(name, entries);
    return schema.completion().apply(all);
  }

  private void report(String name, List<Entry> entries) {
    Map<Entry, Integer> numbers = new HashMap<>();
    entries.forEach(entry -> numbers.put(entry, numbers.size() + 1));
    found.sort(
        Comparator.<Problem>comparingInt(it -> numbers.getOrDefault(it.entry, 0))
            .thenComparingInt(it -> it.place.line()));
    for (Problem problem : found) {
      String id = problem.entry.options.get(schema.key().name());
      // The first word of a receiver that cannot be read may be a secret.
      boolean mayName = schema.mayQuoteWords() || problem.entry.options.containsKey("url");
      String subject =
          id != null && mayName
              ? Secret.quote(ClientIds.printable(id))
              : "entry " + numbers.get(problem.entry);
      String text = (name.isEmpty() ? "" : name + ": ") + subject + ": " + problem.text;
      problems.add(problem.place.describe(text));
    }
    found.clear();
  }

  private List<Entry> entries(YamlValue item) {
    return switch (item) {
      case Absent _ -> List.of();
      case Scalar key when key.text().contains("-----BEGIN") ->
          List.of(unreadable(item, "an entry was expected, but this is a key or a certificate"));
      case Scalar line -> OneLineReader.read(schema, line, this::refuse);
      case Mapping map -> List.of(entry(map));
      case Sequence _ -> List.of(unreadable(item, "an entry must be a map, was a list"));
    };
  }

  private Entry unreadable(YamlValue item, String problem) {
    Entry entry = new Entry(item.place());
    entry.isDamaged = true;
    refuse(entry, item.place(), problem);
    return entry;
  }

  private Entry entry(Mapping map) {
    if (map.pairs().size() == 1 && map.pairs().getFirst().key().contains(" ")) {
      Entry split =
          unreadable(
              map,
              "YAML splits this line at its ': '; write the entry as a map with one option per line, or put the whole line in quotes");
      if (schema.mayQuoteWords()) {
        split.put(schema.key(), map.pairs().getFirst().key().split(" ", 2)[0], map.place());
      }
      return split;
    }
    Entry entry = new Entry(map.place());
    for (Pair pair : map.pairs()) {
      Field field = schema.field(pair.name());
      if (field == null) {
        entry.isDamaged = true;
        // A key without a value may be a piece of a secret, as in {password: a,b}.
        refuse(entry, pair.place(), schema.unknown(pair.key(), !(pair.value() instanceof Absent)));
      } else if (entry.places.containsKey(field.name())) {
        refuse(entry, pair.place(), field.name() + " must be given once");
      } else {
        add(entry, field, pair);
      }
    }
    return entry;
  }

  private void add(Entry entry, Field field, Pair pair) {
    switch (pair.value()) {
      case Absent _ -> {}
      // A block of text ends with a line break.
      case Scalar one when !field.isMap() ->
          entry.put(field, LAST_BREAKS.matcher(one.text()).replaceFirst(""), pair.place());
      case Mapping map when field.isMap() -> map.pairs().forEach(it -> addLine(entry, field, it));
      case YamlValue other -> {
        entry.isDamaged = true;
        String wanted = field.isMap() ? "a map" : "a single value";
        refuse(entry, pair.place(), field.name() + " must be " + wanted + ", was " + other.shape());
      }
    }
  }

  private void addLine(Entry entry, Field field, Pair pair) {
    String value = pair.value() instanceof Scalar one ? one.text() : "\n";
    if (!(pair.key() + value).contains("\n") && WORD.matcher(pair.key()).matches()) {
      entry.put(field, pair.key() + field.separator() + value, pair.place());
    } else {
      refuse(
          entry,
          pair.place(),
          field.name()
              + " must each be NAME: VALUE, with a space after the colon, a word as the name and one line as the value");
    }
  }

  /**
   * A constructor stops at its first error. To find the next, this puts a valid example in the
   * place of the wrong value, and tries again. The result is then only good for finding duplicates.
   */
  private @Nullable T build(Entry entry) {
    Map<String, String> options = new HashMap<>();
    Set<String> replaced = new HashSet<>();
    for (Field field : schema.fields()) {
      String typed = entry.options.get(field.name());
      try {
        if (typed != null) {
          options.put(field.name(), field.canonical(typed));
        } else if (schema.required().contains(field.name())) {
          throw new IllegalArgumentException(field.name() + " is missing");
        }
      } catch (IllegalArgumentException e) {
        if (typed != null || !entry.isDamaged) {
          refuse(entry, field, e);
        }
        replaced.add(field.name());
        options.put(field.name(), field.example());
      }
    }
    while (true) {
      try {
        return schema.constructor().apply(entry.place, options);
      } catch (IllegalArgumentException e) {
        Field field = schema.field(String.valueOf(e.getMessage()).split("[ ,]", 2)[0]);
        if (field != null && options.containsKey(field.name()) && replaced.add(field.name())) {
          refuse(entry, field, e);
          options.put(field.name(), field.example());
        } else {
          if (replaced.isEmpty() && !entry.isDamaged) {
            refuse(entry, entry.place, String.valueOf(e.getMessage()));
          }
          return null;
        }
      }
    }
  }

  private boolean isNew(Entry entry, String identity) {
    Place first = identity.isEmpty() ? null : taken.putIfAbsent(identity, entry.place);
    if (first != null) {
      refuse(
          entry,
          entry.place,
          "it must be given once" + (first.line() > 0 ? ", but is also at " + first : ""));
    }
    return first == null;
  }

  private void refuse(Entry entry, Field field, IllegalArgumentException cause) {
    String problem = String.valueOf(cause.getMessage());
    String typed = entry.options.get(field.name());
    if (typed != null && !problem.contains(", was ") && !field.isSecret() && !field.isMap()) {
      problem += ", was " + Violation.shown(typed);
    }
    String hint = Url.hintWithoutSecret(cause);
    problem += problem.endsWith(hint) ? "" : hint;
    refuse(entry, entry.places.getOrDefault(field.name(), entry.place), problem);
  }

  private void refuse(Entry entry, Place place, String problem) {
    found.add(new Problem(entry, place, Secret.quote(problem)));
  }
}
