package io.phial.chaos.sim;

import io.phial.core.member.MemberEvent;

/**
 * A property that must hold after every simulated event. Checks are incremental: each callback
 * examines only what changed.
 */
interface Invariant {
  /** A one-line description of the property. */
  String sentence();

  /** A node published a change of another's state. */
  default void onEvent(SimNode observer, MemberEvent event) {}

  /** A node started. */
  default void onBoot(SimNode node) {}

  /** A process was killed, hung or lost its host. */
  default void onCrash(SimNode node) {}

  /** A node sent something. */
  default void onSent(SimNode node, int bytes) {}

  /** A node has processed an input. */
  default void after(SimNode node) {}

  /** Called after all faults have ended and the cluster has settled. */
  default void atEnd() {}
}
