package io.phial.node.importer;

import java.util.List;
import java.util.regex.Pattern;

/** Names a job after the program that does its work. Other arguments may be passwords. */
final class JobNames {
  private static final int NESTING_MAX = 3;

  /** Commands that prepare or guard the work. */
  private static final Pattern PREPARATION =
      Pattern.compile(
          "cd|test|\\[\\[?|sleep|source|\\.|export|set|umask|command|mkdir|echo|printf|for|true|:");

  /** Words that stand before the program or the script. */
  private static final Pattern LAUNCHER =
      Pattern.compile(
          "[{}!]|if|then|else|fi|do|done|while|exec|env|nice|ionice|nohup|time|timeout|flock|sudo"
              + "|chronic|cronic|run-parts|(ba|da|z|k)?sh|(python|php|perl|ruby|node)[\\d.]*|java"
              + "|bundle");

  /** Their first argument is the name of a task. */
  private static final Pattern TASK_RUNNER =
      Pattern.compile(
          "artisan|manage\\.py|rake|rails|console|wp|drush|git|certbot|restic|borg|docker");

  /** An option, an assignment, a number, a lock file or an expansion. */
  private static final Pattern NO_PROGRAM =
      Pattern.compile(
          "(?s)-.*|\\w+=.*|[\\d.]+[smhd]?|.*\\.(lock|lck|lockfile|pid)|.*/lock/.*|\\$[^/]*");

  private JobNames() {}

  static String of(String command) {
    String name = find(command, 0);
    return name.isEmpty() ? "job" : name;
  }

  private static String find(String line, int nesting) {
    String fallback = "";
    for (List<String> words : ShellWords.commands(line)) {
      String name = program(words, nesting);
      if (!name.isEmpty() && !PREPARATION.matcher(name).matches()) {
        return name;
      }
      fallback = name.matches("[a-z]+") ? name : fallback;
    }
    return fallback;
  }

  private static String program(List<String> words, int nesting) {
    String launcher = "";
    for (int i = 0; i < words.size(); i++) {
      String word = words.get(i);
      String name = word.replaceFirst("/$", "");
      name = name.substring(name.lastIndexOf('/') + 1);
      String next = i + 1 < words.size() ? words.get(i + 1) : "";
      if (word.matches("-l?c") && launcher.matches(".*sh|flock")) {
        return nesting < NESTING_MAX ? find(next, nesting + 1) : launcher;
      } else if (word.matches("-[cer]") && launcher.matches("(python|php|perl|ruby|node).*")) {
        return launcher;
      } else if (word.matches("-[ugs]|-cp")) {
        i++;
      } else if (LAUNCHER.matcher(name).matches()) {
        launcher = name;
      } else if (!NO_PROGRAM.matcher(word).matches()) {
        boolean hasTask = TASK_RUNNER.matcher(name).matches() && next.matches("[a-z][a-z:_-]*");
        return name.replaceFirst("(?<=.)\\.(sh|bash|py|php|pl|rb|js|jar)$", "")
            + (hasTask ? "-" + next : "");
      }
    }
    return "";
  }
}
