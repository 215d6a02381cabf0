package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.core.replication.Row;
import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.admin.Expectations;
import io.phial.node.admin.PrefixPurge;
import io.phial.node.config.Expectation;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.phial.node.replication.StorageQuota;
import io.phial.protocol.ClientIds;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that one tenant cannot use up what all tenants' expectations share. */
class ExpectationSharesTest {
  private static final Author BANK = new Author("bank", "bank/");
  private static final Author EVIL = new Author("evil", "evil/");

  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private final ReplicatedStoresFixture.Node node = stores.node("n1");
  private final Expectations table = new Expectations(node.replicatedStore, 1);

  @BeforeEach
  void start() {
    node.start();
  }

  private Future<?> put(String id, Author author) {
    return table.put(new Expectation(id, 0), false, author, any -> true);
  }

  @Test
  void shouldKeepRoomInTheQueueForOtherTenants() {
    for (int i = 0; i < 1_000; i++) {
      put("evil/" + i, EVIL);
    }
    stores.await(put("bank/db", BANK));
    assertThat(table.all()).containsKey("bank/db");
  }

  private void fill() {
    for (int i = 0; node.replicatedStore.quota().shareUsed() < 8.0 / 9; i++) {
      node.replicatedStore.declare(new Row.Text(StorageQuota.MUTE, "evil/" + i, "", "{}"));
    }
  }

  @Test
  void shouldFreeTheRoomOfAPrefix() {
    var clearing = new PrefixPurge(node.replicatedStore, table, task -> {});
    List.of("evil/a", "evil", "evilly/a").forEach(id -> stores.await(put(id, EVIL)));
    fill();

    stores.await(clearing.clear("evil/", BANK));
    stores.await(node.replicatedStore.loop().timer(6_000));

    assertThat(table.all()).containsOnlyKeys("evil", "evilly/a");
    assertThat(node.replicatedStore.facts(StorageQuota.MUTE)).allMatch(Row::isRemoval);
    assertThat(node.replicatedStore.quota().shareUsed()).isLessThan(0.01);
    stores.await(put("evil/more", EVIL));
  }

  @Test
  void shouldKeepNothingOfAReplacedPingUrl() {
    Expectation job = Expectation.of("evil/job", Map.of("interval", "1d"));
    List<Double> used = new ArrayList<>();
    for (String secret : List.of("first", "second", "third")) {
      stores.await(
          table.put(job.withSecretHash(Expectation.hashOf(secret)), true, EVIL, any -> true));
      used.add(node.replicatedStore.quota().shareUsed());
    }

    assertThat(used).containsOnly(used.get(0));
    assertThat(table.jobOf("second")).isNull();
    assertThat(table.jobOf("third")).isNotNull();
  }

  @Test
  void shouldLeaveAClientOutOfTheGroupWithItsName() {
    for (String prefix : List.of("billing/", "web-")) {
      stores.await(table.put(new Expectation(prefix, 1), false, EVIL, any -> true));
    }

    for (String id : List.of("billing", "billing/a", "billings", "web", "web-", "web-1")) {
      assertThat(table.expected().hasMinimum(id))
          .as(id)
          .isEqualTo(ClientIds.hasPrefix(id, "billing/") || ClientIds.hasPrefix(id, "web-"));
    }
  }

  @Test
  void shouldRecordEveryOptionUnlessTheSameControllerReportsACount() {
    List<String> texts = new ArrayList<>();
    node.replicatedStore.listen(rows ->
        rows.stream()
            .map(Row::text)
            .filter(it -> it.kind().equals("change"))
            .forEach(it -> texts.add(it.details())));
    List<String> authors =
        List.of("k8s (token 1) at a:1", "k8s (token 2) at a:2", "eve (token 3) at a:3");
    for (String name : authors) {
      var options =
          Map.of(
              "min",
              "2",
              "managed-by",
              "k8s",
              "live",
              "" + authors.indexOf(name),
              "runbook",
              "https://a");
      stores.await(
          table.put(Expectation.of("shop", options), false, new Author(name, ""), any -> true));
    }

    assertThat(texts)
        .hasSize(2)
        .last()
        .asString()
        .contains("min=2", "live=2", "managed-by=k8s", "runbook=https://a");
  }

  @Test
  void shouldKeepRoomInTheTableForOtherTenants() {
    fill();
    assertThatThrownBy(() -> stores.await(put("evil/more", EVIL)))
        .hasMessageContaining("of the tenant evil: it holds 88 %");
    assertThat(node.replicatedStore.problems())
        .singleElement()
        .asString()
        .contains("the tenant evil");
    stores.await(put("bank/db", BANK));
    assertThat(table.all()).containsKey("bank/db").doesNotContainKey("evil/more");
  }
}
