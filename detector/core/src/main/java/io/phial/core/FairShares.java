package io.phial.core;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks who holds the places of a limited resource, so that the largest holder gives one up first.
 * Operations take logarithmic time in the number of holders. Not thread-safe.
 *
 * @param <T> what takes places
 */
public final class FairShares<T> {
  private record Entry(long number, long places) {}

  private final class Share {
    final String holder;
    final Map<T, Entry> oldestFirst = new LinkedHashMap<>(2);
    long places;

    Share(String holder) {
      this.holder = holder;
    }

    Map.Entry<T, Entry> oldest() {
      return oldestFirst.entrySet().iterator().next();
    }
  }

  private final Map<T, Share> byItem = new HashMap<>();
  private final Map<String, Share> byHolder = new HashMap<>();
  private final NavigableSet<Share> largestFirst =
      new TreeSet<>(
          Comparator.<Share>comparingLong(share -> -share.places)
              .thenComparingLong(share -> share.oldest().getValue().number));
  private long added;
  private long places;

  /** Creates an empty instance. */
  public FairShares() {}

  /**
   * Returns at most {@code max} items in their order. The holders with the most items lose their
   * first ones.
   */
  public static <T> List<T> keep(Collection<T> items, Function<T, String> holder, int max) {
    List<T> all = List.copyOf(items);
    if (all.size() <= max) {
      return all;
    }
    FairShares<Integer> kept = new FairShares<>();
    for (int i = 0; i < all.size(); i++) {
      kept.add(i, holder.apply(all.get(i)));
    }
    while (kept.size() > max) {
      kept.evict();
    }
    return IntStream.range(0, all.size()).filter(kept::contains).mapToObj(all::get).toList();
  }

  /** Adds an item that takes one place as the newest, or moves it there. */
  public void add(T item, String holder) {
    add(item, holder, 1);
  }

  /** Adds an item that takes several places, such as bytes, as the newest, or moves it there. */
  public void add(T item, String holder, long itemPlaces) {
    remove(item);
    Share share = byHolder.computeIfAbsent(holder, name -> new Share(name));
    if (!share.oldestFirst.isEmpty()) {
      largestFirst.remove(share);
    }
    share.oldestFirst.put(item, new Entry(added++, itemPlaces));
    byItem.put(item, share);
    resize(share, itemPlaces);
  }

  /** Removes an item if it is present. */
  public void remove(T item) {
    Share share = byItem.remove(item);
    if (share != null) {
      largestFirst.remove(share);
      resize(share, -Objects.requireNonNull(share.oldestFirst.remove(item)).places);
    }
  }

  private void resize(Share share, long change) {
    share.places += change;
    places += change;
    if (share.oldestFirst.isEmpty()) {
      byHolder.remove(share.holder);
    } else {
      largestFirst.add(share);
    }
  }

  /** True if the item has a place. */
  public boolean contains(T item) {
    return byItem.containsKey(item);
  }

  /** Returns the number of items. */
  public int size() {
    return byItem.size();
  }

  /** Returns the places of all items. */
  public long places() {
    return places;
  }

  /** Returns the places of one holder's items. */
  public long placesOf(String holder) {
    Share share = byHolder.get(holder);
    return share == null ? 0 : share.places;
  }

  /** Returns the oldest item of the largest holder, or null if none has more places than this. */
  public @Nullable T oldestOfLargest(long above) {
    return largestFirst.isEmpty() || largestFirst.first().places <= above
        ? null
        : largestFirst.first().oldest().getKey();
  }

  /** Removes and returns the oldest item of the largest holder. There must be one. */
  public T evict() {
    T item = largestFirst.first().oldest().getKey();
    remove(item);
    return item;
  }
}
