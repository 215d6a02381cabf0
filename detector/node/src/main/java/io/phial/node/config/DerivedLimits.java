package io.phial.node.config;

import java.time.Duration;
import java.util.stream.Stream;

/** Limits that are not settings: they are fixed, or follow from the machine or from a setting. */
public final class DerivedLimits {
  static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
  static final Duration KEYS_RELOAD = Duration.ofSeconds(5);
  static final Duration TLS_RELOAD = Duration.ofSeconds(10);
  public static final Duration INTERVAL_MIN = Duration.ofMillis(50);
  static final Duration WEBHOOK_TIMEOUT = Duration.ofSeconds(10);
  static final Duration WEBHOOK_PAUSE_MAX = Duration.ofMinutes(1);
  static final double BUSY_MAX = 0.8;
  static final int HTTP_CONNECTIONS = byHeap(1024);
  static final int EVENT_READERS = byProcessors(64);
  public static final int PAYLOAD_BYTES = 256;

  /** A TLS connection needs as much memory as this many plain ones. */
  static final int TLS_WEIGHT = 10;

  /** Heap for the node itself, the latest events and the garbage collector. */
  private static final long BASE_BYTES = 64L << 20;

  /** An ordinary client, three copies of its record, and room for a takeover and for garbage. */
  private static final int CLIENT_BYTES = 1280;

  /** A heap of 512 MiB, less the part that some collectors do not report. */
  private static final long SMALL_HEAP_BYTES = 480L << 20;

  private DerivedLimits() {}

  /** Returns the configured limit, or for 0 how many ordinary clients the heap can hold. */
  static int clientsMax(int configured, long heapBytes) {
    return configured > 0 ? configured : fitting(heapBytes, CLIENT_BYTES, 50_000_000);
  }

  /** Each of TCP, WebSocket and MQTT gets a third of the heap that is left for clients. */
  static int connectionsMax(ConfigRules values) {
    boolean tls =
        Stream.of(Settings.TCP_TLS_PORT, Settings.WEBSOCKET_TLS_PORT, Settings.MQTT_TLS_PORT)
            .anyMatch(port -> values.of(port) != ClientProtocolSettings.OFF);
    // Access control weighs each connection. An open node must assume that all use TLS.
    int weight = tls && !AuthSettings.read(values).isEnabled() ? TLS_WEIGHT : 1;
    return fitting(HEAP_BYTES, 3 * 3_000 * weight, 1_000_000);
  }

  private static int fitting(long heapBytes, int bytesEach, int max) {
    return (int) Math.max(1000, Math.min(max, (heapBytes - BASE_BYTES) / bytesEach));
  }

  /** Like {@link #byHeap}, but shrinks in proportion on a small heap. */
  public static int tableSize(int base) {
    return HEAP_BYTES < SMALL_HEAP_BYTES
        ? (int) (base * HEAP_BYTES / SMALL_HEAP_BYTES)
        : byHeap(base);
  }

  /** Scales the base by the heap size in whole GiB. */
  public static int byHeap(int base) {
    return scaled(base, HEAP_BYTES >> 30);
  }

  /** Scales the base by a quarter of the processor count. */
  static int byProcessors(int base) {
    return scaled(base, Runtime.getRuntime().availableProcessors() / 4);
  }

  /** Small machines get the base, large ones at most ten times as much. */
  static int scaled(int base, long units) {
    return base * (int) Math.max(1, Math.min(10, units));
  }

  /** An operation should outlast the time from the hang of a node to its DEAD verdict. */
  public static Duration operationTimeout(Duration stability) {
    return Duration.ofSeconds(Math.max(8, Math.min(60, stability.toSeconds() + 5)));
  }

  /**
   * Enough for all targets to be slow at once, up to a number that leaves files for the clients.
   */
  public static final int CONCURRENT_PROBES = byHeap(256);
}
