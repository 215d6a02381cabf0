package io.phial.node.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.phial.node.api.ClientsQuery;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Lists clients, or explains one. */
@Command(name = "clients", description = "List the cluster's clients, or show the details of one.")
final class ClientsCommand implements Callable<Integer> {
  private static final int LIMIT_MAX = 1_000_000;

  @Parameters(arity = "0..1", paramLabel = "ID", description = "Show the details of this client.")
  private @Nullable String id;

  @Option(
      names = "--verdict",
      paramLabel = "VERDICT",
      description = "List only clients with this verdict: UNKNOWN, ALIVE, SUSPECT, DEAD or LEFT.")
  private @Nullable String verdict;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of clients to list (default: ${DEFAULT-VALUE}).")
  private int limit = 1000;

  @Option(names = "--local", description = "List only clients that the queried node monitors.")
  private boolean isLocal;

  @Mixin private ApiOptions api = new ApiOptions();
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException {
    if (limit < 1 || limit > LIMIT_MAX) {
      throw new ParameterException(
          spec.commandLine(), "--limit must be 1 to " + LIMIT_MAX + ", was " + limit);
    }
    JsonNode answer = id == null ? list() : api.get("/v1/clients/" + encoded(id));
    String text;
    if (api.isJson()) {
      text = answer + "\n";
    } else {
      text = id == null ? table(answer) : explanation(answer);
    }
    spec.commandLine().getOut().print(text);
    spec.commandLine().getOut().flush();
    return Main.OK;
  }

  /** Fetches pages until the limit or the end of the list. */
  private JsonNode list() throws IOException {
    JsonNode first = page("", limit);
    ArrayNode rows = (ArrayNode) first.withArray("clients");
    JsonNode last = first;
    while (rows.size() < limit && last.path("clients").size() == ClientsQuery.LIMIT_MAX) {
      String after = rows.get(rows.size() - 1).path("id").asText();
      last = page(after, limit - rows.size());
      rows.addAll((ArrayNode) last.withArray("clients"));
      if (last.path("partial").asBoolean()) {
        ((ObjectNode) first).put("partial", true);
      }
    }
    return first;
  }

  private JsonNode page(String after, int wanted) throws IOException {
    StringBuilder path = new StringBuilder("/v1/clients?limit=");
    path.append(Math.min(wanted, ClientsQuery.LIMIT_MAX)).append("&local=").append(isLocal);
    if (!after.isEmpty()) {
      path.append("&after=").append(encoded(after));
    }
    if (verdict != null) {
      path.append("&verdict=").append(encoded(verdict));
    }
    JsonNode page = api.get(path.toString());
    if (!page.isObject() || !page.path("clients").isArray()) {
      throw new IOException(
          "the response has no client list; check that --api points to a Phial node");
    }
    return page;
  }

  private static String table(JsonNode answer) {
    TextTable table =
        new TextTable(
            "ID", "VERDICT", "PHI", "VIA", "INTERVAL", "SILENCE", "BEATS", "HOME", "REASON");
    for (JsonNode client : answer.path("clients")) {
      table.row(
          client.path("id").asText(),
          client.path("verdict").asText(),
          MembersCommand.phi(client),
          client
              .path(client.has("protocol") ? "protocol" : "transport")
              .asText()
              .toUpperCase(Locale.ROOT),
          MembersCommand.millis(client.path("intervalMs").asLong()),
          MembersCommand.millis(client.path("silenceMs").asLong(-1)),
          client.path("beats").asText(),
          client.path("home").asText(),
          client.path("reason").asText());
    }
    return table
        + String.format(
            Locale.ROOT,
            "%d of %d clients%s%n",
            answer.path("clients").size(),
            answer.path("total").asLong(),
            answer.path("partial").asBoolean() ? "; the list may be incomplete" : "");
  }

  private static String explanation(JsonNode client) {
    TextTable table = new TextTable("WHAT", "VALUE");
    for (Map.Entry<String, JsonNode> field : client.properties()) {
      if (!field.getKey().equals("history")) {
        JsonNode value = field.getValue();
        table.row(field.getKey(), value.isArray() ? value.toString() : value.asText());
      }
    }
    TextTable history = new TextTable("TIME", "VERDICT", "EVIDENCE", "REASON");
    for (JsonNode past : client.path("history")) {
      history.row(
          Instant.ofEpochMilli(past.path("at").asLong()).toString(),
          past.path("verdict").asText(),
          past.path("evidence").asText(),
          past.path("reason").asText());
    }
    return table + (client.path("history").isEmpty() ? "" : "\n" + history);
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
