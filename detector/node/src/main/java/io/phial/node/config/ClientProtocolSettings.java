package io.phial.node.config;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Settings for client protocols other than plain TCP and UDP. Immutable.
 *
 * @param payloads limits on heartbeat payloads
 * @param sockets TLS for client connections
 * @param webSocket the WebSocket server
 * @param mqtt the MQTT server
 * @param probes probes of services that send no heartbeats
 * @param broker the connector to an MQTT broker; null if none is configured
 */
public record ClientProtocolSettings(
    Payloads payloads,
    Sockets sockets,
    WebSocket webSocket,
    Mqtt mqtt,
    Probes probes,
    @Nullable BrokerSettings broker) {
  /** The value that disables a port. */
  public static final int OFF = -1;

  /**
   * Limits for storing each client's latest payload.
   *
   * @param bytesMax maximum payload size; at least 256
   */
  public record Payloads(int bytesMax) {
    /** Maximum number of stored payloads. The oldest is evicted first. */
    public int clientsMax() {
      return DerivedLimits.tableSize(100_000) * DerivedLimits.PAYLOAD_BYTES / bytesMax;
    }
  }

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
   * WebSocket settings.
   *
   * @param port 0 for any free one, {@link #OFF} for none
   * @param tlsPort like {@code port}, for TLS
   */
  public record WebSocket(int port, int tlsPort) {
    /** Time between pings to clients that declare no interval. */
    public Duration interval() {
      return Duration.ofSeconds(15);
    }
  }

  /**
   * MQTT settings.
   *
   * @param port 0 for any free one, {@link #OFF} for none
   * @param tlsPort like {@code port}, for TLS
   */
  public record Mqtt(int port, int tlsPort) {
    /** Longest keep alive of an MQTT 5 client. */
    public Duration keepAliveMax() {
      return Duration.ofMinutes(5);
    }

    /** Maximum packet size. */
    public int messageBytesMax() {
      return 8192;
    }
  }

  /**
   * Probe settings.
   *
   * @param targets the same list on every node
   * @param concurrencyMax maximum number of concurrent probes on this node
   */
  public record Probes(List<ProbeTarget> targets, int concurrencyMax) {}
}
