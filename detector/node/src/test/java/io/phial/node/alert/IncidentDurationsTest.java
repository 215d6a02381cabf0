package io.phial.node.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.core.alert.Incident;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class IncidentDurationsTest {
  private static final long OPENED_MILLIS = 10_000;

  private final List<Long> measuredAt = new ArrayList<>();
  private final IncidentDurations meter =
      new IncidentDurations((alert, foundMillis, wellMillis, nowMillis) -> {
        measuredAt.add(nowMillis);
        return Future.succeededFuture(Optional.empty());
      });

  private void step(long nowMillis, long steadyAtMillis) {
    Alert alert = Alert.of("client:a", Alert.Kind.CLIENT, "a", 1, "why", OPENED_MILLIS, 0);
    var row =
        new SavedAlert(
            alert,
            List.of(),
            0,
            steadyAtMillis,
            0,
            false,
            1,
            0,
            false,
            0,
            false,
            false,
            false,
            null);
    meter.measure(List.of(row), nowMillis, 0);
  }

  @Test
  void shouldMeasureAClientsAlertThatAnotherHoldsBack() {
    Alert alert = Alert.of("client:a", Alert.Kind.CLIENT, "a", 1, "why", 0, 0);
    var row =
        new SavedAlert(alert, List.of(), 1, 0, 0, false, 1, 0, false, 0, false, false, false, null);
    for (long nowMillis = 60_000; nowMillis <= 66_000; nowMillis += 1_000) {
      meter.measure(List.of(row), nowMillis, 0);
    }

    assertThat(measuredAt).containsExactly(60_000L, 65_000L);
  }

  @Test
  void shouldMeasureAnAlertOnceWhenItOpens() {
    step(OPENED_MILLIS, 0);
    step(20_000, 0);
    assertThat(measuredAt).containsExactly(OPENED_MILLIS);
  }

  @Test
  void shouldKeepTheBeginningOfAnAlertThatItTookOverUntilItsSubjectRecovers() {
    step(11_000, 0);
    step(20_000, 20_000);
    assertThat(measuredAt).containsExactly(20_000L);
  }

  @Test
  void shouldMeasureAtEachStepWhileTheRowOfARecoveryMayBeOnItsWay() {
    for (long nowMillis = 20_000; nowMillis <= 30_000; nowMillis += 1_000) {
      step(nowMillis, 20_000);
    }
    assertThat(measuredAt).containsExactly(20_000L, 21_000L, 22_000L, 23_000L, 24_000L, 29_000L);
  }

  @Test
  void shouldWithdrawALengthOnceTheHistoryShowsNoDowntime() {
    Alert alert = Alert.of("client:a", Alert.Kind.CLIENT, "a", 1, "why", OPENED_MILLIS, 0);
    var incident = new Incident(9_000, 12_000, 3_000, 1, 0);
    var row =
        new SavedAlert(
            alert, List.of(), 0, 12_000, 0, false, 9_000, 0, false, 0, false, false, false,
            incident);
    var table = new AlertTable(60_000, false, List.of(row));

    var unanswered =
        new IncidentDurations((about, found, well, now) -> Future.failedFuture("busy"));
    unanswered.measure(table.rows(), 20_000, 0);
    unanswered.apply(table);
    assertThat(table.rows().get(0).incident()).isEqualTo(incident);

    meter.measure(table.rows(), 20_000, 0);
    meter.apply(table);
    assertThat(table.rows().get(0).incident()).isNull();
  }
}
