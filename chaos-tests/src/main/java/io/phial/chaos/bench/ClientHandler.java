package io.phial.chaos.bench;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.phial.core.wire.Endpoint;
import java.time.Duration;

/** One connection's side of a protocol; belongs to its event loop. */
abstract class ClientHandler extends ChannelInboundHandlerAdapter {
  /** Hears what became of the connection. */
  interface Listener {
    /** The node took the client. */
    void onWelcome();

    /** The oldest beat without an answer was answered. */
    void onAck();

    /** The connection is over. */
    void onEnd();
  }

  /**
   * Who speaks.
   *
   * @param id the client
   * @param incarnation grows when it comes back
   * @param node where it is connected to
   * @param interval promised
   * @param payload of each beat; may be empty
   * @param listener told of answers
   */
  record Role(
      String id,
      long incarnation,
      Endpoint node,
      Duration interval,
      String payload,
      Listener listener) {}

  final Role role;

  ClientHandler(Role role) {
    this.role = role;
  }

  /** Adds what the protocol needs before this handler; the connection is not open yet. */
  void prepare(io.netty.channel.ChannelPipeline pipeline) {}

  /** Sends a beat; one answer is due. */
  abstract void beat(ChannelHandlerContext context);

  /** Leaves in order; the connection ends. */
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
