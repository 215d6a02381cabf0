package io.phial.core.shard;

/** Receives the beats that phi judges. Called on the shard's thread, so it must not block. */
@FunctionalInterface
public interface ArrivalListener {
  /**
   * Receives one beat. Jobs, keep-alive packets and messages at an MQTT broker are left out.
   *
   * @param beats how far the client's sequence number advanced, 0 if unknown
   * @param sinceNanos when the silence before this beat began. It differs from the client's
   *     previous beat after a registration, an announcement, a takeover or a stall of the shard
   */
  void onArrival(String id, int beats, long sinceNanos, long nowNanos);
}
