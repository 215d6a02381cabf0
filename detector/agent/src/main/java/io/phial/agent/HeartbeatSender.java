package io.phial.agent;

import io.phial.client.ConnectionStatus;

/** How the agent speaks to the cluster for one life of the program. */
interface HeartbeatSender {
  /** The program lives. Never blocks. */
  void beat(String payload);

  /** It left in order; nothing is said after that. May wait for two seconds. */
  void left();

  /** It is gone; nothing is said after that. May wait for two seconds. */
  void gone(String how);

  /**
   * It lives, and the next agent beats for it soon; nothing is said after that. May wait for two
   * seconds.
   */
  void handedOver();

  /** Nobody beats for it for now, and nothing is known of its end. */
  void abandoned();

  /** How it stands with the cluster. */
  ConnectionStatus status();
}
