package io.phial.node.owner;

import io.phial.Verdict;
import io.phial.common.LruMap;
import io.phial.core.owner.Owner;
import io.phial.core.owner.Takeover;
import io.phial.core.placement.Slots;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.MalformedRecordException;
import io.phial.core.record.ServiceState;
import io.phial.core.record.ServiceTiming;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.node.eventloop.Loop;
import io.phial.node.replication.JobStore;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ServiceTimingStore;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves and loads the clients of a node's owners. A job is a fact. A service has a state, which
 * goes to every disk in the row of its verdict, and a timing, which goes to the view store and to
 * this node's disk. The simulator runs it too. Thread-safe.
 */
public final class ClientStore {
  private static final Logger LOG = LoggerFactory.getLogger(ClientStore.class);

  /** The kind of the fact that says when all nodes last restarted. */
  private static final String RESTART = "restart";

  /** A takeover or a handover then goes on without the timings. */
  private static final long TIMINGS_MILLIS_MAX = 2_000;

  /** A longer silence may be a jump of both clocks, at a node that has started alone. */
  private static final long SILENCE_MICROS_MAX = 60_000_000;

  private static final long RETRY_MILLIS = 90_000;
  private static final long STRANDED_MILLIS = 500;
  private static final int ENDS_MAX = 1_024;
  private static final int DROPPED_REMOVALS_MAX = 1 << 16;

  /** Runs tasks for a node's takeover. */
  public interface TakeoverAccess {
    /** Runs a task at once, with the time and under the takeover's lock. */
    void run(ObjLongConsumer<Takeover> task);
  }

  /**
   * A saved goodbye, failure or announced silence, with what the logical clock showed at that
   * instant.
   *
   * @param wasAlone whether this node had not caught up yet, so that its clock may lack its
   *     downtime
   */
  private record End(
      ServiceState state, ClientRecord record, long atNanos, long clock, boolean wasAlone) {}

  private final ReplicatedStore replicatedStore;
  private final Loop loop;
  private final JobStore jobs;
  private final TakeoverAccess takeover;
  private final TimingWriter disk;
  private final TimingWriter shared;

  /** The slots in which a state found no room. Its own lock guards it. */
  private final BitSet dropped = new BitSet();

  /** The removals among those states. No owner would repeat them. The same lock guards it. */
  private final List<Row> droppedRemovals = new ArrayList<>();

  /** The slots with services that a full shard has not registered. Only the loop uses it. */
  private final BitSet unlisted = new BitSet();

  /** The latest goodbye, failure or announced silence that this node has saved, by id. */
  private final Map<String, End> ends = Collections.synchronizedMap(new LruMap<>(ENDS_MAX));

  private volatile boolean hasUnreadable;

  /**
   * Creates the client store. Do so before the replicated store loads.
   *
   * @param retentionNanos for how long a retired job stays registered
   */
  public ClientStore(
      ReplicatedStore replicatedStore,
      long retentionNanos,
      ServiceTimingStore disk,
      ServiceTimingStore shared,
      TakeoverAccess takeover) {
    this.replicatedStore = replicatedStore;
    this.loop = replicatedStore.loop();
    this.takeover = takeover;
    this.disk = new TimingWriter(disk);
    this.shared = new TimingWriter(shared);
    jobs =
        new JobStore(
            replicatedStore,
            retentionNanos,
            ids -> takeover.run((it, now) -> it.onJobsChanged(ids)));
    replicatedStore.listen(this::onRows);
    loop.every(RETRY_MILLIS, this::retry);
    replicatedStore.whenStatesAreDiscarded(() -> takeover.run(Takeover::reloadAll));
  }

  private void onRows(List<Row> rows) {
    BitSet slots = new BitSet();
    for (Row row : rows) {
      if (row.hasServiceState() && !replicatedStore.isOwn(row)) {
        slots.set(Slots.slotOf(row.text().subject()));
        repeatEnd(row);
      } else if (row.text().kind().equals(RESTART) && replicatedStore.millisBeforeStart(row) <= 0) {
        onRestart(row);
      }
    }
    if (!slots.isEmpty()) {
      takeover.run((it, now) -> it.onServicesChanged(slots));
    }
  }

  /**
   * Call it with each view. The first of a new view store, on a used disk, means that all have
   * restarted.
   */
  public void onView(boolean isFirst, boolean isStoreNew) {
    if (isFirst) {
      loop.every(
          STRANDED_MILLIS,
          () ->
              takeover.run((it, now) -> it.onStrandedNodes(replicatedStore.strandedNodes(), now)));
    }
    if (isFirst && isStoreNew && replicatedStore.hasPast()) {
      replicatedStore.declare(new Row.Text(RESTART, "", "", "{}"));
    }
  }

