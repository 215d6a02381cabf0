package io.phial.node.clients;

import io.phial.core.registry.Verdict;
import io.phial.core.registry.VerdictChange;

/** A worse verdict that waits for a check whether the client moved to another node. */
final class PendingVerdict {
  private final VerdictChange change;
  private final long sinceNanos;
  private VerdictChange latest;

  PendingVerdict(VerdictChange change, long sinceNanos) {
    this.change = change;
    this.sinceNanos = sinceNanos;
    this.latest = change;
  }

  /** The local decision that started the check. */
  VerdictChange change() {
    return change;
  }

  long sinceNanos() {
    return sinceNanos;
  }

  /** The newest local decision, which may have been made during the check. */
  VerdictChange latest() {
    return latest;
  }

  void supersede(VerdictChange next) {
    latest = next;
  }

  String id() {
    return change.id();
  }

  /** The last published verdict. */
  Verdict published() {
    return change.from();
  }
}
