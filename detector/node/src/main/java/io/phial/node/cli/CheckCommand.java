package io.phial.node.cli;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Turns a verdict into an exit code. */
@Command(
    name = "check",
    description = "Report the verdict of a client or node as an exit code.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:ALIVE",
      "1:Could not ask: the node did not answer, or answered with an error",
      "2:Invalid usage",
      "3:SUSPECT, or an UNREACHABLE node",
      "4:DEAD",
      "5:LEFT",
      "6:UNKNOWN, or no reachable node knows the id"
    })
final class CheckCommand implements Callable<Integer> {
  @Mixin private SubjectOptions wanted = new SubjectOptions();
  @Mixin private ApiOptions api;
  @Mixin private OutputOptions output = new OutputOptions();

  @Option(
      names = {"-q", "--quiet"},
      description = "Print only errors.")
  private boolean isQuiet;

  CheckCommand(Map<String, String> environment) {
    api = new ApiOptions(environment);
  }

  @Override
  public Integer call() throws IOException {
    Optional<Subject> subject = wanted.find(api);
    Fields summary = subject.map(Subject::summary).orElseGet(wanted::missing);
    if (!isQuiet) {
      output.print(
          summary,
          terminal ->
              subject.map(found -> found.headline(terminal) + ": ").orElse("")
                  + Terminal.escape(summary.text("reason"))
                  + (summary.is("partial") ? " (another node may know better)\n" : "\n"));
    }
    return switch (summary.text("verdict")) {
      case "ALIVE" -> Main.OK;
      case "SUSPECT", "UNREACHABLE" -> 3;
      case "DEAD" -> 4;
      case "LEFT" -> 5;
      default -> 6;
    };
  }
}
