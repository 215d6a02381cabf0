package io.phial.core.spec;

import org.jspecify.annotations.Nullable;

/** The declared kind of a client, and what it is judged by. Immutable. */
public sealed interface ClientType {
  /** A service that phi judges. */
  Service PHI = new Service(0);

  /** Returns how late a beat or a run may be, or 0 for a service that phi judges. */
  long graceNanos();

  /**
   * A client that beats.
   *
   * @param graceNanos 0 if phi judges it. Otherwise it has a fixed timeout: it is DEAD once it has
   *     been silent for its interval plus this time, and a closed connection or a last will does
   *     not count.
   */
  record Service(long graceNanos) implements ClientType {}

  /**
   * A client that runs, and that its schedule judges.
   *
   * @param graceNanos how late a run may be
   * @param cron the times of its runs, or null. The spec's interval is then their longest distance.
   * @param runNanosMax the longest run time, or 0 for the default
   */
  record Job(long graceNanos, @Nullable Cron cron, long runNanosMax) implements ClientType {}
}
