package io.phial.node.access.mqtt;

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
 * Netty's codec for MQTT, one for all connections of a version: in the pipeline of each connection
 * it would take 320 bytes. It is only given whole packets, and between them it keeps nothing but
 * the version. Belongs to the event loop of the connections.
 */
final class PacketCodec {
  private static final int CLIENT_ID_CHARACTERS_MAX = 65_535;
  private static final int LENGTH_BYTES_MAX = 4;
  private static final int TYPE_SHIFT = 4;

  private final int messageBytesMax;
  private final boolean isV5;
  private EmbeddedChannel codec;

  /**
   * Creates it.
   *
   * @param messageBytesMax longest packet that is read
   * @param isV5 for clients that said so; false for all others, and for those that said nothing yet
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
      // It learns the version from what a client says first.
      created.writeOutbound(
          MqttMessageBuilders.connect().protocolVersion(MqttVersion.MQTT_5).clientId("").build());
      created.writeInbound(created.<ByteBuf>readOutbound());
      ReferenceCountUtil.release(created.readInbound());
    }
    return created;
  }

  /**
   * The bytes of a connection that are not read yet.
   *
   * @param begun the beginning of a packet that came before, or null
   * @param next what came now
   */
  static ByteBuf joined(ByteBufAllocator alloc, @Nullable ByteBuf begun, ByteBuf next) {
    return begun == null ? next : ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(alloc, begun, next);
  }

  /**
   * What is left for the next time, or null. The rest is given back: it would else gather for as
   * long as each read ends within a packet.
   */
  static @Nullable ByteBuf left(ByteBuf bytes) {
    if (bytes.isReadable()) {
      return bytes.discardReadBytes();
    }
    bytes.release();
    return null;
  }

  /** True when the next packet says a version, by which the codec goes from then on. */
  static boolean isConnect(ByteBuf bytes) {
    return bytes.isReadable()
        && bytes.getByte(bytes.readerIndex()) >> TYPE_SHIFT == MqttMessageType.CONNECT.value();
  }

  /**
   * Reads the next packet.
   *
   * @return to be released; null when not all of it is there. One that cannot be read says so in
   *     its {@link MqttMessage#decoderResult}, and nothing behind it can be read either
   */
  @Nullable MqttMessage read(ByteBuf bytes) {
    try {
      int length = packetBytes(bytes);
      return length == 0 || length > bytes.readableBytes() ? null : whole(bytes.readSlice(length));
    } catch (DecoderException e) {
      return MqttMessageFactory.newInvalidMessage(e);
    }
  }

  /**
   * The length of the packet that begins here, or 0 when more has to come to tell (section 2.1.4).
   */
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

  /** After a packet that it could not read it reads nothing any more, and others need it. */
  private void renew() {
    EmbeddedChannel before = codec;
    codec = fresh();
    before.finishAndReleaseAll();
  }

  /** The bytes of a packet. */
  ByteBuf write(MqttMessage packet) {
    codec.writeOutbound(packet);
    return codec.readOutbound();
  }
}
