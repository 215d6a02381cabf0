package io.phial.core.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

/** Lets replicas write, exchange, save and restart in any order, and compares them with a model. */
class ReplicaPropertyTest {
  private static final String KIND = "mute";
  private static final int SUBJECTS = 8;
  private static final long ROOM = 1 << 30;

  private SplittableRandom random = new SplittableRandom(0);
  private long nowNanos;

  /** Every row that any node has written. */
  private final List<Row> written = new ArrayList<>();

  /** Broadcasts that may arrive late, twice or never. */
  private final List<RowBatch> inFlight = new ArrayList<>();

  /** A replica, and a disk that does what {@link DiskState} says. */
  private final class Node {
    final Map<String, Row> savedFacts = new HashMap<>();
    final Map<SequenceRange, Row> savedHistory = new HashMap<>();
    final Map<Long, List<SequenceRange>> savedHeld = new HashMap<>();
    final Map<Long, List<SequenceRange>> savedExpired = new HashMap<>();
    DiskState last = DiskState.EMPTY;
    Replica replica = load();

    /** Each process has another wall clock. */
    Replica load() {
      var next = new Replica("n", random.nextLong(), ROOM, nowNanos);
      next.load(
          new DiskState(
              last.clock(),
              last.runningMillis(),
              List.of(),
              List.copyOf(savedFacts.values()),
              savedHeld.values().stream().flatMap(List::stream).toList(),
              savedExpired.values().stream().flatMap(List::stream).toList()),
          nowNanos);
      next.startClock(random.nextLong(1L << 41), nowNanos);
      return next;
    }

    void save(Runnable meanwhile) {
      Replica.Write write = replica.nextWrite(nowNanos);
      meanwhile.run();
      last = write.state();
      last.deleted().forEach(row -> savedFacts.remove(row.text().subject()));
      for (Row row : last.rows()) {
        if (row.lane() == ReplicationLane.FACTS) {
          savedFacts.put(row.text().subject(), row);
        } else {
          savedHistory.put(SequenceRange.of(row), row);
        }
      }
      last.held().forEach(it -> savedHeld.put(it.stream(), ofStream(last.held(), it)));
      last.expired().forEach(it -> savedExpired.put(it.stream(), ofStream(last.expired(), it)));
      replica.onWritten(write);
    }

    void saveAll() {
      do {
        save(() -> {});
      } while (!replica.unsaved().isEmpty());
    }

    void writeAny() {
      String subject = "s" + random.nextInt(SUBJECTS);
      Row before = replica.fact(KIND, subject);
      int choice = random.nextInt(5);
      if (choice == 0) {
        write(
            random.nextBoolean() ? ReplicationLane.HISTORY : ReplicationLane.VERDICTS,
            0,
            subject,
            "");
      } else if (before == null || before.isRemoval() || choice == 1) {
        write(ReplicationLane.FACTS, replica.clock(nowNanos), subject, "");
      } else {
        write(ReplicationLane.FACTS, before.generation(), subject, choice == 2 ? "" : Row.REMOVED);
      }
    }

    Row write(ReplicationLane lane, long generation, String subject, String state) {
      var text = new Row.Text(KIND, subject, state, "{}");
      Row row = replica.write(lane, generation, replica.clock(nowNanos), text, 0, nowNanos);
      written.add(row);
      inFlight.add(replica.batchOf(List.of(row), nowNanos));
      return row;
    }

    RowBatch fetch(SequenceRange wanted) {
      SequenceRange range = replica.firstHeld(wanted);
      RowBatch page = replica.page(range, nowNanos);
      if (page != null) {
        return page;
      }
      List<Row> rows =
          savedHistory.values().stream()
              .filter(SequenceRangeSet.of(List.of(range))::contains)
              .sorted(Comparator.comparingLong(Row::number))
              .toList();
      return replica.page(range, rows, nowNanos);
    }

    void pull(Node peer) {
      pull(peer, Integer.MAX_VALUE, () -> {});
    }

    /** Compares with a peer, which goes on between two pages. It breaks off after some pages. */
    void pull(Node peer, int pagesMax, Runnable meanwhile) {
      var transfer = new FactTransfer(replica, peer.replica.held(), peer.replica.expired());
      int pages = 0;
      for (SequenceRange range = transfer.next();
          range != null || transfer.needsRound();
          range = transfer.next()) {
        if (pages++ == pagesMax) {
          return;
        } else if (range == null) {
          transfer.onHeld(peer.replica.held());
        } else {
          meanwhile.run();
          transfer.onPage(peer.fetch(range));
        }
      }
      transfer.commit(nowNanos);
      List<SequenceRange> history =
          peer.replica.held().stream()
              .filter(range -> range.lane() != ReplicationLane.FACTS)
              .toList();
      while (pages++ < pagesMax && !replica.lacking(history).isEmpty()) {
        replica.receive(peer.fetch(replica.lacking(history).get(0)), nowNanos);
      }
    }

