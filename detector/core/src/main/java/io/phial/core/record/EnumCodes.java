package io.phial.core.record;

import io.phial.Verdict;
import java.util.Arrays;

/**
 * Stable codes for enums in records and on the wire, independent of declaration order. Never reuse
 * or change a code.
 */
public final class EnumCodes {
  /** Verdicts by code. */
  private static final Verdict[] VERDICTS = {
    Verdict.UNKNOWN, Verdict.ALIVE, Verdict.SUSPECT, Verdict.DEAD, Verdict.LEFT
  };

  /** Evidence by code. */
  private static final Evidence[] EVIDENCE = {
    Evidence.REGISTERED,
    Evidence.BEAT,
    Evidence.SILENCE,
    Evidence.CONNECTION_CLOSED,
    Evidence.GOODBYE,
    Evidence.TAKEOVER,
    Evidence.REPORTED,
    Evidence.BROKER_AWAY
  };

  public static final int VERDICT_COUNT = VERDICTS.length;

  private EnumCodes() {}

  public static int of(Verdict verdict) {
    return switch (verdict) {
      case UNKNOWN -> 0;
      case ALIVE -> 1;
      case SUSPECT -> 2;
      case DEAD -> 3;
      case LEFT -> 4;
    };
  }

  public static Verdict verdict(int code) {
    return VERDICTS[code];
  }

  public static int of(Evidence evidence) {
    return Arrays.asList(EVIDENCE).indexOf(evidence);
  }

  /** An unknown code reads as SILENCE, so that new evidence needs no new format level. */
  public static Evidence evidence(int code) {
    return code < EVIDENCE.length ? EVIDENCE[code] : Evidence.SILENCE;
  }
}
