package io.phial.chaos.broker;

import io.phial.testkit.Mqtt;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A simulated device with its own MQTT connection, which it reopens when needed. Thread-safe. */
final class Device {
  private static final int PUBLISH = 0x30;
  private static final int RETAIN = 1;
  private static final int WILL_RETAIN = 0x20;

  private final String id;
  private final String topic;
  private final boolean hasWill;
  private @Nullable SocketChannel channel;
  private long publishedMillis;
  private boolean killed;

  Device(String id, String topic, boolean hasWill) {
    this.id = id;
    this.topic = topic;
    this.hasWill = hasWill;
  }

  String id() {
    return id;
  }

  synchronized boolean isKilled() {
    return killed;
  }

  /** Returns the wall-clock time of the last message. */
  synchronized long publishedMillis() {
    return publishedMillis;
  }

  /** Publishes one reading. It is lost if the broker is away. */
  synchronized void publish(InetSocketAddress broker) {
    if (killed) {
      return;
    }
    try {
      if (channel == null || channel.read(ByteBuffer.allocate(16)) < 0) {
        connect(broker);
      }
      send(message(PUBLISH, topic, "21.5"));
      publishedMillis = System.currentTimeMillis();
    } catch (IOException e) {
      disconnect();
    }
  }

  /** Closes the socket for good, without DISCONNECT. */
  synchronized void kill() {
    killed = true;
    disconnect();
  }

  private void connect(InetSocketAddress broker) throws IOException {
    disconnect();
    channel = SocketChannel.open(broker);
    channel.configureBlocking(false);
    if (hasWill) {
      String willTopic = "tele/" + id + "/LWT";
      byte[] header = {Mqtt.V311, Mqtt.CLEAN | Mqtt.WILL | WILL_RETAIN, 0, 60};
      send(
          Mqtt.packet(
              0x10,
              Mqtt.string("MQTT"),
              header,
              Mqtt.string(id),
              Mqtt.string(willTopic),
              Mqtt.string("Offline")));
      send(message(PUBLISH | RETAIN, willTopic, "Online"));
    } else {
      send(Mqtt.connect("MQTT", Mqtt.V311, Mqtt.CLEAN, id));
    }
  }

  private static byte[] message(int header, String name, String payload) {
    return Mqtt.packet(header, Mqtt.string(name), payload.getBytes(StandardCharsets.UTF_8));
  }

  private void send(byte[] packet) throws IOException {
    if (Objects.requireNonNull(channel).write(ByteBuffer.wrap(packet)) < packet.length) {
      throw new IOException("the broker does not read from " + id);
    }
  }

  private void disconnect() {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      // The socket is unusable either way.
    }
    channel = null;
  }
}
