package io.phial.chaos.bench;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.phial.core.wire.Endpoint;

/** The client side of a protocol for one connection. Confined to its event loop. */
abstract class ClientHandler extends SimpleChannelInboundHandler<Object> {
  static final int ANSWER_BYTES_MAX = 8_192;

  /**
   * The client behind a connection.
   *
   * @param id the client
   * @param incarnation the same for all its connections
   * @param node the node to connect to
   * @param options give the interval, the payload and the token
   * @param onAnswer runs when the node accepts the client, and then for each acknowledged beat
   */
  record Role(
      String id, long incarnation, Endpoint node, FleetOptions options, Runnable onAnswer) {}

  final Role role;
  final Channel channel;
  final String payload;

  ClientHandler(Role role, Channel channel) {
    this.role = role;
    this.channel = channel;
    this.payload = role.options().payload();
  }

  /** Adds the codecs and the handler of the role's protocol to a channel that is not open yet. */
  static ClientHandler install(Role role, Channel channel) {
    ClientHandler handler =
        switch (role.options().protocol) {
          case TCP -> new TcpClientHandler(role, channel);
          case WEBSOCKET -> new WebSocketClientHandler(role, channel);
          case MQTT -> new MqttClientHandler(role, channel);
          case HTTP -> new HttpClientHandler(role, channel);
          case UDP -> throw new IllegalArgumentException("udp has no connections");
        };
    channel.pipeline().addLast(handler);
    return handler;
  }

  /** Sends a beat that expects one acknowledgement. */
  abstract void beat();

  /** Sends a goodbye, which ends the connection. */
  abstract void goodbye();

  final void send(Object message) {
    var unused = channel.writeAndFlush(message, channel.voidPromise());
  }

  final void close() {
    var unused = channel.close();
  }

  final ByteBuf ascii(String text) {
    return ByteBufUtil.writeAscii(channel.alloc(), text);
  }

  /** Returns the next token, or an empty string. */
  final String token() {
    return role.options().credentials.token();
  }

  /** Adds the token, if there is one, to the headers of a request. */
  final HttpHeaders authorize(HttpHeaders headers) {
    String token = token();
    return token.isEmpty()
        ? headers
        : headers.set(HttpHeaderNames.AUTHORIZATION, "Bearer " + token);
  }

  /** Returns the id as one segment of a path or topic. */
  final String idSegment() {
    return role.id().replace("/", "%2F");
  }

  /** Returns the interval and the incarnation as parameters. */
  final String declaration(String separator) {
    long millis = role.options().interval.toMillis();
    return "interval=" + millis + "ms" + separator + "incarnation=" + role.incarnation();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    close();
  }
}
