package io.phial.core.placement;

import io.phial.common.Xxh64;

/**
 * Maps client ids to slots. A client's slot never changes; only the slot's owner does.
 *
 * <p>The hash is XXH64 with seed 0 over the UTF-8 bytes of the id and must never change: {@code ""}
 * is {@code ef46db3751d8e999}, {@code "a"} is {@code d24ec4f1a98c6e5b} (slot 3675), {@code "abc"}
 * is {@code 44bc2cf5ad770999} (slot 2457). Stateless and thread-safe.
 */
public final class Slots {
  /** The number of slots. */
  public static final int COUNT = 4096;

  private static final int MASK = COUNT - 1;

  private Slots() {}

  /** The hash of a client id. */
  public static long hash64(String id) {
    return Xxh64.hash(id, 0);
  }

  /** The slot of a client id: the low 12 bits of its hash. */
  public static int slotOf(String id) {
    return (int) hash64(id) & MASK;
  }

  /** The slot of a datagram session: a session carries its client's slot in its low 12 bits. */
  public static int slotOfSession(int session) {
    return session & MASK;
  }

  /** Returns a session in a slot, made from random bits. The result may be 0. */
  public static int session(int slot, int randomBits) {
    return randomBits * COUNT | slot;
  }

  /** Returns the next session of the same slot. Skips 0, which means no session. */
  public static int sessionAfter(int session) {
    return step(session, COUNT);
  }

  /** Returns the previous session of the same slot. */
  public static int sessionBefore(int session) {
    return step(session, -COUNT);
  }

  private static int step(int session, int distance) {
    int next = session + distance;
    return next == 0 ? distance : next;
  }
}
