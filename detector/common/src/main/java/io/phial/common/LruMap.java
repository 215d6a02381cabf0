package io.phial.common;

import java.util.LinkedHashMap;
import java.util.Map;

/** A bounded map that forgets the least recently used entry. Not thread-safe, even for reads. */
public final class LruMap<K, V> extends LinkedHashMap<K, V> {
  private final int sizeMax;

  /** Creates an empty map. */
  public LruMap(int sizeMax) {
    super(16, 0.75f, /* accessOrder= */ true);
    this.sizeMax = sizeMax;
  }

  @Override
  protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
    return size() > sizeMax;
  }
}
