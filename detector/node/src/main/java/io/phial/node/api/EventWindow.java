package io.phial.node.api;

import io.phial.node.auth.Rights;
import io.phial.node.events.EventJournal;
import io.phial.node.events.EventJournal.Start;
import org.jspecify.annotations.Nullable;

/**
 * How much of the past a reader of the event stream wants.
 *
 * @param since a Unix time in milliseconds, or null for the present
 * @param tail the number of events before that time, or null if the reader did not say
 * @param rights the tail counts only the events that these allow
 */
record EventWindow(@Nullable Long since, @Nullable Long tail, Rights rights) {

  static EventWindow of(@Nullable String since, @Nullable String tail, Rights rights) {
    return new EventWindow(number(since), number(tail), rights);
  }

  private static @Nullable Long number(@Nullable String text) {
    return text == null ? null : Long.valueOf(text);
  }

  /** Where a new reader starts. */
  Start start(EventJournal journal) {
    return new Start(firstWanted(journal, journal.read(0, 0).next()), 0);
  }

  private long firstWanted(EventJournal journal, long from) {
    long moment = since == null ? journal.end() : journal.skipOlder(from, since);
    if (tail != null && !rights.mayReadAll()) {
      return journal.skipToLast(from, moment, tail, rights::maySee);
    }
    return Math.max(from, moment - (tail == null ? 0 : tail));
  }

  /**
   * Where a returning reader starts. It never wanted the events before {@code since}, but it misses
   * those that {@code tail} alone skips.
   */
  Start resume(EventJournal journal, String lastId) {
    Start unread = journal.after(lastId);
    if (since == null && tail == null) {
      return unread;
    }
    long first = firstWanted(journal, unread.position());
    long skipped = first - unread.position();
    if (skipped == 0 || unread.missed() == Start.UNKNOWN) {
      return new Start(first, unread.missed());
    }
    return new Start(first, since == null ? unread.missed() + skipped : 0);
  }
}
