package io.phial.chaos.bench;

import io.phial.core.wire.BeatCodec;

/**
 * Loss, churn and payload options of a {@link UdpFleet}.
 *
 * @param loss share of their datagrams that get lost, in either direction, 0 to 0.99
 * @param churnPerSecond clients that say goodbye in a second and come back at once
 * @param payloadBytes printable bytes that each beat carries, 0 to {@value
 *     BeatCodec#PAYLOAD_BYTES_MAX}
 */
record UdpFaultOptions(double loss, double churnPerSecond, int payloadBytes) {
  /** No loss, churn or payload. */
  static final UdpFaultOptions NONE = new UdpFaultOptions(0, 0, 0);

  /** Checks the bounds. */
  UdpFaultOptions {
    check(loss >= 0 && loss <= 0.99, "loss must be 0 to 99%", loss);
    check(churnPerSecond >= 0, "churn must be 0 or more", churnPerSecond);
    check(
        payloadBytes >= 0 && payloadBytes <= BeatCodec.PAYLOAD_BYTES_MAX,
        "payload must be 0 to 64",
        payloadBytes);
  }

  private static void check(boolean holds, String bound, Number value) {
    if (!holds) {
      throw new IllegalArgumentException(bound + ", was " + value);
    }
  }
}
