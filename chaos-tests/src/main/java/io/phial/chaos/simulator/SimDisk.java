package io.phial.chaos.simulator;

import io.phial.core.placement.Slots;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.MalformedRecordException;
import io.phial.core.record.SavedChecks;
import io.phial.core.replication.DiskState;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.node.replication.NotDurableException;
import io.phial.node.replication.ServiceStatePage;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One node's database, as {@code SqliteDisk} uses it. */
final class SimDisk {
  private final Map<List<String>, Row> facts = new LinkedHashMap<>();
  private final Map<Long, TreeMap<Long, Row>> history = new TreeMap<>();
  private final Map<Long, List<SequenceRange>> held = new TreeMap<>();
  private final Map<Long, List<SequenceRange>> expired = new TreeMap<>();
  private final Map<List<String>, Row> services = new LinkedHashMap<>();
  final Map<Integer, byte[]> timings = new TreeMap<>();

  boolean isFull;

  /** The wall clock at the last write. */
  long seenAtMillis;

  private final Map<String, Map<String, List<Row>>> byKindAndSubject = new HashMap<>();

  private long clock;
  private long runningMillis;

  /** Returns another disk with the same contents. */
  SimDisk copy() {
    SimDisk copy = new SimDisk();
    List<Row> rows = Stream.concat(facts.values().stream(), history()).toList();
    copy.write(new DiskState(clock, runningMillis, List.of(), rows, all(held), all(expired)));
    copy.services.putAll(services);
    copy.timings.putAll(timings);
    copy.seenAtMillis = seenAtMillis;
    return copy;
  }

  DiskState load() {
    return new DiskState(
        clock, runningMillis, List.of(), List.copyOf(facts.values()), all(held), all(expired));
  }

  private static List<SequenceRange> all(Map<Long, List<SequenceRange>> ranges) {
    return ranges.values().stream().flatMap(List::stream).toList();
  }

  Future<Void> write(DiskState changes) {
    if (isFull) {
      return Future.failedFuture(new NotDurableException("the disk is full"));
    }
    changes.deleted().forEach(fact -> facts.remove(nameOf(fact)));
    for (Row row : changes.rows()) {
      if (row.lane() == ReplicationLane.FACTS) {
        facts.put(nameOf(row), row);
      } else if (row.belongsInHistory()) {
        add(row.withState(0, ""));
      }
      if (row.hasServiceState()) {
        services.merge(row.serviceKey(), row, Row::merge);
      }
    }
    held.putAll(changes.held().stream().collect(Collectors.groupingBy(SequenceRange::stream)));
    expired.putAll(
        changes.expired().stream().collect(Collectors.groupingBy(SequenceRange::stream)));
    clock = changes.clock();
    runningMillis = changes.runningMillis();
    return Future.succeededFuture();
  }

  private void add(Row row) {
    if (history.computeIfAbsent(row.stream(), first -> new TreeMap<>()).put(row.number(), row)
        == null) {
      rowsOf(row.text().kind())
          .computeIfAbsent(row.text().subject(), first -> new ArrayList<>())
          .add(row);
    }
  }

  /** Returns the history's rows of a kind, by subject. */
  Map<String, List<Row>> rowsOf(String kind) {
    return byKindAndSubject.computeIfAbsent(kind, first -> new TreeMap<>());
  }

  @Nullable SavedChecks checksOf(String id) {
    Row row = services.get(List.of(Row.SERVICE, id));
    try {
      return row == null || row.isRemoval()
          ? null
          : ClientRecordCodec.decode(Base64.getDecoder().decode(row.text().record())).checks();
    } catch (MalformedRecordException e) {
      throw new IllegalStateException("cannot decode the state of " + id, e);
    }
  }

  private static List<String> nameOf(Row fact) {
    return List.of(fact.text().kind(), fact.text().subject());
  }

  List<Row> read(SequenceRange range) {
    TreeMap<Long, Row> stream =
        new TreeMap<>(history.getOrDefault(range.stream(), new TreeMap<>()));
    services.values().stream()
        .filter(row -> row.stream() == range.stream())
        .forEach(row -> stream.put(row.number(), row));
    return stream.subMap(range.first(), range.last() + 1).values().stream()
        .limit(RowBatch.ROWS_MAX + 1)
        .toList();
  }

  List<Row> latestVerdicts(int countMax) {
    return history()
        .filter(row -> row.lane() == ReplicationLane.VERDICTS)
        .sorted(Comparator.comparingLong(Row::bornMillis).reversed())
        .limit(countMax)
        .toList();
  }

  Stream<Row> history() {
    return history.values().stream().flatMap(stream -> stream.values().stream());
  }

  /** Pages are small here, so that a load takes several. */
  ServiceStatePage states(int[] slots) {
    int count = Math.min(slots.length, Slots.COUNT / 4);
    return new ServiceStatePage(
        services.values().stream()
            .filter(row ->
                Arrays.binarySearch(slots, 0, count, Slots.slotOf(row.text().subject())) >= 0)
            .toList(),
        count,
        true);
  }
}
