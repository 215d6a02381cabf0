package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert;
import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.admin.Mutes;
import io.phial.node.admin.Mutes.Mute;
import io.phial.node.replication.ReplicatedStoresFixture;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which alerts a mute covers. */
class MutedAlertsTest {
  private static final Author ALL = new Author("ann", "*");

  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private final ReplicatedStoresFixture.Node node = stores.node("n1");
  private final Mutes mutes = new Mutes(node.replicatedStore);
  private final long end = node.start().epochMillis() + 3_600_000;

  private static SavedAlert row(Kind kind, String subject, int count, String... clients) {
    var alert = Alert.of(subject, kind, subject, count, "", 1, 0);
    return new SavedAlert(
        alert, List.of(clients), 0, 0, 0, false, 0, 0, false, 0, false, false, false, null);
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
  void shouldCoverOnlyWholeSubjects(String prefix, Kind kind, String subject, boolean isMuted) {
    stores.await(mutes.put(new Mute(prefix, end, "", ""), ALL));
    assertThat(mutes.until(row(kind, subject, 1), end - 1)).isEqualTo(isMuted ? end : 0);
    assertThat(mutes.until(row(kind, subject, 1), end)).isZero();
  }

  @Test
  void shouldMuteAFoldOnlyWhileAllItsClientsAreMuted() {
    stores.await(mutes.put(new Mute("shop/web-", end, "", ""), ALL));
    stores.await(mutes.put(new Mute("shop/db", end + 1, "", ""), ALL));
    assertThat(mutes.until(row(Kind.MANY, "shop/", 2, "shop/web-1", "shop/db"), 0)).isEqualTo(end);
    assertThat(mutes.until(row(Kind.MANY, "shop/", 2, "shop/web-1", "shop/cart"), 0)).isZero();
    assertThat(mutes.until(row(Kind.MANY, "shop/", 2, "shop/web-1"), 0))
        .as("one is unnamed")
        .isZero();
  }

  @Test
  void shouldNotSendWhatRecoveredDuringTheMute() {
    stores.await(mutes.put(new Mute("shop/web-", end, "", ""), ALL));
    SavedAlert failing = row(Kind.MANY, "shop/", 1, "shop/web-1");
    SavedAlert recovering =
        new SavedAlert(
            failing.alert(),
            List.of(),
            0,
            end - 1,
            0,
            false,
            0,
            0,
            false,
            0,
            false,
            false,
            false,
            null);

    assertThat(mutes.apply(List.of(failing), end - 2)).accepts(failing.alert());
    assertThat(mutes.apply(List.of(recovering), end - 1)).accepts(failing.alert());
    assertThat(mutes.apply(List.of(recovering), end + 1)).accepts(failing.alert());
    assertThat(mutes.apply(List.of(failing), end + 2)).rejects(failing.alert());
    assertThat(mutes.apply(List.of(recovering), end + 3)).rejects(failing.alert());
  }

  @Test
  void shouldAlsoEndAMuteThatThisNodeHasNotHeardOf() {
    ReplicatedStoresFixture.Node other = stores.node("n2");
    Mutes copy = new Mutes(other.replicatedStore);
    other.start();
    stores.await(mutes.put(new Mute("shop", end, "first", ""), ALL));
    other.isCutOff = true;
    stores.await(copy.put(new Mute("shop", end, "second", ""), ALL));
    stores.pass(1_000);
    stores.await(mutes.end("shop", 0, ALL));
    other.isCutOff = false;
    stores.pass(30_000);

    assertThat(mutes.active()).isEmpty();
    assertThat(copy.active()).isEmpty();
  }

  @Test
  void shouldBringTheLongestMuteToANodeThatStartsLater() {
    String longest = "\"".repeat(128);
    stores.await(mutes.put(new Mute(longest, end, longest, ""), ALL));
    ReplicatedStoresFixture.Node other = stores.node("n2");
    Mutes copy = new Mutes(other.replicatedStore);
    other.start();
    stores.pass(2_000);
    assertThat(copy.active()).containsExactly(new Mute(longest, end, longest, ALL.name()));
  }

  @Test
  void shouldKeepAPlannedMuteApartFromThePresentOne() {
    SavedAlert failing = row(Kind.CLIENT, "shop/db", 1);
    stores.await(mutes.put(new Mute("shop", end + 10, end + 20, "upgrade", ""), ALL));
    stores.await(mutes.put(new Mute("shop", end, "", ""), ALL));
    assertThat(mutes.until(failing, end - 1)).isEqualTo(end);

    stores.await(mutes.end("shop", 0, ALL));

    assertThat(mutes.until(failing, end - 1)).isZero();
    assertThat(mutes.until(failing, end + 10)).isEqualTo(end + 20);
    assertThat(stores.await(mutes.end("shop", end + 10, ALL))).isTrue();
    assertThat(mutes.active()).isEmpty();
  }
}
