package io.phial.node.database;

import static io.phial.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.replication.DiskState;
import io.phial.core.replication.Replica;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.node.api.Json;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;

/**
 * Rows share messages and transactions, so a text that could not be made durable would block the
 * others.
 */
class SqliteDiskPropertyTest {
  private static Vertx vertx;

  @BeforeContainer
  static void start() {
    vertx = Vertx.vertx();
  }

  @AfterContainer
  static void stop() throws Exception {
    await(vertx.close());
  }

  @Provide
  Arbitrary<List<Row.Text>> texts() {
    // NUL, both halves of a surrogate pair, a byte order mark, a noncharacter and a line separator.
    Arbitrary<String> odd =
        Arbitraries.of(0, 0xD83D, 0xDE00, 0xFEFF, 0xFFFF, 0x2028).map(Character::toString);
    Arbitrary<String> pieces =
        Arbitraries.oneOf(
            odd,
            Arbitraries.of("?", "'", "\"", "\\", "\n", "%", "a", "A", "007", "1e3", "窓", "😀"),
            Arbitraries.strings().all().ofMaxLength(3));
    Arbitrary<String> text = pieces.list().ofMaxSize(3).map(some -> String.join("", some));
    Arbitrary<String> details =
        Combinators.combine(text, Arbitraries.of(1, 1, 20_000)).as(String::repeat);
    return Combinators.combine(
            Arbitraries.of("job", "kind of a later version"), text, text, details, text)
        .as(Row.Text::new)
        .list()
        .ofMinSize(1)
        .ofMaxSize(12);
  }

  @Property(tries = 200)
  void shouldSendSaveAndReadAnyText(@ForAll("texts") List<Row.Text> texts, @ForAll long number)
      throws Exception {
    Replica writer = new Replica("n1", number, Long.MAX_VALUE, 0);
    List<Row> rows = new ArrayList<>();
    for (Row.Text text : texts) {
      rows.add(writer.write(ReplicationLane.FACTS, number, number, text, number, 0));
      rows.add(writer.write(ReplicationLane.HISTORY, 0, number, text, number, 0));
    }
    RowBatch sent = writer.batchOf(rows, 0);
    RowBatch received = Json.decode(Json.encode(sent), RowBatch.class);
    assertThat(received).isEqualTo(sent);

    Replica reader = new Replica("n2", 0, Long.MAX_VALUE, 0);
    reader.receive(received, 0);
    Database database = new Database(vertx, "", new SimpleMeterRegistry());
    await(database.open());
    try {
      SqliteDisk disk = new SqliteDisk(database, "n2");
      await(disk.write(reader.nextWrite(0).state()));

      DiskState loaded = await(disk.load());
      assertThat(loaded.rows()).containsExactlyInAnyOrderElementsOf(writer.state(0).rows());
      assertThat(loaded.held()).containsExactlyInAnyOrderElementsOf(writer.held());
      assertThat(
              await(
                  disk.read(
                      new SequenceRange(ReplicationLane.HISTORY.stream(number), 1, texts.size()))))
          .isEqualTo(rows.stream().filter(row -> row.lane() == ReplicationLane.HISTORY).toList());
    } finally {
      await(database.close());
    }
  }
}
