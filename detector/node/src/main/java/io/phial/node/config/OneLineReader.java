package io.phial.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the form of entries that flags and variables use: {@code shop/web min=2, backup cron='0 3 *
 * * *'}. An entry has an id or a name, perhaps a URL, and options. Any other word is an error, so a
 * mistyped option never becomes a part of an id.
 *
 * <p>A comma or a line break ends an entry, unless the next line begins with an option. Quotes go
 * around a whole value or id, and have no escapes. A {@code #} before a word begins a comment.
 */
final class OneLineReader {
  private static final Pattern OPTION = Pattern.compile("([A-Za-z][\\w-]*+)=");
  private static final Pattern CONTINUED = Pattern.compile("\\s*+" + OPTION);
  private static final Pattern URL = Pattern.compile("\\w++://");

  /** In a list of URLs, any other comma belongs to a query or a password. */
  private static final Pattern NEXT_WITH_URL =
      Pattern.compile(",(\\s|$|([^\\s,]++\\s++)?\\w++://)");

  /** Takes an error about an entry. */
  @FunctionalInterface
  interface Problems {
    void add(Entry entry, Place place, String problem);
  }

  private final EntrySchema<?> schema;
  private final String text;
  private final Problems problems;
  private final List<Entry> entries = new ArrayList<>();
  private @Nullable Entry open;
  private Place place;
  private int words;
  private int at;

  private OneLineReader(EntrySchema<?> schema, YamlValue.Scalar value, Problems problems) {
    this.schema = schema;
    this.text = value.text();
    this.place = value.place();
    this.problems = problems;
  }

  static List<Entry> read(EntrySchema<?> schema, YamlValue.Scalar value, Problems problems) {
    var reader = new OneLineReader(schema, value, problems);
    while (reader.at < reader.text.length()) {
      reader.step();
    }
    return reader.entries;
  }

  private void step() {
    char next = text.charAt(at);
    if (next == '#') {
      at = endOfLine();
    } else if (next == ',' || Character.isWhitespace(next)) {
      at++;
      if (next == ',' || (next == '\n' && !isAt(CONTINUED))) {
        open = null;
      }
      place = place.plusLines(next == '\n' ? 1 : 0);
    } else {
      if (open == null) {
        open = new Entry(place);
        entries.add(open);
        words = 0;
      }
      words++;
      word(open);
    }
  }

  private void word(Entry entry) {
    Matcher option = matcher(OPTION);
    String name = option.lookingAt() ? option.group(1) : null;
    at = name == null ? at : option.end();
    boolean isQuoted = at < text.length() && "'\"".indexOf(text.charAt(at)) >= 0;
    boolean isUrl = isAt(URL);
    String value = isQuoted ? quoted() : plain();
    String what = name != null && schema.inOneLine(name) != null ? name : "word " + words;
    if (value == null) {
      refuse(entry, what + " has a quote that is not closed, or not around its whole value");
    } else if (name != null) {
      option(entry, name, value);
    } else {
      Field field = isUrl ? schema.field("url") : schema.key();
      if (entry.isDamaged) {
        return; // The rest of a mistyped option would only repeat its error.
      } else if (field == null
          || entry.places.containsKey(field.name())
          || !isStart(entry, isUrl)) {
        String shown = schema.mayQuoteWords() ? "'" + value + "'" : what;
        refuse(
            entry,
            shown
                + " is not an option; write NAME=VALUE, and put an id or a value with spaces in quotes");
      } else if (!isQuoted && !isUrl && value.contains("=")) {
        refuse(entry, "put an id in quotes if it contains =");
      } else {
        entry.put(field, value, place);
      }
    }
  }

  /** The id comes first, and the URL first or second. */
  private boolean isStart(Entry entry, boolean isUrl) {
    return words == 1 || (isUrl && words == 2 && entry.places.containsKey(schema.key().name()));
  }

  private void option(Entry entry, String name, String value) {
    Field field = schema.inOneLine(name);
    if (field == null) {
      refuse(entry, schema.unknown(name, schema.mayQuoteWords()));
    } else if (value.isEmpty() && text.charAt(at - 1) == '=') {
      refuse(entry, field.name() + " needs a value right after its =");
    } else if (!entry.put(field, value, place)) {
      refuse(entry, field.name() + " must be given once");
    }
  }

  private @Nullable String quoted() {
    int start = at + 1;
    int end = text.indexOf(text.charAt(at), start);
    if (end < 0 || text.lastIndexOf('\n', end) >= start) {
      at = endOfLine();
      return null;
    }
    at = end + 1;
    boolean isWhole = at == text.length() || text.charAt(at) == ',' || "".equals(plain());
    return isWhole ? text.substring(start, end) : null;
  }

  private @Nullable String plain() {
    int start = at;
    while (at < text.length() && !Character.isWhitespace(text.charAt(at)) && !endsEntry()) {
      at++;
    }
    String value = text.substring(start, at);
    return value.contains("\"") ? null : value;
  }

  private boolean endsEntry() {
    return text.charAt(at) == ',' && (!schema.needsUrl() || isAt(NEXT_WITH_URL));
  }

  private int endOfLine() {
    int end = text.indexOf('\n', at);
    return end < 0 ? text.length() : end;
  }

  private boolean isAt(Pattern pattern) {
    return matcher(pattern).lookingAt();
  }

  private Matcher matcher(Pattern pattern) {
    return pattern.matcher(text).region(at, text.length());
  }

  private void refuse(Entry entry, String problem) {
    entry.isDamaged = true;
    problems.add(entry, place, problem);
  }
}
