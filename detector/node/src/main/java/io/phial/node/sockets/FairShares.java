package io.phial.node.sockets;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks who holds the places of a limited resource, so that the largest holder gives one up first.
 * Not thread-safe.
 *
 * @param <T> what takes a place
 */
public final class FairShares<T> {
  private static final class Share {
    final String holder;
    int places;

    Share(String holder) {
      this.holder = holder;
    }
  }

  private final Map<T, Share> oldestFirst = new LinkedHashMap<>();
  private final Map<String, Share> shares = new HashMap<>();

  /** Adds an item as the newest, or moves it there. */
  public void add(T item, String holder) {
    remove(item);
    Share share = shares.computeIfAbsent(holder, Share::new);
    share.places++;
    oldestFirst.put(item, share);
  }

  /** Removes an item if it is present. */
  public void remove(T item) {
    Share share = oldestFirst.remove(item);
    if (share != null && --share.places == 0) {
      shares.remove(share.holder);
    }
  }

  /** True if the item has a place. */
  public boolean contains(T item) {
    return oldestFirst.containsKey(item);
  }

  /** Returns the number of items. */
  public int size() {
    return oldestFirst.size();
  }

  /** Returns the number of one holder's items. */
  public int placesOf(String holder) {
    Share share = shares.get(holder);
    return share == null ? 0 : share.places;
  }

  /** Returns the oldest item of the largest holder, or null if none has more than this many. */
  public @Nullable T oldestOfLargest(int above) {
    T found = null;
    int most = above;
    for (Map.Entry<T, Share> entry : oldestFirst.entrySet()) {
      if (entry.getValue().places > most) {
        most = entry.getValue().places;
        found = entry.getKey();
      }
    }
    return found;
  }
}
