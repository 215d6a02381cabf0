package io.phial.chaos.checker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The rules that Phial is known to break. Their findings are printed and counted like all others,
 * but do not decide the exit code. So a build can still notice the next rule that breaks.
 *
 * @param names as {@link Result#nameOf} gives them
 */
public record FailingRules(Set<String> names) {
  /** Every finding fails the run. */
  public static final FailingRules NONE = new FailingRules(Set.of());

  /**
   * Reads one name from each line. A comment begins with #.
   *
   * @throws IllegalArgumentException if a line is not the name of a rule
   */
  public static FailingRules read(Path file) throws IOException {
    Set<String> names = new TreeSet<>();
    Files.readAllLines(file).forEach(line -> names.add(line.replaceFirst("#.*", "").strip()));
    names.remove("");
    for (String name : names) {
      if (!Result.isName(name)) {
        throw new IllegalArgumentException(
            file + " must name rules such as 'accuracy for services', but has '" + name + "'");
      }
    }
    return new FailingRules(names);
  }

  /** Returns the names of the rules that a run has broken, and that are not listed here. */
  public List<String> unlisted(Result result) {
    return result.findings().stream()
        .map(result::nameOf)
        .filter(name -> !names.contains(name))
        .distinct()
        .toList();
  }
}
