package io.phial.node.cli;

import io.phial.client.access.NodeApi;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints verdicts as they change, until interrupted. */
@Command(name = "watch", description = "Print verdict changes as they happen, until Ctrl-C.")
final class WatchCommand extends QueryCommand {
  private static final long RETRY_SECONDS = 2;

  @Parameters(
      paramLabel = "PREFIX",
      description =
          "Print only the clients with these ids or in these groups, such as shop/web (default: all clients and nodes).")
  private List<String> prefixes = List.of();

  @Option(
      names = "--count",
      paramLabel = "N",
      description = "Stop after N changes; 0 for no limit (default: ${DEFAULT-VALUE}).")
  private long count;

  private long printed;
  private boolean hasConnected;
  private @Nullable String lastEventId;

  /** The node whose stream is being read; empty after a break. */
  private String node = "";

  /** Keeps a reconnect from replaying events from before the start, or counting them as missed. */
  private String since = "";

  @Override
  public Integer call() throws IOException, InterruptedException {
    require(count >= 0, "--count must be 0 or more, was " + count);
    while (!isDone()) {
      try {
        read();
        if (!isDone()) {
          note("the node ended the stream");
        }
      } catch (SocketTimeoutException e) {
        // The cluster is quiet, or the node is frozen. Reopening the stream tells which.
        continue;
      } catch (IOException e) {
        // Do not retry the first connection, so that a wrong address fails fast.
        if (!hasConnected) {
          throw e;
        }
        note(String.valueOf(e.getMessage()));
      }
      node = "";
      if (!isDone()) {
        TimeUnit.SECONDS.sleep(RETRY_SECONDS);
      }
    }
    return Main.OK;
  }

  private void read() throws IOException {
    String query =
        prefixes.stream()
            .map(each -> "&prefix=" + NodeApi.encoded(each))
            .reduce(since, String::concat);
    InputStream body = api.stream("/v1/events" + query.replaceFirst("&", "?"), lastEventId);
    try (var lines = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8))) {
      if (hasConnected && !node.equals(api.base())) {
        note("reconnected to " + api.base());
      }
      hasConnected = true;
      node = api.base();
      String id = lastEventId;
      String event = "";
      String line;
      while (!isDone() && (line = lines.readLine()) != null) {
        if (line.startsWith("event: ")) {
          event = line.substring(7);
        } else if (line.startsWith(": refused: ")) {
          note(line.substring(2));
        } else if (since.isEmpty() && line.matches(": now [0-9]{1,18}")) {
          since = "&since=" + line.substring(6);
        } else if (line.startsWith("id: ")) {
          id = line.substring(4);
        } else if (line.startsWith("data: ")) {
          data(event, line.substring(6));
        } else if (line.isEmpty()) {
          // Only a whole event moves the position, or a break within one would lose it.
          lastEventId = id;
        }
      }
    }
  }

  private void data(String event, String data) throws IOException {
    if (event.equals("missed")) {
      String missed = JsonFields.parse(data).text("missed");
      note(
          missed.isEmpty() || !prefixes.isEmpty()
              ? "changes may have been missed: the node cannot resume where the stream ended"
              : missed + " changes were missed: the node no longer has them");
    } else if (event.equals("verdict")) {
      JsonFields change = JsonFields.parse(data);
      if (prefixes.isEmpty() || change.text("kind").equals("client")) {
        output.printNext(change, terminal -> text(change, terminal));
        printed++;
      }
    }
  }

  private static String text(JsonFields event, Terminal terminal) {
    return String.format(
        Locale.ROOT,
        "%-24s  %-6s  %s  %s -> %s  phi %s  %s%n",
        event.time("at"),
        Terminal.escape(event.text("kind")),
        terminal.bold(event.text("id")),
        terminal.verdict(event.text("from")),
        terminal.verdict(event.text("to")),
        event.phi(),
        Terminal.escape(event.text("reason")));
  }

  private boolean isDone() {
    // Output fails when the reader of a pipe has ended, as in "phial watch | head".
    return (count > 0 && printed >= count) || spec.commandLine().getOut().checkError();
  }

  private void note(String text) {
    spec.commandLine().getErr().println(Terminal.escape(text));
  }
}
