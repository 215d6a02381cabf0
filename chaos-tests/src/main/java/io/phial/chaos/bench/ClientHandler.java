package io.phial.chaos.bench;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.phial.core.wire.Endpoint;
import java.time.Duration;

/** The client side of a protocol for one connection. Confined to its event loop. */
abstract class ClientHandler extends ChannelInboundHandlerAdapter {
  /** Receives connection events. */
  interface Listener {
    /** The node accepted the client. */
    void onWelcome();

    /** The node acknowledged the oldest pending beat. */
    void onAck();

    /** The connection closed. */
    void onEnd();
  }

  /**
   * The client behind a connection.
   *
   * @param id the client
   * @param incarnation increases when the client returns
   * @param node the node to connect to
   * @param interval the declared interval
   * @param payload of each beat; may be empty
   * @param credentials supplies the token
   * @param listener receives connection events
   */
  record Role(
      String id,
      long incarnation,
      Endpoint node,
      Duration interval,
      String payload,
      Credentials credentials,
      Listener listener) {}

  final Role role;

  ClientHandler(Role role) {
    this.role = role;
  }

  /** Adds the protocol's codecs ahead of this handler, before the connection opens. */
  void prepare(io.netty.channel.ChannelPipeline pipeline) {}

  /** Adds the token, if there is one, to the headers of a request. */
  final HttpHeaders authorize(HttpHeaders headers) {
    String token = role.credentials().token();
    return token.isEmpty()
        ? headers
        : headers.set(HttpHeaderNames.AUTHORIZATION, "Bearer " + token);
  }

  /** Returns the id as one segment of a path or topic. */
  final String idSegment() {
    return role.id().replace("/", "%2F");
  }

  /** Sends a beat that expects one acknowledgement. */
  abstract void beat(ChannelHandlerContext context);

  /** Sends a goodbye, which ends the connection. */
  abstract void goodbye(ChannelHandlerContext context);

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    role.listener().onEnd();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var unused = context.close();
  }
}
