package io.phial.node.events;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** An event or a gap in the {@link EventJournal}. The journal's lock guards it. */
final class JournalItem {
  /** A reader of this item has seen the log up to this entry. */
  final LogMark seen;

  final long missed;
  final boolean late;
  long position;
  LogMark entry;
  @Nullable VerdictEvent event;

  JournalItem(
      LogMark seen, LogMark entry, @Nullable VerdictEvent event, long missed, boolean late) {
    this.seen = seen;
    this.entry = entry;
    this.event = event;
    this.missed = missed;
    this.late = late;
  }

  /** True if this is the node's own observation of the given node. */
  boolean isSightOf(String nodeId) {
    return event != null
        && Objects.requireNonNull(event.origin()).isSight()
        && event.id().equals(nodeId);
  }
}
