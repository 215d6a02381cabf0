package io.phial.chaos.sim;

import io.phial.core.member.MemberEvent;
import io.phial.core.member.MemberState;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Counts false verdicts for healthy nodes. SUSPECT counts per observer. UNREACHABLE spreads by
 * gossip, so reports about the same node within a second count once.
 */
final class MistakeCounter implements BiConsumer<SimNode, MemberEvent> {
  private final World world;
  private final MemberState wrong;
  private final Map<String, Long> lastNanos = new HashMap<>();
  private int count;

  MistakeCounter(World world, MemberState wrong) {
    this.world = world;
    this.wrong = wrong;
  }

  @Override
  public void accept(SimNode observer, MemberEvent event) {
    if (event.to() != wrong) {
      return;
    }
    Long last = lastNanos.put(event.node().id(), world.now());
    boolean told = last != null && world.now() - last < World.SECOND;
    count += wrong == MemberState.SUSPECT || !told ? 1 : 0;
  }

  int count() {
    return count;
  }
}
