package io.phial.agent;

import io.phial.client.ConnectionStatus;

/** Reports one incarnation of the program to the cluster. */
interface HeartbeatSender {
  /** Sends a beat. Never blocks. */
  void beat(String payload);

  /** Reports a check, which has passed if the problem is empty. Never blocks. */
  void checked(String problem);

  /** Reports a clean exit, with a reason that may be empty, and stops. May block for 10 s. */
  void left(String how);

  /** Reports a crash and stops. May block for 10 s. */
  void gone(String how);

  /** Announces that another agent will take over, and stops. May block for 10 s. */
  void handedOver();

  /** Stops without reporting anything. */
  void abandoned();

  ConnectionStatus status();
}
