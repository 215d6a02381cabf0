package io.phial.core.record;

import io.phial.Verdict;
import io.phial.common.PrintableText;
import org.jspecify.annotations.Nullable;

/**
 * A client's last published verdict. The history has the earlier ones. Immutable.
 *
 * @param atEpochMillis time of the verdict on the clock of the node that decided it
 * @param verdict the published verdict
 * @param evidence the evidence that decided it
 * @param reason its explanation; truncated to {@value #REASON_CHARS_MAX} characters
 * @param firstEpochMillis when the client was first registered, or 0 if that is unknown
 */
public record LastVerdict(
    long atEpochMillis, Verdict verdict, Evidence evidence, String reason, long firstEpochMillis) {
  /** Maximum length of a reason. */
  public static final int REASON_CHARS_MAX = 400;

  /** Truncates the reason. */
  public LastVerdict {
    reason = PrintableText.startInChars(reason, REASON_CHARS_MAX);
  }

  /** Creates a verdict about a client whose past is unknown. */
  public LastVerdict(long atEpochMillis, Verdict verdict, Evidence evidence, String reason) {
    this(atEpochMillis, verdict, evidence, reason, 0);
  }

  /** Returns this verdict as the one that follows another, or as the first. */
  public LastVerdict after(@Nullable LastVerdict before) {
    boolean isFirst = evidence == Evidence.REGISTERED && verdict != Verdict.DEAD;
    long firstMillis = before != null ? before.firstEpochMillis : isFirst ? atEpochMillis : 0;
    return new LastVerdict(atEpochMillis, verdict, evidence, reason, firstMillis);
  }
}
