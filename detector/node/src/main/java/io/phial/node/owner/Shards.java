package io.phial.node.owner;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Verdict;
import io.phial.common.FairShares;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.health.HealthEvaluator;
import io.phial.core.overload.AdmissionControl;
import io.phial.core.owner.Owner;
import io.phial.core.placement.Slots;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ServiceState;
import io.phial.core.replication.Row;
import io.phial.core.report.Message;
import io.phial.core.report.Reply.Refused;
import io.phial.core.shard.BeatStatistics;
import io.phial.core.shard.ClientTraces;
import io.phial.core.shard.ShardOptions;
import io.phial.core.spec.Profiles;
import io.phial.node.availability.UptimeRecorder.Blind;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.eventloop.Loop;
import io.phial.node.events.VerdictEvent;
import io.phial.protocol.ClientIds;
import io.phial.protocol.SessionMasterSecret;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The shards of this node. A client's slot determines its shard, so no lookup is needed. */
public final class Shards {
  /** Clients per node that are traced from their start, if 1/16 of the heap can hold them. */
  private static final int TRACED_MAX = 512;

  /** Further clients per shard that are traced on request. */
  private static final int TRACED_ON_REQUEST_MAX = 32;

  private final List<ShardLoop> shards = new ArrayList<>();
  private final Profiles profiles;
  private final long heapBytes;

  private final ClientQuotas quotas;
  private final AdmissionControl admission;
  private final Counter deferred;

  /** What the shards need from the rest of the node. Called on their threads. */
  public interface Outputs {
    /** Sends an answer or a notice to an access node, which may be this one. */
    void send(String node, Message message);

    /** Returns the time up to which all reports for this node have been queued. */
    long watermarkNanos();

    /** Publishes a verdict that is not a handover. */
    void publish(VerdictEvent event, boolean isPartial);

    /** Saves the state of a service, and publishes its verdict in the same row. */
    List<Row> save(ServiceState state, @Nullable VerdictEvent event, boolean isPartial);

    /** Notes that a shard has loaded a saved client. */
    default void onRestored(ClientRecord record) {}

    /** Returns the saved clients. */
    ClientStore store();

    /** See {@link Owner.Actions#expectedForNanos}. */
    default long expectedForNanos(String id) {
      return 0;
    }

    /** See {@link Owner.Actions#expectedAgoNanos}. */
    default long expectedAgoNanos(String id) {
      return 0;
    }

    /** Reads the time of day in Unix milliseconds. */
    long epochMillis();

    /** Returns the secret of datagram clients. */
    SessionMasterSecret secret();
  }

  /**
   * What the shards run on. The simulator replaces it.
   *
   * @param loops one for each shard
   */
  public record Machine(List<Loop> loops, RandomGenerator random, long heapBytes) {}

  /** Creates the shards without starting them. The limits of the settings are for all together. */
  public Shards(
      NodeConfig config,
      ShardOptions options,
      Machine machine,
      Outputs outputs,
      MeterRegistry meters) {
    int count = machine.loops.size();
    heapBytes = machine.heapBytes;
    this.profiles = options.allProfiles();
    NodeConfig.Clients limits = config.clients();
    long now = machine.loops.get(0).nowNanos();
    this.deferred = meters.counter("phial.registrations.deferred");
    this.admission = new AdmissionControl(limits.tenantsMax(), now);
    NodeServiceCounts services = new NodeServiceCounts();
    quotas = new ClientQuotas(options.clientsMax(), machine.random.nextLong(), meters);
    int traced = (int) Math.min(TRACED_MAX, heapBytes / 16 / ClientTraces.BYTES_MAX) / count;
    for (Loop thread : machine.loops) {
      ShardLoop shard =
          new ShardLoop(
              thread,
              options,
              config.clients().queueMax(),
              loop ->
                  new OwnerActions(
                      config.node().id(), machine, loop, quotas.forShard(), this, outputs, meters),
              outputs::watermarkNanos,
              meters);
      shard.shard().traces().enable(traced, TRACED_ON_REQUEST_MAX);
      shard.gauges().watchLoad(config.clients().busyMax());
      shard.shard().blind().shareCounts(services);
      shard.owner().checkpointEvery(config.get(Settings.CLUSTER_CHECKPOINT).toNanos());
      shards.add(shard);
    }
    meter(meters);
  }

  /** Returns what decides how many clients may register. */
  public AdmissionControl admission() {
    return admission;
  }

  /** Returns the refusal for one of the {@link #admission}'s delays, or null for 0. */
  public @Nullable Refused refusal(int retryAfterMillis) {
    if (retryAfterMillis == 0) {
      return null;
    }
    deferred.increment();
    return new Refused(Refused.Cause.UNDELIVERED, "busy", retryAfterMillis);
  }

  /** Returns for how long the oldest report has been waiting for its shard. Thread-safe. */
  public long waitingNanos(long nowNanos) {
    long nanos = 0;
    for (ShardLoop shard : shards) {
      nanos = Math.max(nanos, shard.waitingNanos(nowNanos));
    }
    return nanos;
  }

  /** Begins to run tasks, and to judge. */
  public void start() {
    shards.forEach(ShardLoop::start);
  }

  /** Runs a {@linkplain ShardLoop#command command} on each shard. */
  public void command(ShardLoop.Task task) {
    shards.forEach(shard -> shard.command(task));
  }

