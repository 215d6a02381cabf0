package io.phial.chaos.bench;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;

/** Sends beats as plain lines. Only the first line names the client. */
final class TcpClientHandler extends ClientHandler {
  private static final byte[] ACK_END = {'K', '\n'};

  private boolean welcome;
  private byte last;

  TcpClientHandler(Role role) {
    super(role);
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    String token = role.credentials().token();
    write(
        context,
        (token.isEmpty() ? "" : "AUTH " + token + "\n")
            + "HEARTBEAT "
            + role.id()
            + " interval="
            + role.interval().toMillis()
            + "ms incarnation="
            + role.incarnation()
            + "\n");
  }

  @Override
  void beat(ChannelHandlerContext context) {
    write(
        context,
        role.payload().isEmpty() ? "HEARTBEAT\n" : "HEARTBEAT payload=" + role.payload() + "\n");
  }

  @Override
  void goodbye(ChannelHandlerContext context) {
    write(context, "BYE\n");
  }

  private static void write(ChannelHandlerContext context, String line) {
    var unused =
        context.writeAndFlush(ByteBufUtil.writeAscii(context.alloc(), line), context.voidPromise());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    try {
      while (bytes.isReadable()) {
        byte next = bytes.readByte();
        if (last == ACK_END[0] && next == ACK_END[1]) {
          onAck();
        }
        last = next;
      }
    } finally {
      bytes.release();
    }
  }

  private void onAck() {
    if (welcome) {
      role.listener().onAck();
    } else {
      welcome = true;
      role.listener().onWelcome();
    }
  }
}
