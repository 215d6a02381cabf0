package io.phial.protocol;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.MINUTE;
import static io.phial.common.Nanos.SECOND;

/**
 * The durations on which clients, agents, the controller and nodes must agree. Released clients
 * keep the values that they were built with, so a node must still allow for those after a change.
 */
public final class ProtocolTimes {
  /** How long a client repeats a durable report that the cluster has not confirmed. */
  public static final long DURABLE_REPORT_NANOS = 10 * SECOND;

  /**
   * The shortest wait for an ack before a client gives up its connection. TCP retransmits after 200
   * ms at the earliest, then doubles the delay each time (RFC 6298).
   */
  public static final long FAILOVER_NANOS_MIN = 500 * MILLI;

  private static final long FAILOVER_NANOS_MAX = 5 * SECOND;

  /** A refusal with at least this retry delay will not pass by itself, so the client warns. */
  public static final int LASTING_REFUSAL_MILLIS = 60_000;

  /** How often an agent repeats a {@link FailedCheck} that has not changed. */
  public static final long FAILED_CHECK_REPEAT_NANOS = 10 * SECOND;

  /** How long a stopping agent waits for its program to exit, before its last durable report. */
  public static final long PROGRAM_EXIT_NANOS = 3 * SECOND;

  /** How long a program may take to start by default. It leaves a pod time to pull its image. */
  public static final long START_MILLIS = 2 * MINUTE / MILLI;

  /**
   * The kubelet no longer counts a container as looping once it has run for this long. That is
   * twice its longest delay before a restart.
   */
  public static final long CRASH_LOOP_RESET_NANOS = 10 * MINUTE;

  /**
   * How long an agent waits for the answer about an ejection. It is short, so that the agent can
   * try other nodes before its grant expires.
   */
  public static final int EJECTION_ANSWER_MILLIS = 2_000;

  private ProtocolTimes() {}

  /**
   * Returns how long a client waits for an ack before it connects to the next node. The client
   * raises this to {@link #FAILOVER_NANOS_MIN}, or further on a slow network.
   */
  public static long failoverNanos(long intervalNanos) {
    return Math.min(FAILOVER_NANOS_MAX, intervalNanos + intervalNanos / 2);
  }
}
