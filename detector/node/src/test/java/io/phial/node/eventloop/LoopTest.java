package io.phial.node.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.replication.MemoriesFixture;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.junit.jupiter.api.Test;

final class LoopTest {
  @Test
  void shouldGiveWorkSomeTimeAfterAPauseOfTheProcess() {
    var memories = new MemoriesFixture();
    MemoriesFixture.Node node = memories.node("n1").start();
    Future<?> result = node.within(3_000, Promise.promise().future());

    node.isFrozen = true;
    memories.pass(5_000);
    node.isFrozen = false;
    memories.pass(1_000);
    assertThat(result.isComplete()).isFalse();

    memories.pass(2_000);
    assertThat(result.failed()).isTrue();
  }
}
