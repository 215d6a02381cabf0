package io.phial.node.cli;

import io.phial.node.config.Expectation;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Turns a verdict into an exit code. */
@Command(
    name = "check",
    description = "Report the verdict of a client, node or group as an exit code.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:ALIVE, or a group with enough live members",
      "1:Could not ask: the node did not answer, answered with an error, or cannot tell yet",
      "2:Invalid usage",
      "3:SUSPECT, or an UNREACHABLE node",
      "4:DEAD, a client that keeps restarting or failing, or a group with too few live members",
      "5:LEFT",
      "6:UNKNOWN, or the id does not exist, or too few members in an incomplete count"
    })
final class CheckCommand extends QueryCommand {
  @Mixin private ClientOrNodeOptions wanted = new ClientOrNodeOptions();

  @Option(
      names = {"-q", "--quiet"},
      description = "Print only errors.")
  private boolean isQuiet;

  @Option(
      names = "--min",
      paramLabel = "N",
      description =
          "Take ID as a group, such as shop/web, that needs this many live members"
              + " (default for an expected group: its minimum).")
  private @Nullable Integer min;

  @Override
  public Integer call() throws IOException {
    if (min != null) {
      return checkGroup(min);
    }
    if (!wanted.hasKind()) {
      for (JsonFields row : ExpectCommand.read(api).objects("expectations")) {
        if (row.number("min") > 0 && row.text("id").equals(Expectation.groupOf(wanted.id()))) {
          return row.has("management") ? checkManaged(row) : checkGroup((int) row.number("min"));
        }
      }
    }
    Optional<ClientOrNode> subject = wanted.find(api);
    JsonFields summary = subject.map(ClientOrNode::summary).orElseGet(wanted::missing);
    if (!isQuiet) {
      output.print(
          summary,
          terminal ->
              subject.map(found -> found.headline(terminal) + ": ").orElse("")
                  + Terminal.escape(summary.text("reason").replaceFirst("^keeps failing: ", ""))
                  + (summary.is("partial") ? " (another node may know better)\n" : "\n"));
    }
    boolean isFailing = subject.isPresent() && subject.get().row().is("failing");
    return switch (summary.text("verdict")) {
      case "ALIVE" -> isFailing ? 4 : Main.OK;
      case "SUSPECT", "UNREACHABLE" -> isFailing ? 4 : 3;
      case "DEAD" -> 4;
      case "LEFT" -> 5;
      default -> isFailing ? 4 : 6;
    };
  }

  /** Its members may send no beats, and its controller may know of a fault. */
  private int checkManaged(JsonFields row) {
    String fault = row.object("management").text("fault");
    String count = " has " + row.text("live") + " live and needs " + row.text("min");
    if (!isQuiet) {
      output.print(
          row,
          terminal ->
              "Group "
                  + terminal.bold(wanted.id())
                  + count
                  + (fault.isEmpty() ? "" : "; " + Terminal.escape(fault))
                  + "\n");
    }
    return row.is("met") ? Main.OK : 4;
  }

  private int checkGroup(int needed) throws IOException {
    require(needed >= 1, "--min must be 1 or more, was " + needed);
    // An unset variable in a script must not count the whole cluster.
    require(
        !wanted.id().isEmpty() && !wanted.hasKind(), "--min needs a group as ID, and no --kind");
    JsonFields answer = api.groups(Expectation.groupOf(wanted.id()), 0);
    long live = (long) answer.object("total").number("live");
    boolean isPartial = answer.is("partial");
    if (!isQuiet) {
      output.print(
          answer
              .object("total")
              .with("id", wanted.id())
              .with("min", needed)
              .with("met", live >= needed)
              .with("partial", isPartial),
          terminal ->
              "Group "
                  + terminal.bold(wanted.id())
                  + " has "
                  + live
                  + " live and needs "
                  + needed
                  + (isPartial ? " (the count may be incomplete)\n" : "\n"));
    }
    return live >= needed ? Main.OK : isPartial ? 6 : 4;
  }
}
