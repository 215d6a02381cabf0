package io.phial.chaos.check;

/** How a client talks to a node. */
public enum Protocol {
  HTTP,
  TCP,
  UDP,
  WEBSOCKET,
  MQTT,
  /** Publishes to an MQTT broker, to which a node subscribes. */
  BROKER;

  /** How long a client waits for an answer before it tries the next node, at a 1 s interval. */
  long timeoutMillis() {
    return this == UDP ? 500 : 1_500;
  }
}
