package io.phial.core.wire;

import static io.phial.core.Bounds.check;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;

/**
 * The keys that seal what nodes tell each other: the first one seals, every one opens. So a key can
 * be replaced while all nodes run: add the new one last everywhere, make it the first everywhere,
 * drop the old one everywhere. Beside them a random id of the cluster, which stays. Immutable and
 * thread-safe; never shows a key or the id in text.
 */
public final class KeyRing {
  /** Most keys in a ring: {@value}. */
  public static final int KEYS_MAX = 16;

  /** Ids are 1 to this: {@value}. They travel in clear, as one byte. */
  public static final int ID_MAX = 255;

  /** Most characters of a ring as text: {@value}. */
  public static final int TEXT_CHARS_MAX = 8192;

  /** Bytes of a cluster's id: {@value}. */
  public static final int CLUSTER_BYTES = 16;

  private static final String CLUSTER = "cluster";

  /**
   * One AES key.
   *
   * @param id names it in frames and logs, 1 to {@value #ID_MAX}
   * @param bytes 16 or 32 secret bytes; belongs to the ring, nobody writes to it
   */
  record Key(int id, byte[] bytes) {
    @Override
    public String toString() {
      return "Key[" + id + "]";
    }
  }

  private final List<Key> keys;
  private final String clusterId;

  private KeyRing(List<Key> keys, String clusterId) {
    this.keys = List.copyOf(keys);
    this.clusterId = clusterId;
  }

  /** A ring of one key, copied, without an id of the cluster. */
  public static KeyRing of(int id, byte[] key) {
    return new KeyRing(checked(List.of(key(id, key.clone()))), "");
  }

  /**
   * Reads keys as people write them: {@code id: base64}, one per line or separated by commas, the
   * one to use first, and {@code cluster: } with 32 hexadecimal digits, once at most. Blank lines
   * and what follows a {@code #} are skipped.
   *
   * @throws IllegalArgumentException when it is anything else; the message never quotes the text
   */
  public static KeyRing parse(String text) {
    if (text.length() > TEXT_CHARS_MAX) {
      throw new IllegalArgumentException("keys must be at most 8192 characters");
    }
    List<Key> found = new ArrayList<>();
    List<String> clusters = new ArrayList<>();
    for (String line : text.split("\\R", -1)) {
      int comment = line.indexOf('#');
      String bare = comment < 0 ? line : line.substring(0, comment);
      for (String entry : bare.split(",", -1)) {
        if (entry.strip().startsWith(CLUSTER)) {
          clusters.add(clusterId(entry.strip()));
        } else if (!entry.isBlank()) {
          found.add(entry(entry.strip()));
        }
      }
    }
    if (clusters.size() > 1) {
      throw new IllegalArgumentException("cluster must be given once");
    }
    return new KeyRing(checked(found), clusters.isEmpty() ? "" : clusters.get(0));
  }

  private static String clusterId(String text) {
    if (!text.matches(CLUSTER + "\\s*:\\s*[0-9a-f]{32}")) {
      throw new IllegalArgumentException("cluster must be followed by a colon and 32 of 0-9a-f");
    }
    return text.substring(text.length() - 2 * CLUSTER_BYTES);
  }

  private static Key entry(String text) {
    int colon = text.indexOf(':');
    String id = colon < 0 ? "" : text.substring(0, colon).strip();
    if (!id.matches("[0-9]{1,3}")) {
      throw new IllegalArgumentException("each key must be id:base64 with an id of 1 to 255");
    }
    try {
      return key(
          Integer.parseInt(id), Base64.getDecoder().decode(text.substring(colon + 1).strip()));
    } catch (IllegalArgumentException e) {
      // The decoder's own message quotes a character of the secret.
      throw new IllegalArgumentException(
          "key " + id + " must have an id of 1 to 255 and 16 or 32 bytes in base64");
    }
  }

  private static Key key(int id, byte[] bytes) {
    check(id >= 1 && id <= ID_MAX, "id of a key", "1 to 255", id);
    check(bytes.length == 16 || bytes.length == 32, "key", "16 or 32 bytes", bytes.length);
    return new Key(id, bytes);
  }

  private static List<Key> checked(List<Key> keys) {
    check(!keys.isEmpty() && keys.size() <= KEYS_MAX, "keys", "1 to 16", keys.size());
    if (keys.stream().map(Key::id).distinct().count() < keys.size()) {
      throw new IllegalArgumentException("ids of keys must differ");
    }
    return keys;
  }

  /** The keys, the one to use first. */
  List<Key> keys() {
    return keys;
  }

  /** The id of the key that seals. */
  public int usedId() {
    return keys.get(0).id();
  }

  /** The ids of all keys, the one that seals first. */
  public List<Integer> ids() {
    return keys.stream().map(Key::id).toList();
  }

  /** The random id of the cluster, 32 hexadecimal digits; empty when there is none. Secret. */
  public String clusterId() {
    return clusterId;
  }

  /** The same keys with another id of the cluster, {@value #CLUSTER_BYTES} random bytes. */
  public KeyRing withCluster(byte[] id) {
    check(id.length == CLUSTER_BYTES, "cluster", "16 bytes", id.length);
    return new KeyRing(keys, HexFormat.of().formatHex(id));
  }

  /** The id of the cluster and the keys, a line each, as {@link #parse} reads them. Secret. */
  public String text() {
    StringBuilder text = new StringBuilder();
    if (!clusterId.isEmpty()) {
      text.append(CLUSTER).append(": ").append(clusterId).append('\n');
    }
    for (Key key : keys) {
      text.append(key.id()).append(": ");
      text.append(Base64.getEncoder().encodeToString(key.bytes())).append('\n');
    }
    return text.toString();
  }

  /** The same ring with one more key, which opens but does not seal. */
  public KeyRing with(int id, byte[] key) {
    List<Key> more = new ArrayList<>(keys);
    more.add(key(id, key.clone()));
    return new KeyRing(checked(more), clusterId);
  }

  @Override
  public boolean equals(Object other) {
    return this == other || (other instanceof KeyRing that && isSame(that));
  }

  private boolean isSame(KeyRing that) {
    boolean same = clusterId.equals(that.clusterId) && keys.size() == that.keys.size();
    for (int i = 0; same && i < keys.size(); i++) {
      Key other = that.keys.get(i);
      same = keys.get(i).id() == other.id() && Arrays.equals(keys.get(i).bytes(), other.bytes());
    }
    return same;
  }

  @Override
  public int hashCode() {
    return ids().hashCode();
  }

  /** Tells the ids only. */
  @Override
  public String toString() {
    return "KeyRing" + ids();
  }
}
