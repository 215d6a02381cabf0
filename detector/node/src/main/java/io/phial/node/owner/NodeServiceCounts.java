package io.phial.node.owner;

import io.phial.core.blind.SilentServiceCounts;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the services of all shards of this node. Thread-safe. */
final class NodeServiceCounts implements SilentServiceCounts {
  private final AtomicInteger allLiving = new AtomicInteger();
  private final AtomicInteger allSilent = new AtomicInteger();

  @Override
  public void add(int living, int silent) {
    allLiving.addAndGet(living);
    allSilent.addAndGet(silent);
  }

  @Override
  public int living() {
    return allLiving.get();
  }

  @Override
  public int silent() {
    return allSilent.get();
  }
}
