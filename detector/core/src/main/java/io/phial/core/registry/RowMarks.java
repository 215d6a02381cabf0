package io.phial.core.registry;

import java.util.BitSet;

/** Flags that few clients have and that no usual beat reads, so they stay out of the records. */
final class RowMarks {
  /** The ceiling, not phi, decided the SUSPECT verdict of the present silence. */
  final BitSet suspectAtCeiling = new BitSet();

  /** The same for DEAD. */
  final BitSet deadAtCeiling = new BitSet();

  /** The client came back from SUSPECT or DEAD, in this period or in the one before. */
  final BitSet returned = new BitSet();

  final BitSet returnedEarlier = new BitSet();

  /** The client is SUSPECT again after such a return. */
  final BitSet relapsed = new BitSet();

  private final BitSet[] all = {
    suspectAtCeiling, deadAtCeiling, returned, returnedEarlier, relapsed
  };

  void moved(int from, int to) {
    for (BitSet marks : all) {
      marks.set(to, marks.get(from));
    }
    freed(from);
  }

  void freed(int row) {
    for (BitSet marks : all) {
      marks.clear(row);
    }
  }
}
