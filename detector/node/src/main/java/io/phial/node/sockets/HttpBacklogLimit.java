package io.phial.node.sockets;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import io.phial.common.FairShares;
import io.phial.membership.net.SourceAddress;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.net.impl.ConnectionBase;
import java.util.ArrayDeque;

/**
 * Resets HTTP/1 connections that pile up requests or leave responses unread. Vert.x would keep both
 * in memory, also for callers without credentials. Confined to the port's event loop.
 */
public final class HttpBacklogLimit {
  /** The limit of one connection, for unanswered requests and for requests in one read. */
  private static final int REQUESTS_MAX = 16;

  /** Stops a body of countless tiny chunks. */
  private static final int MESSAGES_PER_READ_MAX = 1024;

  /** The limit of the whole port. Event streams have their own. */
  private static final int UNSENT_RESPONSES_MAX = 64;

  private final FairShares<ChannelPromise> unsent = new FairShares<>();
  private final Runnable onReset;

  /** Creates the limit of one port. */
  public HttpBacklogLimit(Runnable onReset) {
    this.onReset = onReset;
  }

  /** Applies the limit to a new connection. */
  public void watch(HttpConnection connection) {
    if (connection instanceof ConnectionBase open && open.channel().isActive()) {
      open.channel()
          .pipeline()
          .addBefore(
              open.channelHandlerContext().name(),
              null,
              new Backlog(SourceAddress.of(open.channel())));
    }
  }

  private void reset(Channel channel) {
    HttpRequestDecoder decoder = channel.pipeline().get(HttpRequestDecoder.class);
    if (decoder != null && channel.isOpen()) {
      // Do not parse the rest of what has arrived.
      decoder.setSingleDecode(true);
      onReset.run();
      ConnectionCloser.reset(channel);
    }
  }

  private final class Backlog extends ChannelDuplexHandler {
    private final String host;
    private final ArrayDeque<ChannelPromise> unflushed = new ArrayDeque<>(1);
    private int unanswered;
    private int requestsInRead;
    private int messagesInRead;

    Backlog(String host) {
      this.host = host;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      boolean isTooMuch = ++messagesInRead > MESSAGES_PER_READ_MAX;
      if (message instanceof HttpRequest) {
        isTooMuch |=
            ++unanswered > REQUESTS_MAX
                || ++requestsInRead > REQUESTS_MAX
                || !context.channel().isWritable();
      }
      if (isTooMuch) {
        reset(context.channel());
      }
      if (context.channel().isOpen()) {
        context.fireChannelRead(message);
      } else {
        ReferenceCountUtil.release(message);
      }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      requestsInRead = 0;
      messagesInRead = 0;
      context.fireChannelReadComplete();
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
      ChannelPromise sent = promise.unvoid();
      if (message instanceof LastHttpContent && unanswered > 0) {
        unanswered--;
      }
      if (message instanceof FullHttpResponse) {
        unflushed.add(sent);
      }
      var _ = context.write(message, sent);
    }

    @Override
    public void flush(ChannelHandlerContext context) {
      context.flush();
      // Nearly all responses are in the socket by now, and need no place.
      while (!unflushed.isEmpty()) {
        ChannelPromise sent = unflushed.remove();
        if (!sent.isDone()) {
          unsent.add(sent, host);
          sent.addListener(done -> unsent.remove(sent));
        }
        if (unsent.size() > UNSENT_RESPONSES_MAX) {
          reset(unsent.evict().channel());
        }
      }
    }
  }
}
