package io.phial.chaos.checker.real;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.ReportedAvailability;
import io.phial.demo.JavaCommand;
import io.phial.harness.Tool;
import io.phial.node.config.Durations;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Asks real nodes for their availability and history. All methods block.
 *
 * @param originMillis when the run began, in Unix milliseconds
 */
record HttpAvailability(NodeProcesses nodes, long originMillis) implements ReportedAvailability {
  private static final int HEAP_MEGABYTES = 64;
  private static final Pattern CLOSED =
      Pattern.compile("(?m)^\\S+ +alert +(\\S+) +closed +([0-9]\\S*s|[0-9]+m) ");

  @Override
  public Shares measure(int node, String subject, long fromMillis, long untilMillis)
      throws IOException, InterruptedException {
    String path =
        ("/v1/availability?" + (subject.endsWith("/") ? "prefix=" : "subject=") + subject)
            + ("&from=" + (originMillis + fromMillis) + "&to=" + (originMillis + untilMillis));
    JsonNode it = nodes.ask(nodes.all().get(node), path);
    return new Shares(
        it.path("upMs").asLong(),
        it.path("downMs").asLong(),
        it.path("leftMs").asLong(),
        it.path("unknownMs").asLong(),
        it.path("outages").asInt());
  }

  @Override
  public List<Incident> closedAlerts(int node) throws IOException, InterruptedException {
    List<Incident> closed = new ArrayList<>();
    String after = "";
    do {
      String path = "/v1/history?kind=alert&state=closed&limit=1000" + after;
      JsonNode page = nodes.ask(nodes.all().get(node), path);
      for (JsonNode row : page.path("entries")) {
        String subject = row.path("subject").asText();
        closed.add(Incident.ofRow(subject, row.path("at").asLong(), row, originMillis));
      }
      after = page.has("next") ? "&after=" + page.path("next").asText() : "";
    } while (!after.isEmpty());
    return closed;
  }

  /** Records the lengths that {@code phial history} prints. */
  void readCommandLine(History history) throws IOException, InterruptedException {
    String node = NodeProcesses.uri(nodes.all().get(0), "").toString();
    List<String> args = List.of("history", "--kind=alert", "--limit=100000", "--node=" + node);
    Tool.Result result =
        Tool.attempt(
            Duration.ofMinutes(2), JavaCommand.of("io.phial.node.cli.Main", HEAP_MEGABYTES, args));
    if (result.exitCode() != 0) {
      history.couldNotCheck("phial history failed: " + result.output());
    }
    for (Matcher row = CLOSED.matcher(result.output()); row.find(); ) {
      long millis = Durations.parse(row.group(2)).toMillis();
      history.add(new Length("the command line", row.group(1), 0, millis));
    }
  }
}
