package io.phial.membership.wire;

import static io.phial.common.Bounds.check;

import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The keys that protect traffic between nodes, plus a permanent random cluster id. The first key
 * encrypts; any key decrypts.
 *
 * <p>To rotate without downtime, finish each step on all nodes: append the new key, move it to the
 * front, then remove the old key.
 *
 * <p>Immutable and thread-safe. Error messages and {@link #toString} never reveal a key or the
 * cluster id.
 */
public final class KeyRing {
  /** Maximum number of keys: {@value}. */
  public static final int KEYS_MAX = 16;

  /** Highest key id: {@value}. Ids start at 1 and are sent as one unencrypted byte. */
  public static final int ID_MAX = 255;

  /** Maximum length of the text form: {@value}. */
  public static final int TEXT_CHARS_MAX = 8192;

  /** Bytes of a cluster's id: {@value}. */
  public static final int CLUSTER_BYTES = 16;

  private static final String CLUSTER = "cluster";

  /**
   * One AES key.
   *
   * @param id names it in frames and logs, 1 to {@value #ID_MAX}
   * @param bytes 16 or 32 secret bytes; must not be modified
   */
  record Key(int id, byte[] bytes) {
    @Override
    public String toString() {
      return "Key[" + id + "]";
    }
  }

  private final List<Key> keys;
  private final String clusterId;
  private final boolean isNumbered;

  private KeyRing(List<Key> keys, String clusterId) {
    this(keys, clusterId, true);
  }

  private KeyRing(List<Key> keys, String clusterId, boolean isNumbered) {
    this.isNumbered = isNumbered;
    this.keys = List.copyOf(keys);
    this.clusterId = clusterId;
  }

  /** Creates a ring with a copy of one key and no cluster id. */
  public static KeyRing of(int id, byte[] key) {
    return new KeyRing(checked(List.of(key(id, key.clone()))), "");
  }

  /**
   * Creates a ring of keys on whose ids the nodes have not agreed. A receiver must try each key.
   */
  public static KeyRing unnumbered(List<byte[]> keys) {
    return new KeyRing(
        checked(
            IntStream.range(0, keys.size())
                .mapToObj(i -> key(i + 1, keys.get(i).clone()))
                .toList()),
        "",
        false);
  }

  /** Whether an id means the same key on all nodes. */
  boolean isNumbered() {
    return isNumbered;
  }

  /**
   * Parses {@code id: base64} entries separated by newlines or commas, with the encryption key
   * first. One optional {@code cluster: } entry holds 32 hexadecimal digits. Ignores blank lines
   * and {@code #} comments.
   *
   * @throws IllegalArgumentException if the text is invalid; the message never quotes it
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
      throw new IllegalArgumentException(
          "cluster must be followed by a colon and 32 lowercase hex digits");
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
      throw new IllegalArgumentException("key ids must be unique");
    }
    return keys;
  }

  /** All keys, starting with the encryption key. */
  List<Key> keys() {
    return keys;
  }

  /** The id of the encryption key. */
  public int usedId() {
    return keys.get(0).id();
  }

  /** All key ids, starting with the encryption key's. */
  public List<Integer> ids() {
    return keys.stream().map(Key::id).toList();
  }

  /** The random id of the cluster, 32 hexadecimal digits; empty when there is none. Secret. */
  public String clusterId() {
    return clusterId;
  }

  /** Returns a copy with the given cluster id of {@value #CLUSTER_BYTES} random bytes. */
  public KeyRing withCluster(byte[] id) {
    check(id.length == CLUSTER_BYTES, "cluster", "16 bytes", id.length);
    return new KeyRing(keys, HexFormat.of().formatHex(id));
  }

  /** Formats the cluster id and keys for {@link #parse}. The result is secret. */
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

  /** Returns a copy with an additional key, used only for decryption. */
  public KeyRing with(int id, byte[] key) {
    List<Key> more = new ArrayList<>(keys);
    more.add(key(id, key.clone()));
    return new KeyRing(checked(more), clusterId);
  }

  @Override
  public boolean equals(Object other) {
    return this == other || (other instanceof KeyRing that && text().equals(that.text()));
  }

  @Override
  public int hashCode() {
    return ids().hashCode();
  }

  /** Shows only the key ids. */
  @Override
  public String toString() {
    return "KeyRing" + ids();
  }
}
