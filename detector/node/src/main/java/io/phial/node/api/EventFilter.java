package io.phial.node.api;

import io.phial.node.auth.Rights;
import io.phial.node.events.EventJournal;
import io.phial.node.events.EventJournal.Start;
import io.phial.node.events.VerdictEvent;
import io.phial.protocol.ClientIds;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Selects the events that a reader of the stream gets, and how much of the past.
 *
 * @param since a Unix time in milliseconds, or null for the present
 * @param tail the number of shown events before that time, or null if the reader did not say
 * @param prefixes of the clients that it asked for; the empty prefix selects all
 */
record EventFilter(
    @Nullable Long since, @Nullable Long tail, List<String> prefixes, Rights rights) {

  static EventFilter of(Map<String, String> parameters, Rights rights) {
    List<String> prefixes = List.of(parameters.getOrDefault("prefix", "").split("\n", -1));
    return new EventFilter(
        number(parameters.get("since")), number(parameters.get("tail")), prefixes, rights);
  }

  /** Events about nodes pass every prefix, because a takeover may change any client's verdict. */
  boolean shows(VerdictEvent event) {
    return rights.maySee(event)
        && (event.kind() == VerdictEvent.Kind.NODE
            || prefixes.stream().anyMatch(prefix -> ClientIds.hasPrefix(event.id(), prefix)));
  }

  boolean showsAll() {
    return rights.mayReadAll() && prefixes.contains("");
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
    if (tail != null && !showsAll()) {
      return journal.skipToLast(from, moment, tail, this::shows);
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
    // What the journal has overwritten is older than the events that it skips.
    boolean isGapUnwanted = since != null && journal.knowsTimeOf(lastId);
    if (skipped == 0 || (unread.missed() == Start.UNKNOWN && !isGapUnwanted)) {
      return new Start(first, unread.missed());
    }
    return new Start(first, since == null ? unread.missed() + skipped : 0);
  }
}
