package io.phial.node.store;

import java.util.List;

/**
 * Consecutive entries of the log.
 *
 * @param first position of the first entry here; where the page would begin when it is empty
 * @param entries the entries; do not modify the arrays
 * @param end position that the next appended entry will have
 */
public record LogPage(long first, List<byte[]> entries, long end) {
  /** Returns the position of the next read. */
  public long next() {
    return first + entries.size();
  }
}
