package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.core.record.EnumCodes;
import io.phial.core.record.Evidence;
import io.phial.core.table.RowStorage;

/** The 20 state bits of a client record. */
final class RowFlags {
  /** No beat has arrived since the takeover, or since the node of its connection went away. */
  static final int UNHEARD = 1 << 6;

  static final int ANONYMOUS = 1 << 7;

  /** The client declared its interval. */
  static final int DECLARED = 1 << 8;

  /**
   * The client has used its session, and the sequence field holds its last number, or 0 if that is
   * unknown. Without this flag, a number above 0 comes from a record and is only a lower bound.
   */
  static final int SEQUENCED = 1 << 9;

  /** The connection closed without a goodbye and the client has not returned. */
  static final int CLOSED = 1 << 10;

  static final int IN_USE = RowStorage.IN_USE_FLAG;

  static final int TCP = 1 << 15;

  /** A client whose beat changes nothing but its estimate: see {@link #isQuickBeat}. */
  private static final int QUICK;

  private static final int QUICK_MASK;
  private static final int PROFILE_SHIFT = 16;
  private static final int THREE_BITS = 7;
  private static final int EVIDENCE_SHIFT = 3;
  private static final int CADENCE_SHIFT = 11;

  static {
    QUICK = EnumCodes.of(Verdict.ALIVE) | DECLARED | IN_USE;
    QUICK_MASK = THREE_BITS | DECLARED | CLOSED | THREE_BITS << CADENCE_SHIFT | IN_USE | UNHEARD;
  }

  private RowFlags() {}

  /** True when ALIVE, with a declared interval, and nothing is pending. */
  static boolean isQuickBeat(int flags) {
    return (flags & QUICK_MASK) == QUICK;
  }

  /** True when ALIVE, with a declared interval, and heard since it was taken over. */
  static boolean isPaced(int flags) {
    int mask = THREE_BITS | DECLARED | CLOSED | UNHEARD;
    return (flags & mask) == (EnumCodes.of(Verdict.ALIVE) | DECLARED);
  }

  static int profile(int flags) {
    return flags >>> PROFILE_SHIFT;
  }

  static int withProfile(int flags, int profile) {
    return (flags & ((1 << PROFILE_SHIFT) - 1)) | profile << PROFILE_SHIFT;
  }

  static Verdict verdict(int flags) {
    return EnumCodes.verdict(flags & THREE_BITS);
  }

  static Evidence evidence(int flags) {
    return EnumCodes.evidence(flags >> EVIDENCE_SHIFT & THREE_BITS);
  }

  static int with(int flags, Verdict verdict, Evidence evidence) {
    int cleared = flags & ~(THREE_BITS | THREE_BITS << EVIDENCE_SHIFT);
    return cleared | EnumCodes.of(verdict) | EnumCodes.of(evidence) << EVIDENCE_SHIFT;
  }

  /**
   * Returns the {@link IntervalLearner} count for an undeclared interval, or the progress of an
   * {@link IntervalAdjuster} change for a declared one.
   */
  static int cadence(int flags) {
    return flags >> CADENCE_SHIFT & THREE_BITS;
  }

  static int withCadence(int flags, int gaps) {
    return (flags & ~(THREE_BITS << CADENCE_SHIFT)) | gaps << CADENCE_SHIFT;
  }

  static int set(int flags, int bit, boolean value) {
    return value ? flags | bit : flags & ~bit;
  }

  static ClientReasonText.Origin origin(int flags) {
    if ((flags & DECLARED) != 0) {
      return ClientReasonText.Origin.AGREED;
    }
    return cadence(flags) < IntervalLearner.KNOWN
        ? ClientReasonText.Origin.ASSUMED
        : ClientReasonText.Origin.LEARNED;
  }
}
