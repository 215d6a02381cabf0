package io.phial.node.owner;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.registry.RegistrationRateLimit;
import io.phial.core.report.Reply.Refused;
import io.phial.node.config.NodeConfig;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Rate-limits the registrations at one node, because each loads the slot's owner and the shared
 * store. Connections have their own bucket, since they cannot beat while they wait. Thread-safe.
 */
public final class AdmissionControl {
  /** Longest retry delay sent to a client. */
  private static final int RETRY_MILLIS_MAX = 60_000;

  private final RegistrationRateLimit datagrams;
  private final RegistrationRateLimit connections;
  private final LongAdder refused = new LongAdder();

  AdmissionControl(NodeConfig.Clients limits) {
    this.datagrams = admission(limits.registrationsPerSecondMax(), limits);
    this.connections = admission(limits.connectsPerSecondMax(), limits);
  }

  private static RegistrationRateLimit admission(int perSecondMax, NodeConfig.Clients limits) {
    return new RegistrationRateLimit(
        new RegistrationRateLimit.Limits(
            perSecondMax, limits.tenantPerSecondMax(), limits.tenantsMax(), RETRY_MILLIS_MAX),
        System.nanoTime());
  }

  void meter(MeterRegistry meters) {
    FunctionCounter.builder("phial.registrations.deferred", refused, LongAdder::sum)
        .register(meters);
    FunctionCounter.builder(
            "phial_table_full",
            this,
            gate -> forgotten(gate.datagrams) + forgotten(gate.connections))
        .tag("table", "tenants")
        .register(meters);
  }

  private static long forgotten(RegistrationRateLimit admission) {
    synchronized (admission) {
      return admission.tenantsForgotten();
    }
  }

  /** Returns the rejection for a connectionless client, or null if it may register now. */
  public @Nullable Refused refuseDatagrams(String id) {
    return refusal(datagrams, id);
  }

  /** Returns the rejection for a connected client, or null if it may register now. */
  public @Nullable Refused refuseConnection(String id) {
    return refusal(connections, id);
  }

  private @Nullable Refused refusal(RegistrationRateLimit admission, String id) {
    int retryAfterMillis;
    // The lock covers a few instructions per registration, so contention is rare.
    synchronized (admission) {
      retryAfterMillis = admission.retryAfterMillis(id, System.nanoTime());
    }
    if (retryAfterMillis == 0) {
      return null;
    }
    refused.increment();
    return new Refused("busy", retryAfterMillis);
  }
}
