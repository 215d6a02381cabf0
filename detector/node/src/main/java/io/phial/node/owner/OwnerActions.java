package io.phial.node.owner;

import static io.phial.common.Nanos.MILLI;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Verdict;
import io.phial.core.alert.FailureScan;
import io.phial.core.health.HealthEvaluator;
import io.phial.core.owner.JobReport;
import io.phial.core.owner.Owner;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.LastVerdict;
import io.phial.core.record.SavedChecks;
import io.phial.core.record.ServiceState;
import io.phial.core.replication.Row;
import io.phial.core.report.Caller;
import io.phial.core.report.Message;
import io.phial.core.report.Reply;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.node.availability.FailedCheckRows;
import io.phial.node.config.DerivedLimits;
import io.phial.node.events.TransitionLogger;
import io.phial.node.events.VerdictEvent;
import io.phial.node.logging.RateLimitedLog;
import io.phial.protocol.SessionMasterSecret;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Performs the side effects of one {@link Owner}: quotas, metrics, events and storage. */
final class OwnerActions implements Owner.Actions {
  final LatestPayloads payloads;
  final LastVerdicts lastVerdicts;
  final DuplicateIds duplicates;

  private final String selfId;
  private final int shards;
  private final RandomGenerator random;
  private final ShardLoop loop;
  private final ClientQuotas.ShardQuotas quotas;
  private final Shards all;
  private final Shards.Outputs outputs;
  private final Map<Verdict, Counter> published = new EnumMap<>(Verdict.class);
  private final RateLimitedLog log =
      new RateLimitedLog(LoggerFactory.getLogger(OwnerActions.class));
  private final Counter evictedJobs;
  private final Counter crashesDropped;
  private volatile long evictionShownUntilNanos;

  OwnerActions(
      String selfId,
      Shards.Machine machine,
      ShardLoop loop,
      ClientQuotas.ShardQuotas quotas,
      Shards all,
      Shards.Outputs outputs,
      MeterRegistry meters) {
    this.selfId = selfId;
    this.random = new SplittableRandom(machine.random().nextLong());
    this.loop = loop;
    this.quotas = quotas;
    this.all = all;
    this.outputs = outputs;
    shards = machine.loops().size();
    evictionShownUntilNanos = loop.nowNanos();
    int payloadBytes = DerivedLimits.tableSize(100_000) * DerivedLimits.PAYLOAD_BYTES;
    payloads = new LatestPayloads(payloadBytes / shards, meters);
    lastVerdicts =
        new LastVerdicts(machine.heapBytes() / LastVerdicts.HEAP_DIVISOR / shards, meters);
    duplicates = new DuplicateIds(meters);
    crashesDropped = meters.counter("phial_table_full", "table", "crashes");
    evictedJobs = meters.counter("phial.jobs.evicted");
    for (Verdict to : Verdict.values()) {
      published.put(to, meters.counter("phial.client.verdicts", "to", to.name()));
    }
  }

  Owner newOwner(ShardOptions options) {
    return new Owner(selfId, options, quotas, random, this, loop.nowNanos());
  }

  FailureScan newScan(Shard shard, HealthEvaluator health) {
    var scan = new FailureScan(shard, health, shards);
    shard.keepAlerted(scan.cover());
    return scan;
  }

  HealthEvaluator newHealth(Shard shard) {
    return new HealthEvaluator(
        shard, lastVerdicts::of, this::payloadOfFailure, crashesDropped::increment);
  }

  /** The log of a run that has ended explains only that run's failure, and not a missed run. */
  private byte[] payloadOfFailure(String id) {
    LatestPayloads.Payload latest = payloads.of(id);
    boolean isOld =
        latest != null && latest.isOfEndedRun() && !loop.health().hasReportedFailure(id);
    return isOld ? ClientRecord.NO_LOG : payloadOf(id);
  }

  @Override
  public void send(String node, Message message) {
    outputs.send(node, message);
  }

  @Override
  public void publish(Owner.Event verdict, long nowNanos) {
    VerdictEvent event = onVerdict(verdict.change(), verdict.incarnation(), nowNanos);
    if (event != null) {
      outputs.publish(event, verdict.isPartial());
    }
  }

