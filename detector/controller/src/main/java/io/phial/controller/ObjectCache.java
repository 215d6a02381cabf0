package io.phial.controller;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A small record of each object of one kind. Some stay after their deletion, until the nodes have
 * had the time to hear of them. Thread-safe.
 */
final class ObjectCache<T> {
  /** About a minute. */
  private static final int DELETED_PASSES = 30;

  private static final int DELETED_MAX = 10_000;

  /**
   * One object.
   *
   * @param deletedMillis 0 while it exists
   */
  record Entry<T>(T value, String namespace, long createdMillis, long deletedMillis) {}

  private final Function<JsonView, T> reader;
  private final Predicate<T> staysIfDeleted;
  private Map<String, Entry<T>> present = new HashMap<>();
  private final SequencedMap<String, Entry<T>> deleted = new LinkedHashMap<>();
  private final Map<String, Integer> passesLeft = new HashMap<>();

  ObjectCache(Function<JsonView, T> reader, Predicate<T> staysIfDeleted) {
    this.reader = reader;
    this.staysIfDeleted = staysIfDeleted;
  }

  static String keyOf(JsonView object) {
    return object.text("/metadata/namespace") + "/" + object.text("/metadata/name");
  }

  Entry<T> read(JsonView object) {
    return new Entry<>(
        reader.apply(object),
        object.text("/metadata/namespace").intern(),
        object.millis("/metadata/creationTimestamp"),
        0);
  }

  synchronized void put(JsonView object) {
    String key = keyOf(object);
    present.put(key, read(object));
    forget(key);
  }

  /** Takes the last state of an object. */
  synchronized void remove(JsonView object) {
    String key = keyOf(object);
    present.remove(key);
    keepDeleted(key, read(object));
  }

  /** Takes a whole list, by {@link #keyOf}, and owns it from now on. */
  synchronized void replace(Map<String, Entry<T>> all) {
    present.keySet().removeAll(all.keySet());
    present.forEach(this::keepDeleted);
    all.keySet().forEach(this::forget);
    present = all;
  }

  private void keepDeleted(String key, Entry<T> last) {
    if (staysIfDeleted.test(last.value)) {
      deleted.put(
          key,
          new Entry<>(last.value, last.namespace, last.createdMillis, System.currentTimeMillis()));
      passesLeft.put(key, DELETED_PASSES);
    }
    if (deleted.size() > DELETED_MAX) {
      forget(deleted.firstEntry().getKey());
    }
  }

  private void forget(String key) {
    deleted.remove(key);
    passesLeft.remove(key);
  }

  /** Counts a pass that has reached the nodes. */
  synchronized void onPassed() {
    passesLeft.replaceAll((_, left) -> left - 1);
    passesLeft.values().removeIf(left -> left < 0);
    deleted.keySet().retainAll(passesLeft.keySet());
  }

  /** Returns the objects, and the deleted ones that stay. */
  synchronized List<Entry<T>> entries() {
    return Stream.concat(present.values().stream(), deleted.values().stream()).toList();
  }

  synchronized int size() {
    return present.size();
  }
}
