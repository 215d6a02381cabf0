package io.phial.node.cli;

import static io.phial.node.cli.ApiOptions.parameter;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.protocol.BeatLine;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Asks about the past. */
@Command(
    name = "history",
    description = "Show what has happened, or for how long a client or group was up.")
final class HistoryCommand extends QueryCommand {
  private static final int PAGE_MAX = 1_000;
  private static final int LIMIT_MAX = 100_000;

  @Parameters(arity = "0..1", paramLabel = "ID", description = "A client, job, group or node.")
  private String prefix = "";

  @Option(
      names = "--from",
      paramLabel = "TIME",
      description = {
        "How long ago to start, such as 12h, or when, such as 2026-03-01 or 2026-03-01T22:00. Times without an offset are UTC.",
        "Default: no limit, or 1d with --availability"
      })
  private @Nullable String from;

  @Option(names = "--to", paramLabel = "TIME", description = "The end, written in the same way.")
  private @Nullable String to;

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      split = ",",
      description =
          "Only these entries: client, checks, ejection, run, alert, notice, change, node or phial.")
  private List<String> kinds = new ArrayList<>();

  @Option(
      names = "--author",
      paramLabel = "NAME",
      description = "Only the changes by this subject, or by the token with this id.")
  private String author = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = {"Show the newest N entries.", "Default: 50"})
  private int limit = 50;

  @Option(names = "--logs", description = "Print the whole log of each run.")
  private boolean hasLogs;

  @Option(names = "--availability", description = "Add up the time that was up, down and unknown.")
  private boolean isAvailability;

  @Option(
      names = "--min",
      paramLabel = "N",
      description = {
        "With --availability: the members that a group needs.",
        "Default: its expected minimum, or 1"
      })
  private @Nullable Integer min;

  @Override
  public Integer call() throws IOException {
    require(
        limit >= 1 && limit <= LIMIT_MAX, "--limit must be 1 to " + LIMIT_MAX + ", was " + limit);
    require(isAvailability || min == null, "--min needs --availability");
    require(!isAvailability || kinds.isEmpty(), "give either --availability or --kind, not both");
    require(
        !isAvailability || author.isEmpty(), "give either --availability or --author, not both");
    String query =
        parameter("prefix", prefix)
            + parameter("from", millis("--from", from))
            + parameter("to", millis("--to", to));
    if (isAvailability) {
      JsonFields answer =
          api.list("/v1/availability?parts=0" + query + parameter("min", min), "gaps");
      output.print(answer, terminal -> availability(answer, terminal) + warning(answer));
    } else {
      String each = kinds.stream().map(it -> parameter("kind", it)).collect(Collectors.joining());
      JsonFields answer = pages(query + each + parameter("author", author));
      output.print(answer, terminal -> entries(answer, terminal) + warning(answer));
    }
    return Main.OK;
  }

  private @Nullable Long millis(String option, @Nullable String text) {
    if (text == null) {
      return null;
    }
    long agoMillis = BeatLine.millis(text);
    if (agoMillis > 0) {
      return Math.max(0, System.currentTimeMillis() - agoMillis);
    }
    try {
      return epochMillis(text);
    } catch (DateTimeParseException | ArithmeticException e) {
      require(false, option + " must be such as 12h, 2026-03-01 or 2026-03-01T22:00, was " + text);
      return null;
    }
  }

  /** Reads a day, or a time with or without an offset. */
  static long epochMillis(String text) {
    String time = text.contains("T") ? text : text + "T00:00";
    return time.matches(".*T.*[Z+-].*")
        ? OffsetDateTime.parse(time).toInstant().toEpochMilli()
        : LocalDateTime.parse(time).toInstant(ZoneOffset.UTC).toEpochMilli();
  }

  private JsonFields pages(String query) throws IOException {
    List<Object> entries = new ArrayList<>();
    boolean isPartial = false;
    JsonFields page = JsonFields.empty();
    do {
      int count = Math.min(PAGE_MAX, limit - entries.size());
      String after = parameter("after", page.text("next"));
      page = api.list("/v1/history?limit=" + count + query + after, "entries");
      entries.addAll(page.list("entries"));
      isPartial |= page.is("partial");
    } while (page.has("next") && entries.size() < limit);
    return page.with("partial", isPartial).with("entries", entries);
  }

  private static String warning(JsonFields answer) {
    return answer.is("partial") ? "This node may lack some of the history.\n" : "";
  }

  /** Oldest first, so that the newest is next to the prompt. */
  private String entries(JsonFields answer, Terminal terminal) {
    TextTable table =
        new TextTable("TIME", "KIND", "SUBJECT", "STATE", "DURATION", "EXIT", "BY", "REASON")
            .omitIfEmpty("DURATION", "EXIT", "BY")
            .optional("BY", "EXIT", "KIND", "DURATION");
    StringBuilder logs = new StringBuilder();
    List<JsonFields> entries = answer.objects("entries");
    for (int i = entries.size() - 1; i >= 0; i--) {
      JsonFields entry = entries.get(i);
      table.row(
          time(entry, "at"),
          entry.text("kind"),
          entry.text("subject"),
          isNewAlert(entry) ? "began" : entry.text("state"),
          // How long a node had run would read as the length of its absence. The time until a
          // verdict, and
          // that between failed checks, would read as the length of an outage.
          entry.number("since") < entry.number("at")
                  && entry.has("since")
                  && !List.of("stopped", "crashed").contains(entry.text("state"))
                  && !List.of("client", "checks").contains(entry.text("kind"))
              ? incidentLength(entry.number("at") - entry.number("since"), entry)
              : entry.duration("durationMs"),
          entry.text("exitCode"),
          entry.text("caller") + entry.text("author"),
          reason(entry));
      if (hasLogs && entry.has("log")) {
        logs.append('\n').append(terminal.bold(time(entry, "at") + " " + entry.text("subject")));
        entry.text("log").lines().forEach(line -> logs.append('\n').append(Terminal.escape(line)));
        logs.append('\n');
      }
    }
    String older = "";
    if (answer.has("next")) {
      older = "There are older entries. Raise --limit, or set --to.\n";
    } else if (answer.number("keptSince") > 0) {
      older = "The history is complete only since " + time(answer, "keptSince") + ".\n";
    }
    if (entries.stream().anyMatch(HistoryCommand::isNewAlert)) {
      older = "The time of an alert is the start of its failure.\n" + older;
    }
    return (entries.isEmpty() ? "Nothing was found.\n" : table.render(terminal)) + logs + older;
  }

  private static boolean isNewAlert(JsonFields entry) {
    return entry.text("kind").equals("alert") && entry.text("state").equals("open");
  }

  private static String reason(JsonFields entry) {
    String lastLine = entry.text("log").strip().lines().reduce("", (a, b) -> b);
    return Stream.of(entry.text("receiver"), entry.text("reason"), lastLine)
        .filter(text -> !text.isEmpty())
        .collect(Collectors.joining(": "));
  }

  private String availability(JsonFields answer, Terminal terminal) {
    TextTable table =
        new TextTable("ID", "UP", "DOWN", "LEFT", "UNKNOWN", "OUTAGES", "AVAILABILITY");
    List<JsonFields> clients = answer.objects("clients");
    clients.forEach(client -> table.row(cells(client.text("id"), client)));
    if (clients.size() != 1 || clients.get(0).number("downMs") != answer.number("downMs")) {
      String name = min == null ? "(group" : "(at least " + min;
      table.row(cells(name + " of " + answer.text("clientCount") + ")", answer));
    }
    TextTable gaps = new TextTable("UNKNOWN SINCE", "DURATION", "REASON");
    for (JsonFields gap : answer.objects("gaps")) {
      gaps.row(
          time(gap, "from"),
          length(gap.number("to") - gap.number("from")),
          switch (gap.text("cause")) {
            case "DOWN" -> "no node was running";
            case "BLIND" -> "Phial had a monitoring gap";
            case "LOST" -> "a node dropped history, because its disk did not keep up";
            case "PRUNED" -> "the history does not reach back this far";
            default -> gap.text("cause");
          });
    }
    return "From %s to %s:\n".formatted(time(answer, "from"), time(answer, "to"))
        + table.render(terminal)
        + (answer.list("gaps").isEmpty() ? "" : "\n" + gaps.render(terminal));
  }

  /** Rounds down, so that an outage never shows as 100%. */
  private static String[] cells(String name, JsonFields shares) {
    double percent = Math.floor(shares.number("availability") * 100_000) / 1_000;
    return new String[] {
      name,
      length(shares.number("upMs")),
      length(shares.number("downMs")),
      length(shares.number("leftMs")),
      length(shares.number("unknownMs")),
      shares.text("outages"),
      shares.has("availability") ? String.format(Locale.ROOT, "%.3f%%", percent) : ""
    };
  }

  /** Returns the length of an incident, and how much of it was down if that is not all of it. */
  static String incidentLength(double millis, JsonFields alert) {
    String whole = length(Math.max(1, millis));
    String down = length(Math.max(1, alert.number("downMs")));
    String outages = alert.number("outages") > 1 ? " in " + alert.text("outages") + " outages" : "";
    double unknownMillis = alert.number("unknownMs");
    if (alert.has("downMs") && alert.number("downMs") == 0) {
      return whole + " (unknown for " + length(unknownMillis) + ")";
    } else if (!alert.has("downMs") || (outages.isEmpty() && whole.equals(down))) {
      return whole;
    }
    String unknown = unknownMillis < 1_000 ? "" : ", unknown for " + length(unknownMillis);
    return whole + " (down for " + down + outages + unknown + ")";
  }

  /** Rounds to whole seconds, as the chat does. */
  private static String length(double millis) {
    long seconds = Math.max(1, Math.round(millis / 1_000));
    return millis <= 0 ? "" : DurationText.rounded(seconds * Nanos.SECOND);
  }

  private static String time(JsonFields fields, String name) {
    Instant time = fields.time(name);
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
