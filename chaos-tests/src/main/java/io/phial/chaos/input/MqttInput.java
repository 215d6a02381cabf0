package io.phial.chaos.input;

import static io.phial.chaos.input.Malformed.ascii;
import static io.phial.testkit.Mqtt.V311;
import static io.phial.testkit.Mqtt.V5;
import static io.phial.testkit.Mqtt.connect;
import static io.phial.testkit.Mqtt.joined;
import static io.phial.testkit.Mqtt.packet;
import static io.phial.testkit.Mqtt.string;

import io.phial.testkit.Mqtt;
import java.util.ArrayList;
import java.util.List;

/**
 * MQTT packets that break a rule of the standard, one rule each. A server has to end such a
 * connection (MQTT 3.1.1, section 4.8; MQTT 5, section 4.13).
 */
public final class MqttInput {
  private static final byte[] TOPIC = string("a/b");

  // The largest four-byte length, and an illegal five-byte length (section 2.1.4).
  private static final byte[] LONGEST = {-1, -1, -1, 127};
  private static final byte[] TOO_LONG = {-1, -1, -1, -1, 127};

  private MqttInput() {}

  /**
   * The input for one connection.
   *
   * @param what the broken rule in a few words
   * @param bytes the packet, preceded by a valid CONNECT if needed
   * @param cut whether the client half-closes in the middle of the packet
   */
  public record Case(String what, byte[] bytes, boolean cut) {}

  /**
   * Returns cases without a CONNECT, then cases after a CONNECT of each version. The clients are
   * anonymous, because many named clients disconnecting together would look like a network fault.
   */
  public static List<Case> cases() {
    List<Case> cases = new ArrayList<>(strangers("stranger"));
    for (int version : new int[] {V311, V5}) {
      for (Case one : greeted(version)) {
        String what = "version " + version + ": " + one.what();
        byte[] hello = connect("MQTT", version, Mqtt.CLEAN, "");
        cases.add(new Case(what, joined(hello, one.bytes()), one.cut()));
      }
    }
    return cases;
  }

  private static List<Case> strangers(String id) {
    byte[] valid = connect("MQTT", V311, 2, id);
    byte[] short4 = valid.clone();
    short4[1] = (byte) (short4[1] - 4);
    byte[] headerBit = valid.clone();
    headerBit[0] = (byte) (headerBit[0] | 1);
    return List.of(
        whole("PINGREQ before CONNECT", packet(0xC0)),
        whole("PUBLISH before CONNECT", packet(0x30, TOPIC)),
        whole("packet type 0", packet(0)),
        whole("another protocol's name", connect("MQTX", V311, 2, id)),
        whole("version 9", connect("MQTT", 9, 2, id)),
        whole("reserved flag of CONNECT", connect("MQTT", V311, 3, id)),
        whole("reserved bit in the header of CONNECT", headerBit),
        whole("will of QoS 3", connect("MQTT", V311, 0x1E, id)),
        whole("CONNECT longer than it says", short4),
        whole("CONNECT with a length of five bytes", joined(new byte[] {0x10}, TOO_LONG)),
        whole("CONNECT of 256 MiB", joined(new byte[] {0x10}, LONGEST, new byte[2_000])),
        whole("another protocol", ascii("GET / HTTP/1.1\r\nHost: a\r\n\r\n")),
        new Case("half a CONNECT", java.util.Arrays.copyOf(valid, valid.length / 2), true));
  }

  private static List<Case> greeted(int version) {
    byte[] none = Mqtt.properties(version);
    byte[] number = joined(Mqtt.number(7), none);
    byte[] filter = joined(number, TOPIC, new byte[1]);
    // Subsequent traffic, which the decoder must not read as part of the packet.
    byte[] pings = new byte[600];
    for (int i = 0; i < pings.length; i += 2) {
      pings[i] = (byte) 0xC0;
    }
    return List.of(
        whole("second CONNECT", connect("MQTT", version, Mqtt.CLEAN, "")),
        whole("CONNACK of a client", packet(0x20, new byte[2], none)),
        whole("AUTH without a method", packet(0xF0)),
        whole("reserved bits of SUBSCRIBE", packet(0x80, filter)),
        whole("SUBSCRIBE to nothing", packet(0x82, number)),
        whole("reserved bits of UNSUBSCRIBE", packet(0xA0, joined(number, TOPIC))),
        whole("UNSUBSCRIBE from nothing", packet(0xA2, number)),
        whole("reserved bits of PINGREQ", packet(0xC1)),
        whole("PUBLISH of QoS 3", packet(0x36, TOPIC, number)),
        whole("PUBLISH to a wildcard", packet(0x30, string("a/#"), none)),
        whole("PUBLISH of QoS 1 with the number 0", packet(0x32, TOPIC, new byte[2], none)),
        whole("topic longer than its packet", joined(packet(0x30, new byte[] {0, 99, 97}), pings)),
        whole("PUBLISH with a length of five bytes", joined(new byte[] {0x30}, TOO_LONG)),
        whole("PUBLISH of 256 MiB", joined(new byte[] {0x30}, LONGEST, new byte[2_000])),
        new Case("half a PUBLISH", new byte[] {0x30, 50, 0, 3, 97}, true));
  }

  private static Case whole(String what, byte[] bytes) {
    return new Case(what, bytes, false);
  }
}
