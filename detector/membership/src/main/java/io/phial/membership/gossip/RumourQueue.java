package io.phial.membership.gossip;

import io.phial.membership.wire.Rumour;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A bounded queue of rumours to piggyback, newest first. Each is sent a limited number of times. A
 * new rumour replaces an older one on the same topic. When the queue is full, the oldest is
 * dropped.
 */
final class RumourQueue {
  private static final int RUMOURS_MAX = GossipOptions.RUMOURS_MAX;

  private static final class Entry {
    final Rumour rumour;
    int left;

    Entry(Rumour rumour, int left) {
      this.rumour = rumour;
      this.left = left;
    }
  }

  /** Oldest first. */
  private final Map<String, Entry> entries = new LinkedHashMap<>();

  /** Queues a rumour to be sent about {@code RUMOUR_FACTOR * log2(nodes)} times. */
  void add(Rumour rumour, int nodes) {
    add(rumour, nodes, GossipOptions.RUMOUR_FACTOR);
  }

  /** Queues a rumour to be sent about {@code factor * log2(nodes)} times. */
  void add(Rumour rumour, int nodes, int factor) {
    entries.remove(rumour.topic());
    int sends = factor * (32 - Integer.numberOfLeadingZeros(nodes));
    entries.put(rumour.topic(), new Entry(rumour, sends));
    if (entries.size() > RUMOURS_MAX) {
      Iterator<String> oldest = entries.keySet().iterator();
      oldest.next();
      oldest.remove();
    }
  }

  /** Returns the newest rumours that fit, and counts one send for each. */
  List<Rumour> take(int bytesMax) {
    if (entries.isEmpty()) {
      return List.of();
    }
    List<Entry> newestFirst = new ArrayList<>(entries.values());
    List<Rumour> taken = new ArrayList<>();
    int bytes = 0;
    for (int i = newestFirst.size() - 1; i >= 0; i--) {
      Entry entry = newestFirst.get(i);
      bytes += entry.rumour.bytesMax();
      if (bytes > bytesMax) {
        break;
      }
      taken.add(entry.rumour);
      if (--entry.left == 0) {
        entries.remove(entry.rumour.topic());
      }
    }
    return List.copyOf(taken);
  }

  int size() {
    return entries.size();
  }
}
