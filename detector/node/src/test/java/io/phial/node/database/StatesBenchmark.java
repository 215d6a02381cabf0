package io.phial.node.database;

import static io.phial.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.core.replication.DiskState;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.node.replication.ServiceStatePage;
import io.vertx.core.Vertx;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Writes a million states, and reads a survivor's share. {@code chaos-tests/slow-disk} runs it. */
class StatesBenchmark {

  private static final int PER_WRITE = 1_000;
  private static final int STATES = 1_000_000;

  @Test
  @Timeout(3_600)
  void shouldPrintRates() throws Exception {
    String directory = Objects.requireNonNull(System.getenv("SLOW_DISK"), "SLOW_DISK");
    Vertx vertx = Vertx.vertx();
    Database database = new Database(vertx, directory, new SimpleMeterRegistry());
    await(database.open());
    SqliteDisk disk = new SqliteDisk(database, "n1");
    long startNanos = System.nanoTime();
    for (int end = PER_WRITE; end <= STATES; end += PER_WRITE) {
      List<Row> rows =
          IntStream.range(end - PER_WRITE, end).mapToObj(StatesBenchmark::registration).toList();
      await(disk.write(new DiskState(1, 1, List.of(), rows, List.of(), List.of())));
      if (end % 100_000 == 0) {
        print("written", end, startNanos);
      }
    }
    readShare(disk, "read from the page cache");
    new ProcessBuilder("dd", "if=" + directory + "/phial.db", "iflag=nocache", "count=0")
        .start()
        .waitFor();
    readShare(disk, "read from the disk");
    await(database.close());
    await(vertx.close());
  }

  private static Row registration(int number) {
    String id = "shop/web/" + Integer.toHexString(Integer.reverse(number));
    var text =
        new Row.Text(
            "client",
            id,
            "ALIVE",
            "{\"reason\":\"%s\"}".formatted("x".repeat(120)),
            "",
            "AAAA".repeat(35));
    return new Row(
        ReplicationLane.VERDICTS.stream(1), number + 1L, 4, number, 1, number, "n1", text);
  }

  /** When one of three nodes fails, each survivor gains a sixth of the slots. */
  private static void readShare(SqliteDisk disk, String what) throws Exception {
    long startNanos = System.nanoTime();
    int count = 0;
    int[] slots = IntStream.range(0, Slots.COUNT).filter(slot -> slot % 6 == 0).toArray();
    while (slots.length > 0) {
      ServiceStatePage page = await(disk.states(slots));
      count += page.rows().size();
      slots = Arrays.copyOfRange(slots, page.slots(), slots.length);
    }
    assertThat(count).isBetween(STATES / 7, STATES / 5);
    print(what, count, startNanos);
  }

  private static void print(String what, int count, long startNanos) {
    System.out.printf(
        Locale.ROOT,
        "%,d states %s in %.1f s%n",
        count,
        what,
        (System.nanoTime() - startNanos) / 1e9);
  }
}
