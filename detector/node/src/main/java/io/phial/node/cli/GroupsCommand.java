package io.phial.node.cli;

import io.phial.node.api.GroupsResponse;
import java.io.IOException;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Shows one level of the tree of client ids. */
@Command(name = "groups", description = "Count the clients in each group of ids, worst first.")
final class GroupsCommand extends QueryCommand {
  private static final String[] TITLES = {
    "GROUP", "LIVE", "ALIVE", "SUSPECT", "DEAD", "LEFT", "UNKNOWN"
  };

  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Show the groups below this one, such as shop/web (default: the top level).")
  private String prefix = "";

  @Override
  public Integer call() throws IOException {
    JsonFields answer = api.groups(prefix, GroupsResponse.LIMIT_MAX);
    output.print(answer, terminal -> table(answer, terminal));
    return Main.OK;
  }

  private static String table(JsonFields answer, Terminal terminal) {
    TextTable table = new TextTable(TITLES);
    for (JsonFields group : answer.objects("groups")) {
      table.row(cells(group.text("id") + (group.is("leaf") ? "" : "/"), group));
    }
    if (answer.list("groups").size() == GroupsResponse.LIMIT_MAX) {
      table.row(cells("(others)", answer.object("rest")));
    }
    table.row(cells("(total)", answer.object("total")));
    return table.render(terminal) + (answer.is("partial") ? "The counts may be incomplete.\n" : "");
  }

  private static String[] cells(String name, JsonFields group) {
    JsonFields all = group.object("clients").with("GROUP", name).with("LIVE", group.text("live"));
    return Stream.of(TITLES).map(all::text).toArray(String[]::new);
  }
}
