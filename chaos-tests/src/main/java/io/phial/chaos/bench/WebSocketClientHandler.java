package io.phial.chaos.bench;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolConfig;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolHandler;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolHandler.ClientHandshakeStateEvent;
import io.netty.handler.codec.http.websocketx.WebSocketVersion;
import io.netty.util.ReferenceCountUtil;
import java.net.URI;

/** RFC 6455: text messages are beats; the node's pings are answered as well. */
final class WebSocketClientHandler extends ClientHandler {
  private static final int ANSWER_BYTES_MAX = 8_192;

  WebSocketClientHandler(Role role) {
    super(role);
  }

  @Override
  void prepare(ChannelPipeline pipeline) {
    URI address =
        URI.create(
            "ws://"
                + role.node()
                + "/v1/beat?id="
                + role.id()
                + "&interval="
                + role.interval().toMillis()
                + "ms&incarnation="
                + role.incarnation());
    WebSocketClientProtocolConfig config =
        WebSocketClientProtocolConfig.newBuilder()
            .webSocketUri(address)
            .version(WebSocketVersion.V13)
            .customHeaders(authorize(new DefaultHttpHeaders()))
            .generateOriginHeader(false)
            .build();
    pipeline.addLast(
        new HttpClientCodec(),
        new HttpObjectAggregator(ANSWER_BYTES_MAX),
        new WebSocketClientProtocolHandler(config));
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event == ClientHandshakeStateEvent.HANDSHAKE_COMPLETE) {
      role.listener().onWelcome();
    }
  }

  @Override
  void beat(ChannelHandlerContext context) {
    String text = role.payload().isEmpty() ? "HEARTBEAT" : role.payload();
    var unused = context.writeAndFlush(new TextWebSocketFrame(text), context.voidPromise());
  }

  @Override
  void goodbye(ChannelHandlerContext context) {
    var unused = context.writeAndFlush(new CloseWebSocketFrame(1000, "bye"), context.voidPromise());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      if (message instanceof TextWebSocketFrame text && text.text().equals("ACK")) {
        role.listener().onAck();
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }
}
