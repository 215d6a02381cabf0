package io.phial.node.cli;

import io.phial.client.access.NodeApi;
import io.phial.common.Secret;
import io.phial.node.config.PrivateFiles;
import io.phial.node.config.ProbeSecrets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Declares or lists expectations. */
@Command(
    name = "expect",
    description =
        "Declare that a client, a job, a probe or a group must exist, or list what is expected.")
final class ExpectCommand extends QueryCommand {

  static final String PATH = "/v1/expectations";

  private static final String PARTIAL =
      "the counts of expected clients may be too low, because a node or the store did not answer in full";
  private static final int UNMET_SHOWN_MAX = 10;

  @Parameters(
      paramLabel = "ID",
      arity = "0..1",
      description = "A client's id, or with --min a group's prefix. Without it, list all.")
  private String id = "";

  @Option(
      names = "--min",
      paramLabel = "N",
      description = "The group needs this many live members.")
  private @Nullable Integer min;

  @Option(
      names = "--cron",
      paramLabel = "EXPRESSION",
      description = "The job runs at these times, such as '0 3 * * 1-5'. Prints its ping URL.")
  private String cron = "";

  @Option(
      names = "--on-calendar",
      paramLabel = "EXPRESSION",
      description =
          "The job runs at these times, as OnCalendar of a systemd timer gives them. Prints its ping URL.")
  private String calendar = "";

  @Option(
      names = "--tz",
      paramLabel = "ZONE",
      description =
          "The time zone of --cron or --on-calendar, such as Europe/Berlin. Default: UTC. A machine in another zone must give it.")
  private String zone = "";

  @Option(
      names = {"--interval", "--every"},
      paramLabel = "DURATION",
      description =
          "The job runs at this interval, such as 6h. Prints its ping URL. With --url: the time between probes, by default 5s.")
  private String interval = "";

  @Option(
      names = "--grace",
      paramLabel = "DURATION",
      description =
          "How late a run may be. Default: half the time between runs, with --cron at most 1h.")
  private String grace = "";

  @Option(
      names = "--max-run",
      paramLabel = "DURATION",
      description = "The longest time from a run's start to its end. Default: at most 1h.")
  private String runMax = "";

  @Option(
      names = "--post-only",
      description =
          "Count only a POST as a ping, so that the preview of a link is none. It stays until --post-only=false.")
  private @Nullable Boolean isPostOnly;

  @Option(names = "--new-url", description = "Print a new ping URL. The old one stops working.")
  private boolean isNewUrl;

  @Option(
      names = "--url",
      paramLabel = "URL",
      description = "Probe this https://, http://, tcp://, grpc:// or grpcs:// address.")
  private String url = "";

  @Option(
      names = "--status",
      paramLabel = "N",
      description = "The probe needs this HTTP status. Default: any 2xx")
  private @Nullable Integer status;

  @Option(
      names = "--text",
      paramLabel = "TEXT",
      description = "The probe needs this text in the answer.")
  private String text = "";

