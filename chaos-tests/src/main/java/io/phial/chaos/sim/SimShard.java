package io.phial.chaos.sim;

import static io.phial.chaos.sim.Scheduler.MILLI;

import io.phial.core.alert.FailureScan;
import io.phial.core.health.ClientHealth;
import io.phial.core.owner.Owner;
import io.phial.core.placement.Slots;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.PastVerdict;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.SharedCapacity;
import io.phial.core.registry.VerdictChange;
import io.phial.core.report.Caller;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.wire.SessionMasterSecret;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs one real {@link Owner}, as {@code ShardLoop} and {@code ShardHost} do. */
final class SimShard implements Owner.Actions {
  /** The defaults, but with a fifth of the ticks. */
  private static final ShardOptions OPTIONS = withTick(ShardOptions.defaults(), 50 * MILLI);

  private static final SessionMasterSecret SECRET =
      SessionMasterSecret.of(new byte[SessionMasterSecret.BYTES]);

  final Owner owner;
  final ClientHealth health;
  final FailureScan failures;

  private final SimProcess process;
  private final Inbox.Source queue;
  private final Map<String, List<PastVerdict>> histories = new HashMap<>();
  private long horizonNanos;
  private long lagSeconds;

  SimShard(SimProcess process) {
    this.process = process;
    queue = process.inbox.source();
    horizonNanos = process.clock();
    owner =
        new Owner(
            process.id, OPTIONS, SharedCapacity.OWN, process.random.split(), this, horizonNanos);
    owner.shard().blind().shareCounts(process.services);
    health =
        new ClientHealth(
            owner.shard(),
            id -> histories.getOrDefault(id, List.of()),
            this::payloadOf,
            dropped -> {});
    failures = new FailureScan(owner.shard(), health, SimProcess.SHARDS);
    owner.impaired(true, horizonNanos);
    process.inbox.every(OPTIONS.tickNanos(), this::tick);
  }

  private static ShardOptions withTick(ShardOptions options, long tickNanos) {
    return new ShardOptions(
        10_000,
        tickNanos,
        options.stallNanos(),
        options.suspectPhi(),
        options.deadPhi(),
        options.graceIntervals(),
        options.graceNanosMin(),
        options.reconnectGraceNanos(),
        options.learnIntervalNanosMax(),
        // The checker expects every client in the final list, however long the run.
        Long.MAX_VALUE / 8,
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

  /** Saves the living clients, as {@code RecordCheckpointer} does. */
  void checkpoint() {
    run(
        (own, now) ->
            own.shard()
                .forEachRow(
                    row -> {
                      if (!own.shard().verdict(row).isOver() && !own.isFenced(now)) {
                        process.store.putRecords(List.of(withHistory(own.record(row, now))));
                      }
                    }));
  }

  /** Returns the records of all clients. */
  List<ClientRecord> records() {
    List<ClientRecord> records = new ArrayList<>();
    owner.shard().forEachRow(row -> records.add(withHistory(owner.record(row, process.clock()))));
    return records;
  }

  private ClientRecord withHistory(ClientRecord record) {
    return record.withHistory(histories.getOrDefault(record.spec().id(), List.of()));
  }

  @Override
  public void send(String node, Message message) {
    process.routing.reply(node, message);
  }

  @Override
  public void publish(VerdictChange change, long incarnation, boolean isPartial, long nowNanos) {
    if (process.run.isTraced(Slots.slotOf(change.id()))) {
      process.log("decides " + change.id() + " " + change.to() + ": " + change.reason());
    }
    if (!change.isHandover() && !change.isRoutine()) {
      long atMillis = epochMillisAt(change.atNanos());
      PastVerdict verdict =
          new PastVerdict(atMillis, change.to(), change.evidence(), change.reason());
      remember(change.id(), List.of(), List.of(verdict));
      health.onVerdict(change, incarnation, nowNanos);
      process.events.publish(change.id(), verdict, isPartial);
    }
  }

  private void remember(String id, List<PastVerdict> stored, List<PastVerdict> added) {
    List<PastVerdict> all =
        Stream.of(stored, histories.getOrDefault(id, List.of()), added)
            .flatMap(List::stream)
            .distinct()
            .sorted(Comparator.comparingLong(PastVerdict::atEpochMillis))
            .toList();
    histories.put(id, all.subList(Math.max(0, all.size() - PastVerdict.HISTORY_MAX), all.size()));
  }

  @Override
  public void onRestored(ClientRecord record, boolean wasListed) {
    if (process.run.isTraced(Slots.slotOf(record.spec().id()))) {
      process.log("restores " + record.withHistory(List.of()));
    }
    if (!wasListed) {
      histories.remove(record.spec().id());
      process.disk.put(record);
    }
    remember(record.spec().id(), record.history(), List.of());
  }

  @Override
  public void save(ClientRecord record, long statement) {
    String id = record.spec().id();
    ClientRecord whole = withHistory(record);
    process.store.putRecords(List.of(whole));
    process.disk.put(whole);
    if (statement != 0) {
      process
          .store
          .whenWritten(id)
          .onSuccess(done -> run((own, now) -> own.onSaved(statement, now)));
    }
  }

  @Override
  public Reply.@Nullable Refused register(
      ClientSpec spec, Caller caller, boolean mayBeKnown, long nowNanos) {
    health.onRegistering(spec, nowNanos);
    int row = owner.shard().register(spec, nowNanos);
    return row == Shard.NONE ? new Reply.Refused("full", 1_000) : null;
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
