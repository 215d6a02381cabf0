package io.phial.node.clients;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.core.registry.BeatStatistics;
import io.phial.core.registry.ClientTraces;
import io.phial.core.registry.Profiles;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.Verdict;
import io.vertx.core.Context;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** The shards of this node. A client's slot determines its shard, so no lookup is needed. */
final class ClientShards {
  /** Clients per node that are traced from their start, if 1/16 of the heap can hold them. */
  private static final int TRACED_MAX = 512;

  /** Further clients per shard that are traced on request. */
  private static final int TRACED_ON_REQUEST_MAX = 32;

  /** The size of a cohort that uses all of its tables. */
  private static final int COHORT_BYTES_MAX = 80_000;

  /** More per shard than one tenant can take with the built-in profiles. */
  private static final int TENANT_COHORTS_MIN = 16;

  private final List<ClientShard> shards = new ArrayList<>();
  private final Profiles profiles;

  /**
   * Creates the shards without starting them.
   *
   * @param options shard options; the client limit applies to all shards together
   * @param separatesTenants whether tenants get their own statistics, in 1/16 of the heap
   * @param payloadsMax how many clients' payloads to keep across all shards
   * @param queueMax queue capacity per shard
   */
  ClientShards(
      int count,
      ShardOptions options,
      boolean separatesTenants,
      int payloadsMax,
      int queueMax,
      ClientShard.Sinks sinks,
      MeterRegistry meters) {
    this.profiles = options.allProfiles();
    long cohortsFitting = Runtime.getRuntime().maxMemory() / 16 / COHORT_BYTES_MAX / count;
    int cohorts = separatesTenants ? (int) Math.max(TENANT_COHORTS_MIN, cohortsFitting) : 0;
    IdQuotas quotas = new IdQuotas(options.clientsMax(), new SecureRandom().nextLong(), meters);
    for (int i = 0; i < count; i++) {
      int share = Math.max(1, payloadsMax / count);
      long historyBytes = Runtime.getRuntime().maxMemory() / VerdictHistories.HEAP_DIVISOR / count;
      shards.add(
          new ClientShard(
              options, quotas.forShard(cohorts), share, historyBytes, queueMax, sinks, meters));
    }
    long fitting = Runtime.getRuntime().maxMemory() / 16 / ClientTraces.BYTES_MAX;
    int traced = (int) Math.min(TRACED_MAX, fitting) / count;
    shards.forEach(shard -> shard.shard().traces().enable(traced, TRACED_ON_REQUEST_MAX));
  }

  Profiles profiles() {
    return profiles;
  }

  ClientShard ofSlot(int slot) {
    return shards.get(indexOfSlot(slot));
  }

  /** Returns the index of a slot's shard in {@link #all}. */
  int indexOfSlot(int slot) {
    return slot % shards.size();
  }

  ClientShard ofId(String id) {
    return ofSlot(Slots.slotOf(id));
  }

  ClientShard ofSession(int session) {
    return ofSlot(Slots.slotOfSession(session));
  }

  /** Number of clients as of each shard's last tick. Thread-safe. */
  int size() {
    return shards.stream().mapToInt(s -> s.gauges().sizeSeen()).sum();
  }

  /** Number of clients with this verdict as of each shard's last tick. Thread-safe. */
  long count(Verdict verdict) {
    return shards.stream().mapToLong(s -> s.gauges().countSeen(verdict)).sum();
  }

  /** Beats accepted in the last second, rounded to whole beats. Thread-safe. */
  double beatsPerSecond() {
    return Math.rint(shards.stream().mapToDouble(s -> s.gauges().beatsPerSecondSeen()).sum());
  }

  /** Beats and mistakes, up to a second old. Thread-safe. */
  BeatStatistics statistics() {
    return shards.stream()
        .map(s -> s.gauges().statisticsSeen())
        .reduce(BeatStatistics.NONE, BeatStatistics::plus);
  }

  /** Lengthens intervals when an event loop is busy for more than this share of the time. */
  void watchLoad(double busyMax) {
    shards.forEach(shard -> shard.gauges().watchLoad(busyMax));
  }

  private void meterVerdicts(MeterRegistry meters) {
    for (Verdict verdict : Verdict.values()) {
      Gauge.builder("phial.clients.by.verdict", this, c -> (double) c.count(verdict))
          .tag("verdict", verdict.name())
          .register(meters);
    }
    meterMistakes(
        meters, Verdict.SUSPECT, BeatStatistics::suspectPromised, BeatStatistics::suspectObserved);
    meterMistakes(meters, Verdict.DEAD, BeatStatistics::deadPromised, BeatStatistics::deadObserved);
  }

  private void meterMistakes(
      MeterRegistry meters,
      Verdict verdict,
      ToDoubleFunction<BeatStatistics> promised,
      ToDoubleFunction<BeatStatistics> observed) {
    FunctionCounter.builder(
            "phial.mistakes.promised", this, c -> promised.applyAsDouble(c.statistics()))
        .tag("verdict", verdict.name())
        .register(meters);
    FunctionCounter.builder(
            "phial.mistakes.observed", this, c -> observed.applyAsDouble(c.statistics()))
        .tag("verdict", verdict.name())
        .register(meters);
  }

  void meter(MeterRegistry meters) {
    meterVerdicts(meters);
    FunctionCounter.builder(
            "phial.traces.evicted",
            this,
            c -> c.shards.stream().mapToLong(s -> s.gauges().tracesEvictedSeen()).sum())
        .register(meters);
    Gauge.builder("phial.clients", this, ClientShards::size).register(meters);
    Gauge.builder(
            "phial.load.steps",
            this,
            c -> c.shards.stream().mapToInt(s -> s.gauges().loadStepsSeen()).max().orElse(0))
        .register(meters);
    Gauge.builder(
            "phial.load.busy",
            this,
            c -> c.shards.stream().mapToDouble(s -> s.gauges().busySeen()).max().orElse(0))
        .register(meters);
    FunctionCounter.builder(
            "phial.intervals.changed",
            this,
            c -> c.shards.stream().mapToLong(s -> s.gauges().intervalsChangedSeen()).sum())
        .register(meters);
    FunctionCounter.builder(
            "phial.beats.repeated",
            this,
            c -> c.shards.stream().mapToLong(s -> s.gauges().repeatedSeen()).sum())
        .register(meters);
    FunctionCounter.builder(
            "phial.verdicts.common.cause.episodes",
            this,
            c -> c.shards.stream().mapToLong(s -> s.gauges().commonCausesSeen()).sum())
        .register(meters);
    FunctionCounter.builder(
            "phial.verdicts.common.cause.held",
            this,
            c -> c.shards.stream().mapToLong(s -> s.gauges().heldBackSeen()).sum())
        .register(meters);
  }

  /** The shard that runs on an event loop, or null. */
  @Nullable ClientShard on(Context loop) {
    for (ClientShard shard : shards) {
      if (shard.runsOn(loop)) {
        return shard;
      }
    }
    return null;
  }

  List<ClientShard> all() {
    return shards;
  }
}
