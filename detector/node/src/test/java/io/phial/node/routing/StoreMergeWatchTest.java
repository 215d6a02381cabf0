package io.phial.node.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.node.owner.ShardsFixture;
import io.phial.node.store.RecordingStore;
import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;

class StoreMergeWatchTest {
  private final RecordingStore store = new RecordingStore();
  private final ArrayDeque<Runnable> timers = new ArrayDeque<>();
  private int merges;

  @Test
  void shouldWaitUntilTheStoreHasBeenWholeForTwoChecks() {
    View both = ShardsFixture.view("n1", "n2");
    new StoreMergeWatch((task, millis) -> timers.add(task), store, () -> merges++)
        .onView(ShardsFixture.view("n1"), both);
    timers.remove().run();
    timers.remove().run();
    store.members = 2;
    timers.remove().run();
    assertThat(merges).as("it may be merging").isZero();
    timers.remove().run();
    assertThat(merges).isOne();
    assertThat(timers).isEmpty();
  }
}
