package io.phial.node.alert;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.core.alert.NotificationScheduler;
import io.phial.node.NodeFixture;
import io.phial.node.api.Json;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.outbound.ReceiverClient.Answer;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Steps an {@link AlertSender} in virtual time. */
final class SenderFixture {
  final List<SavedAlert> rows = new ArrayList<>();
  final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  long nowMillis = 1_000_000_000_000L;
  int watchdogCalls;
  AlertSender sender;
  private final String receivers;
  private final AlertSender.Transport transport;

  SenderFixture(String receivers, AlertSender.Transport transport) throws ConfigException {
    this.receivers = receivers;
    this.transport = transport;
    sender = newSender();
  }

  private AlertSender newSender() throws ConfigException {
    var settings =
        Map.of("PHIAL_ALERTS_RECEIVERS", receivers, "PHIAL_ALERTS_WATCHDOG_URL", "http://dog/");
    return new AlertSender(
        ConfigLoader.load(null, settings, Map.of()).config(),
        (receiver, body) -> {
          if (!receiver.name().equals("watchdog")) {
            return transport.post(receiver, body);
          }
          watchdogCalls++;
          return Future.succeededFuture(new Answer(200, "", 0));
        },
        () -> "http://page",
        meters);
  }

  /** Lets another node continue from what this one would store. */
  void failOver() throws ConfigException {
    Map<String, NotificationScheduler.State> stored = new HashMap<>();
    sender
        .state()
        .forEach((name, state) ->
            stored.put(name, Json.decode(Json.encode(state), NotificationScheduler.State.class)));
    sender = newSender();
    sender.restore(stored);
  }

  void open(String id, String text) {
    put(Alert.Kind.CLIENT, id, text, "", false, 0);
  }

  void close(String id) {
    put(Alert.Kind.CLIENT, id, "", "", false, nowMillis);
  }

  /** Opens an alert, or changes the open one. */
  void put(
      Alert.Kind kind,
      String id,
      String text,
      String machine,
      boolean isWarning,
      long closedMillis) {
    Predicate<SavedAlert> isSame = row -> row.alert().subject().equals(id) && row.alert().isOpen();
    long openedMillis =
        rows.stream()
            .filter(isSame)
            .mapToLong(row -> row.alert().openedAtMillis())
            .findAny()
            .orElse(nowMillis);
    rows.removeIf(isSame);
    var alert =
        new Alert(
            kind + id,
            kind,
            id,
            "",
            1,
            List.of(),
            text,
            text,
            "",
            machine,
            openedMillis,
            closedMillis,
            List.of(),
            isWarning,
            Alert.Basis.CONFIRMED,
            Alert.Ending.RECOVERED);
    rows.add(
        new SavedAlert(
            alert,
            List.of(),
            0,
            closedMillis,
            0,
            false,
            0,
            0,
            false,
            0,
            false,
            false,
            false,
            null));
  }

  void pass(int seconds) throws Exception {
    for (int i = 0; i < seconds; i++) {
      nowMillis += 1_000;
      sender.step(rows, alert -> false, true, nowMillis, System.currentTimeMillis() - nowMillis);
      NodeFixture.await(sender.answered());
      rows.removeIf(row -> !row.alert().isOpen() && sender.isSettled(row.alert()));
    }
  }
}
