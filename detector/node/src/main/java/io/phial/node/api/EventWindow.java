package io.phial.node.api;

import io.phial.node.events.EventJournal;
import io.phial.node.events.EventJournal.Start;
import org.jspecify.annotations.Nullable;

/**
 * How much of the past a reader of the event stream wants.
 *
 * @param since a Unix time in milliseconds, or null for the present
 * @param tail the number of events before that time, or null if the reader did not say
 */
record EventWindow(@Nullable Long since, @Nullable Long tail) {
  private static final int PROBE_EVENTS = 64;

  static EventWindow of(@Nullable String since, @Nullable String tail) {
    return new EventWindow(number(since), number(tail));
  }

  private static @Nullable Long number(@Nullable String text) {
    return text == null ? null : Long.valueOf(text);
  }

  /** Where a new reader starts. */
  Start start(EventJournal journal) {
    long oldest = journal.read(0, 0).next();
    long moment = since == null ? journal.end() : positionOf(journal, oldest, since);
    return new Start(Math.max(oldest, moment - (tail == null ? 0 : tail)), 0);
  }

  /** Bisects the journal. Each probe reads several events, because a few arrive out of order. */
  private static long positionOf(EventJournal journal, long oldest, long epochMillis) {
    long low = oldest;
    long high = journal.end();
    while (low < high) {
      long middle = (low + high) >>> 1;
      long from = Math.max(low, middle - PROBE_EVENTS);
      if (journal.read(from, (int) (middle - from + 1)).items().stream()
          .map(EventJournal.Item::event)
          .anyMatch(event -> event != null && event.atEpochMillis() >= epochMillis)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Where a returning reader starts. Unread events before the window count as missed. */
  Start resume(EventJournal journal, String lastId) {
    Start unread = journal.after(lastId);
    if (since == null && tail == null) {
      return unread;
    }
    long skipped = Math.max(0, start(journal).position() - unread.position());
    long missed = unread.missed() == Start.UNKNOWN ? Start.UNKNOWN : unread.missed() + skipped;
    return new Start(unread.position() + skipped, missed);
  }
}
