package io.phial.core.registry;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Maps zone names to numbers from 1 to {@value #ZONES_MAX}; 0 means no zone. A number is freed when
 * its last client is removed. If no number is free, the client gets no zone and is counted.
 */
final class ZoneNumbers {
  static final int ZONES_MAX = 255;

  /** A tenant may add a name while it has added less than this multiple of the free numbers. */
  private static final int TENANT_MULTIPLE = 4;

  private final Map<String, Integer> numbers = new HashMap<>();
  private final String[] names = new String[ZONES_MAX + 1];
  private final int[] clients = new int[ZONES_MAX + 1];
  private final String[] addedBy = new String[ZONES_MAX + 1];
  private long refused;

  ZoneNumbers() {
    Arrays.fill(names, "");
  }

  /** Adds a client to a zone and returns the zone's number. An empty tenant has no quota. */
  int enter(String name, String tenant) {
    if (name.isEmpty()) {
      return 0;
    }
    Integer known = numbers.get(name);
    int zone = known == null ? claim(tenant) : known;
    if (zone == 0) {
      refused++;
      return 0;
    }
    names[zone] = name;
    numbers.put(name, zone);
    clients[zone]++;
    return zone;
  }

  private int claim(String tenant) {
    int added = 0;
    for (int zone = 1; zone <= ZONES_MAX && !tenant.isEmpty(); zone++) {
      added += clients[zone] > 0 && tenant.equals(addedBy[zone]) ? 1 : 0;
    }
    int zone = added < TENANT_MULTIPLE * (ZONES_MAX - numbers.size()) ? vacant() : 0;
    addedBy[zone] = tenant;
    return zone;
  }

  private int vacant() {
    for (int zone = 1; zone <= ZONES_MAX; zone++) {
      if (clients[zone] == 0) {
        return zone;
      }
    }
    return 0;
  }

  /** Removes a client from a zone. */
  void leave(int zone) {
    if (zone != 0 && --clients[zone] == 0) {
      numbers.remove(names[zone]);
      names[zone] = "";
    }
  }

  String name(int zone) {
    return names[zone];
  }

  /** Returns how often no zone number was free. */
  long refused() {
    return refused;
  }
}
