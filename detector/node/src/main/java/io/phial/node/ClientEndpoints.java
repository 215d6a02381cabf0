package io.phial.node;

import static io.phial.common.Bounds.check;

import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A node's host and its client port for each protocol, 0 if the port is closed. Nodes send this to
 * each other. Later versions may append ports.
 */
public record ClientEndpoints(
    String host, int webSocket, int mqtt, int tcp, int tcpTls, int webSocketTls, int mqttTls) {
  private static final int PORTS = 6;

  public Buffer encode() {
    Stream<Object> words = Stream.of(host, webSocket, mqtt, tcp, tcpTls, webSocketTls, mqttTls);
    return Buffer.buffer(words.map(String::valueOf).collect(Collectors.joining(" ")));
  }

  public static ClientEndpoints decode(Buffer text) {
    String[] words = text.toString(StandardCharsets.UTF_8).split(" ", -1);
    check(words.length > PORTS, "ports", "7 words or more", words.length);
    int[] port = new int[PORTS];
    Arrays.setAll(port, i -> Integer.parseInt(words[i + 1]));
    return new ClientEndpoints(words[0], port[0], port[1], port[2], port[3], port[4], port[5]);
  }
}
