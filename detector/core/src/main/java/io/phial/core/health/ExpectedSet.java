package io.phial.core.health;

import io.phial.protocol.ClientIds;
import io.phial.protocol.PodIds;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What the operator expects to be there. Immutable.
 *
 * @param clients the ids of single clients
 * @param groups the prefixes of the groups with a minimum
 * @param managed those of the groups that a controller manages. Each has one alert for all members
 * @param withinNanos how long an expected client may stay away, and a new group be too small
 */
public record ExpectedSet(
    Set<String> clients, Set<String> groups, Set<String> managed, long withinNanos) {
  /** No expectations. */
  public static final ExpectedSet NOTHING = new ExpectedSet(Set.of(), Set.of(), Set.of(), 0);

  /** Copies the sets. */
  public ExpectedSet {
    clients = Set.copyOf(clients);
    groups = Set.copyOf(groups);
    managed = Set.copyOf(managed);
  }

  /**
   * Returns the groups whose prefix covers an id. They may be nested. Sidecars of workloads with
   * the same name share a prefix, so each pod gets the group of its own workload instead. A CronJob
   * has no group.
   */
  public List<String> groupsOf(String id) {
    List<String> found = new ArrayList<>();
    for (int end = 1; end <= id.length() && !groups.isEmpty(); end++) {
      if (ClientIds.isGroupEnd(id, end) && groups.contains(id.substring(0, end))) {
        found.add(id.substring(0, end));
      }
    }
    int last = id.lastIndexOf('/');
    String plain = PodIds.hasWorkload(id) ? id.substring(0, last) : "";
    if (!plain.isEmpty() && !managed.isEmpty()) {
      withKind(plain, id.substring(last + 1))
          .ifPresent(own -> {
            if (managed.contains(plain)) {
              found.remove(plain);
            }
            if (managed.contains(own)) {
              found.add(own);
            }
          });
    }
    return found;
  }

  /** Returns the id of a pod's workload, if that has its kind in it. */
  private Optional<String> withKind(String plain, String pod) {
    return PodIds.kindsOf(plain, pod).stream()
        .map(kind -> PodIds.withKind(plain, kind))
        .filter(own -> managed.contains(own) || clients.contains(own))
        .findFirst();
  }

  /** Returns whether a group with a minimum covers an id. */
  public boolean hasMinimum(String id) {
    return !groupsOf(id).isEmpty();
  }
}
