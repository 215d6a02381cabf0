package io.phial.core.alert;

import io.phial.common.UsageCounts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Counts any number of failing clients by group in bounded memory, and names some of each group.
 * The groups beyond a tenant's share are counted together. Not thread-safe.
 */
public final class FailureCounts {
  private static final int GROUPS_PER_TENANT_MAX = 64;
  private static final int IDS_PER_GROUP_MAX = 100;

  /**
   * The failing clients of one group, or one client that never shares an alert with its group.
   *
   * @param subject the group's prefix or the client's id
   * @param unnamed how many are not among the ids
   * @param machine the one that all of them run on, or empty
   * @param hasFailedStart true if the group gets one alert however few have failed
   * @param hasJob true if one of them is a job
   */
  public record Count(
      String subject,
      boolean isGroup,
      List<String> ids,
      int unnamed,
      String machine,
      boolean hasFailedStart,
      boolean hasJob) {}

  private record Key(String subject, boolean isGroup) {}

  private final Map<Key, List<String>> ids = new LinkedHashMap<>();
  private final Map<Key, Integer> unnamed = new HashMap<>();
  private final Map<Key, String> machines = new HashMap<>();
  private final Map<String, Integer> groupsOfTenant = new HashMap<>();
  private final Set<Key> failedStarts = new HashSet<>();
  private final Set<Key> withJob = new HashSet<>();
  private final UsageCounts named = new UsageCounts();
  private final int sizeMax;

  /** Creates counts that hold a few times this many groups and ids at most. */
  public FailureCounts(int sizeMax) {
    this.sizeMax = sizeMax;
  }

  /**
   * Counts a client.
   *
   * @param isApart true if it needs an alert of its own even when its whole group fails
   */
  public void add(String id, String machine, boolean isApart) {
    add(id, machine, isApart, false);
  }

  /** As above, for a client that may be a job. */
  void add(String id, String machine, boolean isApart, boolean isJob) {
    String tenant = AlertGrouping.shareOf(id);
    Key key = new Key(isApart ? id : AlertGrouping.groupOf(id), !isApart);
    if (!ids.containsKey(key)) {
      int own = groupsOfTenant.getOrDefault(tenant, 0);
      if (own >= GROUPS_PER_TENANT_MAX || ids.size() >= sizeMax) {
        key = new Key(own > 0 || ids.size() < 2 * sizeMax ? tenant : "", true);
      }
      if (ids.putIfAbsent(key, new ArrayList<>()) == null && key.subject.startsWith(tenant)) {
        groupsOfTenant.put(tenant, own + 1);
      }
    }
    machines.merge(key, machine, (one, other) -> one.equals(other) ? one : "");
    if (isJob) {
      withJob.add(key);
    }
    List<String> names = ids.get(key);
    // A tenant with few failures need not wait for later scans because of one with many.
    boolean hasRoom = named.total() < (named.of(tenant) < IDS_PER_GROUP_MAX ? 2L : 1L) * sizeMax;
    if (names.isEmpty() || (names.size() < IDS_PER_GROUP_MAX && hasRoom)) {
      names.add(id);
      named.add(tenant, 1);
    } else {
      unnamed.merge(key, 1, Integer::sum);
    }
  }

  /** Counts a replica that fails to start. The others of its release will follow, one by one. */
  public void addFailedStart(String id, String machine) {
    add(id, machine, false);
    Key group = new Key(AlertGrouping.groupOf(id), true);
    if (ids.containsKey(group)) {
      failedStarts.add(group);
    }
  }

  /** Returns the counts. */
  public List<Count> counts() {
    List<Count> counts = new ArrayList<>();
    ids.forEach((key, names) ->
        counts.add(
            new Count(
                key.subject,
                key.isGroup,
                names,
                unnamed.getOrDefault(key, 0),
                Objects.requireNonNull(machines.get(key)),
                failedStarts.contains(key),
                withJob.contains(key))));
    return counts;
  }
}
