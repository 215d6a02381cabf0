package io.phial.node.ingress.mqtt;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageFactory;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttVersion;
import io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;

/**
 * Shares one Netty MQTT codec among all connections of a protocol version, which saves 320 bytes
 * per connection. The codec receives only complete packets, so its only state between packets is
 * the version. Confined to the connections' event loop.
 */
final class PacketCodec {
  private static final int CLIENT_ID_CHARACTERS_MAX = 65_535;
  private static final int LENGTH_BYTES_MAX = 4;
  private static final int TYPE_SHIFT = 4;

  private final int messageBytesMax;
  private final boolean isV5;
  private EmbeddedChannel codec;

  /**
   * Creates a codec.
   *
   * @param messageBytesMax packet size limit
   * @param isV5 true for MQTT 5; false for older versions and before CONNECT
   */
  PacketCodec(int messageBytesMax, boolean isV5) {
    this.messageBytesMax = messageBytesMax;
    this.isV5 = isV5;
    this.codec = fresh();
  }

  private EmbeddedChannel fresh() {
    MqttDecoder decoder = new MqttDecoder(messageBytesMax, CLIENT_ID_CHARACTERS_MAX);
    EmbeddedChannel created = new EmbeddedChannel(MqttEncoder.INSTANCE, decoder);
    if (isV5) {
      // Netty's codec learns the version from a CONNECT packet.
      created.writeOutbound(
          MqttMessageBuilders.connect().protocolVersion(MqttVersion.MQTT_5).clientId("").build());
      created.writeInbound(created.<ByteBuf>readOutbound());
      ReferenceCountUtil.release(created.readInbound());
    }
    return created;
  }

  /**
   * Appends new bytes to a connection's unread bytes.
   *
   * @param begun a partially received packet, or null
   * @param next the new bytes
   */
  static ByteBuf joined(ByteBufAllocator alloc, @Nullable ByteBuf begun, ByteBuf next) {
    return begun == null ? next : ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(alloc, begun, next);
  }

  /**
   * Returns the unread bytes, or null if there are none. Discards consumed bytes, which would
   * otherwise accumulate while reads keep ending mid-packet.
   */
  static @Nullable ByteBuf left(ByteBuf bytes) {
    if (bytes.isReadable()) {
      return bytes.discardReadBytes();
    }
    bytes.release();
    return null;
  }

  /** Returns true if the next packet is a CONNECT, which sets the codec's version. */
  static boolean isConnect(ByteBuf bytes) {
    return bytes.isReadable()
        && bytes.getByte(bytes.readerIndex()) >> TYPE_SHIFT == MqttMessageType.CONNECT.value();
  }

  /**
   * Reads the next packet.
   *
   * @return the packet, which the caller must release, or null if it is incomplete. A malformed
   *     packet has a failed {@link MqttMessage#decoderResult} and makes the rest of the stream
   *     unreadable
   */
  @Nullable MqttMessage read(ByteBuf bytes) {
    try {
      int length = packetBytes(bytes);
      return length == 0 || length > bytes.readableBytes() ? null : whole(bytes.readSlice(length));
    } catch (DecoderException e) {
      return MqttMessageFactory.newInvalidMessage(e);
    }
  }

  /** Returns the next packet's length, or 0 if its header is incomplete (section 2.1.4). */
  private int packetBytes(ByteBuf bytes) {
    int rest = 0;
    for (int i = 0; i < LENGTH_BYTES_MAX; i++) {
      if (bytes.readableBytes() < i + 2) {
        return 0;
      }
      int next = bytes.getUnsignedByte(bytes.readerIndex() + 1 + i);
      rest |= (next & 0x7F) << (7 * i);
      int length = 2 + i + rest;
      if (length > messageBytesMax) {
        throw new TooLongFrameException("packet must be at most " + messageBytesMax + " bytes");
      }
      if (next < 0x80) {
        return length;
      }
    }
    throw new DecoderException("length must be at most " + LENGTH_BYTES_MAX + " bytes");
  }

  private MqttMessage whole(ByteBuf packet) {
    MqttMessage message = null;
    try {
      codec.writeInbound(packet.retain());
      message = codec.readInbound();
      if (message == null || packet.isReadable()) {
        ReferenceCountUtil.release(message);
        message = MqttMessageFactory.newInvalidMessage(new DecoderException("length is wrong"));
      }
      return message;
    } finally {
      if (message == null || message.decoderResult().isFailure()) {
        renew();
      }
    }
  }

  /** Replaces the shared decoder, which discards all input after a malformed packet. */
  private void renew() {
    EmbeddedChannel before = codec;
    codec = fresh();
    before.finishAndReleaseAll();
  }

  /** Encodes a packet. */
  ByteBuf write(MqttMessage packet) {
    codec.writeOutbound(packet);
    return codec.readOutbound();
  }
}
