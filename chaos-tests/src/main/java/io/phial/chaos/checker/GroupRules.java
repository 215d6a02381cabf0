package io.phial.chaos.checker;

import static io.phial.chaos.checker.History.seconds;

import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Count;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Compares what the nodes said about an expected group with the stories of its members. */
final class GroupRules {
  /**
   * A node that has missed the announcement of an expectation reads it from the view store within
   * 10 s.
   */
  static final long SPREAD_MILLIS = 12_000;

  /** A node reuses a count for a moment, and a first beat may still be on its way. */
  private static final long AGE_MILLIS = 5_000;

  private GroupRules() {}

  /**
   * Returns the first wrong answer. One that is marked as partial may repeat the last complete one.
   */
  static Optional<Finding> check(History history, String group, List<Checker> members) {
    Act declared = history.acts(group).get(0);
    Map<Integer, Count> complete = new HashMap<>();

    for (Count count : history.counts()) {
      if (!count.isPartial()) {
        complete.put(count.node(), count);
      } else if (!mustRemember(history, complete.get(count.node()), count, group)) {
        continue;
      }
      long fromMillis = complete.getOrDefault(count.node(), count).askedMillis() - AGE_MILLIS;
      long untilMillis = count.answeredMillis();
      Boolean isMet = count.met().get(group);
      String wrong = "";
      if (isMet == null) {
        boolean isKnown =
            declared.isAcknowledged()
                && declared.endMillis() + SPREAD_MILLIS < count.askedMillis()
                && history.outages(count.askedMillis() - SPREAD_MILLIS, untilMillis).isEmpty();
        wrong = isKnown ? "not expected" : "";
      } else if (isMet && !areEnough(members, m -> !m.isSurelyGone(fromMillis, untilMillis))) {
        wrong = "met with too few live members";
      } else if (!isMet && areEnough(members, m -> m.isSurelyLive(fromMillis, untilMillis))) {
        wrong = "not met with enough live members";
      }
      if (!wrong.isEmpty()) {
        String where = " on " + Backend.name(count.node()) + " at " + seconds(untilMillis);
        return Optional.of(new Finding(Rule.GROUPS, group, wrong + where));
      }
    }
    return Optional.empty();
  }

  private static boolean areEnough(List<Checker> members, Predicate<Checker> counts) {
    return members.stream().filter(counts).limit(Story.GROUP_MIN).count() == Story.GROUP_MIN;
  }

  /** True if the same process has lately given a complete answer in which the group was met. */
  private static boolean mustRemember(
      History history, @Nullable Count complete, Count partial, String group) {
    return complete != null
        && complete.met().getOrDefault(group, false)
        && partial.answeredMillis() - complete.askedMillis() < Checker.BOUND_MILLIS
        && history.outages(complete.askedMillis(), partial.answeredMillis()).stream()
            .map(History.Outage::fault)
            .noneMatch(fault -> fault.hits(partial.node()) && fault.kind().isRestart());
  }
}
