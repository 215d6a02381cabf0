package io.phial.testkit;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.Buffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Measures all collections, maps and arrays that some objects reach, so that a test for leaks also
 * covers the tables that are added later. It follows no lambda, and enters no test.
 */
public final class TableSizes {
  private record Found(String field, Object value) {}

  private final Map<String, Long> sizes = new TreeMap<>();
  private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
  private final ArrayDeque<Found> waiting = new ArrayDeque<>();

  private TableSizes() {}

  /** Returns the number of elements by field, such as {@code Roster.all}, summed over objects. */
  public static Map<String, Long> of(Object... roots) {
    TableSizes walk = new TableSizes();
    Arrays.stream(roots).forEach(root -> walk.offer("", root));
    while (!walk.waiting.isEmpty()) {
      Found next = walk.waiting.remove();
      walk.visit(next.field, next.value);
    }
    return walk.sizes;
  }

  private void offer(String field, @Nullable Object value) {
    if (value != null && seen.add(value)) {
      waiting.add(new Found(field, value));
    }
  }

  private void visit(String field, Object value) {
    if (value instanceof Map<?, ?> map) {
      count(field, map.size());
      map.keySet().forEach(key -> offer(field, key));
      map.values().forEach(element -> offer(field, element));
    } else if (value instanceof Collection<?> all) {
      count(field, all.size());
      all.forEach(element -> offer(field, element));
    } else if (value instanceof Object[] all) {
      count(field, all.length);
      Arrays.stream(all).forEach(element -> offer(field, element));
    } else if (value.getClass().isArray()) {
      count(field, Array.getLength(value));
    } else if (value instanceof BitSet bits) {
      count(field, bits.size());
    } else if (value instanceof Buffer buffer) {
      count(field, buffer.capacity());
    } else {
      for (Class<?> type = value.getClass(); isOwn(type); type = type.getSuperclass()) {
        offerFields(type, value);
      }
    }
  }

  private static boolean isOwn(Class<?> type) {
    return type.getName().startsWith("io.phial.")
        && !type.isHidden()
        && !type.getNestHost().getName().endsWith("Test");
  }

  private void offerFields(Class<?> type, Object value) {
    for (Field field : type.getDeclaredFields()) {
      if (!Modifier.isStatic(field.getModifiers()) && !field.getType().isPrimitive()) {
        field.setAccessible(true);
        try {
          offer(type.getSimpleName() + "." + field.getName(), field.get(value));
        } catch (IllegalAccessException e) {
          throw new IllegalStateException(e);
        }
      }
    }
  }

  private void count(String field, long size) {
    if (size > 0) {
      sizes.merge(field, size, Long::sum);
    }
  }
}
