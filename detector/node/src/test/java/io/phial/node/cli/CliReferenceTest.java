package io.phial.node.cli;

import io.phial.node.PhialNode;
import io.phial.testkit.ReferencePage;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Generates the tables of {@code docs/reference/cli.md} from the commands. */
class CliReferenceTest {
  private final Map<String, CommandLine> commands =
      Main.commandLine(Map.of(), config -> new PhialNode(config, "test")).getSubcommands();

  @Test
  void shouldListEveryCommand() throws IOException {
    StringBuilder table = new StringBuilder("|Command|What it does|\n|---|---|\n");
    new TreeMap<>(commands)
        .forEach((name, command) -> {
          String summary = command.getCommandSpec().usageMessage().description()[0];
          table.append(row("`phial " + name + "`", summary));
        });
    ReferencePage.check("cli.md", "commands", table.toString());
  }

  @Test
  void shouldListTheExitCodesOfCheck() throws IOException {
    StringBuilder table = new StringBuilder("|Exit code|Meaning|\n|---|---|\n");
    commands
        .get("check")
        .getCommandSpec()
        .usageMessage()
        .exitCodeList()
        .forEach((code, meaning) -> table.append(row(code, meaning)));
    ReferencePage.check("cli.md", "exit-codes", table.toString());
  }

  private static String row(String name, String meaning) {
    return "|" + name + "|" + meaning + "|\n";
  }
}
