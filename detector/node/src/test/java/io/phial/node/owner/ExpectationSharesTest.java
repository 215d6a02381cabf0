package io.phial.node.owner;

import static io.phial.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.Expectation;
import io.phial.node.config.NodeConfig;
import io.phial.node.disk.Database;
import io.phial.node.expect.Expectations;
import io.phial.node.store.ClusterBackend;
import io.phial.node.store.RecordingStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that one tenant cannot use up what all tenants' expectations share. */
class ExpectationSharesTest {
  private static final List<String> BANK = List.of("bank/");
  private static final List<String> EVIL = List.of("evil-");

  private final Vertx vertx = Vertx.vertx();
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture node = new ShardsFixture("n1", store);
  private final NodeConfig config = ShardsFixture.config(Map.of());
  private final Expectations table =
      new Expectations(
          vertx,
          config,
          node.shards,
          new ClusterBackend(store, node.bus, null),
          new Database(vertx, "", node.meters));

  @AfterEach
  void close() throws Exception {
    await(vertx.close());
  }

  @Test
  void shouldKeepRoomInTheQueueForOtherTenants() throws Exception {
    store.holding = true;
    for (int i = 0; i < 100; i++) {
      table.put(new Expectation("evil-" + i, 0), false, EVIL);
    }
    Future<?> other = table.put(new Expectation("bank/db", 0), false, BANK);
    store.answer();
    await(other);
    assertThat(table.all()).containsKey("bank/db");
  }

  @Test
  void shouldForgetTheRemovalsOfTheBusiestTenantFirst() throws Exception {
    await(table.remove(new Expectation("bank/db", 0), BANK));
    await(table.remove(new Expectation("evil-x/a", 0), EVIL));
    JsonObject stored = stored();
    JsonArray changes = stored.getJsonArray("changes");
    String evil = changes.getString(changes.getString(0).contains("evil") ? 0 : 1);
    for (int i = 0; i < Expectation.COUNT_MAX; i++) {
      changes.add(evil.replace("evil-x", "evil-" + i));
    }
    store.marks.put("expectations", stored.toBuffer().getBytes());

    await(table.sync(List.of()));

    assertThat(stored().getJsonArray("changes")).hasSize(Expectation.COUNT_MAX);
    assertThat(stored().encode()).contains("bank/db");
  }

  private JsonObject stored() {
    return Buffer.buffer(store.marks.get("expectations")).toJsonObject();
  }
}
