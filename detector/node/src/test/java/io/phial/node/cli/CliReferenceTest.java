package io.phial.node.cli;

import io.phial.node.PhialNode;
import io.phial.node.config.Settings;
import io.phial.testkit.ReferencePage;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

class CliReferenceTest {
  @Test
  void shouldMatchTheCommands() throws IOException {
    CommandLine phial = Main.commandLine(Map.of(), config -> new PhialNode(config, "test"));
    StringBuilder text = new StringBuilder();
    for (CommandLine line : phial.getSubcommands().values()) {
      CommandSpec command = line.getCommandSpec();
      text.append("\n## ").append(command.qualifiedName()).append("\n\n");
      text.append(String.join("\n", command.usageMessage().description()));
      text.append("\n\n| Argument | Meaning |\n|---|---|\n");
      command.positionalParameters().forEach(each -> text.append(row(each.paramLabel(), each)));
      // Sort because reflection returns annotated methods in no fixed order.
      List<OptionSpec> options =
          command.options().stream().sorted(Comparator.comparing(OptionSpec::longestName)).toList();
      for (OptionSpec option : options) {
        if (!option.usageHelp() && !option.versionHelp() && !isSetting(option)) {
          String value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
          text.append(row(String.join(", ", option.names()) + value, option));
        }
      }
      Map<String, String> exitCodes = command.usageMessage().exitCodeList();
      text.append(exitCodes.isEmpty() ? "" : "\n| Exit code | Meaning |\n|---|---|\n");
      exitCodes.forEach((code, meaning) -> text.append("| " + code + " | " + meaning + " |\n"));
    }
    ReferencePage.check("cli.md", "commands", text.toString());
  }

  private static boolean isSetting(OptionSpec option) {
    return Settings.general().stream()
        .anyMatch(setting -> setting.flags().equals(List.of(option.names())));
  }

  private static String row(String name, ArgSpec argument) {
    String meaning = String.join(" ", argument.description()).replace("%%", "%");
    return "| `"
        + name.replace("|", "\\|")
        + "` | "
        + meaning
        + (argument.required() ? " Required." : "")
        + " |\n";
  }
}
