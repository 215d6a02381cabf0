package io.phial.node.clients;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.registry.RegistrationRateLimit;
import io.phial.node.access.BeatSink.Registration.Refused;
import io.phial.node.config.NodeConfig;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Admits the registrations that one node takes in: each costs work at the owner of the slot and in
 * the cluster's store. Connections have a bucket of their own, for they cannot beat while they
 * wait. Thread-safe.
 */
final class AdmissionControl {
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
            perSecondMax,
            limits.tenantPerSecondMax(),
            limits.tenantsMax(),
            (int) limits.retryAfterMax().toMillis()),
        System.nanoTime());
  }

  void meter(MeterRegistry meters) {
    FunctionCounter.builder("phial.registrations.deferred", refused, LongAdder::sum)
        .register(meters);
    FunctionCounter.builder(
            PendingReregistrations.FULL,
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

  /** Null when a client without a connection may register now; else what to tell it. */
  @Nullable Refused refuseDatagrams(String id) {
    return refusal(datagrams, id);
  }

  /** The same for a client with a connection. */
  @Nullable Refused refuseConnection(String id) {
    return refusal(connections, id);
  }

  private @Nullable Refused refusal(RegistrationRateLimit admission, String id) {
    int retryAfterMillis;
    // A few instructions for each registration: loops rarely meet here.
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
