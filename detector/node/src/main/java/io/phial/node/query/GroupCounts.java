package io.phial.node.query;

import io.phial.Verdict;
import io.phial.node.api.GroupsResponse;
import io.phial.node.api.GroupsResponse.Group;
import io.phial.protocol.ClientIds;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Counts one shard's clients by group, in bounded memory. Shard thread only. */
@SuppressWarnings("EnumOrdinal") // The ordinals index arrays that never leave this class.
final class GroupCounts {
  /**
   * What to count.
   *
   * @param prefix selects the clients; their next path segment names their group
   * @param readable the clients must also match one of these prefixes
   * @param only the groups to count apart from the rest, or null for the worst
   * @param nested true if {@code only} holds prefixes of any depth, which may overlap. Only their
   *     own counts mean anything then, and empty ones are left out.
   */
  record Query(String prefix, List<String> readable, @Nullable Set<String> only, boolean nested) {
    int limit() {
      return only == null ? GroupsResponse.LIMIT_MAX : only.size();
    }
  }

  private static final class Count {
    final long[] clients = new long[Verdict.values().length];
    long live;
    boolean hasChildren;

    void add(Verdict verdict, boolean isLive) {
      clients[verdict.ordinal()]++;
      live += isLive ? 1 : 0;
    }

    Group named(String id) {
      Map<Verdict, Long> byVerdict = new EnumMap<>(Verdict.class);
      for (Verdict verdict : Verdict.values()) {
        byVerdict.put(verdict, clients[verdict.ordinal()]);
      }
      return new Group(id, !hasChildren, live, byVerdict);
    }
  }

  private final Map<String, Count> groups = new HashMap<>();
  private final Count rest = new Count();
  private final Query query;
  private final int segmentStart;

  GroupCounts(Query query) {
    String prefix = query.prefix();
    this.query = query;
    if (query.only() != null && !query.nested()) {
      query.only().forEach(name -> groups.put(name, new Count()));
    }
    // The level below "shop" is the same as that below "shop/".
    int skipped = prefix.isEmpty() || prefix.endsWith("/") ? 0 : 1;
    segmentStart = prefix.length() + (prefix.endsWith("*") ? -1 : skipped);
  }

  void add(String id, Verdict verdict, boolean isLive) {
    if (query.nested()) {
      for (int end = 1; end <= id.length(); end++) {
        if (ClientIds.isGroupEnd(id, end)
            && Objects.requireNonNull(query.only()).contains(id.substring(0, end))) {
          groups.computeIfAbsent(id.substring(0, end), first -> new Count()).add(verdict, isLive);
        }
      }
      return;
    }
    int slash = id.indexOf('/', segmentStart);
    String name = slash < 0 ? id : id.substring(0, slash);
    Count count = groups.getOrDefault(name, rest);
    if (count == rest && query.only() == null && groups.size() < room(verdict, slash >= 0)) {
      count = new Count();
      groups.put(name, count);
    }
    count.add(verdict, isLive);
    count.hasChildren |= slash >= 0;
  }

  /** Reserves room for each worse kind of group, so that healthy ones cannot displace it. */
  private static int room(Verdict verdict, boolean hasChildren) {
    int rank =
        switch (verdict) {
          case ALIVE, LEFT -> hasChildren ? 2 : 1;
          case UNKNOWN -> 3;
          case SUSPECT -> 4;
          case DEAD -> 5;
        };
    return rank * GroupsResponse.LIMIT_MAX;
  }

  /** Returns the counts. Unless the rest is empty, it may hold some clients of a listed group. */
  GroupsResponse answer() {
    List<Group> all =
        groups.entrySet().stream().map(group -> group.getValue().named(group.getKey())).toList();
    Group others = rest.named("");
    return GroupsResponse.sum(
        List.of(new GroupsResponse(false, others, all, others)), false, query.limit());
  }
}
