package io.phial.node.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.core.replication.Row;
import io.phial.node.admin.AvailabilityQuery;
import io.phial.node.admin.Expectations;
import io.phial.node.availability.UptimeRecorder;
import io.phial.node.database.HistoryReader;
import io.phial.node.database.HistoryReader.Step;
import io.phial.node.database.IdRanges;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

/**
 * From the history to the length in a message. Times are seconds. From 100 to 250, only n3 ran, as
 * a minority, and then it crashed. The others returned at 250.
 */
class IncidentLengthTest {
  private static final long START_MILLIS = 1_700_000_000_000L;

  private final List<Step> steps = new ArrayList<>();
  private final List<Row> nodeVerdicts = new ArrayList<>();

  @Test
  void shouldSayThatAnOutageMayHaveBegunWhileNoNodeWatched() {
    verdict(0, "ALIVE");
    verdict(110, "DEAD");
    verdict(340, "ALIVE");
    assertThat(lengthOfClient(251, 341)).isEqualTo("4m (down for 1m30s, unknown for 2m30s)");
  }

  @Test
  void shouldSayThatAnOutageMayHaveGoneOnWhileNoNodeWatched() {
    verdict(0, "ALIVE");
    verdict(70, "DEAD");
    verdict(250, "ALIVE");
    assertThat(lengthOfClient(70, 251)).isEqualTo("3m (down for 30s, unknown for 2m30s)");
  }

  @Test
  void shouldNotCountUnknownTimeAfterTheAlertSawTheRecovery() {
    verdict(0, "ALIVE");
    verdict(70, "DEAD");
    verdict(130, "ALIVE");
    assertThat(lengthOfClient(70, 130)).isEqualTo("1m (down for 30s, unknown for 30s)");
  }

  @Test
  void shouldNotCountUntilTheNodeThatKnewOfAnAlertReturns() {
    verdict(0, "ALIVE");
    verdict(130, "DEAD");
    verdict(250, "ALIVE");
    assertThat(lengthOfClient(130, 330)).isEqualTo("2m (unknown for 2m)");
  }

  @Test
  void shouldNotCountTheTimeBeforeAClientWasListed() {
    verdict(260, "DEAD");
    verdict(290, "ALIVE");
    assertThat(lengthOfClient(260, 291)).isEqualTo("30s");
  }

  @Test
  void shouldFindADowntimeThatEndsWhereTheAlertWasDatedFrom() {
    verdict(255, "ALIVE");
    verdict(260, "DEAD");
    verdict(290, "ALIVE");
    assertThat(lengthOfClient(290, 300)).isEqualTo("30s");
  }

  @Test
  void shouldCountOnlyKnownTimeWhileAnAlertIsOpen() {
    verdict(0, "ALIVE");
    verdict(110, "DEAD");
    assertThat(length("client:a", Alert.Kind.CLIENT, 251, 0)).isEqualTo("2m30s");
  }

  @Test
  void shouldEndTheAbsenceOfANodeWhenAnyNodeSawItAgain() {
    nodeVerdicts.add(row("node", "ALIVE", 0, 331));
    nodeVerdicts.add(row("node", "ALIVE", 0, 253));
    nodeVerdicts.add(row("node", "DEAD", 0, 200));
    nodeVerdicts.add(row("node", "ALIVE", 0, 190));
    assertThat(length(Alert.NODE + "a", Alert.Kind.PHIAL, 100, 333)).isEqualTo("2m33s");
  }

  private static long at(long seconds) {
    return START_MILLIS + 1_000 * seconds;
  }

  private void verdict(long seconds, String verdict) {
    steps.add(new Step(at(seconds), steps.size(), verdict, 0, 0, "", false));
  }

  private static Row row(String kind, String state, long since, long until) {
    var text = new Row.Text(kind, "n1", state, JsonObject.of("since", at(since)).encode());
    return new Row(1, 1, 0, 0, 0, at(until), "n1", text);
  }

  private String lengthOfClient(long found, long well) {
    return length("client:a", Alert.Kind.CLIENT, found, well);
  }

  private String length(String key, Alert.Kind kind, long found, long well) {
    Alert alert = Alert.of(key, kind, "a", 1, "why", at(400), 0);
    long wellMillis = well == 0 ? 0 : at(well);
    var row =
        new SavedAlert(
            alert,
            List.of(),
            0,
            wellMillis,
            0,
            false,
            at(found),
            0,
            false,
            0,
            false,
            false,
            false,
            null);
    var table = new AlertTable(60_000, false, List.of(row));
    var store = new ReplicatedStoresFixture().node("n1").replicatedStore;
    var durations =
        new IncidentDurations(
            new AvailabilityQuery(
                    new Rows(),
                    new UptimeRecorder(store, "n1", List::of),
                    new Expectations(store, 1),
                    id -> false,
                    new AtOnce())
                ::incident);
    durations.measure(table.rows(), at(400), 0);
    durations.apply(table);
    return ReceiverMessages.length(table.rows().get(0), at(400));
  }

  private static final class AtOnce implements AvailabilityQuery.Worker {
    @Override
    public <T> Future<T> compute(Callable<T> work) {
      try {
        return Future.succeededFuture(work.call());
      } catch (Exception e) {
        throw new AssertionError(e);
      }
    }
  }

  private final class Rows implements HistoryReader {
    @Override
    public Future<Map<String, Timeline>> timelines(
        IdRanges clients, long fromMillis, long toMillis) {
      return Future.succeededFuture(Map.of("a", new Timeline(steps, List.of(), null)));
    }

    @Override
    public Future<List<Row>> between(String kind, long fromMillis, long toMillis, int countMax) {
      return Future.succeededFuture(
          List.of(row(kind, "running", 250, 400), row(kind, "crashed", 0, 100)));
    }

    @Override
    public Future<List<Row>> latest(String kind, String subject, int count) {
      return Future.succeededFuture(nodeVerdicts);
    }

    @Override
    public long keptSinceMillis(IdRanges ids) {
      return 0;
    }
  }
}
