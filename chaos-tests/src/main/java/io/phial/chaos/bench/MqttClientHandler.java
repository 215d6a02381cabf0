package io.phial.chaos.bench;

import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttVersion;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;

/** MQTT 3.1.1: PINGREQ is a beat, or PUBLISH with QoS 1 when there is a payload. */
final class MqttClientHandler extends ClientHandler {
  private static final int KEEP_ALIVE_SECONDS_MAX = 65_535;

  private int packetId;

  MqttClientHandler(Role role) {
    super(role);
  }

  @Override
  void prepare(ChannelPipeline pipeline) {
    pipeline.addLast(MqttEncoder.INSTANCE, new MqttDecoder());
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    String token = role.credentials().token();
    // MQTT uses whole seconds, so round up.
    long seconds = Math.max(1, (role.interval().toMillis() + 999) / 1000);
    send(
        context,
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
  void beat(ChannelHandlerContext context) {
    if (role.payload().isEmpty()) {
      send(context, MqttMessage.PINGREQ);
      return;
    }
    packetId = packetId % 65_535 + 1;
    send(
        context,
        MqttMessageBuilders.publish()
            .topicName("phial/beats/" + idSegment())
            .qos(MqttQoS.AT_LEAST_ONCE)
            .messageId(packetId)
            .payload(ByteBufUtil.writeAscii(context.alloc(), role.payload()))
            .build());
  }

  @Override
  void goodbye(ChannelHandlerContext context) {
    send(context, MqttMessage.DISCONNECT);
    var unused = context.close();
  }

  private static void send(ChannelHandlerContext context, MqttMessage message) {
    var unused = context.writeAndFlush(message, context.voidPromise());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      MqttMessage packet = (MqttMessage) message;
      if (packet.decoderResult().isFailure()) {
        var unused = context.close();
      } else if (packet instanceof MqttConnAckMessage answer) {
        if (answer.variableHeader().connectReturnCode()
            == MqttConnectReturnCode.CONNECTION_ACCEPTED) {
          role.listener().onWelcome();
        }
      } else if (packet.fixedHeader().messageType() == MqttMessageType.PINGRESP
          || packet.fixedHeader().messageType() == MqttMessageType.PUBACK) {
        role.listener().onAck();
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }
}
