package io.phial.testkit;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/** Valid client messages for each node port, which the fuzzer mutates. */
final class Conversations {
  private Conversations() {}

  /** Encodes one byte per character. */
  static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Lines of the TCP protocol. */
  static List<byte[]> lines() {
    return Stream.of(
            "HEARTBEAT\n",
            "HEARTBEAT",
            "HEARTBEAT fuzz-tcp payload=x profile=im mode=background nat=240s\n",
            "HEARTBEAT = fuzz%20%C3%A9 payload=\u00c3\u00a9\n",
            "HEARTBEAT quiet=1s\r\n",
            "..",
            "PING\nPONG\n",
            "CHECKS count=120 failed=5 period=1s reason=503\n",
            "GONE exit code 1\n",
            "BYE\n")
        .map(Conversations::ascii)
        .toList();
  }

  /** A WebSocket's handshake (RFC 6455, section 4.1). */
  static byte[] upgrade(String path) {
    return ascii(
        "GET "
            + path
            + " HTTP/1.1\r\nhost: localhost\r\nupgrade: websocket\r\nconnection: upgrade\r\n"
            + "sec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n");
  }

  /** WebSocket frames to send after the handshake. */
  static List<byte[]> webSocketFrames() {
    return List.of(
        frame(0x81, "HEARTBEAT"),
        frame(0x81, "QUIET 1s"),
        frame(0x81, "{\"battery\":80,\"at\":[1,2]}"),
        frame(0x82, "\u0000\u0001\u00ff"),
        frame(0x01, "half"),
        frame(0x80, "whole"),
        frame(0x89, "ping"),
        frame(0x8a, ""),
        frame(0x81, "BYE"),
        frame(0x88, "\u0003\u00e8bye"));
  }

  /** A frame with a mask of zeros, which changes nothing. */
  private static byte[] frame(int head, String payload) {
    return ascii((char) head + "" + (char) (0x80 | payload.length()) + "\0\0\0\0" + payload);
  }

  /** MQTT packets, starting with CONNECT. */
  static List<byte[]> mqttPackets(String id, boolean v5) {
    int version = v5 ? Mqtt.V5 : Mqtt.V311;
    byte[] none = Mqtt.properties(version);
    return List.of(
        Mqtt.connect("MQTT", version, Mqtt.CLEAN | Mqtt.WILL, id),
        publish("phial/beats/" + id, none, "{\"battery\":80}"),
        publish("phial/quiet/" + id, none, "1s"),
        publish("elsewhere", none, ""),
        Mqtt.packet(
            0x82,
            Mqtt.number(7),
            none,
            Mqtt.string("phial/clients/+/status"),
            new byte[] {1},
            Mqtt.string("lost/#"),
            new byte[] {0}),
        Mqtt.packet(0xA2, Mqtt.number(8), none, Mqtt.string("lost/#")),
        Mqtt.packet(0x40, Mqtt.number(9)),
        Mqtt.packet(0xC0),
        Mqtt.packet(0xE0));
  }

  private static byte[] publish(String topic, byte[] properties, String payload) {
    return Mqtt.packet(0x32, Mqtt.string(topic), Mqtt.number(5), properties, ascii(payload));
  }

  /** Requests for the HTTP port. */
  static List<byte[]> requests(String id) {
    String beat = "/v1/clients/" + id + "/beat";
    return Stream.of(
            "PUT " + beat + "?interval=1s&incarnation=7&quiet=1s HTTP/1.1\r\ncontent-length: 3\r\n",
            "POST " + beat + "?profile=im&mode=background&nat=240s HTTP/1.1\r\n",
            "DELETE " + beat + " HTTP/1.1\r\n",
            "GET /v1/clients?verdict=ALIVE&limit=10&after=a HTTP/1.1\r\n",
            "GET /v1/clients/" + id + " HTTP/1.1\r\n",
            "GET /v1/nodes HTTP/1.1\r\n",
            "GET /v1/events?after=0 HTTP/1.1\r\nlast-event-id: 5\r\n",
            "GET /readyz HTTP/1.1\r\n")
        .map(head ->
            ascii(head + "host: localhost\r\n\r\n" + (head.contains("length") ? "abc" : "")))
        .toList();
  }

  /** The HTTP/2 connection preface with empty settings (RFC 9113, section 3.4). */
  static byte[] http2Preface() {
    return Mqtt.joined(ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), http2(4, 0, 0, new byte[0]));
  }

  private static byte[] http2(int type, int flags, int stream, byte[] payload) {
    byte[] head = {0, 0, (byte) payload.length, (byte) type, (byte) flags, 0, 0, 0, (byte) stream};
    return Mqtt.joined(head, payload);
  }
}
