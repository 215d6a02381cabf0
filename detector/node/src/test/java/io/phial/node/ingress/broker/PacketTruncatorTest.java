package io.phial.node.ingress.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PacketTruncatorTest {
  @ParameterizedTest
  @ValueSource(ints = {3, 1400, 1_000_000})
  void shouldKeepPacketsApartHoweverTheyAreSplit(int chunk) {
    int room = PacketTruncator.BYTES_MAX - 3;
    int[] sizes = {0, room, room + 1, 200, 2 * room, 1};
    EmbeddedChannel channel =
        new EmbeddedChannel(
            MqttEncoder.INSTANCE, new PacketTruncator(() -> {}), new MqttDecoder(2 * room));
    ByteBuf stream = Unpooled.buffer();
    for (int size : sizes) {
      channel.writeOutbound(
          MqttMessageBuilders.publish()
              .topicName("t")
              .qos(MqttQoS.AT_MOST_ONCE)
              .payload(Unpooled.wrappedBuffer(new byte[size]))
              .build());
      ByteBuf packet = channel.readOutbound();
      stream.writeBytes(packet);
      packet.release();
    }
    while (stream.isReadable()) {
      channel.writeInbound(stream.readRetainedSlice(Math.min(chunk, stream.readableBytes())));
    }
    for (int size : sizes) {
      MqttPublishMessage message = channel.readInbound();
      assertThat(message.payload().readableBytes()).isEqualTo(Math.min(size, room));
      message.release();
    }
    assertThat(channel.finish()).isFalse();
  }
}