  @Option(
      names = "--secret-file",
      paramLabel = "FILE",
      description =
          "The probe sends the lines of this file: user=NAME:PASSWORD, or HEADER: VALUE. An empty file removes them.")
  private @Nullable Path secretFile;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description = "The probe fails after this time. Default: at most 5s.")
  private String timeout = "";

  @Option(
      names = "--failures",
      paramLabel = "N",
      description = "So many failed calls in a row make a probed client DEAD. Default: 4")
  private String failures = "";

  @Option(
      names = "--warn-before",
      paramLabel = "DURATION",
      description = "Warn this long before the certificate expires, 0s for never. Default: 14d")
  private String warnBefore = "";

  @Option(names = "--proxy", description = "The probe goes through the nodes' proxy.")
  private @Nullable Boolean usesProxy;

  @Option(
      names = "--description",
      paramLabel = "TEXT",
      description = "Its alerts repeat this. '' removes it.")
  private @Nullable String description;

  @Option(
      names = "--runbook",
      paramLabel = "URL",
      description = "Its alerts link to this. '' removes it.")
  private @Nullable String runbook;

  @Option(
      names = "--severity",
      paramLabel = "LEVEL",
      description =
          "The highest severity of its alerts: critical (default), warning or info. '' removes it.")
  private @Nullable String severity;

  @Option(
      names = {"--label", "--labels"},
      paramLabel = "NAME=VALUE",
      description =
          "A label that its alerts carry to Alertmanager. Repeatable; replaces all its labels. '' removes them.")
  private List<String> labels = new ArrayList<>();

  @Option(
      names = "--replace",
      description =
          "Let a job or a probe take over a live client, or a group and a single client replace each other.")
  private boolean mayReplace;

  @Override
  public Integer call() throws IOException {
    require(min == null || (min >= 1 && !id.isEmpty()), "--min needs an ID and must be 1 or more");
    require(!id.isEmpty() || query().isEmpty(), "a job or a probe needs an ID");
    requireClearZone(cron + calendar, zone);
    if (id.isEmpty()) {
      JsonFields answer = api.list(PATH, "expectations");
      output.print(answer, terminal -> table(answer, terminal));
    } else {
      JsonFields answer = api.call("PUT", PATH + "/" + NodeApi.encoded(id) + query(), secrets());
      output.print(answer, terminal -> replaced(answer) + confirmation(answer));
    }
    return Main.OK;
  }

  private byte @Nullable [] secrets() throws IOException {
    if (secretFile == null) {
      return null;
    }
    Secret text = PrivateFiles.read(secretFile.toString());
    if (text.isEmpty() && (!Files.isReadable(secretFile) || Files.size(secretFile) > 0)) {
      // The value may be the secret itself.
      throw new IOException("--secret-file must be a readable file, in which " + ProbeSecrets.RULE);
    }
    return text.bytes();
  }

  private String query() {
    String ofProbe =
        ApiOptions.parameter("url", url)
            + ApiOptions.parameter("status", status)
            + ApiOptions.parameter("text", text)
            + ApiOptions.parameter("timeout", timeout)
            + ApiOptions.parameter("failures", failures)
            + ApiOptions.parameter("warn-before", warnBefore)
            + ApiOptions.parameter("proxy", usesProxy)
            + (secretFile == null ? "" : "&with-secrets=true");
    String query =
        ApiOptions.parameter("min", min)
            + ApiOptions.parameter("cron", cron)
            + ApiOptions.parameter("on-calendar", calendar)
            + ApiOptions.parameter("tz", zone)
            + ApiOptions.parameter("interval", interval)
            + ApiOptions.parameter("grace", grace)
            + ApiOptions.parameter("max-run", runMax)
            + ApiOptions.parameter("post-only", isPostOnly)
            + (ofProbe.isEmpty() ? "" : ofProbe + "&first-call=true")
            + (description == null ? "" : "&description=" + NodeApi.encoded(description))
            + (runbook == null ? "" : "&runbook=" + NodeApi.encoded(runbook))
            + (severity == null ? "" : "&severity=" + NodeApi.encoded(severity))
            + labels.stream()
                .map(label -> "&labels=" + NodeApi.encoded(label))
                .collect(Collectors.joining())
            + (isNewUrl ? "&new-url=true" : "")
            + (mayReplace ? "&replace=true" : "");
    return query.replaceFirst("&", "?");
  }

  private String confirmation(JsonFields answer) {
    String name = Terminal.escape(answer.text("id"));
    if (answer.has("probe")) {
      return "Probing "
          + name
          + ": "
          + Terminal.escape(schedule(answer))
          + "\n"
          + firstResult(answer);
    } else if (!answer.has("schedule")) {
      return "Expecting "
          + (min == null ? "the client " : min + " or more live members in ")
          + name
          + "\n";
    }
    String pingUrl =
        answer.has("pingPath")
            ? "Call its ping URL after each run that succeeds. Append /fail to report a failure.\n"
                + "The URL is a secret, and is shown only now:\n"
                + Terminal.escape(
                    answer.has("pingUrl")
                        ? answer.text("pingUrl")
                        : api.base() + answer.text("pingPath"))
            : "Its ping URL stays the same. If you do not have it, --new-url replaces it.";
    return "Expecting the job "
        + name
        + ": "
        + Terminal.escape(schedule(answer))
        + "\n"
        + pingUrl
        + "\n";
  }

  private static String replaced(JsonFields answer) {
    return answer.has("replaced")
        ? "This replaces: " + Terminal.escape(answer.text("replaced")) + "\n"
        : "";
  }

  private static String firstResult(JsonFields answer) {
    JsonFields result = answer.object("firstResult");
    String cause = Terminal.escape(result.text("cause"));
    return switch (result.text("outcome")) {
      case "" -> "`phial explain " + Terminal.escape(answer.text("id")) + "` shows its results.\n";
      case "PASSED" -> "The first call passed.\n";
      case "NOT_MADE" -> "The first call could not be made: " + cause + "\n";
      default -> "The first call failed: " + cause + "\n";
    };
  }

  private static String schedule(JsonFields row) {
    List<?> defaulted = row.list("defaulted");
    return row.object(row.has("probe") ? "probe" : "schedule").values().entrySet().stream()
        .map(option ->
            option.getKey()
                + " "
                + option.getValue()
                + (defaulted.contains(option.getKey()) ? " (default)" : ""))
        .collect(Collectors.joining(", "));
  }

  private static String table(JsonFields answer, Terminal terminal) {
    TextTable table = new TextTable("ID", "KIND", "LIVE", "MIN", "MET", "SOURCE", "SCHEDULE");
    for (JsonFields row : answer.objects("expectations")) {
      boolean isGroup = row.number("min") > 0;
      table.row(
          row.text("id"),
          isGroup ? "group" : row.has("schedule") ? "job" : row.has("probe") ? "probe" : "client",
          row.text("live"),
          isGroup ? row.text("min") : "1",
          row.is("met") ? "yes" : answer.is("partial") ? "?" : "NO",
          row.has("set") ? "set " + row.text("set") : row.text("source"),
          schedule(row));
    }
    return (answer.is("partial") ? "! " + terminal.wrap(PARTIAL, 2) + "\n" : "")
        + table.render(terminal);
  }

  /** Returns the expectations. A node of an older version has none. */
  static JsonFields read(ApiOptions api) throws IOException {
    try {
      return api.call("GET", PATH);
    } catch (ApiOptions.NotFoundException e) {
      return JsonFields.empty();
    }
  }

  /** Describes the expectations that are not met, one sentence each. */
  static List<String> problems(ApiOptions api) throws IOException {
    JsonFields answer = read(api);
    List<JsonFields> unmet =
        answer.objects("expectations").stream().filter(row -> !row.is("met")).toList();
    List<String> problems = new ArrayList<>();
    for (JsonFields row : unmet.subList(0, Math.min(unmet.size(), UNMET_SHOWN_MAX))) {
      String fault = row.object("management").text("fault");
      problems.add(
          !fault.isEmpty()
              ? "group " + row.text("id") + " is failing: " + fault
              : row.number("min") > 0
                  ? "group "
                      + row.text("id")
                      + " is below its minimum: "
                      + row.text("live")
                      + " of "
                      + row.text("min")
                      + " members are live"
                  : "client "
                      + row.text("id")
                      + " is expected, but "
                      + (row.number("live") > 0 ? "keeps failing" : "is not live"));
    }
    if (unmet.size() > UNMET_SHOWN_MAX) {
      problems.add(unmet.size() + " expectations are not met; `phial expect` lists them all");
    }
    if (answer.is("partial") && !answer.list("expectations").isEmpty()) {
      problems.add(PARTIAL);
    }
    return problems;
  }
}
