package io.phial.chaos.bench;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The connection-based protocols that a fleet supports. */
enum ConnectionProtocol {
  /** Plain lines. */
  TCP,
  /** RFC 6455. */
  WEBSOCKET,
  /** Version 3.1.1. */
  MQTT,
  /** One connection for each client, kept alive. */
  HTTP;

  /** Looks up a protocol by its lower-case name. */
  static Optional<ConnectionProtocol> named(String name) {
    return Stream.of(values())
        .filter(protocol -> protocol.name().toLowerCase(Locale.ROOT).equals(name))
        .findFirst();
  }

  ClientHandler speaker(ClientHandler.Role role) {
    return switch (this) {
      case TCP -> new TcpClientHandler(role);
      case WEBSOCKET -> new WebSocketClientHandler(role);
      case MQTT -> new MqttClientHandler(role);
      case HTTP -> new HttpClientHandler(role);
    };
  }
}
