package io.phial.core.report;

/**
 * Who registers a client.
 *
 * @param address host:port, which other words may follow; empty if unknown
 */
public record Caller(String address) {
  /** A caller without an address. */
  public static final Caller UNKNOWN = new Caller("");

  /** The connector to the MQTT broker. It has the quota of one tenant. */
  public static final Caller BROKER = new Caller("the MQTT broker");
}
