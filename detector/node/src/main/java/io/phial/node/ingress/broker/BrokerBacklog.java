package io.phial.node.ingress.broker;

/**
 * Tells from pings and messages whether the broker may have dropped some. Mosquitto drops all that
 * exceeds a subscriber's queue, also answers to pings, and keeps the connection. MQTT does not
 * report that. But a full queue shows afterwards: the answers are late, and many messages come
 * before them. Not thread-safe.
 */
final class BrokerBacklog {
  /** Half of the queue that Mosquitto has by default. */
  static final int MESSAGES_MAX = 500;

  private static final int UNANSWERED_PINGS_MAX = 2;

  /** What the answer to a ping proves. */
  enum State {
    /** The messages so far have arrived. */
    COMPLETE,
    /** Nothing yet: the messages of a stall are still arriving. */
    DRAINING,
    /** The broker's queue may have been full since the last complete state. */
    OVERFLOWED
  }

  private long pings;
  private long pongs;
  private long messages;

  /** The ping whose answer comes behind all that has waited in a stall, or 0. */
  private long awaitedPing;

  void onPing() {
    pings++;
  }

  void onMessage() {
    messages++;
  }

  State onPong() {
    if (awaitedPing == 0 && pings - pongs > UNANSWERED_PINGS_MAX) {
      awaitedPing = pings;
    }
    pongs = Math.min(pongs + 1, pings);
    boolean isOverflow = awaitedPing > 0 && messages >= MESSAGES_MAX;
    if (pongs < awaitedPing && !isOverflow) {
      return State.DRAINING;
    } else if (awaitedPing > 0) {
      // Answers that were dropped must not make all later ones look late.
      pongs = pings;
    }
    awaitedPing = 0;
    messages = 0;
    return isOverflow ? State.OVERFLOWED : State.COMPLETE;
  }

  long pings() {
    return pings;
  }

  long pongs() {
    return pongs;
  }
}
