package io.phial.node.cli;

import io.phial.node.config.EditDistance;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/**
 * The top-level command, and the other ways to write a command line that git and kubectl accept.
 */
@Command(
    name = "phial",
    description = "Detect failed processes, devices and nodes from their heartbeats.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "'phial help COMMAND' lists its options, and 'phial version' prints the version.",
      "Exit codes: 0 ok, 1 run-time failure, 2 bad usage or configuration."
    })
final class PhialCommand {
  private static final String SHARED_OPTION = "(--nodes?|--token-file|--ca-file|--output|-o)(=.*)?";

  /** Returns the arguments as picocli takes them, with the command or an option first. */
  static List<String> canonical(String[] args) {
    List<String> words = new ArrayList<>(List.of(args));
    int at = 0;
    while (at < args.length && args[at].matches(SHARED_OPTION)) {
      at += args[at].contains("=") ? 1 : 2;
    }
    if (at >= args.length || args[at].equals("help")) {
      boolean hasTopic = at + 1 < args.length && !args[at + 1].matches("help|version|-.*");
      return hasTopic ? List.of(args[at + 1], "--help") : List.of("--help");
    }
    Collections.rotate(words.subList(0, at + 1), 1);
    return args[at].equals("version") ? List.of("--version") : words;
  }

  /** Says that the first word is no command, and names one that resembles any word. */
  static String unknown(List<String> words, Set<String> commands) {
    String advice =
        Stream.concat(commands.stream(), Stream.of("help", "version"))
            .filter(name ->
                words.stream()
                    .filter(word -> !word.startsWith("-"))
                    .anyMatch(word -> EditDistance.distance(name, word) <= word.length() / 3))
            .map(name -> "did you mean 'phial " + name + "'?")
            .findFirst()
            .orElse("'phial help' lists them");
    return "unknown command '" + Terminal.escape(words.get(0)) + "'; " + advice;
  }
}
