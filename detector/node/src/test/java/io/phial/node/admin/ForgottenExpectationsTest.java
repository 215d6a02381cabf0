package io.phial.node.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.config.Expectation;
import io.phial.node.events.EventService.Owners.Task;
import io.phial.node.replication.ReplicatedStoresFixture;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ForgottenExpectationsTest {
  private static final Author ADA = new Author("ada", "*");

  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private final ReplicatedStoresFixture.Node node = stores.node("n1");
  private final Expectations table = new Expectations(node.replicatedStore, 1);

  @Test
  void shouldTellARemovedExpectationFromAMissingOne() {
    node.start();
    assertThat(table.isForgotten("db")).isFalse();
    stores.await(table.put(new Expectation("db", 0), false, ADA, any -> true));
    assertThat(table.isForgotten("db")).isFalse();
    stores.await(table.forget("db", ADA, any -> true));
    assertThat(table.isForgotten("db")).isTrue();
  }

  /** A node that starts after the last removal has never seen an expectation. */
  @Test
  void shouldUpdateTheShardsEvenIfNothingIsExpected() {
    node.start();
    List<Task> tasks = new ArrayList<>();
    new ExpectedClients(table, List.of(tasks::add)).start(node.replicatedStore.loop());
    stores.pass(5_000);
    assertThat(tasks).hasSizeGreaterThan(3);
  }
}
