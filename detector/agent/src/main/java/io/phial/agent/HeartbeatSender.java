package io.phial.agent;

import io.phial.client.ConnectionStatus;

/** Reports one incarnation of the program to the cluster. */
interface HeartbeatSender {
  /** Sends a beat. Never blocks. */
  void beat(String payload);

  /** Reports a clean exit and stops. May block for two seconds. */
  void left();

  /** Like {@link #left()}, with a reason. */
  void left(String how);

  /** Reports a crash and stops. May block for two seconds. */
  void gone(String how);

  /** Announces that another agent will take over, and stops. May block for two seconds. */
  void handedOver();

  /** Stops without reporting anything. */
  void abandoned();

  ConnectionStatus status();
}
