package io.phial.common;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks who holds the places of a limited resource, so that the largest holder gives one up first.
 * Operations take amortised logarithmic time in the number of holders. Not thread-safe.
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
  private final Set<Share> unranked = new LinkedHashSet<>();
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
    Share share = byItem.get(item);
    if (share == null || !share.holder.equals(holder)) {
      remove(item);
      share = byHolder.computeIfAbsent(holder, name -> new Share(name));
      byItem.put(item, share);
    }
    unrank(share);
    Entry before = share.oldestFirst.remove(item);
    share.oldestFirst.put(item, new Entry(added++, itemPlaces));
    resize(share, itemPlaces - (before == null ? 0 : before.places));
  }

  /** Removes an item if it is present. */
  public void remove(T item) {
    Share share = byItem.remove(item);
    if (share != null) {
      unrank(share);
      resize(share, -Objects.requireNonNull(share.oldestFirst.remove(item)).places);
    }
  }

  private void resize(Share share, long change) {
    share.places += change;
    places += change;
    if (share.oldestFirst.isEmpty()) {
      byHolder.remove(share.holder);
      unranked.remove(share);
    }
  }

  /** Call before a share changes. Items move with every request, but few callers need the order. */
  private void unrank(Share share) {
    if (unranked.add(share) && !share.oldestFirst.isEmpty()) {
      largestFirst.remove(share);
    }
  }

  private Share largest() {
    for (var shares = unranked.iterator(); shares.hasNext(); shares.remove()) {
      largestFirst.add(shares.next());
    }
    return largestFirst.first();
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
    return byItem.isEmpty() || largest().places <= above ? null : largest().oldest().getKey();
  }

  /** Removes and returns the oldest item of the largest holder. There must be one. */
  public T evict() {
    T item = largest().oldest().getKey();
    remove(item);
    return item;
  }
}
