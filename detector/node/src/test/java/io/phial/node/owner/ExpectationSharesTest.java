package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.node.config.Expectation;
import io.phial.node.expect.Changes.Author;
import io.phial.node.expect.Expectations;
import io.phial.node.memory.MemoriesFixture;
import io.vertx.core.Future;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that one tenant cannot use up what all tenants' expectations share. */
class ExpectationSharesTest {
  private static final Author BANK = new Author("bank", List.of("bank/"));
  private static final Author EVIL = new Author("evil", List.of("evil/"));

  private final MemoriesFixture memories = new MemoriesFixture();
  private final MemoriesFixture.Node node = memories.node("n1");
  private final Expectations table = new Expectations(node.memory, List.of(), 1);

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
    memories.await(put("bank/db", BANK));
    assertThat(table.all()).containsKey("bank/db");
  }

  @Test
  void shouldKeepRoomInTheTableForOtherTenants() {
    for (int i = 0; i < Expectations.STORED_MAX / 10; i++) {
      memories.await(put("evil/" + i, EVIL));
    }
    assertThatThrownBy(() -> memories.await(put("evil/more", EVIL)))
        .hasMessageStartingWith("a tenant may have at most");
    memories.await(put("bank/db", BANK));
    assertThat(table.all()).containsKey("bank/db").doesNotContainKey("evil/more");
  }
}
