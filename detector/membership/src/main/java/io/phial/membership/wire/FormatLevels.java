package io.phial.membership.wire;

/**
 * The format levels that a node reads and writes. A change that other nodes cannot skip needs a new
 * level, and a node may write it only once the view has that level.
 *
 * @param lowest 1 or more
 * @param highest {@code lowest} to 255
 */
public record FormatLevels(int lowest, int highest) {
  /** The levels of this version. Neighbouring releases from 0.3.0 on must have one in common. */
  public static final FormatLevels SUPPORTED = new FormatLevels(3, 4);

  /**
   * From this level on, a datagram client's ticket may name its token. Nothing of that is stored,
   * and a client gets another ticket when it needs one. So it is enough that all nodes read the
   * level, and the view need not have it.
   */
  public static final int REVOCABLE_KEYS = 4;

  /** Whether the level is in this range. */
  public boolean reads(int level) {
    return level >= lowest && level <= highest;
  }

  /** Whether both ranges have a level in common. */
  public boolean overlaps(FormatLevels other) {
    return lowest <= other.highest && other.lowest <= highest;
  }

  @Override
  public String toString() {
    return lowest == highest ? "level " + lowest : "levels " + lowest + " to " + highest;
  }
}
