package io.phial.node.cli;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows or raises the cluster's format level. */
@Command(name = "format-level", description = "Show or raise the cluster's format level.")
final class FormatLevelCommand extends QueryCommand {

  @Option(
      names = "--raise",
      paramLabel = "LEVEL",
      description = "Raise the level. You cannot undo this. Needs the admin right.")
  private @Nullable Integer level;

  @Override
  public Integer call() throws IOException {
    JsonFields answer =
        level == null
            ? api.list("/v1/nodes", "nodes")
            : api.call("PUT", "/v1/admin/format-level?level=" + level);
    output.print(answer, terminal -> text(answer, terminal));
    return Main.OK;
  }

  private static String text(JsonFields answer, Terminal terminal) {
    TextTable table = new TextTable("ID", "STATE", "LOWEST", "HIGHEST");
    for (JsonFields node : answer.objects("nodes")) {
      JsonFields formats = node.object("formats");
      table.row(
          node.text("id"), node.text("state"), formats.text("lowest"), formats.text("highest"));
    }
    String level = "format level " + Terminal.escape(answer.text("formatLevel")) + "\n";
    return answer.has("nodes") ? level + table.render(terminal) : level;
  }
}