  /** Completes on a shard's thread when all have run the commands so far. */
  public Future<?> whenCommandsHaveRun() {
    List<Future<Void>> all = new ArrayList<>();
    for (ShardLoop shard : shards) {
      Promise<Void> done = Promise.promise();
      shard.command((own, now) -> done.complete());
      all.add(done.future());
    }
    return Future.all(all);
  }

  /** Says whose new clients find no room. Thread-safe. */
  public List<String> problems() {
    return quotas.problems(shards.get(0).nowNanos());
  }

  /** Returns whether any shard has a job registered. Thread-safe. */
  public boolean hasJobs() {
    return shards.stream().anyMatch(shard -> shard.gauges().hasJobsSeen);
  }

  /**
   * Returns whether a DEAD job or a saved service found no room within the last day. Thread-safe.
   */
  public boolean hasLackedRoom() {
    return shards.stream().anyMatch(ShardLoop::hasLackedRoom);
  }

  /** Returns the blind time that the shards reported at most a second ago. */
  public List<ProlongedBlindness> blindness() {
    return shards.stream().flatMap(shard -> shard.gauges().blindnessSeen.stream()).toList();
  }

  /** Returns the times in which shards were blind since the last call. Thread-safe. */
  public List<Blind> takeBlindTimes() {
    return shards.stream()
        .map(shard -> shard.gauges().blindTimes)
        .flatMap(times -> times.keySet().stream().map(times::remove))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Returns some of the clients that keep restarting, up to a second old. Thread-safe. */
  public List<String> restarting() {
    var all = shards.stream().flatMap(shard -> shard.health().restarting().stream()).toList();
    return FairShares.keep(all, ClientIds::tenant, HealthEvaluator.RESTARTING_MAX);
  }

  /** Returns the size of the heap that the limits are derived from. */
  public long heapBytes() {
    return heapBytes;
  }

  /** Returns the profiles. */
  public Profiles profiles() {
    return profiles;
  }

  /** Returns the shard of a slot. */
  public ShardLoop ofSlot(int slot) {
    return shards.get(indexOfSlot(slot));
  }

  /** Returns the index of a slot's shard in {@link #all}. */
  public int indexOfSlot(int slot) {
    return slot % shards.size();
  }

  /** Returns the shard of a client. */
  public ShardLoop ofId(String id) {
    return ofSlot(Slots.slotOf(id));
  }

  /** Number of clients as of each shard's last tick. Thread-safe. */
  public int size() {
    return shards.stream().mapToInt(s -> s.gauges().sizeSeen).sum();
  }

  /** Number of loaded slots as of each shard's last tick, or 0 if they differ. Thread-safe. */
  public int loadedSlots() {
    return shards.stream()
        .mapToInt(s -> s.gauges().slotsSeen)
        .reduce(Shards::steadySlots)
        .orElse(0);
  }

  /**
   * Combines two readings of {@link Owner#loadedSlots}, from different shards or times. If slots
   * have moved in between, nobody knows what an answer covers.
   */
  public static int steadySlots(int one, int other) {
    return one == other ? one : Owner.SLOTS_UNSURE;
  }

  /** Number of clients with this verdict as of each shard's last tick. Thread-safe. */
  public long count(Verdict verdict) {
    return shards.stream().mapToLong(s -> s.gauges().countSeen(verdict)).sum();
  }

  /** Beats accepted in the last second, rounded to whole beats. Thread-safe. */
  public double beatsPerSecond() {
    return Math.rint(shards.stream().mapToDouble(s -> s.gauges().beatsPerSecondSeen).sum());
  }

  /** Beats and mistakes, up to a second old. Thread-safe. */
  public BeatStatistics statistics() {
    return shards.stream()
        .map(s -> s.gauges().statisticsSeen)
        .reduce(BeatStatistics.NONE, BeatStatistics::plus);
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
    FunctionCounter.builder(
            "phial.mistakes.ceiling", this, c -> (double) c.statistics().ceilingObserved())
        .register(meters);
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

  private void meter(MeterRegistry meters) {
    meterVerdicts(meters);
    Gauge.builder("phial.registrations.waiting", admission, AdmissionControl::waiting)
        .register(meters);
    Gauge.builder("phial.registrations.rate.max", admission, AdmissionControl::rate)
        .register(meters);
    Gauge.builder("phial.clients.restarting", this, c -> c.restarting().size()).register(meters);
    Gauge.builder("phial.clients", this, Shards::size).register(meters);
    Gauge.builder(
            "phial.load.steps",
            this,
            c -> c.shards.stream().mapToInt(s -> s.gauges().loadStepsSeen).max().orElse(0))
        .register(meters);
    Gauge.builder(
            "phial.load.busy",
            this,
            c -> c.shards.stream().mapToDouble(s -> s.gauges().busySeen).max().orElse(0))
        .register(meters);
    sum("phial.reports.unapplied", Owner::dropped).register(meters);
    sum("phial.traces.evicted", own -> own.shard().traces().evicted()).register(meters);
    sum("phial.intervals.changed", own -> own.shard().pacing().changes()).register(meters);
    sum("phial.beats.repeated", own -> own.shard().repeated()).register(meters);
  }

  private FunctionCounter.Builder<Shards> sum(String name, ToLongFunction<Owner> count) {
    List<AtomicLong> copies = shards.stream().map(shard -> shard.gauges().copyOf(count)).toList();
    return FunctionCounter.builder(
        name, this, all -> copies.stream().mapToLong(AtomicLong::get).sum());
  }

  /** Returns all shards. */
  public List<ShardLoop> all() {
    return shards;
  }
}
