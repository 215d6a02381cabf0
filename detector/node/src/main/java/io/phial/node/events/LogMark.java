package io.phial.node.events;

import java.util.HexFormat;

/** A log entry's place, from 1, and the checksum of its key. */
record LogMark(long place, int check) {
  static final LogMark NONE = new LogMark(0, 0);

  /** The place of an event that the log does not have yet. */
  static final long AWAITED = Long.MAX_VALUE;

  static LogMark of(long logPosition, EventOrigin key) {
    int check = 31 * key.judge().hashCode() + Long.hashCode(key.life());
    return new LogMark(logPosition + 1, 31 * check + Long.hashCode(key.number()));
  }

  static LogMark awaited(EventOrigin key) {
    return of(AWAITED - 1, key);
  }

  /** Whether a reader's mark names this event. Its node may have read further in the log. */
  boolean isNamedBy(LogMark seen) {
    boolean isPlaceOpen = place == AWAITED || seen.place == 0;
    return check == seen.check && (isPlaceOpen ? check != 0 : place == seen.place);
  }

  /** Formats the id of a position in a journal. */
  String id(String journal, long position) {
    String local = journal + "-" + Long.toString(position, Character.MAX_RADIX);
    return place + "-" + HexFormat.of().toHexDigits(check) + "-" + local;
  }
}
