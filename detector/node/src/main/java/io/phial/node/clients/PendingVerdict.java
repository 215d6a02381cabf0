package io.phial.node.clients;

import io.phial.core.registry.Verdict;
import io.phial.core.registry.VerdictChange;

/**
 * A worse verdict that waits for a check whether the client moved to another node.
 *
 * @param change the local decision
 * @param sinceNanos when it was made
 */
record PendingVerdict(VerdictChange change, long sinceNanos) {
  String id() {
    return change.id();
  }

  /** The last published verdict. */
  Verdict published() {
    return change.from();
  }
}
