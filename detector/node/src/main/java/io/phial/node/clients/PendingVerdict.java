package io.phial.node.clients;

import io.phial.core.registry.Verdict;
import io.phial.core.registry.VerdictChange;

/**
 * A worse verdict that waits until it is known whether its client is elsewhere.
 *
 * @param change what was decided here
 * @param sinceNanos when
 */
record PendingVerdict(VerdictChange change, long sinceNanos) {
  String id() {
    return change.id();
  }

  /** The verdict that the world knows. */
  Verdict published() {
    return change.from();
  }
}
