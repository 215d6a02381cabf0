package io.phial.node.database;

import static io.phial.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.replication.Row;
import io.phial.node.database.HistoryReader.Step;
import io.phial.node.database.HistoryTable.Page;
import io.phial.node.database.HistoryTable.Position;
import io.phial.node.database.HistoryTable.Search;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HistoryTableTest {
  private static final Position END = Position.startOf(Long.MAX_VALUE);

  private final Vertx vertx = Vertx.vertx();
  private final Database database = new Database(vertx, "", new SimpleMeterRegistry());
  private final HistoryTable history =
      new HistoryTable(database, () -> new RetentionWatermarks(1, Map.of()));

  @BeforeEach
  void open() throws Exception {
    await(database.open());
  }

  @AfterEach
  void close() throws Exception {
    await(database.close());
    await(vertx.close());
  }

  /** Adds the rows with the numbers i from first to last. The other arguments are SQL. */
  private void insert(int first, int last, String at, String kind, String subject, String details)
      throws Exception {
    String sql =
        """
        WITH RECURSIVE n(i) AS (SELECT %s UNION ALL SELECT i + 1 FROM n WHERE i < %s)
        INSERT INTO history SELECT 5, i, 0, i, 0, %s, 'n1', %s, %s, 'DEAD', %s, '' FROM n\
        """
            .formatted(first, last, at, kind, subject, details);
    await(
        database.write(
            "history",
            connection -> {
              try (Statement statement = connection.createStatement()) {
                return statement.executeUpdate(sql);
              }
            }));
  }

  private List<Page> pages(IdRanges subjects, long fromMillis, Position before, int limit)
      throws Exception {
    List<Page> pages = new ArrayList<>();
    var kinds = Map.of("client", subjects, "run", subjects);
    for (Position next = before; next != null; next = pages.get(pages.size() - 1).next()) {
      pages.add(await(history.search(new Search(kinds, fromMillis, next, limit, "", ""))));
    }
    return pages;
  }

  private static Stream<Row> rows(List<Page> pages) {
    return pages.stream().flatMap(page -> page.rows().stream());
  }

  @Test
  void shouldPageThroughEachMatchOnceWhenManyShareAMillisecond() throws Exception {
    String subject = "iif(i % 3, 'many/' || i, 'few/' || (i % 7))";
    insert(1, 4_000, "i / 100", "iif(i % 5, 'client', 'run')", subject, "'{}'");

    for (String prefix : List.of("", "many", "few", "few/3")) {
      List<Long> expected =
          LongStream.iterate(2_999, i -> i >= 1_000, i -> i - 1)
              .filter(i -> ClientIds.hasPrefix(i % 3 > 0 ? "many/" + i : "few/" + i % 7, prefix))
              .boxed()
              .toList();
      var pages = pages(IdRanges.ofPrefixes(List.of(prefix)), 10, Position.startOf(30), 70);
      assertThat(rows(pages).map(Row::number)).as(prefix).containsExactlyElementsOf(expected);
    }
  }

  @Test
  void shouldEndAPageThatHasReadTooManyRowsOfOthers() throws Exception {
    int count = HistorySearch.SUBJECTS_MAX + 1;
    insert(1, count, "i", "'client'", "'shop/' || i", "'{}'");
    insert(2_000, 2_001 + HistorySearch.SCANNED_MAX, "i", "'client'", "'bank'", "'{}'");

    List<Page> pages = pages(IdRanges.ofPrefixes(List.of("shop")), 0, END, 1_000);

    assertThat(pages.get(0).rows()).isEmpty();
    assertThat(rows(pages)).hasSize(count);
    assertThatThrownBy(() -> await(history.timelines(IdRanges.of("bank"), 0, 1 << 30)))
        .hasCauseInstanceOf(HistoryTable.TooLargeException.class);
  }

  @Test
  void shouldEndAPageOfLongLogs() throws Exception {
    insert(1, 300, "i", "'run'", "'backup'", "json_object('log', hex(zeroblob(5000)))");

    List<Page> pages = pages(IdRanges.ALL, 0, END, 1_000);

    assertThat(pages).hasSize(3);
    assertThat(rows(pages)).hasSize(300);
  }

  @Test
  void shouldSelectWhatBothPrefixesSelect() throws Exception {
    List<String> ids = List.of("a", "a/", "a/b", "a/b/c", "a/bc", "a-b", "ab", "a/\uD83D\uDE00");
    for (int i = 0; i < ids.size(); i++) {
      insert(i + 1, i + 1, "i", "'run'", "'" + ids.get(i) + "'", "'{}'");
    }
    List<String> prefixes = List.of("", "*", "a", "a/", "a*", "a-", "a/b", "a/b*", "b");
    for (String one : prefixes) {
      for (String two : prefixes) {
        IdRanges both = IdRanges.ofPrefixes(List.of(one)).and(IdRanges.ofPrefixes(List.of(two)));
        assertThat(rows(pages(both, 0, END, 100)).map(row -> row.text().subject()))
            .as("%s and %s", one, two)
            .containsExactlyInAnyOrderElementsOf(
                ids.stream()
                    .filter(id -> ClientIds.hasPrefix(id, one) && ClientIds.hasPrefix(id, two))
                    .toList());
      }
    }
  }

  @Test
  void shouldTakeAPrunedVerdictFromTheNextRow() throws Exception {
    insert(1, 1, "50", "'client'", "'web'", "json_object('from', 'ALIVE')");
    insert(2, 2, "50", "'client'", "'new'", "json_object('from', 'UNKNOWN')");
    insert(3, 3, "50", "'client'", "'odd'", "'no JSON'");

    var verdicts = await(history.timelines(IdRanges.ALL, 10, 100));

    assertThat(verdicts.get("web").steps()).map(Step::verdict).containsExactly("ALIVE", "DEAD");
    assertThat(verdicts.get("new").steps()).map(Step::verdict).containsExactly("DEAD");
    assertThat(verdicts.get("odd").steps()).map(Step::verdict).containsExactly("DEAD");
  }

  @Test
  void shouldFindWhatALaterRowSaysAboutTheTimeInQuestion() throws Exception {
    insert(
        1,
        1,
        "150",
        "'client'",
        "'web'",
        "json_object('knownUntil', 80, 'since', 90, 'broker', json('true'))");
    insert(2, 2, "900", "'checks'", "'web'", "'{}'");

    var timeline = await(history.timelines(IdRanges.ALL, 10, 100)).get("web");

    assertThat(timeline.steps()).map(Step::knownUntilMillis).containsExactly(80L);
    assertThat(timeline.steps()).allMatch(Step::isViaBroker);
    assertThat(timeline.steps()).map(Step::sinceMillis).containsExactly(90L);
    assertThat(timeline.failedChecks()).hasSize(1);
  }

  @Test
  void shouldLetAWritePassTheQuestionsThatWait() throws Exception {
    CountDownLatch end = Disks.hang(database);
    List<Future<?>> asked = new ArrayList<>();
    for (int i = 0; i < 33; i++) {
      asked.add(history.between("run", 0, 1, 1));
      var _ = history.timelines(IdRanges.of("a"), 0, 1);
    }
    Future<Boolean> hasWaited = database.read(connection -> asked.get(1).isComplete(), true);
    end.countDown();

    assertThat(await(hasWaited)).isFalse();
    await(asked.get(32));
  }
}
