package io.phial.membership.wire;

import java.util.function.LongSupplier;

/**
 * Holds the current cluster keys. They can change at runtime, so callers fetch them for each use.
 * Thread-safe.
 */
public final class CurrentKeyRing {
  private final LongSupplier salts;
  private volatile KeyRing ring;

  /**
   * Creates the holder.
   *
   * @param ring the initial keys
   * @param salts a thread-safe supplier of salts that have never been used with any of these keys
   */
  public CurrentKeyRing(KeyRing ring, LongSupplier salts) {
    this.ring = ring;
    this.salts = salts;
  }

  /** The current keys. */
  public KeyRing ring() {
    return ring;
  }

  /** Replaces the keys. */
  public void ring(KeyRing next) {
    ring = next;
  }

  /** Returns a new salt for the exclusive use of one seal. */
  public long newSalt() {
    return salts.getAsLong();
  }
}
