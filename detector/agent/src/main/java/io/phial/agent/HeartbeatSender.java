package io.phial.agent;

import io.phial.client.ConnectionStatus;
import io.phial.protocol.ProtocolTimes;

/** Reports one incarnation of the program to the cluster. */
interface HeartbeatSender {
  /** Sends a beat. Never blocks. */
  void beat(String payload);

  /** Reports a check, which has passed if the problem is empty. Never blocks. */
  void checked(String problem);

  /**
   * Reports a clean exit, with a reason that may be empty, and stops. May block for {@link
   * ProtocolTimes#DURABLE_REPORT_NANOS}.
   */
  void left(String how);

  /** Reports a crash and stops. May block for {@link ProtocolTimes#DURABLE_REPORT_NANOS}. */
  void gone(String how);

  /**
   * Announces that another agent will take over, and stops. May block for {@link
   * ProtocolTimes#DURABLE_REPORT_NANOS}.
   */
  void handedOver();

  /** Stops without reporting anything. */
  void abandoned();

  ConnectionStatus status();
}
