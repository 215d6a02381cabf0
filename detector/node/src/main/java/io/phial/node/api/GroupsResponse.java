package io.phial.node.api;

import io.phial.Verdict;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One level of the tree that the slashes in client ids form.
 *
 * @param partial true if the counts may lack some clients, or count some twice
 * @param total all clients that match the prefix
 * @param groups the next level, worst first
 * @param rest the clients of the groups that are not listed
 */
public record GroupsResponse(boolean partial, Group total, List<Group> groups, Group rest) {
  /** The most groups in an answer, as in {@code openapi.yaml}. */
  public static final int LIMIT_MAX = 100;

  private static final Comparator<Group> WORST_FIRST =
      Comparator.<Group>comparingLong(group -> -group.count(Verdict.DEAD))
          .thenComparingLong(group -> -group.count(Verdict.SUSPECT))
          .thenComparingLong(group -> -group.count(Verdict.UNKNOWN))
          .thenComparing(Group::leaf)
          .thenComparing(Group::id);

  /**
   * The clients under a prefix.
   *
   * @param leaf true if no id continues this one with a slash
   * @param live the services that count towards a minimum
   */
  public record Group(String id, boolean leaf, long live, Map<Verdict, Long> clients) {
    /** Returns the number of clients with a verdict. */
    public long count(Verdict verdict) {
      return clients.getOrDefault(verdict, 0L);
    }

    /** Returns whether it has no clients, whatever their verdict. */
    public boolean hasNoClients() {
      return clients.values().stream().allMatch(count -> count == 0);
    }

    private Group plus(Group other) {
      Map<Verdict, Long> sum = new EnumMap<>(Verdict.class);
      for (Verdict verdict : Verdict.values()) {
        sum.put(verdict, count(verdict) + other.count(verdict));
      }
      return new Group(id, leaf && other.leaf, live + other.live, sum);
    }
  }

  /** Adds up the answers of shards or nodes, and merges all but the worst groups into the rest. */
  public static GroupsResponse sum(Collection<GroupsResponse> parts, boolean partial, int limit) {
    Group none = new Group("", false, 0, Map.of());
    Group rest = none.plus(none);
    Map<String, Group> byId = new HashMap<>();
    for (GroupsResponse part : parts) {
      rest = rest.plus(part.rest);
      part.groups.forEach(group -> byId.merge(group.id, group, Group::plus));
    }
    List<Group> sorted = byId.values().stream().sorted(WORST_FIRST).toList();
    return new GroupsResponse(
        partial || parts.stream().anyMatch(GroupsResponse::partial),
        sorted.stream().reduce(rest, Group::plus),
        sorted.stream().limit(limit).toList(),
        sorted.stream().skip(limit).reduce(rest, Group::plus));
  }
}
