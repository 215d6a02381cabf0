package io.phial.node.cli;

import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Prints picocli's completion script, which works in bash and zsh. */
@Command(
    name = "completion",
    description = "Print a script that completes commands and options in bash and zsh.",
    footer = {"", "Add this line to your shell's startup file:", "  source <(phial completion)"})
final class CompletionCommand implements Callable<Integer> {
  private final Supplier<CommandLine> allCommands;

  @Spec private CommandSpec spec;

  CompletionCommand(Supplier<CommandLine> allCommands) {
    this.allCommands = allCommands;
  }

  @Override
  public Integer call() {
    // PhialCommand turns these two into options, so only the script needs them as commands.
    CommandLine all = allCommands.get().addSubcommand(new CommandLine.HelpCommand());
    all.addSubcommand("version", CommandSpec.create());
    spec.commandLine().getOut().print(AutoComplete.bash("phial", all));
    spec.commandLine().getOut().flush();
    return Main.OK;
  }
}
