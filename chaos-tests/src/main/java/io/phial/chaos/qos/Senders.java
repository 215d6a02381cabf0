package io.phial.chaos.qos;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Assigns the rows of a recorded trace to numbered senders. A client whose counter restarts becomes
 * a new sender, as a new incarnation does in a node. Its downtime is then not a mistake.
 */
final class Senders {
  /** This many old numbers in a row, each higher than the last, are not overtaken beats. */
  private static final int RISING_ROWS = 3;

  private final Map<String, Sender> latest = new HashMap<>();
  private final List<Sender> all = new ArrayList<>();
  private long oldRows;

  /** Returns the sender of the next row. */
  Sender of(TraceLines.Row row) {
    Sender sender = latest.get(row.client());
    if (sender == null || isRestart(sender, row)) {
      sender = new Sender(all.size(), row);
      latest.put(row.client(), sender);
      all.add(sender);
    } else if (!sender.add(row)) {
      oldRows++;
    }
    return sender;
  }

  private static boolean isRestart(Sender sender, TraceLines.Row row) {
    TraceLines.Row newest = sender.newest();
    Long sent = row.sentNanos();
    Long sentBefore = newest.sentNanos();
    if (row.sequence() > newest.sequence()) {
      return false;
    }
    boolean isSentLater =
        sent != null && sentBefore != null && sent > sentBefore && !sent.equals(row.arrivedNanos());
    return (isSentLater && row.sequence() < newest.sequence())
        || (sent == null && row.sequence() == 0) // as a node records it
        || sender.risingOldRows(row) >= RISING_ROWS;
  }

  List<Sender> all() {
    return all;
  }

  /** Returns how many rows repeat a beat or come after a later one. Detectors ignore them. */
  long oldRows() {
    return oldRows;
  }

  /** Returns how many senders are restarts of an earlier one. */
  int restarts() {
    return all.size() - latest.size();
  }
}
