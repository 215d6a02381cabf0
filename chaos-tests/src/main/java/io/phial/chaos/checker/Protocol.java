package io.phial.chaos.checker;

/** How a client talks to a node. */
public enum Protocol {
  HTTP,
  TCP,
  UDP,
  WEBSOCKET,
  MQTT,
  /** Publishes to an MQTT broker, to which a node subscribes. */
  BROKER;

  /** How long a client waits for an answer before it tries the next node. */
  long timeoutMillis(DeclaredTiming timing) {
    long interval = timing.isJob() ? Story.INTERVAL_MILLIS : timing.intervalMillis();
    return this == UDP ? Math.min(interval / 2, 1_000) : Math.min(interval * 3 / 2, 5_000);
  }

  /** Returns whether a node notices when the client closes its socket. */
  public boolean isConnected() {
    return this == TCP || this == WEBSOCKET || this == MQTT;
  }

  /** Returns whether a node can tell a restart from a pause. The clients speak MQTT 3.1.1. */
  boolean hasIncarnation() {
    return this == HTTP || this == TCP || this == UDP || this == WEBSOCKET;
  }
}
