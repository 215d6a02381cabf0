package io.phial.node.admin;

import static io.phial.node.admin.SetsFixture.ADA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.node.auth.Rights;
import io.phial.node.config.Expectation;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.phial.node.replication.StorageQuota;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SetApplierTest {
  private static final String SECRET = "0123456789abcdefghijklmn";
  private static final Rights SHOP =
      new Rights("shop", List.of(), List.of("shop/"), List.of("shop/"), false, Long.MAX_VALUE);

  private final SetsFixture sets = new SetsFixture();

  private static List<String> changes(SetPlan plan) {
    assertThat(plan.problems()).isEmpty();
    return plan.changes().stream().map(it -> it.action() + " " + it.id()).toList();
  }

  private static List<String> problems(SetPlan plan) {
    return plan.problems().stream().map(it -> it.id() + ": " + it.detail()).toList();
  }

  private String jobOf(String secret) {
    return sets.table.jobWithHash(Expectation.hashOf(secret));
  }

  private void byHand(String id, Map<String, String> options) {
    Expectation one = Expectation.of(id, options).withSecretHash(Expectation.hashOf(SECRET));
    sets.stores.await(sets.table.put(one, false, ADA, _ -> true));
  }

  @Test
  void shouldPruneOnlyWhatTheSameSetHasApplied() {
    byHand("hand", Map.of());
    sets.apply("{set: a, expectations: [a1, a2], mutes: [{id: a, cron: '@daily', for: 1h}]}");
    sets.apply("{set: b, expectations: [b1], mutes: [{id: b, cron: '@daily', for: 1h}]}");

    assertThat(changes(sets.apply("{set: a, expectations: [a1]}")))
        .containsExactly("remove a2", "remove a");
    assertThat(sets.table.all()).containsOnlyKeys("a1", "b1", "hand");
    assertThat(sets.mutes.active()).map(Mutes.Mute::id).containsExactly("b");
  }

  @Test
  void shouldTakeFromAnotherSetOnlyWhenAskedAndThenChangeAllOrNothing() {
    sets.apply("{set: a, expectations: [shared]}");
    String before = sets.export();
    String file = "{set: b, expectations: [first, shared, last]}";

    assertThat(problems(sets.apply(file)))
        .singleElement()
        .asString()
        .startsWith("shared: it belongs to the set a");
    assertThat(sets.export()).isEqualTo(before);
    assertThat(changes(sets.apply(file, Rights.ALL, true)))
        .containsExactly("add first", "change shared", "add last");
    assertThat(changes(sets.apply("{set: a, expectations: []}"))).isEmpty();
  }

  @Test
  void shouldAdoptAJobWithItsPingUrlAndNotReviveItsOldSchedule() {
    byHand("backup", Map.of("interval", "1h"));
    assertThat(changes(sets.apply("{set: a, expectations: [backup interval=2h]}")))
        .containsExactly("change backup");
    assertThat(jobOf(SECRET)).isEqualTo("backup");

    sets.apply("{set: a, expectations: []}");
    assertThat(sets.table.all()).isEmpty();
    assertThat(jobOf(SECRET)).isNull();
  }

  @Test
  void shouldMoveASecretOnlyIfItsJobGivesItUp() {
    String job = "expectations: [{id: %s, interval: 1h, secret: " + SECRET + "}]}";
    sets.apply("{set: a, " + String.format(Locale.ROOT, job, "old"));

    assertThat(problems(sets.apply("{set: b, " + String.format(Locale.ROOT, job, "thief"))))
        .singleElement()
        .asString()
        .contains("another job");
    assertThat(changes(sets.apply("{set: a, " + String.format(Locale.ROOT, job, "new"))))
        .containsExactly("add new", "remove old");
    assertThat(jobOf(SECRET)).isEqualTo("new");
  }

  @Test
  void shouldNeedTheRightsOfEachEntry() {
    sets.apply("{set: a, expectations: [bank/web, shop/web]}");
    String file =
        "{set: a, expectations: [bank/db, 'shop/www http://h/'], mutes: [{id: '*', cron: '@daily', for: 1h}]}";

    assertThat(problems(sets.apply(file, SHOP, true)))
        .containsExactly(
            "bank/db: this needs the expect right for bank/db",
            "shop/www: this needs the probe right, because it makes a node call an address",
            "*: this needs the expect right for *");
    assertThat(changes(sets.apply("{set: a, expectations: []}", SHOP, false)))
        .containsExactly("remove shop/web");
  }

  @Test
  void shouldSendNoStoredSecretToAnotherHost() {
    String probe = "{set: a, expectations: [{id: p, url: '%s', secret: '%s'}]}";
    sets.apply(String.format(Locale.ROOT, probe, "https://a/?key=hush", "X-Key: hush"));
    assertThat(sets.export()).doesNotContain("hush");

    assertThat(
            changes(
                sets.apply(String.format(Locale.ROOT, probe, "https://a/other?******", "******"))))
        .containsExactly("change p");
    assertThat(sets.table.find("p").options())
        .containsEntry("url", "https://a/other?key=hush")
        .containsKey("secrets");
    assertThat(sets.apply(String.format(Locale.ROOT, probe, "https://b/", "******")).problems())
        .hasSize(1);
    assertThat(sets.apply(String.format(Locale.ROOT, probe, "https://b/?******", "")).problems())
        .hasSize(1);
  }

  @Test
  void shouldStoreNothingOfAFileForWhichThereIsNoRoom() {
    var stores = new ReplicatedStoresFixture();
    stores.bytesMax = 200_000;
    var small = new SetsFixture(stores, "n1");
    String ids =
        IntStream.range(0, 2_000).mapToObj(i -> "shop/" + i).collect(Collectors.joining(", "));

    assertThatThrownBy(() -> small.apply("expectations: [" + ids + "]"))
        .satisfiesAnyOf(
            e -> assertThat(e).isInstanceOf(StorageQuota.FullException.class),
            e -> assertThat(e).hasRootCauseInstanceOf(StorageQuota.FullException.class));
    assertThat(small.table.all()).isEmpty();
    assertThat(changes(small.apply("expectations: [shop/1]"))).hasSize(1);
  }

  @Test
  void shouldMuteInEachWindowOfTheZonesClock() {
    sets.apply("mutes: [{id: shop/, cron: '0 2 * * 0', tz: Europe/Berlin, for: 2h}]");
    Map<String, Boolean> muted =
        Map.of(
            "2027-01-10T00:59:59Z", false,
            "2027-01-10T01:00:00Z", true,
            "2027-01-10T02:59:59Z", true,
            "2027-01-10T03:00:00Z", false,
            "2027-01-11T01:30:00Z", false,
            "2027-07-11T00:30:00Z", true);
    muted.forEach((time, isMuted) -> {
      long millis = Instant.parse(time).toEpochMilli();
      Mutes.Mute window = sets.mutes.recurring().windowsAt(millis).getFirst();
      assertThat(window.from() <= millis).as(time).isEqualTo(isMuted);
      assertThat(window.until()).isGreaterThan(millis);
    });
  }

  @Test
  void shouldWriteALargeFileInSlicesAndStopAtWhatSomebodyChangesMeanwhile() {
    String ids = IntStream.range(0, 1_000).mapToObj(i -> "c" + i).collect(Collectors.joining(", "));
    var request =
        new SetPlan.Request(
            SetsFixture.read("expectations: [" + ids + "]"),
            SetPlan.Extent.CHANGE,
            false,
            false,
            Rights.ALL,
            ADA);
    var applied = sets.applier.apply(request);
    while (sets.table.all().isEmpty()) {
      sets.stores.pass(1);
    }
    assertThat(sets.table.all()).hasSizeLessThan(1_000);
    byHand("c999", Map.of("min", "3"));
    sets.stores.pass(10_000);

    assertThat(applied.cause()).hasMessageContaining("somebody changed c999");
    assertThat(sets.table.find("c999").min()).isEqualTo(3);
  }
}
