package io.phial.chaos.bench;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;

/** Sends beats over a keep-alive HTTP connection. The first request registers the client. */
final class HttpClientHandler extends ClientHandler {
  private static final int ANSWER_BYTES_MAX = 8_192;

  private boolean welcome;

  HttpClientHandler(Role role) {
    super(role);
  }

  @Override
  void prepare(ChannelPipeline pipeline) {
    pipeline.addLast(new HttpClientCodec(), new HttpObjectAggregator(ANSWER_BYTES_MAX));
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    beat(context);
  }

  @Override
  void beat(ChannelHandlerContext context) {
    String query =
        "?interval=" + role.interval().toMillis() + "ms&incarnation=" + role.incarnation();
    send(context, HttpMethod.PUT, query, role.payload());
  }

  @Override
  void goodbye(ChannelHandlerContext context) {
    send(context, HttpMethod.DELETE, "", "");
    var unused = context.close();
  }

  private void send(ChannelHandlerContext context, HttpMethod method, String query, String text) {
    ByteBuf body = ByteBufUtil.writeAscii(context.alloc(), text);
    FullHttpRequest request =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1, method, "/v1/clients/" + idSegment() + "/beat" + query, body);
    authorize(request.headers()).set(HttpHeaderNames.HOST, role.node().toString());
    request.headers().set(HttpHeaderNames.CONTENT_LENGTH, body.readableBytes());
    var unused = context.writeAndFlush(request, context.voidPromise());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      if (message instanceof FullHttpResponse answer && answer.status().code() == 200) {
        if (welcome) {
          role.listener().onAck();
        } else {
          welcome = true;
          role.listener().onWelcome();
        }
      } else if (!welcome) {
        // Beats start only after a welcome, so a refused client must connect again.
        var unused = context.close();
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }
}