  /** Logs and counts a verdict, and returns its event unless the history leaves it out. */
  private @Nullable VerdictEvent onVerdict(VerdictChange change, long incarnation, long nowNanos) {
    // Not the time of the batch, which may be before that of the report behind this verdict.
    long atEpochMillis = outputs.epochMillis();
    VerdictEvent event = VerdictEvent.of(change, atEpochMillis, incarnation);
    // A node that is still away may have published a DEAD, which this run ends.
    boolean mayLackDead =
        outputs.store().replicatedStore().isCatchingUp() || loop.shard().blind().isInMinority();
    boolean isRoutine = change.isRoutine() && !mayLackDead;
    if (!isRoutine) {
      TransitionLogger.log(event);
    }
    // The handovers of a dead node's clients would flood the history.
    if (change.isHandover()) {
      return null;
    }

    int row = loop.shard().rowOf(change.id());
    if (row != Shard.NONE) {
      var last = new LastVerdict(atEpochMillis, change.to(), change.evidence(), change.reason());
      lastVerdicts.put(change.id(), last.after(lastVerdicts.of(change.id())));
    }
    if (isRoutine) {
      return null;
    }
    Objects.requireNonNull(published.get(change.to())).increment();
    loop.health().onVerdict(change, incarnation, nowNanos);
    boolean isViaBroker = row != Shard.NONE && loop.shard().spec(row).preferences().viaBroker();
    return event.withBasis(VerdictEvent.Basis.of(change, isViaBroker, atEpochMillis, nowNanos));
  }

  @Override
  public void save(
      ServiceState state, Owner.@Nullable Event verdict, long durableReport, long nowNanos) {
    VerdictEvent event =
        verdict == null ? null : onVerdict(verdict.change(), verdict.incarnation(), nowNanos);
    if (state.record() != null) {
      charge(state.record().spec());
    }
    confirm(
        outputs.save(
            state.withLast(lastVerdicts.of(state.id())),
            event,
            verdict != null && verdict.isPartial()),
        durableReport);
  }

  private void confirm(List<Row> rows, long durableReport) {
    outputs
        .store()
        .confirm(rows, durableReport, task -> loop.command((own, now) -> task.accept(own.owner())));
  }

  @Override
  public void saveTimings(Map<Integer, byte[]> bySlot) {
    outputs.store().saveTimings(bySlot);
  }

  @Override
  public BitSet takeDropped(BitSet slots) {
    return outputs.store().takeDropped(slots);
  }

  @Override
  public boolean mayLackStates() {
    return outputs.store().replicatedStore().mayLackStates();
  }

  @Override
  public long clockAt(long nowNanos) {
    return outputs.store().replicatedStore().clockAt(nowNanos);
  }

  @Override
  public long expectedForNanos(String id) {
    return outputs.expectedForNanos(id);
  }

  @Override
  public long expectedAgoNanos(String id) {
    return outputs.expectedAgoNanos(id);
  }

  @Override
  public void saveJob(ClientRecord record, List<JobReport> reports, long durableReport) {
    charge(record.spec());
    confirm(
        outputs.store().jobs().save(record.withLast(lastVerdicts.of(record.spec().id())), reports),
        durableReport);
  }

  @Override
  public @Nullable ClientRecord takeJob(String id, @Nullable Schedule expected) {
    return outputs.store().jobs().take(id, expected);
  }

  @Override
  public Map<Long, Long> endedRuns(String id) {
    return outputs.store().jobs().endedRuns(id);
  }

  @Override
  public long clockStepMillis(String id) {
    return outputs.store().jobs().clockStepMillis(id);
  }

  /** Each change of a client's names is saved, so that is when they are counted. */
  private void charge(ClientSpec spec) {
    int row = loop.shard().rowOf(spec.id());
    if (row != Shard.NONE) {
      quotas.charge(row, spec);
    }
  }

  @Override
  public Reply.@Nullable Refused register(
      ClientSpec spec, Caller caller, boolean mayBeKnown, long nowNanos) {
    // The broker cannot be told to come back later.
    if (!mayBeKnown
        && !spec.anonymous()
        && !caller.equals(Caller.BROKER)
        && loop.shard().rowOf(spec.id()) == Shard.NONE
        && outputs.store().replicatedStore().isDiskBehind()) {
      return all.refusal(all.admission().defer(nowNanos));
    }
    loop.health().onRegistering(spec, nowNanos);
    Runnable add = () -> loop.shard().register(spec, nowNanos);
    return withinQuotas(spec, caller, mayBeKnown, add, nowNanos);
  }

