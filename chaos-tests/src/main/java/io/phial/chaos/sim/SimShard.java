package io.phial.chaos.sim;

import static io.phial.chaos.sim.Scheduler.MILLI;
import static io.phial.chaos.sim.Scheduler.SECOND;

import io.phial.chaos.check.Story;
import io.phial.core.alert.FailureScan;
import io.phial.core.blind.BlindCause;
import io.phial.core.health.ClientHealth;
import io.phial.core.limits.SharedCapacity;
import io.phial.core.memory.Row;
import io.phial.core.owner.JobReport;
import io.phial.core.owner.Owner;
import io.phial.core.placement.Slots;
import io.phial.core.report.Caller;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.saved.ClientRecord;
import io.phial.core.saved.PastVerdict;
import io.phial.core.saved.SavedChecks;
import io.phial.core.saved.ServiceState;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import io.phial.core.spec.ClientSpec;
import io.phial.node.events.EventService;
import io.phial.node.events.FailedCheckRows;
import io.phial.node.events.UptimeRecorder.Blind;
import io.phial.node.events.VerdictEvent;
import io.phial.protocol.SessionMasterSecret;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/** Runs one real {@link Owner}, as {@code ShardLoop} and {@code ShardHost} do. */
final class SimShard implements Owner.Actions {
  /** The checker expects every client in the final list, however long the run. */
  static final long RETENTION_NANOS = Long.MAX_VALUE / 8;

  /** A fifth of the real ticks, to save time. */
  private static final long TICK_NANOS = 50 * MILLI;

  private static final SessionMasterSecret SECRET =
      SessionMasterSecret.of(new byte[SessionMasterSecret.BYTES]);

  final Owner owner;
  final ClientHealth health;
  final FailureScan failures;

  /** Those that this shard has ever listed. Looking them up is quicker than a scan of all rows. */
  final Set<String> groupMembers = new HashSet<>();

  private final SimProcess process;
  private final Inbox.Source queue;
  private final Map<String, PastVerdict> lastVerdicts = new HashMap<>();
  private long horizonNanos;
  private long lagSeconds;
  private long secondNanos;
  private final Map<BlindCause, Blind> blindTimes = new EnumMap<>(BlindCause.class);

  SimShard(SimProcess process) {
    this.process = process;
    queue = process.inbox.source();
    horizonNanos = process.clock();
    owner =
        new Owner(
            process.id, options(), SharedCapacity.OWN, process.random.split(), this, horizonNanos);
    owner.shard().blind().shareCounts(process.services);
    health = new ClientHealth(owner.shard(), lastVerdicts::get, this::payloadOf, dropped -> {});
    failures = new FailureScan(owner.shard(), health, SimProcess.SHARDS);
    owner.impaired(true, horizonNanos);
    process.inbox.every(TICK_NANOS, this::tick);
    secondNanos = horizonNanos;
    process.inbox.every(SECOND, () -> run((own, now) -> onSecond(now)));
  }

  private static ShardOptions options() {
    ShardOptions options = ShardOptions.defaults();
    return new ShardOptions(
        10_000,
        TICK_NANOS,
        options.stallNanos(),
        options.suspectPhi(),
        options.deadPhi(),
        options.graceIntervals(),
        options.graceNanosMin(),
        options.reconnectGraceNanos(),
        options.learnIntervalNanosMax(),
        RETENTION_NANOS,
        options.profiles(),
        options.silenceNanosMax());
  }

  private void tick() {
    queue.drain();
    long lagNanos = process.clock() - horizonNanos;
    long seconds = lagNanos / MILLI / 1_000;
    if (seconds > lagSeconds && seconds > 1 && equals(process.shards.get(0))) {
      process.log(
          "holds its verdicts, because reports of the last " + seconds + " s may be missing");
    }
    lagSeconds = seconds;
    owner.onTick(lagNanos, process.clock());
    horizonNanos = process.routing.horizonNanos();
  }

  private void onSecond(long nowNanos) {
    health.sweep(nowNanos);
    Blind.since(owner.shard(), secondNanos, nowNanos)
        .forEach(it -> blindTimes.merge(it.cause(), it, Blind::with));
    secondNanos = nowNanos;
  }

  /** Returns the blind times since the last call. */
  List<Blind> takeBlindTimes() {
    List<Blind> taken = List.copyOf(blindTimes.values());
    blindTimes.clear();
    return taken;
  }

  /** Queues a task for the owner's thread. */
  void run(ObjLongConsumer<Owner> task) {
    queue.post(() -> task.accept(owner, process.clock()));
  }

  void deliver(Delivery delivery) {
    run(
        (own, now) -> {
          if (!(delivery.report() instanceof Report.ForNode)
              && process.run.isTraced(delivery.report().slot())) {
            long ageMillis = (now - delivery.readNanos()) / MILLI;
            long waitedMillis = delivery.waitedNanos() / MILLI;
            process.log(
                ("gets #" + delivery.request() + " from " + delivery.origin())
                    + (", read " + ageMillis + " ms ago after up to " + waitedMillis + " ms: ")
                    + delivery.report());
          }
          own.onDelivery(delivery, now);
        });
  }