  /**
   * Keeps an end after earlier beats, even if this node has started with a clock that is behind. A
   * node that it has just met may bring those beats, and take the client's slot before any owner
   * has seen both states.
   */
  private void repeatEnd(Row foreign) {
    String id = foreign.text().subject();
    End own = ends.get(id);
    ClientRecord other = own == null ? null : decode(foreign);
    if (own == null
        || other == null
        || foreign.generation() <= own.state.version()
        || !ends.remove(id, own)) {
      return;
    }
    long foreignClock = ServiceState.clockOf(foreign.generation());
    long jumpMicros = replicatedStore.clockAt(own.atNanos) - own.clock;
    long clock = ServiceState.clockOf(own.state.version()) + jumpMicros;
    // The jump says nothing about a row whose writer was behind too.
    boolean isFromAhead = foreignClock > replicatedStore.clock() - jumpMicros;
    long incarnation = other.spec().incarnation();
    boolean isSuperseded = incarnation != 0 && incarnation < own.record.spec().incarnation();
    long leadMicros = leadMicros(own, foreign, other);
    if (!own.record.isOver()) {
      // A stall dates an announced silence early, but its datagram has a number.
      boolean hasLaterNumber =
          isBefore(other, own.record) && foreignClock <= own.clock + jumpMicros;
      if (!hasLaterNumber && leadMicros == 0) {
        return;
      }
      clock = foreignClock + 1 + leadMicros;
    } else if (own.record.verdict() == Verdict.LEFT
        && !other.isOver()
        && incarnation != 0
        && incarnation == own.record.spec().incarnation()
        && replicatedStore.mayLackStates()) {
      // An incarnation says goodbye after all its beats.
      clock = Math.max(replicatedStore.clock(), foreignClock);
    } else if (leadMicros > 0 && !isFromAhead) {
      clock = foreignClock + leadMicros;
    } else if (!(isFromAhead || isSuperseded) || foreignClock >= clock) {
      return;
    } else if (!isFromAhead) {
      // The jump may be a third node's error, and must not put the end after a later incarnation.
      clock = foreignClock + 1;
    }
    long version = ServiceState.version(clock, own.record.verdict());
    long failure = own.record.verdict() == Verdict.DEAD ? version : 0;
    var _ =
        save(
            new ServiceState(id, own.record, version, failure),
            null,
            replicatedStore.epochMillis());
    if ((isSuperseded || leadMicros > 0) && !isFromAhead) {
      // A further node may have a later state that is still older than this end.
      ends.computeIfPresent(id, (same, end) -> end.state.version() == version ? own : end);
    }
  }

  /**
   * Returns by how much an end that this node took alone followed the report behind another state,
   * or 0. It compares their ages, which need no common clock. Downtime makes a row seem younger, so
   * the result may be too low.
   */
  private long leadMicros(End own, Row state, ClientRecord record) {
    long incarnation = own.record.spec().incarnation();
    if (!own.wasAlone || (incarnation != 0 && record.spec().incarnation() > incarnation)) {
      return 0;
    }
    long ownAgeMicros =
        (loop.nowNanos() - own.atNanos) / 1_000
            + Math.max(0, own.clock - ServiceState.clockOf(own.state.version()));
    // Either clock of the writer may have jumped during the silence before its verdict.
    long reportMillis = Math.max(record.lastSeenEpochMillis(), record.statedEpochMillis());
    long silenceMicros =
        Math.min(
            state.clock() - ServiceState.clockOf(state.generation()),
            1_000 * (state.atMillis() - reportMillis));
    long rowAgeMicros = 1_000 * (replicatedStore.runningMillis() - state.bornMillis());
    boolean isCredible = silenceMicros > 0 && silenceMicros < SILENCE_MICROS_MAX;
    return Math.max(0, rowAgeMicros + (isCredible ? silenceMicros : 0) - ownAgeMicros);
  }

  /** Whether a running service's record rests on an earlier datagram of the same session. */
  private static boolean isBefore(ClientRecord one, ClientRecord other) {
    return !one.isOver()
        && one.spec().session() == other.spec().session()
        && one.sequence() != 0
        && one.sequence() < other.sequence();
  }

  private void onRestart(Row fact) {
    long agoNanos = 1_000 * (replicatedStore.clock() - fact.clock());
    takeover.run((it, now) -> it.onClusterRestart(agoNanos));
  }

  /** Returns the facts about jobs. */
  public JobStore jobs() {
    return jobs;
  }

  /** Returns the replicated store. */
  public ReplicatedStore replicatedStore() {
    return replicatedStore;
  }

