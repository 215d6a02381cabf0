package io.phial.core.wire;

import java.util.function.LongSupplier;

/**
 * The keys between nodes as they are now: whoever seals or opens asks for them each time, since
 * they may change while the node runs. Thread-safe.
 */
public final class CurrentKeyRing {
  private final LongSupplier salts;
  private volatile KeyRing ring;

  /**
   * Creates it.
   *
   * @param ring the keys at the start
   * @param salts a number that was never given before under any of these keys, each time it is
   *     asked; any thread
   */
  public CurrentKeyRing(KeyRing ring, LongSupplier salts) {
    this.ring = ring;
    this.salts = salts;
  }

  /** The keys in force. */
  public KeyRing ring() {
    return ring;
  }

  /** Puts other keys in force. */
  public void ring(KeyRing next) {
    ring = next;
  }

  /** A salt for one seal, to be used by nobody else. */
  public long newSalt() {
    return salts.getAsLong();
  }
}
