package io.phial.core.shard;

import io.phial.core.blind.BlindCause;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Flags that few clients have and that no usual beat reads, so they stay out of the records. */
final class RareRowFlags {
  /** The ceiling, not phi, decided the SUSPECT verdict of the present silence. */
  final BitSet suspectAtCeiling = new BitSet();

  /** The same for DEAD. */
  final BitSet deadAtCeiling = new BitSet();

  /** The client may have been cut off when its silence made it DEAD. */
  final BitSet maybePartitioned = new BitSet();

  /** A stored record says that the client is UNKNOWN, so its next beat must replace that. */
  final BitSet savedUnknown = new BitSet();

  /** The client is DEAD because its record said so. This shard has not decided that. */
  final BitSet deadByRecord = new BitSet();

  /** The client is DEAD and its retention has ended. It is listed only because of an alert. */
  final BitSet expired = new BitSet();

  /** The clients whose verdicts have waited for too long, by the main cause. */
  private final Map<BlindCause, BitSet> postponed = new EnumMap<>(BlindCause.class);

  final BitSet anyPostponed = new BitSet();
  private final BitSet[] all = {
    suspectAtCeiling, deadAtCeiling, maybePartitioned, savedUnknown, deadByRecord, expired
  };

  RareRowFlags() {
    for (BlindCause cause : BlindCause.values()) {
      postponed.put(cause, new BitSet());
    }
  }

  /** Marks a verdict as postponed for too long, or with null ends that. */
  void postponed(int row, @Nullable BlindCause cause) {
    if (cause != null || anyPostponed.get(row)) {
      anyPostponed.set(row, cause != null);
      postponed.forEach((each, rows) -> rows.set(row, each == cause));
    }
  }

  int countPostponed(BlindCause cause) {
    return Objects.requireNonNull(postponed.get(cause)).cardinality();
  }

  /** Returns the rows that this cause has postponed. */
  IntStream postponedRows(BlindCause cause) {
    return Objects.requireNonNull(postponed.get(cause)).stream();
  }

  boolean isPostponed(int row, BlindCause cause) {
    return Objects.requireNonNull(postponed.get(cause)).get(row);
  }

  /** Returns a row that this cause has postponed, or a negative number. */
  int firstPostponed(BlindCause cause) {
    return Objects.requireNonNull(postponed.get(cause)).nextSetBit(0);
  }

  void moved(int from, int to) {
    for (BitSet flags : all) {
      flags.set(to, flags.get(from));
    }
    anyPostponed.set(to, anyPostponed.get(from));
    postponed.values().forEach(rows -> rows.set(to, rows.get(from)));
    freed(from);
  }

  void freed(int row) {
    for (BitSet flags : all) {
      flags.clear(row);
    }
    postponed(row, null);
  }
}
