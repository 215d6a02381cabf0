package io.phial.node.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.node.owner.ShardsFixture;
import io.phial.node.store.RecordingStore;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;

class StoreMergeWatchTest {
  private final RecordingStore store = new RecordingStore();
  private final ArrayDeque<Handler<Long>> timers = new ArrayDeque<>();
  private int merges;

  @SuppressWarnings("unchecked")
  private final Vertx onlyTimers =
      (Vertx)
          Proxy.newProxyInstance(
              Vertx.class.getClassLoader(),
              new Class<?>[] {Vertx.class},
              (self, method, arguments) -> {
                timers.add((Handler<Long>) arguments[1]);
                return 0L;
              });

  @Test
  void shouldWaitUntilTheStoreHasBeenWholeForTwoChecks() {
    View both = ShardsFixture.view("n1", "n2");
    new StoreMergeWatch(onlyTimers, store, () -> merges++).onView(ShardsFixture.view("n1"), both);
    timers.remove().handle(0L);
    timers.remove().handle(0L);
    store.members = 2;
    timers.remove().handle(0L);
    assertThat(merges).as("it may be merging").isZero();
    timers.remove().handle(0L);
    assertThat(merges).isOne();
    assertThat(timers).isEmpty();
  }
}
