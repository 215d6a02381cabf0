package io.phial.node.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Generates shell completion from the commands' declarations. Picocli provides it only for bash.
 */
@Command(
    name = "completion",
    description = "Print a script that completes commands and options in a shell.",
    footer = {
      "",
      "Add one line to your shell's startup file:",
      "  bash  source <(phial completion bash)",
      "  zsh   source <(phial completion zsh)    # after compinit",
      "  fish  phial completion fish | source"
    })
final class CompletionCommand implements Callable<Integer> {
  /** In lower case, as users type them and shells complete them. */
  enum Shell {
    bash,
    zsh,
    fish
  }

  private static final String ZSH =
      """
      #compdef phial
      _phial() {
        if (( CURRENT == 2 )); then
          local -a subcommands=(COMMANDS)
          _describe command subcommands
          return
        fi
        shift words
        (( CURRENT-- ))
        case $words[1] in
      CASES  esac
      }
      if [[ $funcstack[1] == _phial ]]; then _phial "$@"; else compdef _phial phial; fi
      """;

  private final Supplier<CommandLine> allCommands;

  @Parameters(paramLabel = "SHELL", description = "One of bash, zsh and fish.")
  private Shell shell = Shell.bash;

  @Spec private CommandSpec spec;

  CompletionCommand(Supplier<CommandLine> allCommands) {
    this.allCommands = allCommands;
  }

  @Override
  public Integer call() {
    CommandLine phial = allCommands.get();
    List<CommandSpec> commands =
        phial.getSubcommands().values().stream().map(CommandLine::getCommandSpec).toList();
    String script =
        switch (shell) {
          case bash -> AutoComplete.bash("phial", phial);
          case zsh -> zsh(commands);
          case fish -> fish(commands);
        };
    spec.commandLine().getOut().print(script);
    spec.commandLine().getOut().flush();
    return Main.OK;
  }

  private static String zsh(List<CommandSpec> commands) {
    StringBuilder names = new StringBuilder();
    StringBuilder cases = new StringBuilder();
    for (CommandSpec command : commands) {
      names
          .append("\n      ")
          .append(quoted(command.name() + ":" + summary(command.usageMessage().description())));
      List<String> words = new ArrayList<>(List.of("    " + command.name() + ") _arguments -S"));
      for (OptionSpec option : command.options()) {
        String help = "[" + summary(option.description()).replace("]", "\\]") + "]";
        for (String name : option.names()) {
          String equals = name.startsWith("--") ? "=" : "+";
          words.add(
              quoted(
                  "*"
                      + name
                      + (option.arity().min() == 0 ? help : equals + help + zshValue(option))));
        }
      }
      for (ArgSpec parameter : command.positionalParameters()) {
        words.add(quoted((parameter.isMultiValue() ? "*" : "") + zshValue(parameter)));
      }
      cases.append(String.join(" \\\n      ", words)).append(" ;;\n");
    }
    return ZSH.replace("COMMANDS", names).replace("CASES", cases);
  }

  private static String zshValue(ArgSpec argument) {
    return ":value:" + (takesFiles(argument) ? "_files" : "(" + choices(argument) + ")");
  }

  private static String fish(List<CommandSpec> commands) {
    StringBuilder script = new StringBuilder("complete -c phial -f\n");
    for (CommandSpec command : commands) {
      script.append("complete -c phial -n __fish_use_subcommand -a ").append(command.name());
      script
          .append(" -d ")
          .append(quoted(summary(command.usageMessage().description())))
          .append('\n');
      for (ArgSpec argument : command.args()) {
        script
            .append("complete -c phial -n ")
            .append(quoted("contains -- " + command.name() + " (commandline -opc)[2]"));
        if (argument instanceof OptionSpec option) {
          for (String name : option.names()) {
            script.append(
                name.startsWith("--") ? " -l " + name.substring(2) : " -s " + name.substring(1));
          }
          script.append(option.arity().min() == 0 ? "" : " -r");
          script.append(" -d ").append(quoted(summary(option.description())));
        }
        script.append(takesFiles(argument) ? " -F" : " -f");
        script
            .append(choices(argument).isEmpty() ? "" : " -a " + quoted(choices(argument)))
            .append('\n');
      }
    }
    return script.toString();
  }

  private static boolean takesFiles(ArgSpec argument) {
    return argument instanceof OptionSpec option
        ? option.paramLabel().equals("FILE") || option.longestName().matches(".*-(file|dir)")
        : argument.isMultiValue();
  }

  private static String choices(ArgSpec argument) {
    Iterable<String> choices = argument.completionCandidates();
    return choices == null ? "" : String.join(" ", choices);
  }

  /** Returns the first sentence of a help text. */
  private static String summary(String[] description) {
    return String.join(" ", description).replaceFirst("\\.( .*)?$", "").replace("%%", "%");
  }

  private static String quoted(String text) {
    return "'" + text.replace("'", "'\\''") + "'";
  }
}
