package io.phial.chaos.checker;

import java.util.Locale;

/** The kinds of clients that a run can have. */
public enum ClientKind {
  /** Services that beat throughout. */
  STEADY,
  /** Services that move, pause, crash, say goodbye and come back. */
  SERVICES,
  /** Services that crash again and again. */
  CRASH_LOOPS,
  /** Clients that an operator expects before they start. Some never do. */
  EXPECTED,
  /** Jobs whose runs succeed, fail, hang or are missed. */
  JOBS,
  /** Many services that start together, and die together. */
  FLEETS,
  /** Minimums for the groups of the other clients. */
  GROUPS,
  /** Clients of the MQTT broker. */
  DEVICES,
  /** People who change jobs and mutes. */
  OPERATORS,
  /** Probed sites and agents, whose checks fail wholly, partly or in bursts. */
  SITES;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
