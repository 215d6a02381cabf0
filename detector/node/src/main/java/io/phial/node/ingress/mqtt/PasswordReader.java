package io.phial.node.ingress.mqtt;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.phial.node.ingress.CredentialsReader;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Finds the token in the password of a CONNECT. The connection then answers that packet. */
final class PasswordReader extends CredentialsReader {
  private final PacketCodec codec;

  PasswordReader(MqttIngress ingress) {
    super(ingress.guard());
    this.codec = ingress.codec(null);
  }

  @Override
  protected @Nullable String token(ByteBuf input) {
    if (input.isReadable() && !PacketCodec.isConnect(input)) {
      return "";
    }
    MqttMessage packet = codec.read(input.duplicate());
    if (packet instanceof MqttConnectMessage connect && connect.variableHeader().hasPassword()) {
      return new String(connect.payload().passwordInBytes(), StandardCharsets.US_ASCII).strip();
    }
    return packet == null ? null : "";
  }
}
