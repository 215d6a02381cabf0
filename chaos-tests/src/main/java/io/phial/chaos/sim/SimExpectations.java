package io.phial.chaos.sim;

import static io.phial.chaos.sim.Scheduler.MILLI;
import static io.phial.chaos.sim.Scheduler.SECOND;

import io.phial.chaos.check.History;
import io.phial.chaos.check.Link.Kind;
import io.phial.chaos.check.Story;
import io.phial.core.alert.Survey;
import io.phial.core.health.Expected;
import io.phial.core.placement.Slots;
import io.phial.core.registry.Shard;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * One node's expectations, as {@code Expectations}, {@code ExpectationsApi} and {@code
 * ExpectationCounts} handle them. The real owners decide who is missing and who is live.
 */
final class SimExpectations {
  private static final long BRIDGE_MILLIS = 30_000;

  record Counts(List<Survey.Group> groups, boolean isPartial) {}

  private final SimProcess process;
  private final Set<String> wereMet = new HashSet<>();

  /** The last change of each id, as far as this node has read it. */
  private Map<String, Kind> copy = Map.of();

  private boolean wasRead;
  private Map<String, Integer> complete = Map.of();
  private long completeMillis;

  SimExpectations(SimProcess process) {
    this.process = process;
    process.inbox.every(SECOND, this::tick);
  }

  private void tick() {
    if (process.store.isUsable()) {
      process
          .store
          .call(() -> new TreeMap<>(process.store.shared().expectations))
          .onSuccess(this::adopt);
    }
    tellShards();
  }

  private void adopt(Map<String, Kind> table) {
    copy = table;
    wasRead = true;
  }

  private void tellShards() {
    Expected all = expected();
    for (SimShard shard : process.shards) {
      Set<String> ids =
          all.clients().stream()
              .filter(id -> process.shardOf(Slots.slotOf(id)).equals(shard))
              .collect(Collectors.toCollection(TreeSet::new));
      shard.run(
          (owner, now) -> {
            owner.expect(ids, Map.of(), all.withinNanos(), now);
            shard.health.expect(all);
            shard.health.sweep(now);
          });
    }
  }

  /** Stores a change, and retires a DEAD client that is forgotten. May never answer. */
  void change(String id, Kind kind, Inbox.Source socket, Consumer<Boolean> onDone) {
    process
        .store
        .call(() -> process.store.shared().expectations.put(id, kind))
        .onSuccess(
            before -> {
              if (kind == Kind.FORGET) {
                process.routing.request(
                    Report.Goodbye.retire(id),
                    socket,
                    reply -> onDone.accept(reply instanceof Reply.Applied));
              } else {
                onDone.accept(true);
              }
            });
  }

  Expected expected() {
    return new Expected(ids(Kind.EXPECT), ids(Kind.GROUP), Story.WITHIN_MILLIS * MILLI);
  }

  private Set<String> ids(Kind kind) {
    return copy.keySet().stream()
        .filter(id -> copy.get(id) == kind)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns which groups are met, as the API does. */
  History.Count count() {
    Counts counts = counts();
    Map<String, Boolean> met = new HashMap<>();
    counts.groups.forEach(group -> met.put(group.id(), group.live() >= group.min()));
    long nowMillis = process.run.nowMillis();
    return new History.Count(process.node.index, nowMillis, nowMillis, counts.isPartial, met);
  }

  /** Counts the live members of all groups on the nodes that answer. */
  Counts counts() {
    boolean isPartial = !wasRead || !process.store.isUsable() || process.isPartial(false);
    Map<String, Integer> live = new HashMap<>();
    int slots = 0;
    for (String node : process.nodesAsked()) {
      SimProcess other = process.reach(node);
      if (other == null) {
        isPartial = true;
        continue;
      }
      slots += other.shards.stream().mapToInt(each -> each.owner.loadedSlots()).min().orElse(0);
      for (SimShard each : other.shards) {
        isPartial |= each.owner.isLoading();
        Shard shard = each.owner.shard();
        shard.forEachRow(
            row -> {
              String id = shard.id(row);
              boolean isLive = each.health.isLiveMember(row, id, other.clock());
              live.merge(Story.groupOf(id), isLive ? 1 : 0, Integer::sum);
            });
      }
    }
    isPartial |= slots != Slots.COUNT;
    long nowMillis = process.run.nowMillis();
    if (!isPartial) {
      complete = live;
      completeMillis = nowMillis;
    } else if (nowMillis - completeMillis < BRIDGE_MILLIS) {
      complete.forEach((id, members) -> live.merge(id, members, Math::max));
    }
    List<Survey.Group> groups = new ArrayList<>();
    for (String id : ids(Kind.GROUP)) {
      int members = live.getOrDefault(id, 0);
      if (!isPartial && members >= Story.GROUP_MIN) {
        wereMet.add(id);
      }
      groups.add(
          new Survey.Group(
              id, id + "/", Story.GROUP_MIN, members, wereMet.contains(id), isPartial));
    }
    return new Counts(groups, isPartial);
  }
}
