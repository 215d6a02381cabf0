package io.phial.chaos.bench;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;

/** Sends beats as plain lines. Only the first line names the client. */
final class TcpClientHandler extends ClientHandler {
  private byte last;

  TcpClientHandler(Role role, Channel channel) {
    super(role, channel);
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    String token = token();
    String auth = token.isEmpty() ? "" : "AUTH " + token + "\n";
    send(ascii(auth + "HEARTBEAT " + role.id() + " " + declaration(" ") + "\n"));
  }

  @Override
  void beat() {
    send(ascii(payload.isEmpty() ? "HEARTBEAT\n" : "HEARTBEAT payload=" + payload + "\n"));
  }

  @Override
  void goodbye() {
    send(ascii("BYE\n"));
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    while (bytes.isReadable()) {
      byte next = bytes.readByte();
      // The end of an ACK line.
      if (last == 'K' && next == '\n') {
        role.onAnswer().run();
      }
      last = next;
    }
  }
}
