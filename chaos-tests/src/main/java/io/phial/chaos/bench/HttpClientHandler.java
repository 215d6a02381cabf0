package io.phial.chaos.bench;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpVersion;

/** Sends beats over a keep-alive HTTP connection. The first request registers the client. */
final class HttpClientHandler extends ClientHandler {
  private boolean welcome;

  HttpClientHandler(Role role, Channel channel) {
    super(role, channel);
    channel.pipeline().addLast(new HttpClientCodec(), new HttpObjectAggregator(ANSWER_BYTES_MAX));
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    beat();
  }

  @Override
  void beat() {
    request(HttpMethod.PUT, "?" + declaration("&"), ascii(payload));
  }

  @Override
  void goodbye() {
    request(HttpMethod.DELETE, "", ascii(""));
    close();
  }

  private void request(HttpMethod method, String query, ByteBuf body) {
    String target = "/v1/clients/" + idSegment() + "/beat" + query;
    var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, method, target, body);
    authorize(request.headers())
        .set(HttpHeaderNames.HOST, role.node().toString())
        .set(HttpHeaderNames.CONTENT_LENGTH, body.readableBytes());
    send(request);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, Object message) {
    if (message instanceof FullHttpResponse answer && answer.status().code() == 200) {
      welcome = true;
      role.onAnswer().run();
    } else if (!welcome) {
      // Beats start only after a welcome, so a refused client must connect again.
      close();
    }
  }
}
