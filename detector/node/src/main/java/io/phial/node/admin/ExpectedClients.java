package io.phial.node.admin;

import io.phial.core.health.ExpectedSet;
import io.phial.core.placement.Slots;
import io.phial.core.spec.Schedule;
import io.phial.node.config.Expectation;
import io.phial.node.eventloop.Loop;
import io.phial.node.events.EventService.Owners.Task;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Tells the shards which clients must exist. Runs on the replicated store's loop. */
public final class ExpectedClients {
  private static final long TICK_MILLIS = 1_000;

  /** Each update covers all expectations. With more than this, changes wait for the next tick. */
  private static final int TOLD_AT_ONCE_MAX = 200;

  private record Share(Set<String> ids, Map<String, Schedule> schedules, Set<String> probed) {
    Share() {
      this(new HashSet<>(), new HashMap<>(), new HashSet<>());
    }
  }

  private final Expectations expectations;
  private final List<Consumer<Task>> shards;
  private Map<Integer, Share> shares = Map.of();
  private ExpectedSet expected = ExpectedSet.NOTHING;
  private long version = -1;

  /**
   * Creates it without updating the shards.
   *
   * @param shards each offers a task to the thread of one shard, in the order of their slots
   */
  public ExpectedClients(Expectations expectations, List<Consumer<Task>> shards) {
    this.expectations = expectations;
    this.shards = shards;
  }

  /**
   * Tells the shards now, after changes, and once a second. Call it once the replicated store has
   * loaded.
   */
  public void start(Loop loop) {
    expectations.onChange(() -> {
      if (expectations.all().size() <= TOLD_AT_ONCE_MAX) {
        tell();
      }
    });
    loop.later(0, this::tell);
    loop.every(TICK_MILLIS, this::tell);
  }

  // A full queue drops the task, and the next tick repeats it.
  private void tell() {
    if (version != expectations.version()) {
      version = expectations.version();
      divide();
    }
    ExpectedSet all = expected;
    for (int shard = 0; shard < shards.size(); shard++) {
      Share own = shares.getOrDefault(shard, new Share());
      shards
          .get(shard)
          .accept((owner, health, now) -> {
            health.expect(all);
            owner.shard().probed().expect(own.probed);
            owner.expect(own.ids, own.schedules, all.withinNanos(), now);
            owner.retireForgottenJobs(expectations::isForgotten, now);
          });
    }
  }

  private void divide() {
    expected = expectations.expected();
    shares = new HashMap<>();
    for (Expectation one : expectations.all().values()) {
      if (!one.isGroup()) {
        int shard = Slots.slotOf(one.id()) % shards.size();
        Share share = shares.computeIfAbsent(shard, first -> new Share());
        share.ids.add(one.id());
        if (one.schedule() != null) {
          share.schedules.put(one.id(), one.schedule());
        } else if (one.probe() != null) {
          share.probed.add(one.id());
        }
      }
    }
  }
}
