package io.phial.chaos.checker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A seed with which Phial is known to break a rule in the simulator.
 *
 * @param line its line in the file, from 1
 * @param options the further options of {@code check --sim} that it needs
 * @param rules it breaks at least one of them; each as {@link Result#nameOf} gives it, or without
 *     its subject
 */
public record FailingSeed(int line, long seed, List<String> options, List<String> rules) {
  /**
   * Reads {@code SEED | OPTIONS | RULE, RULE} from each line. A comment begins with #.
   *
   * @throws IllegalArgumentException if a line has another form, or names no rule
   */
  public static List<FailingSeed> read(Path file) throws IOException {
    List<String> lines = Files.readString(file).replaceFirst("^\uFEFF", "").lines().toList();
    List<FailingSeed> seeds = new ArrayList<>();
    for (int i = 0; i < lines.size(); i++) {
      String text = lines.get(i).replaceFirst("#.*", "").strip();
      if (!text.isEmpty()) {
        seeds.add(parse(i + 1, text));
      }
    }
    return seeds;
  }

  private static FailingSeed parse(int line, String text) {
    String[] fields = text.split("\\s*\\|\\s*", -1);
    if (fields.length != 3 || !fields[0].matches("-?[0-9]{1,18}")) {
      throw new IllegalArgumentException(
          "line " + line + " must be SEED | OPTIONS | RULES, was '" + text + "'");
    }
    List<String> rules = List.of(fields[2].split("\\s*,\\s*", -1));
    for (String rule : rules) {
      if (!Result.isName(rule)
          && Stream.of(Result.Rule.values()).map(Object::toString).noneMatch(rule::equals)) {
        throw new IllegalArgumentException(
            "line " + line + " must name rules such as 'accuracy for jobs', was '" + rule + "'");
      }
    }
    List<String> options = fields[1].isEmpty() ? List.of() : List.of(fields[1].split("\\s+"));
    return new FailingSeed(line, Long.parseLong(fields[0]), options, rules);
  }

  /** Returns whether one of these broken rules, named by {@link Result#nameOf}, is expected. */
  public boolean expectsOneOf(List<String> broken) {
    return broken.stream()
        .anyMatch(name -> rules.contains(name) || rules.contains(name.replaceFirst(" for .*", "")));
  }
}
