package io.phial.core.report;

import io.phial.core.wire.Xxh64;

/**
 * Who registers a client.
 *
 * @param address host:port, which other words may follow; empty if unknown
 * @param subjectHash stands for the subject of its token or certificate; 0 for none
 */
public record Caller(String address, long subjectHash) {
  /** A caller without an address or a subject. */
  public static final Caller UNKNOWN = new Caller("", 0);

  /** The connector to the MQTT broker. It has the quota of one subject. */
  public static final Caller BROKER = of("the MQTT broker", "phial:mqtt.broker");

  /** Creates a caller. Either part may be empty. */
  public static Caller of(String address, String subject) {
    return new Caller(address, subject.isEmpty() ? 0 : Xxh64.hash(subject, 0));
  }
}
