package io.phial.core.shard;

/**
 * A shard's beats and mistakes since its start. See {@code docs/how-it-works/phi.md}.
 *
 * @param beats all accepted beats
 * @param judged the beats that ended a gap that phi judged
 * @param suspectPromised the mistaken SUSPECT verdicts that the thresholds allow for those beats
 * @param suspectObserved SUSPECT verdicts from phi that the same incarnation refuted
 * @param deadPromised as for SUSPECT
 * @param deadObserved as for SUSPECT
 * @param ceilingObserved silences that reached the ceiling, and that the same incarnation ended
 */
public record BeatStatistics(
    long beats,
    long judged,
    double suspectPromised,
    long suspectObserved,
    double deadPromised,
    long deadObserved,
    long ceilingObserved) {
  /** No beats and no mistakes. */
  public static final BeatStatistics NONE = new BeatStatistics(0, 0, 0, 0, 0, 0, 0);

  /** Returns the sum of both. */
  public BeatStatistics plus(BeatStatistics other) {
    return new BeatStatistics(
        beats + other.beats,
        judged + other.judged,
        suspectPromised + other.suspectPromised,
        suspectObserved + other.suspectObserved,
        deadPromised + other.deadPromised,
        deadObserved + other.deadObserved,
        ceilingObserved + other.ceilingObserved);
  }
}
