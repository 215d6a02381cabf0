package io.phial.node.ingress.broker;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.CorruptedFrameException;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.mqtt.MqttClient;
import java.lang.reflect.Field;
import java.util.List;

/**
 * Discards the end of long MQTT packets before they are decoded. A beat needs only the topic.
 * Refusing a long message would end the connection, and a retained one would end every connection.
 */
final class PacketTruncator extends ByteToMessageDecoder {
  /** Twice the longest topic. */
  static final int BYTES_MAX = 128 << 10;

  /** {@link #BYTES_MAX} as an MQTT length: seven bits per byte, the lowest first. */
  private static final int ENCODED_BYTES_MAX = 0x80_80_08;

  private final Runnable onBytes;
  private int toPass;
  private int toSkip;

  PacketTruncator(Runnable onBytes) {
    this.onBytes = onBytes;
  }

  /** Call between connecting and subscribing, when no packet is under way. */
  static void install(MqttClient client, Runnable onBytes) {
    try {
      // The client has no public way to its socket.
      Field socket = client.getClass().getDeclaredField("connection");
      socket.setAccessible(true);
      ((NetSocketInternal) socket.get(client))
          .channelHandlerContext()
          .pipeline()
          .addBefore("mqttDecoder", "truncator", new PacketTruncator(onBytes));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("unsupported version of vertx-mqtt", e);
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    onBytes.run();
    if (toPass > 0) {
      int bytes = Math.min(toPass, in.readableBytes());
      toPass -= bytes;
      out.add(in.readRetainedSlice(bytes));
    } else if (toSkip > 0) {
      int bytes = Math.min(toSkip, in.readableBytes());
      toSkip -= bytes;
      in.skipBytes(bytes);
    } else {
      readHeader(context, in, out);
    }
  }

  private void readHeader(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    int length = 0;
    for (int digits = 1; digits < in.readableBytes(); digits++) {
      if (digits > 4) {
        throw new CorruptedFrameException("the length of an MQTT packet has more than four bytes");
      }
      byte digit = in.getByte(in.readerIndex() + digits);
      length |= (digit & 0x7F) << (7 * (digits - 1));
      if (digit >= 0 && length <= BYTES_MAX) {
        toPass = 1 + digits + length;
        decode(context, in, out);
        return;
      } else if (digit >= 0) {
        out.add(context.alloc().buffer().writeByte(in.readByte()).writeMedium(ENCODED_BYTES_MAX));
        in.skipBytes(digits);
        toPass = BYTES_MAX;
        toSkip = length - BYTES_MAX;
        return;
      }
    }
  }
}
