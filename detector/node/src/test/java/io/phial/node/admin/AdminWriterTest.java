package io.phial.node.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.config.Expectation;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.vertx.core.Future;
import org.junit.jupiter.api.Test;

class AdminWriterTest {
  /** Its clock may be behind the cluster's, so the mute would lose to an earlier removal. */
  @Test
  void shouldRefuseAMuteAtANodeThatHasNotJoinedYet() {
    ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
    Mutes mutes = new Mutes(stores.node("n1").replicatedStore);
    var mute = new Mutes.Mute("db", Long.MAX_VALUE, "", "ada");
    assertThatThrownBy(() -> stores.await(mutes.put(mute, new Author("ada", "*"))))
        .hasMessageContaining("this node is starting");
  }

  @Test
  void shouldNotBeginAChangeWhoseCallerHasBeenToldToTryAgain() {
    ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
    ReplicatedStoresFixture.Node node = stores.node("n1");
    Expectations table = new Expectations(node.replicatedStore, 1);
    node.start();

    Future<?> change =
        table.put(new Expectation("db", 0), false, new Author("ada", "*"), any -> true);
    node.isFrozen = true;
    stores.pass(3_000);
    node.isFrozen = false;

    assertThatThrownBy(() -> stores.await(change)).hasMessageContaining("too slowly");
    assertThat(table.all()).isEmpty();
  }
}
