package io.phial.node.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.replication.ReplicatedStoresFixture;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.junit.jupiter.api.Test;

final class LoopTest {
  @Test
  void shouldGiveWorkSomeTimeAfterAPauseOfTheProcess() {
    var stores = new ReplicatedStoresFixture();
    ReplicatedStoresFixture.Node node = stores.node("n1").start();
    Future<?> result = node.within(3_000, Promise.promise().future());

    node.isFrozen = true;
    stores.pass(5_000);
    node.isFrozen = false;
    stores.pass(1_000);
    assertThat(result.isComplete()).isFalse();

    stores.pass(2_000);
    assertThat(result.failed()).isTrue();
  }
}
