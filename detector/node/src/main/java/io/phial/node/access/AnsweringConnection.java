package io.phial.node.access;

import io.netty.channel.Channel;

/**
 * A connection that answers each message of its client. Who does not read the answers is not read
 * either while many wait: so they take no more memory than what one read brings.
 */
public abstract class AnsweringConnection extends NettyConnection {
  private static final int ANSWERS_WAITING_MAX = 1_024;

  private int answersWaiting;

  /** Describes it when {@link PlainAndTlsListener} bring it; {@link #takeOver} begins. */
  protected AnsweringConnection(Channel channel) {
    super(channel);
  }

  /** Sends an answer to what the client sent. */
  protected final void writeAnswer(Object message) {
    if (++answersWaiting == ANSWERS_WAITING_MAX) {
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
