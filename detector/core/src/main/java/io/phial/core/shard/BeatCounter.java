package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.core.record.Evidence;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Profiles;

/** Counts a shard's beats and the verdicts that they refute. Keeps nothing per client. */
final class BeatCounter {
  private final long[] judgedByProfile = new long[ClientSpec.PROFILE_MAX + 1];
  private long unjudged;
  private long suspectsRefuted;
  private long deathsRefuted;
  private long ceilingsRefuted;

  /** Counts an ordinary beat of an ALIVE client. */
  void onUsualBeat(int flags) {
    judgedByProfile[RowFlags.profile(flags)]++;
  }

  /**
   * Counts any beat.
   *
   * @param flags the client's flags before the beat
   * @param judged whether the beat ends a gap that phi judged
   */
  void onBeat(int row, int flags, boolean judged, RareRowFlags rareFlags) {
    if (!judged || (flags & RowFlags.UNHEARD) != 0) {
      unjudged++;
      return;
    }
    onUsualBeat(flags);
    if (RowFlags.evidence(flags) == Evidence.SILENCE) {
      Verdict verdict = RowFlags.verdict(flags);
      // A DEAD client was SUSPECT first, so both verdicts were wrong.
      boolean suspected = verdict == Verdict.SUSPECT || verdict == Verdict.DEAD;
      suspectsRefuted += suspected && !rareFlags.suspectAtCeiling.get(row) ? 1 : 0;
      deathsRefuted += verdict == Verdict.DEAD && !rareFlags.deadAtCeiling.get(row) ? 1 : 0;
      ceilingsRefuted +=
          rareFlags.suspectAtCeiling.get(row) || rareFlags.deadAtCeiling.get(row) ? 1 : 0;
    }
  }

  BeatStatistics statistics(Profiles profiles) {
    long judged = 0;
    double suspects = 0;
    double deaths = 0;
    for (int number = 0; number < judgedByProfile.length; number++) {
      long beats = judgedByProfile[number];
      if (beats > 0) {
        judged += beats;
        suspects += beats * Math.pow(10, -profiles.of(number).suspectPhi());
        deaths += beats * Math.pow(10, -profiles.of(number).deadPhi());
      }
    }
    return new BeatStatistics(
        judged + unjudged,
        judged,
        suspects,
        suspectsRefuted,
        deaths,
        deathsRefuted,
        ceilingsRefuted);
  }
}
