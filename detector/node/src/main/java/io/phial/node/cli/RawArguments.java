package io.phial.node.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Passes on arguments that Java cannot decode, such as any that is not ASCII under cron, which sets
 * no locale. Linux still has their bytes, and a shell can rebuild them from octal escapes.
 */
final class RawArguments {
  private static final int REPLACEMENT_CHARACTER = 0xFFFD;

  // The x keeps the shell from dropping a final newline.
  private static final String DECODE =
      "for phial_word do shift; phial_word=$(printf '%bx' \"$phial_word\");"
          + " set -- \"$@\" \"${phial_word%x}\"; done; exec \"$@\"";

  private RawArguments() {}

  /**
   * Returns a command that runs the given one, which must be the last words of this process.
   *
   * @throws IOException if Java has lost some bytes, and they cannot be recovered
   */
  static List<String> exact(List<String> command) throws IOException {
    if (command.stream().allMatch(word -> word.indexOf(REPLACEMENT_CHARACTER) < 0)) {
      return command;
    }
    Path own = Path.of("/proc/self/cmdline");
    String line = Files.exists(own) ? Files.readString(own, StandardCharsets.ISO_8859_1) : "";
    // A zero byte follows each word.
    String[] words = line.split("\0", -1);
    List<String> shell = new ArrayList<>(List.of("/bin/sh", "-c", DECODE, "phial"));
    for (int i = 0, at = words.length - 1 - command.size(); i < command.size(); i++, at++) {
      if (at < 0 || !ascii(words[at]).equals(ascii(command.get(i)))) {
        throw new IOException("COMMAND has characters that this locale lacks; set LC_ALL=C.UTF-8");
      }
      shell.add(escaped(words[at]));
    }
    return shell;
  }

  private static String ascii(String word) {
    return word.replaceAll("\\P{ASCII}", "");
  }

  private static String escaped(String bytes) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < bytes.length(); i++) {
      char c = bytes.charAt(i);
      text.append(c == '\\' || c > '~' ? String.format(Locale.ROOT, "\\0%03o", (int) c) : c);
    }
    return text.toString();
  }
}
