package io.phial.node.owner;

import static io.phial.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert;
import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.AlertTable.Row;
import io.phial.node.disk.Database;
import io.phial.node.expect.Mutes;
import io.phial.node.expect.Mutes.Mute;
import io.phial.node.store.ClusterBackend;
import io.phial.node.store.RecordingStore;
import io.phial.node.store.SharedLog;
import io.vertx.core.Vertx;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which alerts a mute covers. */
class MutedAlertsTest {
  private static final List<String> ALL = List.of("*");

  private final long end = System.currentTimeMillis() + 3_600_000;
  private final Vertx vertx = Vertx.vertx();
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture node = new ShardsFixture("n1", store);
  private final Mutes mutes =
      new Mutes(
          vertx, new ClusterBackend(store, node.bus, null), new Database(vertx, "", node.meters));

  @AfterEach
  void close() throws Exception {
    await(vertx.close());
  }

  private static Row row(Kind kind, String subject, int count, String... clients) {
    var alert = Alert.of(subject, kind, subject, count, "", 1, 0);
    return new Row(alert, List.of(clients), 0, 0, 0, false);
  }

  @ParameterizedTest
  @CsvSource({
    "shop/, CLIENT, shop/db, true",
    "shop/web, CLIENT, shop/webhooks, false",
    "shop/web, GROUP, shop/web/, true",
    "shop/web/0, GROUP, shop/web/, false",
    "shop, MANY, shop/, true",
    "shop/, MANY, '', false",
    "n1, PHIAL, n1, false",
    "n*, PHIAL, n1, false",
    "*, PHIAL, n1, true"
  })
  void shouldCoverOnlyWholeSubjects(String prefix, Kind kind, String subject, boolean isMuted)
      throws Exception {
    await(mutes.put(new Mute(prefix, end, ""), ALL));
    assertThat(mutes.until(row(kind, subject, 1), end - 1)).isEqualTo(isMuted ? end : 0);
    assertThat(mutes.until(row(kind, subject, 1), end)).isZero();
  }

  @Test
  void shouldMuteAFoldOnlyWhileAllItsClientsAreMuted() throws Exception {
    await(mutes.put(new Mute("shop/web-", end, ""), ALL));
    await(mutes.put(new Mute("shop/db", end + 1, ""), ALL));
    assertThat(mutes.until(row(Kind.MANY, "shop/", 2, "shop/web-1", "shop/db"), 0)).isEqualTo(end);
    assertThat(mutes.until(row(Kind.MANY, "shop/", 2, "shop/web-1", "shop/cart"), 0)).isZero();
    assertThat(mutes.until(row(Kind.MANY, "shop/", 2, "shop/web-1"), 0))
        .as("one is unnamed")
        .isZero();
  }

  @Test
  void shouldNotSendWhatRecoveredDuringTheMute() throws Exception {
    await(mutes.put(new Mute("shop/web-", end, ""), ALL));
    Row failing = row(Kind.MANY, "shop/", 1, "shop/web-1");
    Row recovering = new Row(failing.alert(), List.of(), 0, end - 1, 0, false);

    assertThat(mutes.apply(List.of(failing), end - 2)).accepts(failing.alert());
    assertThat(mutes.apply(List.of(recovering), end - 1)).accepts(failing.alert());
    assertThat(mutes.apply(List.of(recovering), end + 1)).accepts(failing.alert());
    assertThat(mutes.apply(List.of(failing), end + 2)).rejects(failing.alert());
    assertThat(mutes.apply(List.of(recovering), end + 3)).rejects(failing.alert());
  }

  @Test
  void shouldFitTheLongestMutesAndTheirRemovalsIntoTheStore() throws Exception {
    // JSON inside JSON turns a quote into four bytes.
    String longest = "\"".repeat(128);
    await(mutes.put(new Mute(longest, end, longest), ALL));
    assertThat(store.marks.get("mutes").length * 2 * Mutes.COUNT_MAX)
        .isLessThan(SharedLog.MARK_BYTES_MAX);
  }
}
