package io.phial.node.ingress;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.ReferenceCountUtil;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Refused;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a connection's replies in order, by holding its output behind unconfirmed durable reports.
 * It is in the pipeline only while a durable report waits. Confined to its event loop.
 */
final class OrderedReplies extends ChannelDuplexHandler {
  /** Limit on the durable reports and messages that wait. */
  static final int ENTRIES_MAX = 256;

  private static final int RETRY_MILLIS = 500;

  private record Message(Object content, ChannelPromise promise) {}

  private record PendingReply(Future<Reply> reply, boolean isGoodbye) {
    /** Returns why the durable report must not be acknowledged, or null. Needs the reply. */
    @Nullable Refused refusal() {
      Reply result = reply.result();
      boolean isGone = result == Reply.Status.REPLACED || result == Reply.Status.UNKNOWN;
      if (result instanceof Reply.Applied || (isGoodbye && isGone)) {
        return null;
      }
      if (result instanceof Refused refused) {
        return refused;
      }
      boolean isReplaced = result == Reply.Status.REPLACED;
      return new Refused(isReplaced ? "id in use elsewhere" : "not confirmed", RETRY_MILLIS);
    }
  }

  private final ClientConnection connection;
  private final ArrayDeque<Object> entries = new ArrayDeque<>();
  private boolean hasInputEnded;

  private OrderedReplies(ClientConnection connection) {
    this.connection = connection;
  }

  /** Returns the channel's held output, or null if no durable report waits. */
  static @Nullable OrderedReplies of(Channel channel) {
    return channel.pipeline().get(OrderedReplies.class);
  }

  /**
   * Holds all further output until the reply confirms the durable report, or refuses the client.
   */
  static void await(ClientConnection connection, Future<Reply> reply, boolean isGoodbye) {
    ChannelPipeline pipeline = connection.channel().pipeline();
    ChannelHandlerContext last = pipeline.context(connection);
    if (reply.result() instanceof Reply.Applied || last == null) {
      return;
    }
    OrderedReplies found = of(connection.channel());
    OrderedReplies held = found == null ? new OrderedReplies(connection) : found;
    if (found == null) {
      pipeline.addBefore(last.name(), null, held);
      // A script may end its input and then wait for the acknowledgement.
      connection.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    }
    held.add(new PendingReply(reply, isGoodbye));
    reply.onComplete(done -> connection.later(held::sendConfirmed));
  }

  /** Closes a channel whose input has ended, as soon as no durable report waits. */
  static void closeWhenSent(Channel channel) {
    OrderedReplies held = of(channel);
    if (held == null) {
      var _ = channel.close();
    } else {
      held.hasInputEnded = true;
    }
  }

  private void add(Object entry) {
    entries.add(entry);
    if (entries.size() == ENTRIES_MAX) {
      connection.refused(new Refused("too many replies are waiting", RETRY_MILLIS));
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    add(new Message(message, promise));
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    hasInputEnded |= event instanceof ChannelInputShutdownEvent;
    context.fireUserEventTriggered(event);
  }

  private void sendConfirmed() {
    Channel channel = connection.channel();
    ChannelHandlerContext context = channel.pipeline().context(this);
    if (context == null) {
      return;
    }
    for (Object next = entries.peek(); next != null; next = entries.peek()) {
      if (next instanceof PendingReply durableReport
          && (!durableReport.reply().isComplete() || durableReport.refusal() != null)) {
        break;
      }
      if (entries.remove() instanceof Message message) {
        var _ = context.write(message.content(), message.promise());
      }
    }
    if (entries.isEmpty()) {
      end();
    }
    channel.flush();
    if (entries.peek() instanceof PendingReply durableReport
        && durableReport.reply().isComplete()) {
      Refused refusal = durableReport.refusal();
      if (refusal != null) {
        connection.refuse(refusal);
      }
    } else if (hasInputEnded) {
      closeWhenSent(channel);
    }
  }

  /** Stops holding, and discards what still waits. */
  void end() {
    ChannelPipeline pipeline = connection.channel().pipeline();
    pipeline.remove(this);
    boolean isUntrusted = pipeline.get(UntrustedConnection.class) != null;
    connection.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, isUntrusted);
  }

  // The promises stay open. One of them may close the channel, before the refusal is written.
  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    for (Object entry : entries) {
      if (entry instanceof Message message) {
        ReferenceCountUtil.release(message.content());
      }
    }
    entries.clear();
  }
}
