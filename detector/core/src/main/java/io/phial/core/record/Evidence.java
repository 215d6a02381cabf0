package io.phial.core.record;

/** The kind of evidence behind a verdict. */
public enum Evidence {
  /** The client registered or sent its first beat. For DEAD: it is expected, but never came. */
  REGISTERED,
  /** A beat arrived. */
  BEAT,
  /** No beat for too long. */
  SILENCE,
  /** The connection was closed or reset without a goodbye. */
  CONNECTION_CLOSED,
  /** The client said goodbye. */
  GOODBYE,
  /** The client or its agent reported a failure. For ALIVE: a job reported a success. */
  REPORTED,
  /** This node may not have heard an ALIVE client, as after a takeover. */
  TAKEOVER,
  /** The MQTT broker that carries the beats of the client is away. */
  BROKER_AWAY
}
