package io.phial.node.ingress.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties.StringProperty;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.util.ReferenceCountUtil;
import java.util.HexFormat;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class PacketCodecTest {
  private static final String PING = "c000";

  /** With a content type, which only MQTT 5 has; its payload is one byte. */
  private static final String PUBLISH_5 = "300a" + "000161" + "05" + "03" + "0002" + "6f6b" + "21";

  private static ByteBuf bytes(String hex) {
    return Unpooled.copiedBuffer(HexFormat.of().parseHex(hex));
  }

  private static void assertReadsPublish(PacketCodec codec) {
    ByteBuf bytes = bytes(PUBLISH_5);
    MqttPublishMessage publish = (MqttPublishMessage) codec.read(bytes);
    assertThat(publish.variableHeader().properties().listAll())
        .singleElement()
        .isInstanceOf(StringProperty.class);
    assertThat(publish.payload().readableBytes()).isEqualTo(1);
    publish.release();
    bytes.release();
    assertThat(bytes.refCnt()).isZero();
  }

  @Test
  void shouldWaitForTheWholePacket() {
    PacketCodec codec = new PacketCodec(100, true);
    ByteBuf all = bytes(PUBLISH_5 + PING);
    for (int length = 0; length < PUBLISH_5.length() / 2; length++) {
      assertThat(codec.read(all.slice(0, length))).isNull();
    }
    ReferenceCountUtil.release(codec.read(all));
    assertThat(codec.read(all).fixedHeader().messageType()).isEqualTo(MqttMessageType.PINGREQ);
    assertThat(codec.read(all)).isNull();
    all.release();
    assertThat(all.refCnt()).isZero();
  }

  @Test
  void shouldServeOthersAfterOneThatCannotBeRead() {
    PacketCodec codec = new PacketCodec(100, true);
    assertReadsPublish(codec);
    // A topic that is longer than its packet; a packet of no type; a PUBLISH of QoS 3.
    for (String broken : new String[] {"3003000961", "0000", "36050001610001"}) {
      MqttMessage read = codec.read(bytes(broken + PUBLISH_5));
      assertThat(read.decoderResult().isFailure()).as(broken).isTrue();
      assertReadsPublish(codec);
    }
  }

  @Property(tries = 2_000)
  void shouldServeOthersWhateverComes(@ForAll byte first, @ForAll @Size(max = 60) byte[] rest) {
    PacketCodec codec = new PacketCodec(100, true);
    ByteBuf packet = Unpooled.buffer().writeByte(first).writeByte(rest.length).writeBytes(rest);
    ReferenceCountUtil.release(codec.read(packet));
    assertThat(packet.isReadable()).isFalse();
    packet.release();
    assertThat(packet.refCnt()).isZero();
    assertReadsPublish(codec);
  }

  @Test
  void shouldKeepNoMoreThanTheBeginningOfAPacket() {
    PacketCodec codec = new PacketCodec(100, true);
    ByteBuf begun = bytes("c0");
    for (int i = 0; i < 10_000; i++) {
      ByteBuf next = UnpooledByteBufAllocator.DEFAULT.buffer().writeBytes(bytes("00c000c000c0"));
      ByteBuf all = PacketCodec.joined(UnpooledByteBufAllocator.DEFAULT, begun, next);
      for (int packet = 0; packet < 3; packet++) {
        assertThat(codec.read(all).fixedHeader().messageType()).isEqualTo(MqttMessageType.PINGREQ);
      }
      assertThat(codec.read(all)).isNull();
      begun = PacketCodec.left(all);
    }
    assertThat(begun.readableBytes()).isEqualTo(1);
    assertThat(begun.capacity()).isLessThan(1_024);
    begun.release();
  }

  @Test
  void shouldRefuseALongPacketAtItsFirstBytes() {
    PacketCodec codec = new PacketCodec(100, false);
    assertThat(codec.read(bytes("3062"))).as("100 bytes").isNull();
    assertThat(codec.read(bytes("3063")).decoderResult().cause())
        .isInstanceOf(TooLongFrameException.class);
    assertThat(codec.read(bytes("30ffffffff7f")).decoderResult().isFailure()).isTrue();
  }
}
