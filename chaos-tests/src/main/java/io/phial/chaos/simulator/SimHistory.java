package io.phial.chaos.simulator;

import io.phial.core.replication.Row;
import io.phial.node.database.HistoryReader;
import io.phial.node.database.IdRanges;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Selects from a {@link SimDisk} what {@code HistoryTable} selects from the database. */
final class SimHistory implements HistoryReader {
  private static final int VERDICTS_AFTER = 3;
  private static final Comparator<Row> BY_TIME =
      Comparator.comparingLong(Row::atMillis).thenComparingLong(Row::clock);

  private final SimDisk disk;
  private final Map<Row, Step> steps = new HashMap<>();

  SimHistory(SimDisk disk) {
    this.disk = disk;
  }

  @Override
  public Future<Map<String, Timeline>> timelines(IdRanges clients, long fromMillis, long toMillis) {
    Map<String, Timeline> all = new TreeMap<>();
    for (String id : disk.rowsOf("client").keySet()) {
      if (clients.ranges().stream()
          .anyMatch(it -> it.isOne() ? id.equals(it.first()) : id.startsWith(it.first()))) {
        List<Row> rows = rows("client", id).sorted(BY_TIME).toList();
        int first = (int) rows.stream().filter(row -> row.atMillis() < fromMillis).count();
        int after = (int) rows.stream().filter(row -> row.atMillis() < toMillis).count();
        List<Step> read =
            rows
                .subList(Math.max(0, first - 1), Math.min(rows.size(), after + VERDICTS_AFTER))
                .stream()
                .map(row -> steps.computeIfAbsent(row, SimHistory::stepOf))
                .toList();
        all.put(id, new Timeline(read, rows(CHECKS, id).toList(), disk.checksOf(id)));
      }
    }
    return Future.succeededFuture(all);
  }

  private static Step stepOf(Row row) {
    JsonObject details = new JsonObject(row.text().details());
    return new Step(
        row.atMillis(),
        row.clock(),
        row.text().state(),
        details.getLong("knownUntil", 0L),
        details.getLong("since", 0L),
        details.getString("from", ""),
        details.getBoolean("broker", false));
  }

  private Stream<Row> rows(String kind, String subject) {
    return disk.rowsOf(kind).getOrDefault(subject, new ArrayList<>()).stream();
  }

  @Override
  public Future<List<Row>> between(String kind, long fromMillis, long toMillis, int countMax) {
    return newest(
        disk.rowsOf(kind).values().stream()
            .flatMap(List::stream)
            .filter(row -> row.atMillis() >= fromMillis && row.atMillis() <= toMillis),
        countMax);
  }

  @Override
  public Future<List<Row>> latest(String kind, String subject, int count) {
    return newest(rows(kind, subject), count);
  }

  private static Future<List<Row>> newest(Stream<Row> rows, int count) {
    return Future.succeededFuture(rows.sorted(BY_TIME.reversed()).limit(count).toList());
  }

  @Override
  public long keptSinceMillis(IdRanges ids) {
    return 0;
  }
}