  /**
   * Saves a state, in the row of its verdict if it has one. Returns the rows for {@link #confirm}.
   */
  public List<Row> save(ServiceState state, Row.@Nullable Text verdict, long atMillis) {
    ClientRecord record = state.record();
    String encoded =
        record == null ? "" : Base64.getEncoder().encodeToString(ClientRecordCodec.encode(record));
    boolean isAlone = !replicatedStore.nodes().isCaughtUp();
    if (record != null
        && (record.verdict() == Verdict.LEFT
            || state.failure() == state.version()
            || (record.quietUntilEpochMillis() != 0 && (record.sequence() != 0 || isAlone)))) {
      long nowNanos = loop.nowNanos();
      ends.put(
          state.id(), new End(state, record, nowNanos, replicatedStore.clockAt(nowNanos), isAlone));
    } else {
      ends.remove(state.id());
    }
    List<Row> rows = new ArrayList<>(2);
    if (state.failure() != 0) {
      Row.Text failure =
          text(Row.SERVICE_FAILURE, state.id(), state.failure() == state.version() ? encoded : "");
      rows.add(
          replicatedStore.append(ReplicationLane.VERDICTS, state.failure(), failure, atMillis));
    }
    Row.Text text =
        verdict == null ? text(Row.SERVICE, state.id(), encoded) : verdict.withRecord(encoded);
    rows.add(replicatedStore.append(ReplicationLane.VERDICTS, state.version(), text, atMillis));
    if (rows.stream().anyMatch(replicatedStore::isDropped)) {
      synchronized (dropped) {
        dropped.set(Slots.slotOf(state.id()));
        rows.stream()
            .filter(Row::isRemoval)
            .limit(DROPPED_REMOVALS_MAX - droppedRemovals.size())
            .forEach(droppedRemovals::add);
      }
    }
    return rows;
  }

  private static Row.Text text(String kind, String id, String record) {
    return new Row.Text(kind, id, record.isEmpty() ? Row.REMOVED : "", "{}", "", record);
  }

  /**
   * Tells an owner whether the rows of a durable report have reached the disks. Does nothing for
   * the number 0.
   */
  public void confirm(
      List<Row> rows, long durableReport, Consumer<Consumer<Owner>> onOwnersThread) {
    if (durableReport != 0) {
      replicatedStore
          .awaitDurable(rows, ReplicatedStore.Quorum.TWO_OR_ONE)
          .onComplete(durable ->
              onOwnersThread.accept(owner -> owner.onSaved(durableReport, durable.succeeded())));
    }
  }

  /** Implements {@link Owner.Actions#takeDropped}. */
  public BitSet takeDropped(BitSet slots) {
    BitSet taken = replicatedStore.hasRoom() ? (BitSet) slots.clone() : new BitSet();
    synchronized (dropped) {
      taken.and(dropped);
      dropped.andNot(taken);
    }
    return taken;
  }

  /** Notes a service for which its shard had no room. */
  public void readAgainLater(String id) {
    loop.later(0, () -> unlisted.set(Slots.slotOf(id)));
  }

  private void retry() {
    takeover.run((it, now) -> it.onServicesChanged(unlisted));
    unlisted.clear();
    synchronized (dropped) {
      while (!droppedRemovals.isEmpty() && replicatedStore.hasRoom()) {
        Row row = droppedRemovals.remove(droppedRemovals.size() - 1);
        replicatedStore.append(
            ReplicationLane.VERDICTS, row.generation(), row.text(), row.atMillis());
      }
    }
  }

  /** Implements {@link Owner.Actions#saveTimings}. */
  public void saveTimings(Map<Integer, byte[]> bySlot) {
    if (!bySlot.isEmpty()) {
      loop.later(0, () -> List.of(disk, shared).forEach(writer -> writer.write(bySlot)));
    }
  }

  /** Completes when the view store has all timings so far, or after two seconds. Never fails. */
  public Future<?> whenTimingsShared() {
    return loop.within(TIMINGS_MILLIS_MAX, loop.call(() -> shared.written)).otherwiseEmpty();
  }

  /** Completes when this node's disk has all states and timings so far. */
  public Future<?> whenSaved() {
    return Future.join(loop.call(() -> disk.written), replicatedStore.whenSaved());
  }

  /** Implements {@link Takeover.Actions#read}, for a takeover, a restart and a healed partition. */
  public void read(long load, BitSet slots, boolean isFirst) {
    loop.call(() ->
            isFirst
                ? readFirst(load, slots)
                : readPages(load, slots.stream().toArray(), List.of(), true))
        .onFailure(cause -> LOG.warn("failover is waiting for a disk: {}", cause.toString()))
        .onComplete(done -> takeover.run((it, now) -> it.onReadEnded(load, now)));
  }

