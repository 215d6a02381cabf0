package io.phial.node.cli;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Lists the open alerts. */
@Command(name = "alerts", description = "List what is wrong now, newest first.")
final class AlertsCommand extends QueryCommand {

  @Parameters(
      arity = "0..1",
      paramLabel = "test",
      description =
          "Send a test message instead, and print each receiver's answer. Fails unless all accept it. Needs the admin or expect right.")
  private @Nullable Action action;

  /** In lower case, as users type it. */
  enum Action {
    test
  }

  @Override
  public Integer call() throws IOException {
    if (action != null) {
      return test();
    }
    JsonFields answer = api.call("GET", "/v1/alerts");
    output.print(
        answer, terminal -> table(answer, terminal) + memberLists(answer) + runbooks(answer));
    return Main.OK;
  }

  private int test() throws IOException {
    JsonFields answer = api.call("POST", "/v1/admin/test-alert");
    List<JsonFields> receivers = answer.objects("receivers");
    if (receivers.isEmpty()) {
      throw new IOException("the node has no receivers: start it with PHIAL_ALERTS_RECEIVERS=URL");
    }
    TextTable table = new TextTable("RECEIVER", "FORMAT", "ANSWER");
    receivers.forEach(one -> table.row(one.text("name"), one.text("format"), one.text("answer")));
    output.print(answer, table::render);
    return receivers.stream().allMatch(one -> one.is("accepted")) ? Main.OK : Main.FAILED;
  }

  private static String status(JsonFields alert) {
    String open = alert.is("warning") ? "warning" : "open";
    return alert.has("mutedUntil") ? "muted" : alert.has("closesAt") ? "recovering" : open;
  }

  private static String closing(JsonFields alert) {
    if (!alert.has("closesAt")) {
      return "";
    }
    long millis = alert.time("closesAt").toEpochMilli() - System.currentTimeMillis();
    return "; closes in " + DurationText.rounded(Math.max(0, millis) * Nanos.MILLI);
  }

  private static String members(JsonFields alert) {
    return alert.objects("members").stream()
        .map(member -> "; " + member.text("id") + ": " + member.text("reason"))
        .collect(Collectors.joining());
  }

  /** A grouped alert names only a few clients, so this gives the command that lists all. */
  private static String memberLists(JsonFields answer) {
    return answer.objects("alerts").stream()
        .filter(alert -> alert.text("kind").equals("MANY"))
        .map(alert -> alert.text("subject") + "*")
        .map(ids ->
            "All clients of %s: phial clients '%s' --verdict DEAD"
                .formatted(ids, ids.replace("'", "'\\''")))
        .map(line -> Terminal.escape(line) + "\n")
        .collect(Collectors.joining());
  }

  /** The links follow the table, which would wrap them. */
  private String runbooks(JsonFields answer) {
    StringBuilder lines = new StringBuilder();
    for (JsonFields alert : answer.objects("alerts")) {
      String link = alert.text("runbook");
      if (!link.isEmpty()) {
        String url = link.startsWith("/") ? api.base() + link : link;
        lines
            .append(Terminal.escape("Runbook for " + alert.text("subject") + ": " + url))
            .append('\n');
      }
    }
    return lines.toString();
  }

  private static String table(JsonFields answer, Terminal terminal) {
    TextTable table =
        new TextTable("SUBJECT", "KIND", "DURATION", "STATUS", "REASON").optional("KIND");
    for (JsonFields alert : answer.objects("alerts")) {
      double endMillis =
          alert.has("recoveredAt") ? alert.number("recoveredAt") : System.currentTimeMillis();
      String lastLine = alert.text("details").strip().lines().reduce("", (a, b) -> b);
      table.row(
          alert.text("subject").isEmpty() ? "*" : alert.text("subject"),
          alert.text("kind"),
          HistoryCommand.incidentLength(endMillis - alert.number("since"), alert),
          status(alert),
          alert.text("reason")
              + members(alert)
              + (lastLine.isEmpty() ? "" : " (" + lastLine + ")")
              + closing(alert));
    }
    return (answer.list("alerts").isEmpty() ? "No alert is open.\n" : table.render(terminal))
        + (answer.is("partial") ? "The list may be out of date.\n" : "");
  }
}
