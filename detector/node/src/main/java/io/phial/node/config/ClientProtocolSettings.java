package io.phial.node.config;

import java.time.Duration;
import java.util.List;

/**
 * The settings of the protocols beside plain TCP and datagrams. Immutable.
 *
 * @param payloads what clients say with their beats
 * @param sockets the connections of all clients
 * @param webSocket browsers and the like
 * @param mqtt devices
 * @param grpc the gRPC health service
 * @param probes things that do not beat by themselves
 */
public record ClientProtocolSettings(
    Payloads payloads, Sockets sockets, WebSocket webSocket, Mqtt mqtt, Grpc grpc, Probes probes) {
  /** The value of a port that is not opened. */
  public static final int OFF = -1;

  /**
   * The latest payload of each client.
   *
   * @param bytesMax longer ones are refused; at least 256
   */
  public record Payloads(int bytesMax) {
    /** Clients whose payload is kept; beyond this the oldest is forgotten. */
    public int clientsMax() {
      return DerivedLimits.byHeap(100_000 * DerivedLimits.PAYLOAD_BYTES / bytesMax);
    }
  }

  /**
   * Encryption of client connections.
   *
   * @param tlsCert PEM file of the certificates; empty for none
   * @param tlsKey PEM file of the key; empty for none
   * @param tlsReload how often the files are looked at
   */
  public record Sockets(String tlsCert, String tlsKey, Duration tlsReload) {}

  /**
   * Clients that beat over WebSocket.
   *
   * @param port 0 for any free one, {@link #OFF} for none
   * @param tlsPort the same inside TLS
   */
  public record WebSocket(int port, int tlsPort) {
    /** Time between pings to clients that declare no interval. */
    public Duration interval() {
      return Duration.ofSeconds(15);
    }
  }

  /**
   * Clients that speak MQTT.
   *
   * @param port 0 for any free one, {@link #OFF} for none
   * @param tlsPort the same inside TLS
   */
  public record Mqtt(int port, int tlsPort) {
    /** Longest keep alive of an MQTT 5 client. */
    public Duration keepAliveMax() {
      return Duration.ofMinutes(5);
    }

    /** Longest packet that is read. */
    public int messageBytesMax() {
      return 8192;
    }

    /** Most filters of one connection. */
    public int subscriptionsMax() {
      return 16;
    }

    /** Most connections with subscriptions. */
    public int subscribersMax() {
      return DerivedLimits.byProcessors(256);
    }
  }

  /**
   * The gRPC health service.
   *
   * @param port 0 for any free one, {@link #OFF} for none
   */
  public record Grpc(int port) {
    /** Most open connections. */
    public int connectionsMax() {
      return DerivedLimits.byProcessors(256);
    }

    /** Most open Watch calls. */
    public int watchesMax() {
      return DerivedLimits.byProcessors(1024);
    }
  }

  /**
   * What this cluster probes.
   *
   * @param targets the same list on every node
   * @param concurrencyMax probes of this node under way
   */
  public record Probes(List<ProbeTarget> targets, int concurrencyMax) {}
}
