package io.phial.node.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.DeclaredSet;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three nodes whose settings change one after the other. */
class SettingsApplierTest {
  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private final List<SetsFixture> nodes =
      Stream.of("n1", "n2", "n3").map(id -> new SetsFixture(stores, id)).toList();
  private final List<SettingsApplier> settings = new ArrayList<>();

  private static DeclaredSet declared(String list) {
    return new DeclaredSet(
        DeclaredSet.SETTINGS,
        SetsFixture.read("expectations: " + list).getFirst().expectations(),
        List.of());
  }

  @BeforeEach
  void start() {
    for (SetsFixture one : nodes) {
      settings.add(
          new SettingsApplier(
              one.node.replicatedStore,
              one.applier,
              one.table,
              one.mutes.recurring(),
              one.node.id,
              declared("[old, web min=1]")));
    }
    for (SettingsApplier one : settings) {
      one.start(() ->
          Future.succeededFuture(settings.stream().allMatch(other -> other.hash() == one.hash())));
    }
    stores.pass(20_000);
  }

  private void assertExpected(String... texts) {
    stores.pass(10_000);
    for (SetsFixture one : nodes) {
      assertThat(one.table.all().values()).map(it -> it.text()).containsExactly(texts);
    }
  }

  @Test
  void shouldAddAtOnceButChangeAndRemoveOnlyWhenAllAgree() {
    assertExpected("old", "web min=1");

    settings.getFirst().reload(declared("[new, web min=2]"));
    assertExpected("new", "old", "web min=1");
    long version = nodes.getFirst().table.version();
    stores.pass(30_000);
    assertThat(nodes.getFirst().table.version())
        .as("no node undoes another's change")
        .isEqualTo(version);

    settings.forEach(one -> one.reload(declared("[new, web min=2]")));
    assertExpected("new", "web min=2");
  }

  @Test
  void shouldKeepItsEntriesFromAFileButLetTheirExportPass() {
    SetsFixture one = nodes.getFirst();
    assertThat(one.apply(one.export()).changes()).isEmpty();
    assertThat(one.apply("{set: a, expectations: [web min=5]}").problems()).hasSize(1);
    assertExpected("old", "web min=1");
  }
}
