package io.phial.node.ingress.mqtt;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;

/** An MQTT client that sends and reads packets as hexadecimal digits. */
class RawMqtt {
  final Socket socket;
  private final DataInputStream in;

  RawMqtt(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(20_000);
    in = new DataInputStream(socket.getInputStream());
  }

  static String connect(String id, int level, int keepAlive, String will) {
    String flags = will.isEmpty() ? "02" : "06";
    String properties = level == 5 ? "00" : "";
    String rest =
        hex16("MQTT")
            + String.format(Locale.ROOT, "%02x", level)
            + flags
            + String.format(Locale.ROOT, "%04x", keepAlive)
            + properties
            + hex16(id)
            + will;
    return "10" + length(rest) + rest;
  }

  static String publish(String topic, int qos, String payload) {
    String rest = hex16(topic) + (qos == 0 ? "" : "0007") + hex(payload);
    return String.format(Locale.ROOT, "%02x", 0x30 | (qos << 1)) + length(rest) + rest;
  }

  static String subscribe(String filter, int qos) {
    String rest = "0009" + hex16(filter) + String.format(Locale.ROOT, "%02x", qos);
    return "82" + length(rest) + rest;
  }

  static String length(String rest) {
    int bytes = rest.length() / 2;
    return bytes < 128
        ? String.format(Locale.ROOT, "%02x", bytes)
        : String.format(Locale.ROOT, "%02x%02x", (bytes % 128) | 128, bytes / 128);
  }

  static String hex16(String text) {
    return String.format(Locale.ROOT, "%04x", text.length()) + hex(text);
  }

  static String hex(String text) {
    return HexFormat.of().formatHex(text.getBytes(StandardCharsets.US_ASCII));
  }

  void send(String hex) throws IOException {
    socket.getOutputStream().write(HexFormat.of().parseHex(hex));
  }

  String read(int bytes) throws IOException {
    return HexFormat.of().formatHex(in.readNBytes(bytes));
  }

  /** One packet with a length below 16,384. */
  String packet() throws IOException {
    int type = in.readUnsignedByte();
    int first = in.readUnsignedByte();
    int length = first < 128 ? first : first - 128 + 128 * in.readUnsignedByte();
    return String.format(Locale.ROOT, "%02x", type) + length("00".repeat(length)) + read(length);
  }

  boolean atEnd() throws IOException {
    return in.read() < 0;
  }
}
