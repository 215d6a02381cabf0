package io.phial.node.importer;

import io.phial.node.config.ConfigException;
import io.phial.node.config.Place;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A systemd unit with its drop-ins; see systemd.unit(5) and systemd.syntax(7).
 *
 * @param isMasked whether its file is empty
 * @param assignments in the order in which systemd applies them
 * @param unreadable the lines that systemd ignores with a warning
 */
record Unit(
    String name,
    Place place,
    boolean isMasked,
    List<Assignment> assignments,
    List<Place> unreadable) {
  private static final Pattern NAME =
      Pattern.compile("([\\w:.\\\\-]+?)(?:@([\\w:.@\\\\-]*))?\\.([a-z]+)");
  private static final Pattern SPECIFIER = Pattern.compile("%(.)");

  /** One {@code Key=value}. The key begins with its section, as in {@code Timer.OnCalendar}. */
  record Assignment(String key, String value) {}

  static boolean isName(String name) {
    return name.length() <= 255 && NAME.matcher(name).matches();
  }

  /** Returns null if neither the unit nor its template has a file. */
  static @Nullable Unit load(String name, UnitFiles files) throws ConfigException {
    Matcher parts = parts(name);
    String type = parts.group(3);
    String template = parts.group(1) + "@." + type;
    SourceFile own = files.unit(name);
    SourceFile file = own == null && parts.group(2) != null ? files.unit(template) : own;
    if (file == null) {
      return null;
    }
    List<String> directories = new ArrayList<>(List.of(name + ".d"));
    if (parts.group(2) != null) {
      directories.add(template + ".d");
    }
    String prefix = parts.group(1);
    for (int at = prefix.lastIndexOf('-'); at > 0; at = prefix.lastIndexOf('-', at - 1)) {
      directories.add(prefix.substring(0, at + 1) + "." + type + ".d");
    }
    directories.add(type + ".d");
    var unit =
        new Unit(
            name,
            new Place(file.name(), 0),
            file.text().isEmpty(),
            new ArrayList<>(),
            new ArrayList<>());
    unit.read(file);
    files.dropIns(directories).forEach(unit::read);
    return unit;
  }

  private static Matcher parts(String name) {
    Matcher parts = NAME.matcher(name);
    if (!isName(name) || !parts.matches()) {
      throw new IllegalArgumentException(
          "a unit must have a name such as backup.service, was " + name);
    }
    return parts;
  }

  private void read(SourceFile file) {
    String section = "";
    StringBuilder joined = new StringBuilder();
    List<String> lines = file.lines();
    for (int i = 0; i < lines.size(); i++) {
      String part = lines.get(i).strip();
      if (part.startsWith("#") || part.startsWith(";")) {
        continue;
      }
      boolean continues = part.endsWith("\\") && !part.endsWith("\\\\");
      joined.append(continues ? part.substring(0, part.length() - 1) + " " : part);
      if (continues && i + 1 < lines.size()) {
        continue;
      }
      String line = joined.toString().strip();
      joined.setLength(0);
      String[] pair = line.split("=", 2);
      if (line.startsWith("[") && line.endsWith("]")) {
        section = line.substring(1, line.length() - 1);
      } else if (pair.length == 2 && !section.isEmpty()) {
        assignments.add(new Assignment(section + "." + pair[0].strip(), pair[1].strip()));
      } else if (!line.isEmpty()) {
        unreadable.add(file.line(i));
      }
    }
  }

  /** Returns the last value of any of these keys; empty if there is none. */
  String value(String... keys) {
    List<String> wanted = List.of(keys);
    return assignments.reversed().stream()
        .filter(it -> wanted.contains(it.key()))
        .map(Assignment::value)
        .findFirst()
        .orElse("");
  }

  boolean isTrue(String key) {
    return value(key).matches("(?i)1|yes|y|true|t|on");
  }

  /** Returns the name without its type. */
  String stem() {
    return name.substring(0, name.lastIndexOf('.'));
  }

  /** Replaces the specifiers that follow from the unit's name, and leaves the others. */
  String expand(String text) {
    Matcher parts = parts(name);
    String instance = parts.group(2) == null ? "" : parts.group(2);
    return SPECIFIER
        .matcher(text)
        .replaceAll(it ->
            Matcher.quoteReplacement(
                switch (it.group(1)) {
                  case "i" -> instance;
                  case "I" -> instance.replace('-', '/').replace("\\x2d", "-");
                  case "n" -> name;
                  case "N" -> stem();
                  case "p" -> parts.group(1);
                  case "%" -> "%";
                  default -> it.group();
                }));
  }
}
