package io.phial.node.ingress.mqtt;

import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnAckVariableHeader;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageIdAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageIdVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.StringProperty;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttReasonCodes.Disconnect;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttSubAckPayload;
import io.netty.handler.codec.mqtt.MqttUnsubAckMessage;
import io.netty.handler.codec.mqtt.MqttUnsubAckPayload;
import java.util.List;
import java.util.Locale;

/** The packets that a node sends. The codec leaves out what MQTT 3.1.1 does not have. */
final class OutgoingPackets {
  private static final MqttMessage PINGRESP = new MqttMessage(header(MqttMessageType.PINGRESP));

  private OutgoingPackets() {}

  private static MqttFixedHeader header(MqttMessageType type) {
    return new MqttFixedHeader(type, false, MqttQoS.AT_MOST_ONCE, false, 0);
  }

  static MqttMessage pingResp() {
    return PINGRESP;
  }

  static MqttMessage connAck(MqttConnectReturnCode code, MqttProperties properties) {
    return new MqttConnAckMessage(
        header(MqttMessageType.CONNACK), new MqttConnAckVariableHeader(code, false, properties));
  }

  /** Builds a DISCONNECT. The reason string defaults to the name of the reason code. */
  static MqttMessage disconnect(Disconnect reason, MqttProperties properties) {
    MqttProperties told = new MqttProperties();
    if (properties.getProperty(MqttProperties.REASON_STRING) == null) {
      // Some clients read the code only when something follows it.
      String sentence = reason.name().toLowerCase(Locale.ROOT).replace('_', ' ');
      told.add(new StringProperty(MqttProperties.REASON_STRING, sentence));
    }
    properties.listAll().forEach(told::add);
    return new MqttMessage(
        header(MqttMessageType.DISCONNECT),
        new MqttReasonCodeAndPropertiesVariableHeader(reason.byteValue(), told));
  }

  /** An answer to a PUBLISH: PUBACK, PUBREC or PUBCOMP. */
  static MqttMessage reply(MqttMessageType type, int packetId, int reason) {
    return new MqttMessage(
        header(type),
        new MqttPubReplyMessageVariableHeader(
            packetId, (byte) reason, MqttProperties.NO_PROPERTIES));
  }

  static MqttMessage subAck(int packetId, List<Integer> reasons) {
    return new MqttSubAckMessage(
        header(MqttMessageType.SUBACK),
        new MqttMessageIdAndPropertiesVariableHeader(packetId, MqttProperties.NO_PROPERTIES),
        new MqttSubAckPayload(reasons));
  }

  static MqttMessage unsubAck(int packetId, int filters, boolean v5) {
    MqttFixedHeader header = header(MqttMessageType.UNSUBACK);
    return v5
        ? new MqttUnsubAckMessage(
            header,
            new MqttMessageIdAndPropertiesVariableHeader(packetId, MqttProperties.NO_PROPERTIES),
            new MqttUnsubAckPayload(new short[filters]))
        : new MqttUnsubAckMessage(header, MqttMessageIdVariableHeader.from(packetId));
  }
}
