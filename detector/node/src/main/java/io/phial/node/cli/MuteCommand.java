package io.phial.node.cli;

import io.phial.client.access.NodeApi;
import io.phial.protocol.ClientIds;
import java.io.IOException;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Starts, ends or lists mutes. */
@Command(
    name = "mute",
    description = "Send no alerts about some clients for a while, or list the mutes.")
final class MuteCommand extends QueryCommand {

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      description = "A client's id, a prefix such as shop/, or '*'. Without it, list all.")
  private String id = "";

  @Option(names = "--for", paramLabel = "DURATION", description = "How long, up to 7d. Default: 1h")
  private @Nullable String duration;

  @Option(
      names = "--from",
      paramLabel = "TIME",
      description =
          "Plan it for this time, such as 2027-03-01T22:00+01:00. Times without an offset are UTC.")
  private @Nullable String from;

  @Option(
      names = "--cron",
      paramLabel = "EXPRESSION",
      description = "Repeat it at these times, as a crontab gives them.")
  private String cron = "";

  @Option(
      names = "--on-calendar",
      paramLabel = "EXPRESSION",
      description = "Repeat it at these times, as OnCalendar of a systemd timer gives them.")
  private String calendar = "";

  @Option(
      names = "--tz",
      paramLabel = "ZONE",
      description =
          "The time zone of --cron or --on-calendar. Default: UTC. A machine in another zone must give it.")
  private String zone = "";

  @Option(names = "--reason", paramLabel = "TEXT", description = "Why, in up to 128 bytes.")
  private String reason = "";

  @Option(
      names = "--end",
      description = "End the mute of this prefix now. For a recurring one, give its times too.")
  private boolean isEnd;

  @Override
  public Integer call() throws IOException {
    String query = ApiOptions.parameter("for", duration) + ApiOptions.parameter("reason", reason);
    String times =
        ApiOptions.parameter("from", fromMillis())
            + ApiOptions.parameter("cron", cron)
            + ApiOptions.parameter("on-calendar", calendar)
            + ApiOptions.parameter("tz", zone);
    requireClearZone(cron + calendar, zone);
    String path = "/v1/mutes/" + NodeApi.encoded(id) + (query + times).replaceFirst("&", "?");
    String name = Terminal.escape(id);
    require(
        id.isEmpty() ? !isEnd && query.isEmpty() && times.isEmpty() : !isEnd || query.isEmpty(),
        "give a PREFIX, and then either --end or --for and --reason");
    if (id.isEmpty()) {
      JsonFields answer = api.list("/v1/mutes", "mutes");
      output.print(answer, terminal -> table(answer, terminal));
    } else if (isEnd) {
      JsonFields answer = api.call("DELETE", path);
      if (!answer.is("ended")) {
        throw new IOException(
            "no mute has the prefix "
                + name
                + (times.isEmpty() ? "" : " and these times")
                + "; 'phial mute' lists them, and a recurring one ends only with its times");
      }
      output.print(answer, terminal -> "Ended the mute of " + name + "\n");
    } else {
      JsonFields mute = api.call("PUT", path);
      String hint =
          coversNothing()
              ? "No client, expectation or alert that you may read has this prefix. Check its spelling.\n"
              : "";
      output.print(
          mute,
          terminal ->
              (times.isEmpty() ? "Muted " + name : "Will mute " + name + " from " + from(mute))
                  + " until "
                  + until(mute)
                  + (mute.has("recurring")
                      ? ", and again at " + Terminal.escape(repeats(mute))
                      : "")
                  + "\n"
                  + replaced(mute)
                  + hint);
    }
    return Main.OK;
  }

  private static String replaced(JsonFields mute) {
    JsonFields before = mute.object("replaced");
    return mute.has("replaced")
        ? "This replaces the mute by "
            + Terminal.escape(before.text("author"))
            + " until "
            + until(before)
            + ".\n"
        : "";
  }

  /** Such a mute is allowed, because its clients may be about to come. It may also be a typo. */
  private boolean coversNothing() {
    String query = "?limit=0" + ApiOptions.parameter("prefix", id);
    Predicate<JsonFields> isEmpty = answer -> !answer.is("partial") && answer.number("total") == 0;
    Predicate<JsonFields> isCovered = alert -> ClientIds.hasPrefix(alert.text("subject"), id);
    return !id.equals("*")
        && read("/v1/clients" + query).filter(isEmpty).isPresent()
        && read("/v1/expectations" + query).filter(isEmpty).isPresent()
        && read("/v1/alerts")
            .filter(it -> it.objects("alerts").stream().noneMatch(isCovered))
            .isPresent();
  }

  /** A mute needs no read right, and must not fail for the sake of a hint. */
  private Optional<JsonFields> read(String path) {
    try {
      return Optional.of(api.call("GET", path));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static String table(JsonFields answer, Terminal terminal) {
    TextTable table =
        new TextTable("PREFIX", "FROM", "UNTIL", "REPEATS", "REASON", "BY")
            .omitIfEmpty("FROM", "REPEATS");
    answer
        .objects("mutes")
        .forEach(mute ->
            table.row(
                mute.text("id"),
                from(mute),
                until(mute),
                repeats(mute),
                mute.text("reason"),
                mute.text("author")));
    return (answer.list("mutes").isEmpty() ? "Nothing is muted.\n" : table.render(terminal))
        + (answer.is("partial") ? "The list may be out of date.\n" : "");
  }

  private static String repeats(JsonFields mute) {
    JsonFields options = mute.object("recurring");
    return (options.text("cron") + options.text("on-calendar") + " " + options.text("tz")).strip();
  }

  private static String until(JsonFields mute) {
    return mute.time("until").truncatedTo(ChronoUnit.SECONDS).toString();
  }

  private static String from(JsonFields mute) {
    return mute.number("from") <= 0 ? "" : mute.time("from").toString();
  }

  private @Nullable Long fromMillis() {
    try {
      return from == null ? null : (Long) HistoryCommand.epochMillis(from);
    } catch (DateTimeParseException | ArithmeticException e) {
      require(false, "--from must be such as 2027-03-01T22:00, was " + from);
      return null;
    }
  }
}
