package io.phial.chaos.bench;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttVersion;
import java.nio.charset.StandardCharsets;

/** MQTT 3.1.1: PINGREQ is a beat, or PUBLISH with QoS 1 when there is a payload. */
final class MqttClientHandler extends ClientHandler {
  private static final int KEEP_ALIVE_SECONDS_MAX = 65_535;

  private int packetId;

  MqttClientHandler(Role role, Channel channel) {
    super(role, channel);
    channel.pipeline().addLast(MqttEncoder.INSTANCE, new MqttDecoder());
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    String token = token();
    // MQTT uses whole seconds, so round up.
    long seconds = (role.options().interval.toMillis() + 999) / 1000;
    send(
        MqttMessageBuilders.connect()
            .clientId(role.id())
            .protocolVersion(MqttVersion.MQTT_3_1_1)
            .cleanSession(true)
            .username(token.isEmpty() ? null : "bench")
            .password(token.isEmpty() ? null : token.getBytes(StandardCharsets.US_ASCII))
            .keepAlive((int) Math.min(KEEP_ALIVE_SECONDS_MAX, seconds))
            .build());
  }

  @Override
  void beat() {
    if (payload.isEmpty()) {
      send(MqttMessage.PINGREQ);
      return;
    }
    packetId = packetId % 65_535 + 1;
    send(
        MqttMessageBuilders.publish()
            .topicName("phial/beats/" + idSegment())
            .qos(MqttQoS.AT_LEAST_ONCE)
            .messageId(packetId)
            .payload(ascii(payload))
            .build());
  }

  @Override
  void goodbye() {
    send(MqttMessage.DISCONNECT);
    close();
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, Object message) {
    MqttMessage packet = (MqttMessage) message;
    if (packet.decoderResult().isFailure()) {
      close();
    } else if (packet instanceof MqttConnAckMessage ack) {
      if (ack.variableHeader().connectReturnCode() == MqttConnectReturnCode.CONNECTION_ACCEPTED) {
        role.onAnswer().run();
      }
    } else if (packet.fixedHeader().messageType() == MqttMessageType.PINGRESP
        || packet.fixedHeader().messageType() == MqttMessageType.PUBACK) {
      role.onAnswer().run();
    }
  }
}