  private void noteListed(String id) {
    if (process.run.storyIds.contains(Story.groupOf(id))) {
      groupMembers.add(id);
    }
  }

  private ClientRecord withLast(ClientRecord record) {
    return record.withLast(lastVerdicts.get(record.spec().id()));
  }

  /** Queues a task that also needs the clients' health. */
  void offer(EventService.Owners.Task task) {
    run((own, now) -> task.run(own, health, now));
  }

  @Override
  public void send(String node, Message message) {
    process.routing.reply(node, message);
  }

  @Override
  public void publish(Owner.Event verdict, long nowNanos) {
    VerdictEvent event = onVerdict(verdict.change(), verdict.incarnation(), nowNanos);
    if (event != null) {
      process.events.service.offer(event, verdict.isPartial());
    }
  }

  private @Nullable VerdictEvent onVerdict(VerdictChange change, long incarnation, long nowNanos) {
    if (process.run.isTraced(Slots.slotOf(change.id()))) {
      process.log("decides " + change.id() + " " + change.to() + ": " + change.reason());
    }
    noteListed(change.id());
    if (change.isHandover()) {
      return null;
    }
    long atMillis = epochMillisAt(nowNanos);
    int row = owner.shard().rowOf(change.id());
    if (row != Shard.NONE) {
      var last = new PastVerdict(atMillis, change.to(), change.evidence(), change.reason());
      lastVerdicts.put(change.id(), last.after(lastVerdicts.get(change.id())));
    }
    if (!change.isRoutine()) {
      health.onVerdict(change, incarnation, nowNanos);
      boolean isViaBroker = row != Shard.NONE && owner.shard().spec(row).terms().viaBroker();
      return VerdictEvent.of(change, atMillis, incarnation)
          .withBasis(VerdictEvent.Basis.of(change, isViaBroker, atMillis));
    }
    return null;
  }

  @Override
  public void onRestored(ClientRecord record) {
    String id = record.spec().id();
    if (process.run.isTraced(Slots.slotOf(id))) {
      process.log("restores " + record);
    }
    noteListed(id);
    lastVerdicts.compute(id, (same, before) -> record.last());
    health.onRestored(record, process.epochMillis(), process.clock());
  }

  @Override
  public void saveJob(ClientRecord record, List<JobReport> reports, long statement) {
    confirm(process.clients.jobs().save(withLast(record), reports), statement);
  }

  private void confirm(List<Row> rows, long statement) {
    process.clients.confirm(rows, statement, task -> run((own, now) -> task.accept(own)));
  }

  @Override
  public @Nullable ClientRecord takeJob(String id) {
    return process.clients.jobs().take(id);
  }

  @Override
  public void save(
      ServiceState state, Owner.@Nullable Event verdict, long statement, long nowNanos) {
    VerdictEvent event =
        verdict == null ? null : onVerdict(verdict.change(), verdict.incarnation(), nowNanos);
    if (process.run.isTraced(Slots.slotOf(state.id()))) {
      long ageMillis = (clockAt(nowNanos) - ServiceState.clockOf(state.version())) / 1_000;
      process.log("saves " + state.id() + ", from a report " + ageMillis + " ms ago");
    }
    Row.Text text =
        event == null || verdict == null
            ? null
            : process.events.service.rowOf(event, verdict.isPartial());
    confirm(
        process.clients.save(
            state.withLast(lastVerdicts.get(state.id())),
            text,
            event == null ? process.epochMillis() : event.atEpochMillis()),
        statement);
  }

  @Override
  public void saveTimings(Map<Integer, byte[]> bySlot) {
    process.clients.saveTimings(bySlot);
  }

  @Override
  public BitSet takeDropped(BitSet slots) {
    return process.clients.takeDropped(slots);
  }

  @Override
  public boolean mayLackStates() {
    return process.memory.mayLackStates();
  }

  @Override
  public long clockAt(long nowNanos) {
    return process.clients.memory().clockAt(nowNanos);
  }

  @Override
  public long expectedForNanos(String id) {
    return process.expectations.table.expectedForNanos(id);
  }

  @Override
  public Reply.@Nullable Refused register(
      ClientSpec spec, Caller caller, boolean mayBeKnown, long nowNanos) {
    noteListed(spec.id());
    health.onRegistering(spec, nowNanos);
    int row = owner.shard().register(spec, nowNanos);
    return row == Shard.NONE ? new Reply.Refused("full", 1_000) : null;
  }

  @Override
  public void publishFailedChecks(String id, SavedChecks checks) {
    FailedCheckRows.append(process.memory, id, checks);
  }

  @Override
  public void onQuiet(String id) {
    health.onQuiet(id);
  }

  @Override
  public SessionMasterSecret secret() {
    return SECRET;
  }

  @Override
  public long epochMillisAt(long nowNanos) {
    return process.epochMillis() - (process.clock() - nowNanos) / MILLI;
  }
}
