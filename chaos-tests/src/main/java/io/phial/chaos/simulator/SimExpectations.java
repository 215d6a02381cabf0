package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.chaos.checker.ClientLink.Kind;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.Story;
import io.phial.core.alert.HealthSurvey;
import io.phial.core.placement.Slots;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.shard.Shard;
import io.phial.node.admin.AdminWriter;
import io.phial.node.admin.Expectations;
import io.phial.node.admin.ExpectedClients;
import io.phial.node.config.Expectation;
import io.phial.node.events.EventService;
import io.phial.node.owner.ShardLoop;
import io.phial.node.query.ExpectationCounts;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Runs the real {@link Expectations} of one node, as {@code ExpectationsApi} and {@code
 * ExpectationCounts} do. The real owners decide who is missing and who is live.
 */
final class SimExpectations {
  record Counts(List<HealthSurvey.Group> groups, boolean isPartial) {}

  static final AdminWriter.Author OPERATOR = new AdminWriter.Author("operator", "*");

  final Expectations table;

  private final SimProcess process;
  private final Set<String> wereMet = new HashSet<>();
  private Map<String, Integer> complete = Map.of();
  private long completeMillis;

  SimExpectations(SimProcess process) {
    this.process = process;
    table = new Expectations(process.replicatedStore, Story.WITHIN_MILLIS * MILLI);
  }

  /** Begins to pass expectations to the shards. Call it once the replicated store has loaded. */
  void start() {
    List<Consumer<EventService.Owners.Task>> shards = new ArrayList<>();
    for (ShardLoop loop : process.shards.all()) {
      shards.add(task -> loop.offer((own, now) -> task.run(own.owner(), own.health(), now)));
    }
    new ExpectedClients(table, shards).start(process.replicatedStore.loop());
  }

  /** Stores a change. Returns false if a client to forget was not retired. */
  Future<Boolean> change(String id, Kind kind) {
    if (kind == Kind.FORGET) {
      return forget(id).map(reply -> reply instanceof Reply.Applied);
    }
    var wanted = new Expectation(id, kind == Kind.GROUP ? Story.GROUP_MIN : 0);
    return table.put(wanted, false, OPERATOR, any -> true).map(true);
  }

  /** Removes an expectation, and returns what the owner says to the retirement of its client. */
  Future<Reply> forget(String id) {
    return table
        .forget(id, OPERATOR, any -> true)
        .compose(removed -> process.routing.request(Report.Goodbye.retire(id)));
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
    boolean isPartial =
        table.mayBeOutdated() || !process.store.isUsable() || process.isPartial(false);
    Map<String, Integer> live = new HashMap<>();
    int slots = 0;
    for (String node : process.nodesAsked()) {
      SimProcess other = process.reach(node);
      if (other == null) {
        isPartial = true;
        continue;
      }
      slots +=
          other.shards.all().stream().mapToInt(each -> each.owner().loadedSlots()).min().orElse(0);
      isPartial |= other.shards.all().stream().anyMatch(each -> each.owner().isLoading());
      for (String id : process.run.groupMembers) {
        ShardLoop own = other.shards.ofId(id);
        int row = own.shard().rowOf(id);
        if (row != Shard.NONE && own.health().isLiveMember(row, id, other.clock())) {
          live.merge(Story.groupOf(id), 1, Integer::sum);
        }
      }
    }
    isPartial |= slots != Slots.COUNT;
    long nowMillis = process.run.nowMillis();
    if (!isPartial) {
      complete = live;
      completeMillis = nowMillis;
    } else if (nowMillis - completeMillis < ExpectationCounts.BRIDGE_NANOS / Scheduler.MILLI) {
      complete.forEach((id, members) -> live.merge(id, members, Math::max));
    }
    List<HealthSurvey.Group> groups = new ArrayList<>();
    for (String id : table.groups().keySet()) {
      int members = live.getOrDefault(id, 0);
      if (!isPartial && members >= Story.GROUP_MIN) {
        wereMet.add(id);
      }
      groups.add(
          new HealthSurvey.Group(
              id, id + "/", Story.GROUP_MIN, members, wereMet.contains(id), isPartial, null));
    }
    return new Counts(groups, isPartial);
  }
}