  @Override
  public Reply.@Nullable Refused withinQuotas(
      ClientSpec spec, Caller caller, boolean mayBeKnown, Runnable add, long nowNanos) {
    // Every node keeps every job. One that an operator expects was admitted with its expectation.
    String noRoom =
        spec.isJob() && !loop.shard().runs().isExpected(spec.id())
            ? outputs.store().jobs().refusal(spec.id())
            : null;
    if (noRoom != null) {
      return new Reply.Refused(noRoom, 60_000);
    }
    Reply.Refused full = quotas.register(loop.shard(), spec.id(), caller, mayBeKnown, add);
    return full == null ? null : quotas.report(full, spec.id(), caller, nowNanos);
  }

  @Override
  public Reply.@Nullable Refused admit(String id) {
    return all.refusal(all.admission().admit(id, false, loop.nowNanos()));
  }

  @Override
  public SessionMasterSecret secret() {
    return outputs.secret();
  }

  // The tasks of a batch share one timestamp, so the present time would shift a job's deadline.
  @Override
  public long epochMillisAt(long nowNanos) {
    // A pause between the two clocks would move a job's deadline.
    while (true) {
      long beforeNanos = loop.nowNanos();
      long millis = outputs.epochMillis();
      if (loop.nowNanos() - beforeNanos < MILLI) {
        return millis - Math.max(0, beforeNanos - nowNanos) / MILLI;
      }
    }
  }

  @Override
  public void onPayload(String id, String protocol, byte[] payload, long nowNanos) {
    // HTTP needs no entry, because queries infer it.
    if (payload.length > 0 || (!protocol.equals("http") && payloads.of(id) == null)) {
      payloads.put(id, protocol, payload, nowNanos);
    }
  }

  @Override
  public void onRunEnded(String id) {
    payloads.endRun(id);
  }

  @Override
  public byte[] payloadOf(String id) {
    LatestPayloads.Payload latest = payloads.of(id);
    return latest == null ? ClientRecord.NO_LOG : latest.bytes();
  }

  @Override
  public void onReplacedSender(
      ClientSpec spec, Caller sender, Caller before, long incarnationBefore, long nowNanos) {
    duplicates.onReplaced(
        spec.id(),
        new DuplicateIds.Sender(before.address(), incarnationBefore),
        new DuplicateIds.Sender(sender.address(), spec.incarnation()),
        nowNanos);
  }

  @Override
  public void onIgnoredSender(
      ClientSpec spec, Caller sender, Caller holder, long holderIncarnation, long nowNanos) {
    duplicates.onIgnoredBeat(
        spec,
        new DuplicateIds.Sender(sender.address(), spec.incarnation()),
        new DuplicateIds.Sender(holder.address(), holderIncarnation),
        nowNanos);
  }

  @Override
  public void onConnectionlessSender(ClientSpec spec, Caller sender, long nowNanos) {
    duplicates.onConnectionless(loop.shard(), spec, sender.address(), nowNanos);
  }

  @Override
  public void onPortClosed(String id, long beats, long nowNanos) {
    loop.health().onPortClosed(id, beats, nowNanos);
  }

  @Override
  public void onFailedCheck(String id, long nowNanos) {
    loop.health().onFailedCheck(id, nowNanos);
  }

  @Override
  public void publishFailedChecks(String id, SavedChecks checks) {
    FailedCheckRows.append(outputs.store().replicatedStore(), id, checks);
  }

  @Override
  public void onQuiet(String id) {
    loop.health().onQuiet(id);
  }

  @Override
  public void onJobEvicted(String id) {
    evictedJobs.increment();
    outputs.store().jobs().remove(id);
    onNoRoom(id);
  }

  @Override
  public void onNoRoom(String id) {
    outputs.store().readAgainLater(id);
    long nowNanos = loop.nowNanos();
    evictionShownUntilNanos = nowNanos + TimeUnit.DAYS.toNanos(1);
    log.warn("", "does not list " + id + ", because clients.max is reached", nowNanos);
  }

  /** Whether a DEAD job or a saved service found no room within the last day. Thread-safe. */
  boolean hasLackedRoom() {
    return evictionShownUntilNanos - loop.nowNanos() > 0;
  }

  @Override
  public void onRestored(ClientRecord record) {
    String id = record.spec().id();
    lastVerdicts.put(id, record.last());
    loop.health().onRestored(record, outputs.epochMillis(), loop.nowNanos());
    outputs.onRestored(record);
    charge(record.spec());
    if (record.spec().isJob() && (record.log().length > 0 || payloads.of(id) != null)) {
      long ageMillis = Math.max(0, outputs.epochMillis() - record.lastSeenEpochMillis());
      payloads.put(id, "", record.log(), loop.nowNanos() - ageMillis * MILLI);
      payloads.endRun(id);
    }
  }
}
