package io.phial.node.access.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttVersion;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.AlphaChars;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.StringLength;

class OutgoingPacketsTest {
  @Property(tries = 300)
  void shouldKnowTheLengthOfAPublishToTheByte(
      @ForAll @AlphaChars @Chars({'/', '\u00e9', '\u6c34'}) @StringLength(min = 1, max = 200)
          String topic,
      @ForAll @IntRange(max = 20_000) int payloadBytes,
      @ForAll @IntRange(max = 1) int qos,
      @ForAll boolean isV5) {
    Message message = new Message(topic, new byte[payloadBytes], qos, false);
    EmbeddedChannel channel = new EmbeddedChannel(MqttEncoder.INSTANCE);
    // The encoder uses the version of the preceding CONNECT or CONNACK.
    MqttConnectMessage connect =
        MqttMessageBuilders.connect()
            .clientId("a")
            .protocolVersion(isV5 ? MqttVersion.MQTT_5 : MqttVersion.MQTT_3_1_1)
            .build();
    channel.writeOutbound(connect);
    channel.<ByteBuf>readOutbound().release();
    channel.writeOutbound(OutgoingPackets.publish(message, qos == 0 ? 0 : 7));
    int bytes = 0;
    for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
      bytes += part.readableBytes();
      part.release();
    }
    assertThat(OutgoingPackets.publishBytes(message, isV5)).isEqualTo(bytes);
    var unused = channel.close();
  }
}
