package io.phial.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.phial.core.replication.Row;
import io.phial.node.availability.Availability;
import io.phial.node.availability.Availability.Shares;
import io.phial.node.availability.UnknownPeriods;
import io.phial.node.availability.UnknownPeriods.Gap;
import io.phial.node.database.HistoryTable.Page;
import io.phial.node.database.HistoryTable.Position;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.replication.RowJsonParser;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Builds the responses with the schemas {@code History} and {@code Availability}. */
final class HistoryResponses {
  private static final int LISTED_MAX = 100;

  /** The other details of rows are no part of the API. */
  private static final List<String> DETAILS =
      List.of(
          "from",
          "evidence",
          "partial",
          "reason",
          "durationMs",
          "exitCode",
          "log",
          "since",
          "downMs",
          "outages",
          "unknownMs",
          "ending",
          "episode",
          "alertKind",
          "receiver",
          "cause");

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record History(
      boolean partial, long keptSince, @Nullable String next, List<Map<String, Object>> entries) {}

  record Client(String id, @JsonUnwrapped Shares shares) {}

  record Times(
      boolean partial,
      long from,
      long to,
      @JsonUnwrapped Shares shares,
      int clientCount,
      List<Client> clients,
      List<Gap> gaps,
      List<Availability.Part> parts) {}

  private HistoryResponses() {}

  static History history(Page page, long keptSinceMillis, boolean isPartial) {
    Position next = page.next();
    return new History(
        isPartial,
        keptSinceMillis,
        next == null ? null : next.atMillis() + "_" + next.clock() + "_" + next.stream(),
        page.rows().stream().map(HistoryResponses::entry).toList());
  }

  /** Reads where an earlier answer said to go on. */
  static Position position(String text) throws InvalidParameterException {
    String[] parts = text.split("_", -1);
    try {
      if (parts.length == 3) {
        return new Position(
            Long.parseLong(parts[0]), Long.parseLong(parts[1]), Long.parseLong(parts[2]));
      }
    } catch (NumberFormatException e) {
      // It gets the same answer as any other text.
    }
    throw new InvalidParameterException("after", "the next of the previous page", text);
  }

  private static Map<String, Object> entry(Row row) {
    Row.Text text = row.text();
    Map<String, Object> entry = new LinkedHashMap<>();
    entry.put("at", row.atMillis());
    entry.put("kind", text.kind());
    entry.put("subject", text.subject());
    entry.put("state", text.state());
    entry.put("node", row.node());
    if (!text.author().isEmpty()) {
      entry.put(text.kind().equals("run") ? "caller" : "author", text.author());
    }
    JsonObject details =
        Objects.requireNonNullElse(RowJsonParser.read(row, it -> it), JsonObject.of());
    for (String name : DETAILS) {
      Object value = details.getMap().get(name);
      if (value != null) {
        entry.put(name, value);
      }
    }
    if (details.getValue("text") instanceof String change) {
      entry.put("reason", change);
    }
    return entry;
  }

  static Times availability(
      Availability found,
      UnknownPeriods unknown,
      long fromMillis,
      long toMillis,
      boolean isPartial) {
    List<Client> worst =
        found.clients().entrySet().stream()
            .map(client -> new Client(client.getKey(), client.getValue()))
            .sorted(Comparator.comparingLong(client -> -client.shares.downMs()))
            .limit(LISTED_MAX)
            .toList();
    List<Gap> longest =
        unknown.gaps().stream()
            .sorted(Comparator.comparingLong(gap -> gap.from() - gap.to()))
            .limit(LISTED_MAX)
            .sorted(Comparator.comparingLong(Gap::from))
            .toList();
    return new Times(
        isPartial,
        fromMillis,
        toMillis,
        found.group(),
        found.clients().size(),
        worst,
        longest,
        found.parts());
  }
}
