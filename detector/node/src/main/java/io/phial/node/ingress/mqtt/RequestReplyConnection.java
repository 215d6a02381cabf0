package io.phial.node.ingress.mqtt;

import io.netty.channel.Channel;
import io.phial.node.ingress.ClientConnection;

/**
 * A connection that replies to each message and applies backpressure. It stops reading while too
 * many replies are unsent, which bounds their memory.
 */
abstract class RequestReplyConnection extends ClientConnection {
  private static final int ANSWERS_WAITING_MAX = 1_024;

  private int answersWaiting;

  /** Wraps a channel from a {@code ConnectionIngress}. Call {@link #takeOver} to start reading. */
  protected RequestReplyConnection(Channel channel) {
    super(channel);
  }

  /** Sends a reply to the client. */
  protected final void writeAnswer(Object message) {
    // The end of a ThrottledConnection's pause may have resumed reading since the limit was
    // reached.
    if (++answersWaiting >= ANSWERS_WAITING_MAX) {
      channel().config().setAutoRead(false);
    }
    written(message).addListener(sent -> answered());
  }

  private void answered() {
    if (--answersWaiting == ANSWERS_WAITING_MAX / 2) {
      channel().config().setAutoRead(true);
    }
  }
}
