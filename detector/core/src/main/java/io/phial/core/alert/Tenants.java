package io.phial.core.alert;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Says which ids belong together, and shares bounded room between tenants. */
public final class Tenants {
  private Tenants() {}

  /** Returns the prefix of a client's tenant: up to its first slash, or else its first word. */
  public static String tenantOf(String id) {
    int end = id.indexOf('/') + 1;
    for (int i = 0; end == 0 && i < id.length(); i++) {
      end = "-_.:".indexOf(id.charAt(i)) < 0 ? 0 : i + 1;
    }
    return id.substring(0, end);
  }

  /** Returns the prefix of a client's group: up to its last slash, or else its first word. */
  static String groupOf(String id) {
    int end = id.lastIndexOf('/') + 1;
    return end == 0 ? tenantOf(id) : id.substring(0, end);
  }

  /**
   * Returns at most {@code max} items in their order. The tenants with the most items lose their
   * first ones.
   */
  public static <T> List<T> fairShare(Collection<T> items, Function<T, String> id, int max) {
    record Ranked<T>(T item, int index, int newer) {}
    List<T> all = List.copyOf(items);
    if (all.size() <= max) {
      return all;
    }
    Map<String, Integer> seen = new HashMap<>();
    List<Ranked<T>> ranked = new ArrayList<>();
    for (int i = all.size() - 1; i >= 0; i--) {
      String tenant = tenantOf(id.apply(all.get(i)));
      ranked.add(new Ranked<>(all.get(i), i, seen.merge(tenant, 1, Integer::sum)));
    }
    return ranked.stream()
        .sorted(Comparator.comparingInt(Ranked::newer))
        .limit(max)
        .sorted(Comparator.comparingInt(Ranked::index))
        .map(Ranked::item)
        .toList();
  }
}
