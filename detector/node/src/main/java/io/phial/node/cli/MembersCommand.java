package io.phial.node.cli;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;

/** Lists the nodes. */
@Command(name = "members", description = "List the nodes as a running node sees them.")
final class MembersCommand extends QueryCommand {

  @Override
  public Integer call() throws IOException {
    JsonFields answer = api.list("/v1/nodes", "nodes");
    JsonFields whole = answer.with("problems", problems(answer));
    output.print(whole, terminal -> table(whole, terminal));
    return Main.OK;
  }

  /** Returns the problems of the answering node, then those of the others with their ids. */
  private List<Object> problems(JsonFields answer) {
    List<Object> problems = new ArrayList<>(answer.list("problems"));
    try {
      problems.addAll(ExpectCommand.problems(api));
      JsonFields summary = api.list("/v1/summary", "nodes");
      for (JsonFields node : summary.objects("nodes")) {
        if (!node.text("id").equals(answer.text("self"))) {
          node.list("problems").forEach(text -> problems.add(node.text("id") + ": " + text));
        }
      }
      if (summary.is("partial")) {
        problems.add(
            "the counts of clients may be incomplete, because a node is loading clients, or a node or the store did not answer");
      }
      List<?> ids = summary.list("restarting");
      if (!ids.isEmpty()) {
        problems.add(
            ids.size() == 1
                ? "client " + ids.get(0) + " keeps restarting"
                : "these clients keep restarting: " + summary.text("restarting"));
      }
    } catch (IOException e) {
      problems.add("cannot list all problems: " + e.getMessage());
    }
    return problems;
  }

  private String table(JsonFields answer, Terminal terminal) {
    TextTable table =
        new TextTable("ID", "ZONE", "STATE", "PHI", "SILENCE", "RTT", "SLOTS", "GOSSIP", "REASON")
            .optional("GOSSIP", "ZONE", "RTT", "PHI");
    for (JsonFields node : answer.objects("nodes")) {
      table.row(
          node.text("id"),
          node.text("zone"),
          node.text("state"),
          node.phi(),
          node.duration("silenceMs"),
          node.duration("roundTripMs"),
          node.text("slots"),
          node.object("endpoints").text("gossip"),
          node.text("reason"));
    }
    String view =
        "self "
            + answer.text("self")
            + "  epoch "
            + answer.text("epoch")
            + "  view "
            + (answer.is("usable") ? "usable" : "unavailable");
    StringBuilder text = new StringBuilder(Terminal.escape(view)).append('\n');
    for (Object problem : answer.list("problems")) {
      text.append("! ").append(terminal.wrap(String.valueOf(problem), 2)).append('\n');
    }
    return text + table.render(terminal);
  }
}
