package io.phial.node.importer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Puts {@code phial run} around the command of a crontab's line, and recognises it there. */
final class RunWrapper {
  /** The job may need another Java than Phial. The shell expands this before it assigns. */
  private static final String RESTORE_JAVA =
      "/usr/bin/env -u JAVA_HOME ${JAVA_HOME:+\"JAVA_HOME=$JAVA_HOME\"}";

  private RunWrapper() {}

  /**
   * A call of {@code phial run} that a line already has.
   *
   * @param flags by their names without dashes
   */
  record Call(String id, Map<String, String> flags) {}

  /**
   * Returns the line with its command as one word for a second shell. The command keeps every
   * backslash and gains none, so cron unescapes it as before. The input stays outside.
   *
   * @param variables those that the crontab has set above the line
   */
  static String wrap(
      CrontabLine line, String id, Map<String, String> variables, ImportOptions options) {
    List<String> words = new ArrayList<>();
    boolean setsJava = !options.javaHome().isEmpty();
    if (setsJava) {
      words.add("JAVA_HOME=" + word(options.javaHome()));
    }
    words.addAll(List.of(word(options.launcher()), "run", word(id)));
    words.addAll(List.of("--node", word(String.join(",", options.nodes()))));
    if (!options.tokenFile().isEmpty()) {
      words.addAll(List.of("--token-file", word(options.tokenFile())));
    }
    if (!options.caFile().isEmpty()) {
      words.addAll(List.of("--ca-file", word(options.caFile())));
    }
    words.add(setsJava ? "-- " + RESTORE_JAVA : "--");
    words.addAll(List.of(word(shell(variables)), "-c", ShellWords.quoted(line.command())));
    return line.head() + String.join(" ", words) + line.input();
  }

  static String shell(Map<String, String> variables) {
    return variables.getOrDefault("SHELL", "/bin/sh");
  }

  private static String word(String text) {
    return ShellWords.quoted(text).replace("%", "\\%");
  }

  /** Returns the first call in a command. It may name Phial by a variable. */
  static @Nullable Call find(String command, ImportOptions options) {
    for (List<String> words : ShellWords.commands(command)) {
      for (int i = 0; i < words.size(); i++) {
        String word = words.get(i);
        if (word.equals(options.launcher()) || word.matches("(.*/)?phial|\\$\\{?PHIAL\\w*}?")) {
          Call call = call(words.subList(i + 1, words.size()));
          if (call != null) {
            return call;
          }
          break;
        }
      }
    }
    return null;
  }

  private static @Nullable Call call(List<String> words) {
    Map<String, String> flags = new HashMap<>();
    List<String> positional = new ArrayList<>();
    for (int i = 0; i < words.size() && !words.get(i).equals("--"); i++) {
      String[] flag = words.get(i).split("=", 2);
      if (!flag[0].startsWith("--")) {
        positional.add(words.get(i));
      } else if (flag.length == 2) {
        flags.put(flag[0].substring(2), flag[1]);
      } else if (!flag[0].equals("--send-output") && i + 1 < words.size()) {
        flags.put(flag[0].substring(2), words.get(++i));
      }
    }
    boolean isRun = positional.size() > 1 && positional.getFirst().equals("run");
    return isRun ? new Call(positional.get(1), flags) : null;
  }
}
