package io.phial.node.clients;

import io.vertx.core.buffer.Buffer;

/**
 * What one node says to another that doubts a client: where it is. Earlier nodes read, and say, the
 * first byte alone.
 *
 * @param here its connection lives there, or it announced a silence there
 * @param sentAwayMillis how long ago it was there and told to come back later
 * @param waitMillis how much longer it was told to wait; 0 when it was not
 */
record ClientLocationReply(boolean here, int sentAwayMillis, int waitMillis) {
  static final ClientLocationReply UNKNOWN = new ClientLocationReply(false, 0, 0);
  static final ClientLocationReply HERE = new ClientLocationReply(true, 0, 0);

  private static final int WAIT_AT = 1;
  private static final int BYTES = WAIT_AT + 2 * Integer.BYTES;

  boolean isKnown() {
    return here || waitMillis > 0;
  }

  /** Which of two answers counts. */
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
