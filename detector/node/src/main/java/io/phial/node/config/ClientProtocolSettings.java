package io.phial.node.config;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Settings for client protocols other than plain TCP and UDP. Immutable.
 *
 * @param payloadBytesMax the longest payload that any profile allows; at least 256
 * @param sockets TLS for client connections
 * @param webSocket the WebSocket server
 * @param mqtt the MQTT server
 * @param broker the connector to an MQTT broker; null if none is configured
 */
public record ClientProtocolSettings(
    int payloadBytesMax,
    Sockets sockets,
    Ports webSocket,
    Ports mqtt,
    @Nullable BrokerSettings broker) {
  /** The value that disables a port. */
  public static final int OFF = -1;

  /**
   * Encryption of client connections.
   *
   * @param tlsCert PEM file of the certificates; empty for none
   * @param tlsKey PEM file of the key; empty for none
   * @param clientCa PEM file of the CAs that sign client certificates; empty for none
   * @param tlsReload how often to check the files for changes
   */
  public record Sockets(String tlsCert, String tlsKey, String clientCa, Duration tlsReload) {}

  /**
   * The ports of one protocol.
   *
   * @param port 0 for any free one, {@link #OFF} for none
   * @param tlsPort like {@code port}, for TLS
   */
  public record Ports(int port, int tlsPort) {
    /** Whether the protocol has no port at all. */
    public boolean isOff() {
      return port == OFF && tlsPort == OFF;
    }
  }
}
