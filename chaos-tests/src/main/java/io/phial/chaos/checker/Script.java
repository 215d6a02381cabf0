package io.phial.chaos.checker;

import io.phial.chaos.checker.BrokerFault.Absence;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The faults and clients of one run. Each of these parts has a name, a fixed start and its own
 * random numbers, so leaving one out does not change what the others try to do.
 *
 * @param faults by name, in the order of time
 * @param absences of the broker, likewise
 * @param operated the ids of the jobs and mutes that have an {@link Operator}
 */
public record Script(
    Plan plan,
    Map<String, NodeFault> faults,
    Map<String, Absence> absences,
    List<Story> stories,
    List<String> operated,
    List<Site> sites) {

  /** Draws the script of a plan. The same plan gives the same script. */
  public static Script of(Plan plan) {
    List<Story> stories = Story.random(random(plan, "stories"), plan);
    if (plan.has(ClientKind.DEVICES)) {
      stories.addAll(MqttDevices.random(random(plan, "devices"), plan.durationMillis()));
    }
    Set<BrokerFault> ofBroker = plan.faults().ofBroker();
    return new Script(
        plan,
        named("f", NodeFault.random(random(plan, "faults"), plan)),
        named("b", BrokerFault.random(random(plan, "broker"), ofBroker, plan.durationMillis())),
        stories,
        plan.has(ClientKind.OPERATORS) ? Operator.ids(plan) : List.of(),
        plan.has(ClientKind.SITES) ? Site.random(random(plan, "sites"), plan) : List.of());
  }

  private static <T> Map<String, T> named(String prefix, List<T> faults) {
    Map<String, T> named = new LinkedHashMap<>();
    faults.forEach(fault -> named.put(prefix + (named.size() + 1), fault));
    return named;
  }

  /** Returns the random numbers of one part. */
  static SplittableRandom random(Plan plan, String part) {
    return new SplittableRandom(new SplittableRandom(plan.seed()).nextLong() ^ part.hashCode());
  }

  /** Returns the names of the faults: f1, f2 and so on for nodes, and b1 for the broker. */
  public List<String> faultNames() {
    return Stream.concat(faults.keySet().stream(), absences.keySet().stream()).toList();
  }

  /** Returns the ids of the clients, groups, jobs, mutes and sites. */
  public List<String> clientNames() {
    return Stream.of(
            stories.stream().map(Story::id), operated.stream(), sites.stream().map(Site::id))
        .flatMap(ids -> ids)
        .toList();
  }

  /** Returns the names of all parts. */
  public List<String> names() {
    return Stream.concat(faultNames().stream(), clientNames().stream()).toList();
  }

  /** Returns the script with only the parts whose names pass a test. */
  public Script only(Predicate<String> isKept) {
    return new Script(
        plan,
        only(faults, isKept),
        only(absences, isKept),
        stories.stream().filter(story -> isKept.test(story.id())).toList(),
        operated.stream().filter(isKept).toList(),
        sites.stream().filter(site -> isKept.test(site.id())).toList());
  }

  private static <T> Map<String, T> only(Map<String, T> all, Predicate<String> isKept) {
    Map<String, T> kept = new LinkedHashMap<>(all);
    kept.keySet().removeIf(isKept.negate());
    return kept;
  }

  /**
   * Returns a round of a soak. It never restarts the first node, which would hide a leak.
   *
   * @param suffix for all ids, so that a table which never forgets one grows
   */
  public Script asRound(String suffix) {
    List<NodeFault> moved =
        faults.values().stream()
            .map(it ->
                new NodeFault(
                    it.kind(),
                    it.kind().isRestart() ? Math.max(1, it.node()) : it.node(),
                    it.peer(),
                    it.atMillis(),
                    it.lastsMillis()))
            .toList();
    return new Script(
        plan,
        named("f", moved),
        absences,
        stories.stream().map(story -> story.withSuffix(suffix)).toList(),
        operated.stream().map(id -> id + suffix).toList(),
        sites.stream()
            .map(it -> new Site(it.id() + suffix, it.isProbed(), it.intervalMillis(), it.phases()))
            .toList());
  }
}
