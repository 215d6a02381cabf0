package io.phial.node.cli;

import io.phial.Verdict;
import io.phial.node.api.ClientsQuery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists clients, or shows the fields of one. */
@Command(name = "clients", description = "List the cluster's clients, or show the details of one.")
final class ClientsCommand extends QueryCommand {
  private static final int LIMIT_MAX = 1_000_000;
  private static final List<String> UNKNOWN_OF_FORMER = List.of("intervalMs", "beats", "lossRate");

  @Parameters(
      arity = "0..1",
      paramLabel = "ID",
      description =
          "Show this client, or list the group if no client has this id. If it ends in / or *, list the ids that start with it.")
  private String id = "";

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "List only this group, such as shop/web.")
  private String prefix = "";

  @Option(
      names = "--search",
      paramLabel = "TEXT",
      description =
          "List only ids that contain this text. This also finds DEAD clients that only the history still knows.")
  private String search = "";

  @Option(
      names = "--verdict",
      paramLabel = "VERDICT",
      description = "List only clients with this verdict: UNKNOWN, ALIVE, SUSPECT, DEAD or LEFT.")
  private @Nullable Verdict verdict;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of clients to list (default: ${DEFAULT-VALUE}).")
  private int limit = 1000;

  @Option(names = "--local", description = "List only clients that the queried node monitors.")
  private boolean isLocal;

  @Override
  public Integer call() throws IOException {
    require(
        limit >= 1 && limit <= LIMIT_MAX, "--limit must be 1 to " + LIMIT_MAX + ", was " + limit);
    require(id.isEmpty() || prefix.isEmpty(), "give either ID or --prefix, not both");
    boolean isFiltered = verdict != null || !search.isEmpty();
    JsonFields answer = id.matches("|.*[/*]") || isFiltered ? list() : clientOrGroup();
    boolean isList = answer.has("clients");
    output.print(answer, terminal -> isList ? table(answer, terminal) : details(answer, terminal));
    return Main.OK;
  }

  private JsonFields clientOrGroup() throws IOException {
    try {
      JsonFields client = api.client(id);
      // The name may have passed to a group since.
      JsonFields group = client.is("former") ? list() : JsonFields.empty();
      return group.list("clients").isEmpty() ? client : group;
    } catch (ApiOptions.NotFoundException e) {
      JsonFields group = list();
      if (group.list("clients").isEmpty()) {
        throw new IOException(e.getMessage() + "; 'phial groups' shows what you may read", e);
      }
      return group;
    }
  }

  /** Fetches pages until the limit or the end of the list. */
  private JsonFields list() throws IOException {
    JsonFields first = page("", limit);
    List<Object> rows = new ArrayList<>(first.list("clients"));
    boolean isPartial = first.is("partial");
    JsonFields last = first;
    while (rows.size() < limit && last.list("clients").size() == ClientsQuery.LIMIT_MAX) {
      String after = last.objects("clients").get(ClientsQuery.LIMIT_MAX - 1).text("id");
      last = page(after, limit - rows.size());
      rows.addAll(last.list("clients"));
      isPartial |= last.is("partial");
    }
    return first.with("partial", isPartial).with("clients", rows);
  }

  private JsonFields page(String after, int wanted) throws IOException {
    String path =
        "/v1/clients?limit="
            + Math.min(wanted, ClientsQuery.LIMIT_MAX)
            + "&local="
            + isLocal
            + ApiOptions.parameter("prefix", id + prefix)
            + ApiOptions.parameter("search", search)
            + ApiOptions.parameter("after", after)
            + ApiOptions.parameter("verdict", verdict);
    return api.list(path, "clients");
  }

  private static String table(JsonFields answer, Terminal terminal) {
    TextTable table =
        new TextTable(
                "ID",
                "VERDICT",
                "EJECTION",
                "PHI",
                "VIA",
                "INTERVAL",
                "SILENCE",
                "BEATS",
                "HOME",
                "MACHINE",
                "ZONE",
                "REASON")
            .optional("BEATS", "VIA", "INTERVAL", "PHI", "HOME", "ZONE", "SILENCE", "MACHINE")
            .omitIfEmpty("EJECTION", "MACHINE", "ZONE");
    for (JsonFields client : answer.objects("clients")) {
      boolean isFormer = client.is("former");
      table.row(
          client.text("id"),
          client.text("verdict"),
          client.object("ejection").text("state"),
          client.text("verdict").equals("LEFT") || protocol(client).equals("probe")
              ? ""
              : client.phi(),
          protocol(client),
          isFormer ? "" : client.duration("intervalMs"),
          client.duration("silenceMs"),
          isFormer ? "" : client.text("beats"),
          client.text("home"),
          client.text("machine"),
          client.text("zone"),
          client.text("reason"));
    }
    return table.render(terminal)
        + String.format(
            Locale.ROOT,
            "%d of %.0f clients%s%n",
            answer.list("clients").size(),
            answer.number("total"),
            answer.is("partial") ? "; the list may be incomplete" : "");
  }

  static String protocol(JsonFields client) {
    // A client that is only expected has used no transport yet.
    String transport = client.number("beats") > 0 ? client.text("transport") : "";
    return (client.has("protocol") ? client.text("protocol") : transport).toUpperCase(Locale.ROOT);
  }

  private static String details(JsonFields client, Terminal terminal) {
    TextTable table = new TextTable("WHAT", "VALUE");
    for (Object key : client.values().keySet()) {
      String name = key.toString();
      if (client.is("former") && UNKNOWN_OF_FORMER.contains(name)) {
        continue;
      }
      if (name.endsWith("Ms")) {
        table.row(name.substring(0, name.length() - 2), client.duration(name));
      } else if (name.equals("ejection")) {
        table.row(
            name, client.object(name).text("state") + ": " + client.object(name).text("reason"));
      } else if (!name.equals("history")) {
        table.row(name, client.text(name));
      }
    }
    return table.render(terminal) + history(client, terminal);
  }

  /** Returns a blank line and the client's last verdicts, or nothing if there are none. */
  static String history(JsonFields client, Terminal terminal) {
    TextTable table = new TextTable("TIME", "VERDICT", "EVIDENCE", "REASON").optional("EVIDENCE");
    for (JsonFields past : client.objects("history")) {
      table.row(
          past.time("at").toString(),
          past.text("verdict"),
          past.text("evidence"),
          past.text("reason"));
    }
    return client.list("history").isEmpty() ? "" : "\n" + table.render(terminal);
  }
}
