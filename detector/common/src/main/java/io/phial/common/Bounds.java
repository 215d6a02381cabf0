package io.phial.common;

/** Checks arguments and reports violations in a consistent format. */
public final class Bounds {
  private Bounds() {}

  /**
   * Checks one bound. It boxes the value, so do not call it for every heartbeat.
   *
   * @throws IllegalArgumentException "name must be bound, was value", unless the bound holds
   */
  public static void check(boolean holds, String name, String bound, Object value) {
    if (!holds) {
      throw new IllegalArgumentException(name + " must be " + bound + ", was " + value);
    }
  }
}
