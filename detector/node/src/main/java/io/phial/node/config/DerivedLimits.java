package io.phial.node.config;

import java.time.Duration;

/** Limits that are not settings: they are fixed, or follow from the machine or from a setting. */
final class DerivedLimits {
  static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);
  static final Duration KEYS_RELOAD = Duration.ofSeconds(5);
  static final Duration TLS_RELOAD = Duration.ofSeconds(10);
  static final Duration INTERVAL_MIN = Duration.ofMillis(50);
  static final Duration INTERVAL_MAX = Duration.ofDays(1);
  static final Duration WEBHOOK_TIMEOUT = Duration.ofSeconds(10);
  static final Duration WEBHOOK_PAUSE_MAX = Duration.ofMinutes(1);
  static final double BUSY_MAX = 0.8;
  static final int HTTP_CONNECTIONS = byHeap(1024);
  static final int EVENT_READERS = byProcessors(64);
  static final int PAYLOAD_BYTES = 256;

  private DerivedLimits() {}

  /** Scales the base by the heap size in whole GiB. */
  static int byHeap(int base) {
    return scaled(base, Runtime.getRuntime().maxMemory() >> 30);
  }

  /** Scales the base by a quarter of the processor count. */
  static int byProcessors(int base) {
    return scaled(base, Runtime.getRuntime().availableProcessors() / 4);
  }

  /** Small machines get the base, large ones at most ten times as much. */
  static int scaled(int base, long units) {
    return base * (int) Math.max(1, Math.min(10, units));
  }

  /** No other rate limit may undercut the configured one for registrations. */
  static int admissionsPerSecond(int registrationsPerSecond) {
    return Math.max(20_000, registrationsPerSecond);
  }

  /** An operation should outlast the time from the hang of a node to its DEAD verdict. */
  static Duration operationTimeout(Duration stability) {
    return Duration.ofSeconds(Math.max(8, Math.min(60, stability.toSeconds() + 5)));
  }

  /** Enough for all targets to time out at the default interval and timeout. */
  static int concurrentProbes(int targets) {
    return Math.max(64, targets / 4);
  }
}
