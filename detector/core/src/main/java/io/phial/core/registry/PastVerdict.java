package io.phial.core.registry;

import io.phial.Verdict;

/**
 * One entry of a client's history. Immutable.
 *
 * @param atEpochMillis time of the verdict on the clock of the node that decided it
 * @param verdict the published verdict
 * @param evidence the evidence that decided it
 * @param reason its explanation; truncated to {@value #REASON_CHARS_MAX} characters
 */
public record PastVerdict(long atEpochMillis, Verdict verdict, Evidence evidence, String reason) {
  /** Maximum number of entries in a history. */
  public static final int HISTORY_MAX = 5;

  /** Maximum length of a reason. */
  public static final int REASON_CHARS_MAX = 400;

  /** Truncates the reason. */
  public PastVerdict {
    reason = reason.substring(0, Math.min(reason.length(), REASON_CHARS_MAX));
  }
}
