package io.phial.node.clients;

import io.vertx.core.buffer.Buffer;

/**
 * A reply to a node that suspects a client and asks where it is. Older versions read and write only
 * the first byte.
 *
 * @param here whether the client is connected to the replying node, or announced a silence there
 * @param sentAwayMillis how long ago that node told the client to retry later
 * @param waitMillis the client's remaining wait; 0 if it is not waiting
 */
record ClientLocationReply(boolean here, int sentAwayMillis, int waitMillis) {
  static final ClientLocationReply UNKNOWN = new ClientLocationReply(false, 0, 0);
  static final ClientLocationReply HERE = new ClientLocationReply(true, 0, 0);

  private static final int WAIT_AT = 1;
  private static final int BYTES = WAIT_AT + 2 * Integer.BYTES;

  boolean isKnown() {
    return here || waitMillis > 0;
  }

  /** Returns the reply that takes precedence. */
  ClientLocationReply or(ClientLocationReply other) {
    return here || (!other.here && waitMillis >= other.waitMillis) ? this : other;
  }

  Buffer encode() {
    Buffer answer = Buffer.buffer().appendByte((byte) (here ? 1 : 0));
    return waitMillis == 0 ? answer : answer.appendInt(sentAwayMillis).appendInt(waitMillis);
  }

  static ClientLocationReply decode(Buffer answer) {
    boolean here = answer.length() > 0 && answer.getByte(0) == 1;
    if (here || answer.length() < BYTES) {
      return here ? HERE : UNKNOWN;
    }
    int sentAway = Math.max(0, answer.getInt(WAIT_AT));
    return new ClientLocationReply(
        false, sentAway, Math.max(0, answer.getInt(WAIT_AT + Integer.BYTES)));
  }
}
