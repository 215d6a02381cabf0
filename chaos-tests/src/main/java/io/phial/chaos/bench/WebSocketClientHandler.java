package io.phial.chaos.bench;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolConfig;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolHandler;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolHandler.ClientHandshakeStateEvent;

/** RFC 6455: text messages are beats; the node's pings are answered as well. */
final class WebSocketClientHandler extends ClientHandler {
  WebSocketClientHandler(Role role, Channel channel) {
    super(role, channel);
    WebSocketClientProtocolConfig config =
        WebSocketClientProtocolConfig.newBuilder()
            .webSocketUri(
                "ws://" + role.node() + "/v1/beat?id=" + role.id() + "&" + declaration("&"))
            .customHeaders(authorize(new DefaultHttpHeaders()))
            .generateOriginHeader(false)
            // Netty would add a close frame to every disconnect, and the node takes it as a
            // goodbye.
            .sendCloseFrame(null)
            .build();
    channel.pipeline().addLast(new HttpClientCodec(), new HttpObjectAggregator(ANSWER_BYTES_MAX));
    channel.pipeline().addLast(new WebSocketClientProtocolHandler(config));
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event == ClientHandshakeStateEvent.HANDSHAKE_COMPLETE) {
      role.onAnswer().run();
    }
  }

  @Override
  void beat() {
    send(new TextWebSocketFrame(payload.isEmpty() ? "HEARTBEAT" : payload));
  }

  @Override
  void goodbye() {
    send(new CloseWebSocketFrame(1000, "bye"));
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, Object message) {
    if (message instanceof TextWebSocketFrame text && text.text().equals("ACK")) {
      role.onAnswer().run();
    }
  }
}
