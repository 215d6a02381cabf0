package io.phial.core.alert;

import io.phial.core.alert.Alert.Basis;
import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.AlertTable.Impact;
import io.phial.core.alert.AlertTable.Input;
import io.phial.core.alert.HealthSurvey.Coverage;
import io.phial.core.alert.ScanResult.Explanation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;

/**
 * Decides whether the alert of a group or a machine is critical. A group's is when it stays below
 * its minimum, or falls below it again and again. A machine's is when it covers such a group. An
 * alert that changes its severity stays the same alert. Not thread-safe.
 */
final class SeverityRules {
  /** A client on a lost machine has this long to return elsewhere, before that is critical. */
  private static final long MOVE_MILLIS = 180_000;

  /** Members that begin to hang within this time make one outage. */
  private static final long OUTAGE_GAP_MILLIS = 10_000;

  private final long steadyMillis;

  /** When the recent outages of each group began; see {@link #isRepeatedOutage}. */
  private final Map<String, List<Long>> outagesAtMillis = new HashMap<>();

  /** Whether the last step has seen all members, so that any further one that hangs is new. */
  private boolean wasWhole;

  /** Takes how long an alert stays critical after its cause has become milder. */
  SeverityRules(long steadyMillis) {
    this.steadyMillis = steadyMillis;
  }

  /** Grades all alerts, once in each step of the table. */
  void grade(Collection<AlertEntry> entries, Input present, long nowMillis) {
    entries.stream()
        .filter(AlertEntry::isGraded)
        .forEach(one -> grade(one, entries, present, nowMillis));
    wasWhole = !present.isPartial();
    outagesAtMillis
        .values()
        .forEach(all -> all.removeIf(at -> nowMillis - at > AlertTable.OUTAGES_MILLIS));
    outagesAtMillis.values().removeIf(List::isEmpty);
  }

  private void grade(AlertEntry entry, Collection<AlertEntry> all, Input present, long nowMillis) {
    boolean isCritical = !entry.impact.isWarning();
    long waitMillis = entry.pendingMillis;
    if (entry.kind == Kind.MACHINE) {
      isCritical |= coversCritical(entry, all, nowMillis);
      waitMillis = 0;
    }
    boolean isOftenDown = isRepeatedOutage(entry, false, nowMillis);
    if (isRepeatedOutage(entry, true, nowMillis) || isOftenDown) {
      waitMillis = isOftenDown ? 0 : waitMillis;
      entry.hasRelapsed = true;
      entry.isRepeated = true;
      entry.why =
          new Explanation(AlertTable.AGAIN + entry.why.reason().replace(AlertTable.AGAIN, ""));
    }
    // Outages that a lost machine turns out to explain must not be told once it is back.
    entry.isRepeated &= !entry.impact.isMachineLost();
    // An outage that may still become critical waits until its severity is clear.
    if (entry.isRepeated
        && entry.isPending()
        && !entry.isExplained
        && (isOftenDown || !isCritical)) {
      entry.isWarning = true;
      entry.open(nowMillis);
    }
    if (!entry.isPending()) {
      regrade(entry, isCritical, waitMillis, present, nowMillis);
    } else if (entry.isFound) {
      if (isCritical && entry.isWarning && !entry.key.startsWith(AlertTable.LOST)) {
        // The time that it has waited as a warning does not count.
        entry.dueAtMillis = nowMillis + waitMillis;
      }
      entry.isWarning = !isCritical;
    }
  }

  /**
   * A warning becomes critical after its pending time, and the reverse takes as long as a relapse.
   */
  private void regrade(
      AlertEntry entry, boolean isCritical, long waitMillis, Input present, long nowMillis) {
    if (isCritical != entry.isWarning) {
      entry.dueAtMillis = Long.MAX_VALUE;
    } else if (isCritical) {
      entry.dueAtMillis =
          Math.min(entry.isMilder ? Long.MAX_VALUE : entry.dueAtMillis, nowMillis + waitMillis);
    } else if (entry.isFound && !present.isPartial()) {
      long easeMillis = entry.basis == Basis.CONFIRMED ? steadyMillis : 0;
      entry.dueAtMillis = Math.min(entry.dueAtMillis, nowMillis + easeMillis);
    }
    if (entry.dueAtMillis <= nowMillis && entry.isFound) {
      entry.isWarning = !isCritical;
      entry.dueAtMillis = Long.MAX_VALUE;
      entry.basis = present.coverage() == Coverage.MINORITY ? Basis.CUT_OFF : entry.basis;
    }
  }

  /** Counts the outages of a group: all of them, or those that take it below its minimum. */
  private boolean isRepeatedOutage(AlertEntry group, boolean countsAll, long nowMillis) {
    ToIntFunction<Impact> hung = impact -> (countsAll || !impact.isWarning()) ? impact.hung() : 0;
    if (hung.applyAsInt(group.impact) == 0) {
      return false;
    }
    List<Long> began =
        outagesAtMillis.computeIfAbsent(countsAll + group.key, first -> new ArrayList<>());
    if (wasWhole
        && hung.applyAsInt(group.impact) > hung.applyAsInt(group.impactBefore)
        && began.stream().allMatch(atMillis -> nowMillis - atMillis >= OUTAGE_GAP_MILLIS)) {
      began.add(nowMillis);
    }
    return began.size() >= AlertTable.OUTAGES_MIN;
  }

  /**
   * Names the groups that a machine's alert covers, and returns whether any of that is critical.
   */
  private static boolean coversCritical(
      AlertEntry machine, Collection<AlertEntry> all, long nowMillis) {
    Map<String, String> named = new LinkedHashMap<>();
    for (Alert.Member member : machine.members) {
      boolean wasBelow = member.reason().equals(AlertTable.BELOW_MINIMUM);
      named.put(member.id(), wasBelow ? "was below its minimum" : member.reason());
    }
    boolean isCritical = false;
    for (AlertEntry other : all) {
      if (other.kind.isAboutPhial() || !other.isFailing || !machine.explains(other)) {
        continue;
      }
      if (other.kind != Kind.GROUP) {
        isCritical |=
            !other.subject.equals(machine.subject)
                && other.beganAtMillis != 0
                && nowMillis - other.beganAtMillis >= MOVE_MILLIS;
      } else if (other.impact.isWarning()
          || (machine.isWarning && !machine.isPending() && !other.hasWaited(nowMillis))) {
        named.putIfAbsent(other.subject, "has lost a member");
      } else {
        named.put(other.subject, AlertTable.BELOW_MINIMUM);
        isCritical = true;
      }
    }
    machine.members =
        named.entrySet().stream()
            .limit(2L * AlertTable.ON_MACHINE_MAX)
            .map(one -> new Alert.Member(one.getKey(), one.getValue()))
            .toList();
    return isCritical;
  }
}
