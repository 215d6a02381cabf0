package io.phial.chaos.view;

import java.io.IOException;

/** Makes Hazelcast temporarily unavailable on all nodes. */
interface HazelcastFault {
  /** Injects the fault. Call {@link #end} even if this fails. */
  void begin() throws IOException, InterruptedException;

  /** Removes the fault, if any. */
  void end() throws IOException, InterruptedException;
}