    Map<String, SequenceRange> facts() {
      return winners(replica.facts(KIND).stream());
    }
  }

  private static List<SequenceRange> ofStream(List<SequenceRange> ranges, SequenceRange like) {
    return ranges.stream().filter(range -> range.stream() == like.stream()).toList();
  }

  private static Map<String, SequenceRange> winners(Stream<Row> rows) {
    Map<String, Row> best = new HashMap<>();
    rows.filter(row -> row.lane() == ReplicationLane.FACTS)
        .forEach(row -> best.merge(row.text().subject(), row, Row::merge));
    Map<String, SequenceRange> names = new TreeMap<>();
    best.forEach((subject, row) -> names.put(subject, SequenceRange.of(row)));
    return names;
  }

  private List<Node> cluster(long seed, int size) {
    random = new SplittableRandom(seed);
    written.clear();
    inFlight.clear();
    return IntStream.range(0, size).mapToObj(i -> new Node()).toList();
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private void churn(List<Node> nodes, int steps, boolean mayWrite, boolean mayCrash) {
    for (int step = 0; step < steps; step++) {
      nowNanos += random.nextLong(5_000_000);
      Node node = any(nodes);
      Runnable write = mayWrite ? node::writeAny : () -> {};
      switch (random.nextInt(10)) {
        case 0, 1 -> {
          Node peer = any(nodes);
          // A peer that kept replacing its facts would use up the rounds of a transfer.
          var writes = new AtomicInteger(mayWrite ? 3 : 0);
          node.pull(
              peer,
              random.nextInt(20),
              () -> {
                if (random.nextBoolean() && writes.getAndDecrement() > 0) {
                  peer.writeAny();
                }
              });
        }
        case 2, 3 -> {
          if (!inFlight.isEmpty()) {
            node.replica.receive(any(inFlight), nowNanos);
          }
        }
        case 4 -> node.save(write);
        case 5 -> {
          if (!mayCrash) {
            node.saveAll();
          }
          node.replica = node.load();
        }
        default -> write.run();
      }
    }
  }

  /** Two rounds in a ring reach everybody. The restart shows what the disks have. */
  private static void settle(List<Node> nodes) {
    for (int i = 0; i < 2 * nodes.size(); i++) {
      nodes.get((i + 1) % nodes.size()).pull(nodes.get(i % nodes.size()));
    }
    for (Node node : nodes) {
      node.saveAll();
      node.replica = node.load();
    }
  }

  private static void assertAlike(List<Node> nodes) {
    Node first = nodes.get(0);
    for (Node node : nodes) {
      assertThat(node.facts()).isEqualTo(first.facts());
      assertThat(node.savedHistory.keySet()).isEqualTo(first.savedHistory.keySet());
      assertThat(node.replica.digestWithout(Set.of()))
          .isEqualTo(first.replica.digestWithout(Set.of()));
    }
  }

  private List<SequenceRange> writtenHistory() {
    return written.stream()
        .filter(row -> row.lane() != ReplicationLane.FACTS)
        .map(SequenceRange::of)
        .toList();
  }

  @Property(tries = 300)
  void shouldConvergeOnTheMergeOfAllRows(@ForAll long seed) {
    List<Node> nodes = cluster(seed, 4);
    churn(nodes, 200, /* mayWrite= */ true, /* mayCrash= */ false);
    settle(nodes);
    assertAlike(nodes);
    assertThat(nodes.get(0).facts()).isEqualTo(winners(written.stream()));
    assertThat(nodes.get(0).savedHistory.keySet()).hasSameElementsAs(writtenHistory());
  }

  @Property(tries = 300)
  void shouldConvergeWhenCrashesLoseUnsavedRows(@ForAll long seed) {
    List<Node> nodes = cluster(seed, 4);
    churn(nodes, 200, /* mayWrite= */ true, /* mayCrash= */ true);
    settle(nodes);
    assertAlike(nodes);
    SequenceRangeSet kept = SequenceRangeSet.of(nodes.get(0).replica.held());
    assertThat(nodes.get(0).facts()).isEqualTo(winners(written.stream().filter(kept::contains)));
    assertThat(nodes.get(0).savedHistory.keySet())
        .hasSameElementsAs(
            writtenHistory().stream().filter(it -> kept.lacking(it).isEmpty()).toList());
  }

  @Property(tries = 500)
  void shouldBringNothingBackFromNodesThatHaveMissedExpiredRemovals(@ForAll long seed) {
    List<Node> nodes = cluster(seed, 5);
    List<Node> staying = nodes.subList(0, 2);
    churn(nodes, 80, /* mayWrite= */ true, /* mayCrash= */ false);
    // Three nodes leave in different states, but nothing is only on their disks.
    nodes.forEach(node -> staying.get(0).pull(node));
    for (int round = random.nextInt(1, 4); round > 0; round--) {
      churn(staying, 40, /* mayWrite= */ true, /* mayCrash= */ false);
      // A removal expires long after the running nodes have it, and after the last broadcast.
      settle(staying);
      inFlight.clear();
      any(staying).replica.expire(Long.MAX_VALUE);
    }
    churn(nodes, 60, /* mayWrite= */ false, /* mayCrash= */ false);
    settle(nodes);

    assertAlike(nodes);
    Map<String, SequenceRange> expected = winners(written.stream());
    written.stream()
        .filter(Row::isRemoval)
        .forEach(removal -> expected.remove(removal.text().subject(), SequenceRange.of(removal)));
    assertThat(nodes.get(0).facts()).isEqualTo(expected);
    assertThat(nodes.get(0).savedHistory.keySet()).hasSameElementsAs(writtenHistory());
  }

  @Example
  void shouldExpireARemovalOnlyByItsRunningAge() {
    List<Node> nodes = cluster(1, 2);
    Node old = nodes.get(0);
    nowNanos += 5_000_000_000L;
    old.write(ReplicationLane.FACTS, 1, "gone", Row.REMOVED);
    nowNanos += 2_000_000_000L;
    Node young = new Node();
    young.pull(old);

    young.replica.expire(young.replica.runningMillis(nowNanos) - 2_000);
    assertThat(young.facts()).containsKey("gone");
    young.replica.expire(young.replica.runningMillis(nowNanos) - 1_999);
    assertThat(young.facts()).isEmpty();
  }

  /** A job's generation begins at 0 again once its removal has expired. */
  @Property
  void shouldTakeANewFactThatAnExpiredRowWouldBeat(@ForAll boolean hasMissedTheRemoval) {
    List<Node> nodes = cluster(1, 2);
    Node staying = nodes.get(0);
    Node away = nodes.get(1);
    staying.write(ReplicationLane.FACTS, 1, "job", "");
    away.pull(staying);
    staying.write(ReplicationLane.FACTS, 1, "job", Row.REMOVED);
    if (!hasMissedTheRemoval) {
      away.pull(staying);
    }
    staying.replica.expire(Long.MAX_VALUE);
    Row again = staying.write(ReplicationLane.FACTS, 0, "job", "");

    settle(nodes);
    assertThat(away.facts()).isEqualTo(Map.of("job", SequenceRange.of(again)));
  }

  @Example
  void shouldCopyAndSaveMoreThanOnePage() {
    List<Node> nodes = cluster(1, 2);
    for (int i = 0; i < 10 * RowBatch.ROWS_MAX; i++) {
      nodes.get(0).write(ReplicationLane.FACTS, 1, "s" + i % (2 * RowBatch.ROWS_MAX + 1), "");
      nodes.get(0).write(ReplicationLane.HISTORY, 0, "s", "");
    }
    // Some of the history is now on the disk, and the rest in memory.
    nodes.get(0).save(() -> {});
    assertThat(nodes.get(0).replica.unsaved()).hasSize(1);
    settle(nodes);
    assertThat(nodes.get(1).facts()).isEqualTo(winners(written.stream()));
    assertThat(nodes.get(1).savedHistory).hasSize(10 * RowBatch.ROWS_MAX);
  }

  @Example
  void shouldKeepRoomForRunsAndFactsInAFloodOfVerdicts() {
    Node node = cluster(1, 1).get(0);
    node.replica = new Replica("n", 0, 100_000, nowNanos);
    List<Row> flood =
        IntStream.range(0, 1_000)
            .mapToObj(i -> node.write(ReplicationLane.VERDICTS, 0, "s", ""))
            .toList();
    assertThat(flood.stream().filter(node.replica::isHeld).mapToLong(Row::bytes).sum())
        .isBetween(70_000L, 80_000L);
    assertThat(node.replica.isHeld(node.write(ReplicationLane.HISTORY, 0, "s", ""))).isTrue();
    assertThat(node.replica.isHeld(node.write(ReplicationLane.FACTS, 1, "s", ""))).isTrue();

    // It takes a dropped row later, but its listeners have had that already.
    node.saveAll();
    Row dropped = flood.get(999);
    RowBatch again = node.replica.batchOf(List.of(dropped), nowNanos);
    assertThat(node.replica.receive(again, nowNanos)).isEmpty();
    assertThat(node.replica.isHeld(dropped)).isTrue();
  }

  @Test
  void shouldCountItsDowntimeWhileItsClockIsAheadOfTheWallClock() {
    Replica before = new Replica("n1", 1, 1_000_000, 0);
    before.observe(5_000_000_000L, 0);
    before.write(
        ReplicationLane.FACTS, 0, before.clock(0), new Row.Text("k", "s", "", "{}"), 1_000_000, 0);

    Map.of(1_030_000L, 5_030_000L, 900_000L, 5_000_000L, 6_000_000L, 10_000_000L)
        .forEach((wallMillis, clockMillis) -> {
          Replica after = new Replica("n1", 2, 1_000_000, 0);
          after.load(before.state(0), 0);
          after.startClock(wallMillis, 0);
          assertThat(after.clock(0) / 1_000).isEqualTo(clockMillis);
        });
  }
}
