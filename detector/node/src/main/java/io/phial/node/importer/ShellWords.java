package io.phial.node.importer;

import java.util.ArrayList;
import java.util.List;

/**
 * Splits a shell's line far enough to see which programs it runs. It expands nothing, and no
 * wrapped line depends on it being exact.
 */
final class ShellWords {
  private final List<List<String>> commands = new ArrayList<>();
  private final List<String> words = new ArrayList<>();
  private final StringBuilder word = new StringBuilder();
  private boolean isRedirected;

  private ShellWords() {}

  /** Returns the simple commands, each as its words without quotes and redirections. */
  static List<List<String>> commands(String line) {
    var split = new ShellWords();
    split.read(line);
    split.endCommand();
    return split.commands;
  }

  /** Quotes a word without a backslash, which the cron daemons read in different ways. */
  static String quoted(String text) {
    return text.matches("[\\w./:,@+-]+") ? text : "'" + text.replace("'", "'\"'\"'") + "'";
  }

  private void read(String line) {
    for (int i = 0; i < line.length(); i++) {
      char c = line.charAt(i);
      if (c == '\\' && i + 1 < line.length()) {
        word.append(line.charAt(++i));
      } else if (c == '\'' || c == '"') {
        int end = closing(line, i, c);
        word.append(line, i + 1, end);
        i = end;
      } else if (c == '`' || line.startsWith("$(", i)) {
        word.append('$');
        i = closing(line, i, c == '`' ? c : ')');
      } else if (c == '#' && word.isEmpty()) {
        return;
      } else if (c == '<' || c == '>') {
        word.setLength(word.toString().matches("\\d") ? 0 : word.length());
        endWord();
        isRedirected = true;
      } else if (c == ' ' || c == '\t' || (c == '&' && isRedirected && word.isEmpty())) {
        endWord();
      } else if (";&|()".indexOf(c) >= 0) {
        endCommand();
      } else {
        word.append(c);
      }
    }
  }

  private static int closing(String line, int start, char mark) {
    int at = start + 1;
    while (at < line.length() && line.charAt(at) != mark) {
      at += mark != '\'' && line.charAt(at) == '\\' ? 2 : 1;
    }
    return Math.min(at, line.length());
  }

  private void endWord() {
    if (!word.isEmpty()) {
      if (!isRedirected) {
        words.add(word.toString());
      }
      isRedirected = false;
      word.setLength(0);
    }
  }

  private void endCommand() {
    endWord();
    isRedirected = false;
    if (!words.isEmpty()) {
      commands.add(List.copyOf(words));
      words.clear();
    }
  }
}