  private Future<Void> readFirst(long load, BitSet slots) {
    var timings = List.of(disk.read(slots), shared.read(slots));
    return replicatedStore
        .refresh()
        .compose(answered -> {
          // Only with the clocks of the other nodes is the age of an earlier restart known.
          Stream.ofNullable(replicatedStore.present(RESTART, "")).forEach(this::onRestart);
          takeover.run((it, now) -> it.onJobs(load, jobs::idsIn));
          return readPages(
              load, slots.stream().toArray(), timings, replicatedStore.areEnough(answered));
        })
        .onSuccess(done -> LOG.info("failover slots={}", slots.cardinality()));
  }

  private Future<Void> readPages(
      long load, int[] slots, List<Future<Map<Integer, byte[]>>> timings, boolean hasCompared) {
    return replicatedStore
        .readStates(slots)
        .compose(page -> {
          BitSet covered = new BitSet();
          Arrays.stream(slots, 0, page.slots()).forEach(covered::set);
          List<ServiceState> states = states(page.rows());
          // The disk goes on reading while the view store looks for the timings.
          Future<Void> rest =
              page.slots() == slots.length
                  ? Future.succeededFuture()
                  : readPages(
                      load,
                      Arrays.copyOfRange(slots, page.slots(), slots.length),
                      timings,
                      hasCompared);
          return Future.all(states.isEmpty() ? List.of() : timings)
              .map(read -> {
                var services =
                    new Takeover.Page(
                        covered,
                        states,
                        merge(covered, read.list(), hasCompared),
                        hasCompared && page.isComplete());
                takeover.run((it, now) -> it.onServices(load, services));
                return true;
              })
              .compose(listed -> rest);
        });
  }

  /**
   * Takes the copy of the disk and then that of the view store, which does not survive a restart of
   * all nodes.
   */
  private Map<Long, ServiceTiming> merge(
      BitSet slots, List<Map<Integer, byte[]>> copies, boolean hasCompared) {
    Map<Long, ServiceTiming> latest = new HashMap<>();
    for (int i = 0; i < copies.size(); i++) {
      Long offsetMillis =
          i > 0 && hasCompared
              ? replicatedStore.epochMillis() - replicatedStore.clock() / 1_000
              : null;
      slots.stream()
          .mapToObj(copies.get(i)::get)
          .filter(Objects::nonNull)
          .flatMap(bytes -> ServiceTiming.decode(bytes, offsetMillis).stream())
          .forEach(one -> latest.merge(one.idHash(), one, ServiceTiming::merge));
    }
    return latest;
  }

  private List<ServiceState> states(List<Row> rows) {
    Map<String, ServiceState> states = new LinkedHashMap<>();
    List<Row> failures = new ArrayList<>();
    for (Row row : rows) {
      if (row.text().kind().equals(Row.SERVICE_FAILURE)) {
        failures.add(row);
      } else {
        String id = row.text().subject();
        states.put(id, new ServiceState(id, decode(row), row.generation(), 0));
      }
    }
    for (Row row : failures) {
      ClientRecord failed = decode(row);
      if (failed != null) {
        states.computeIfPresent(
            row.text().subject(), (id, it) -> it.withFailure(failed, row.generation()));
      }
    }
    return List.copyOf(states.values());
  }

  private @Nullable ClientRecord decode(Row row) {
    try {
      return row.isRemoval()
          ? null
          : ClientRecordCodec.decode(Base64.getDecoder().decode(row.text().record()));
    } catch (MalformedRecordException e) {
      hasUnreadable = true;
      LOG.warn("cannot read the state of {}: {}", row.text().subject(), e.getMessage());
      return null;
    }
  }

  /** Returns what is wrong with the saved clients. */
  public List<String> problems() {
    return !hasUnreadable
        ? List.of()
        : List.of(
            "some saved clients are unreadable, and are not watched until their next heartbeat; the log names them");
  }

  /** Has one write under way at a time, and keeps only the last timings of a slot. On the loop. */
  private final class TimingWriter {
    private final ServiceTimingStore store;
    private final Map<Integer, byte[]> waiting = new TreeMap<>();
    private Future<Void> written = Future.succeededFuture();

    TimingWriter(ServiceTimingStore store) {
      this.store = store;
    }

    void write(Map<Integer, byte[]> bySlot) {
      boolean isPlanned = !waiting.isEmpty();
      waiting.putAll(bySlot);
      if (!isPlanned) {
        written =
            written.transform(before -> {
              Map<Integer, byte[]> batch = new TreeMap<>(waiting);
              waiting.clear();
              return store.writeTimings(batch);
            });
      }
    }

    Future<Map<Integer, byte[]>> read(BitSet slots) {
      return loop.within(TIMINGS_MILLIS_MAX, store.readTimings(slots)).otherwise(Map.of());
    }
  }
}
