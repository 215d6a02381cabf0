package io.phial.core.shard;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.check.CheckedClients;
import io.phial.core.job.Job;
import io.phial.core.job.JobTable;
import io.phial.core.overload.NodeClientLimit;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.ClientType;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.Profile;
import io.phial.core.spec.Profiles;
import io.phial.core.table.ColdFieldArena;
import io.phial.core.table.DeadRowQueue;
import io.phial.core.table.ObjectColumn;
import io.phial.core.table.RowIndex;
import io.phial.core.table.RowStorage;
import io.phial.phi.model.PhiModel;
import io.phial.protocol.SessionMasterSecret;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores a shard's clients and indexes them by id and by session. Never keep a row number across
 * ticks, because rows move when the table shrinks.
 */
final class ClientTable implements CheckedClients {
  static final int NONE = RowStorage.NONE;

  /** Maximum number of rows moved, and of ids examined, per call to {@link #compact}. */
  static final int COMPACT_BUDGET = 256;

  private final NodeClientLimit capacity;
  private final Profiles profiles;
  private final RowStorage storage;
  private final ColdFieldArena ids = new ColdFieldArena();
  private final JobTable jobs = new JobTable();
  private final TraceTable traces = new TraceTable();
  private final int seed;
  private final RowIndex byId;
  private final RowIndex bySession;
  private final ColdFieldArena.Moved idMoved = this::idMoved;
  private int compacted;

  private final ObjectColumn<Object> attachments = new ObjectColumn<>();
  private final ObjectColumn<SilenceState> silenceStates = new ObjectColumn<>();

  // The clients of one machine or zone share its name.
  private final ObjectColumn<String> machines = new ObjectColumn<>();
  private final ObjectColumn<String> zones = new ObjectColumn<>();

  private final ObjectColumn<String> addresses = new ObjectColumn<>();

  /** The declared intervals of the clients that are judged by a longer one. */
  private final ObjectColumn<Long> overruledNanos = new ObjectColumn<>();

  /** The grace of each service that has a fixed timeout. */
  private final ObjectColumn<Long> timeoutGraceNanos = new ObjectColumn<>();

  private final ObjectColumn<ProbeState> probes = new ObjectColumn<>();
  private final List<ObjectColumn<?>> optionalValues =
      List.of(
          attachments,
          silenceStates,
          machines,
          zones,
          addresses,
          overruledNanos,
          timeoutGraceNanos,
          probes);

  // Never read. Stops the JIT from eliminating the prefetching reads.
  @SuppressWarnings("UnusedVariable")
  private int looked;

  /** Creates a table that shares its capacity with other tables. */
  ClientTable(int clientsMax, NodeClientLimit capacity, Profiles profiles, int seed) {
    this.profiles = profiles;
    this.capacity = capacity;

    this.storage = new RowStorage(capacity.rowsMax(clientsMax));
    this.seed = RowIndex.mix(seed);
    this.byId = new RowIndex(new ById());
    this.bySession = new RowIndex(new BySession());
  }

  private final class ById implements RowIndex.Keys {
    @Override
    public boolean isKey(int row, int hash, String key) {
      return ids.isId(storage.idReference(row), key);
    }

    @Override
    public int hashOf(int row) {
      return ids.hash(storage.idReference(row), seed);
    }
  }

  private final class BySession implements RowIndex.Keys {
    @Override
    public boolean isKey(int row, int hash, String key) {
      return hashOf(row) == hash;
    }

    @Override
    public int hashOf(int row) {
      return RowIndex.mix(storage.session(row));
    }
  }

  JobTable jobs() {
    return jobs;
  }

  TraceTable traces() {
    return traces;
  }

  @Nullable Object attachment(int row) {
    return attachments.get(row);
  }

  void attach(int row, @Nullable Object value) {
    attachments.set(row, value);
  }

  @Nullable SilenceState silenceStateIfAny(int row) {
    return silenceStates.get(row);
  }

  /** Returns what is known about a client's present silence, for reading or writing. */
  SilenceState silenceState(int row) {
    SilenceState silenceState = silenceStates.get(row);
    if (silenceState == null) {
      silenceState = new SilenceState();
      silenceStates.set(row, silenceState);
    }
    return silenceState;
  }

  void clearSilenceState(int row) {
    silenceStates.set(row, null);
  }

  @Nullable ProbeState probe(int row) {
    return probes.get(row);
  }

  void probe(int row, @Nullable ProbeState probe) {
    probes.set(row, probe);
  }

  @Override
  public Verdict verdict(int row) {
    return RowFlags.verdict(storage.flags(row));
  }

  @Override
  public boolean isProbed(int row) {
    return probes.get(row) != null;
  }

  /** Returns a client's machine; empty if it has named none. */
  String machine(int row) {
    return Objects.requireNonNullElse(machines.get(row), "");
  }

  Profile profile(int row) {
    return profiles.of(RowFlags.profile(storage.flags(row)));
  }

  /** Returns the time of a service's last beat, or the end of the silence that it announced. */
  @Override
  public long lastArrivalNanos(int row) {
    return PhiModel.lastArrivalNanos(storage.page(row), storage.at(row));
  }

  /** As {@link #lastArrivalNanos}, or the time from which a job's schedule counts. */
  long lastReportNanos(int row) {
    Job job = jobs.of(row);
    return job == null ? lastArrivalNanos(row) : job.lastNanos();
  }

  /** As {@link #lastArrivalNanos}, but an announced silence counts from its announcement. */
  long lastHeardNanos(int row) {
    SilenceState silenceState = silenceStateIfAny(row);
    return silenceState != null && silenceState.isQuiet
        ? silenceState.announcedNanos
        : lastArrivalNanos(row);
  }

  /** Returns the interval by which a client is judged; 0 for a job without a schedule. */
  @Override
  public long intervalNanos(int row) {
    Job job = jobs.of(row);
    return job == null
        ? PhiModel.intervalNanos(storage.page(row), storage.at(row))
        : job.intervalNanos();
  }

  /** Returns the grace of a service with a fixed timeout, or else 0. */
  long timeoutGraceNanos(int row) {
    Long nanos = timeoutGraceNanos.get(row);
    return nanos == null ? 0 : nanos;
  }

  /** Returns the longest silence. What an operator has declared is exempt from the setting. */
  long silenceNanosMax(int row) {
    if (jobs.contains(row)) {
      return hasExpectedSchedule(row) ? Long.MAX_VALUE : profile(row).jobSilenceNanosMax();
    } else if (is(row, RowFlags.DECLARED) && isViaBroker(row)) {
      return Long.MAX_VALUE;
    }
    return profile(row).serviceSilenceNanosMax(intervalNanos(row), timeoutGraceNanos(row));
  }

  boolean hasExpectedSchedule(int row) {
    return jobs.contains(row) && jobs.isAnyExpected() && jobs.expectedSchedule(id(row)) != null;
  }

  /** Whether the client itself has declared its interval, and no profile has chosen it. */
  boolean hasOwnInterval(int row) {
    return is(row, RowFlags.DECLARED) && !preferences(row).chosen();
  }

  /** Returns the interval that a client has declared, given the one by which it is judged. */
  long declaredNanos(int row, long judgedNanos) {
    Long nanos = overruledNanos.get(row);
    return nanos == null ? judgedNanos : nanos;
  }

  /** Remembers the declared interval of a client that is slower; 0 when it is in force again. */
  void overrule(int row, long declaredNanos) {
    overruledNanos.set(row, declaredNanos == 0 ? null : declaredNanos);
  }

  RowStorage storage() {
    return storage;
  }

  private int hash(String id) {
    return ColdFieldArena.hash(id, seed);
  }

  @Override
  public int rowOf(String id) {
    return byId.find(hash(id), id);
  }

  int rowOfSession(int session) {
    return session == 0 ? NONE : bySession.find(RowIndex.mix(session), "");
  }

  /** Batch version of {@link #rowOfSession}. */
  void rowsOfSessions(int[] sessions, int[] rows, int count) {
    int slots = 0;
    for (int i = 0; i < count; i++) {
      slots |= bySession.firstSlot(RowIndex.mix(sessions[i]));
    }
    looked = slots;
    for (int i = 0; i < count; i++) {
      rows[i] = bySession.likely(RowIndex.mix(sessions[i]));
    }
    // Confirming a match reads the row, so prefetch the rows too.
    storage.touch(rows, count);
    for (int i = 0; i < count; i++) {
      rows[i] = rowOfSession(sessions[i]);
    }
  }

  /** Adds a client with a new id. Returns its row, or {@link #NONE} if the table is full. */
  int add(ClientSpec spec) {
    if (!capacity.take()) {
      return NONE;
    }
    int row = storage.allocate();
    if (row == NONE) {
      capacity.giveBack();
    } else {
      storage.identity(row, 0, ids.add(spec.id(), spec.incarnation()));
      byId.add(hash(spec.id()), row);
      capacity.onAdded(row, spec.id());

      declare(row, spec);
    }
    return row;
  }

  /** Updates a row from a new spec with the same id. */
  void declare(int row, ClientSpec spec) {
    int flags = RowFlags.withProfile(storage.flags(row), profiles.number(spec.profile()));
    flags = RowFlags.set(flags, RowFlags.TCP, spec.transport() == Transport.TCP);
    flags = RowFlags.set(flags, RowFlags.ANONYMOUS, spec.anonymous());
    flags = RowFlags.set(flags, RowFlags.DECLARED, spec.intervalNanos() > 0 && !spec.isJob());
    jobs.declare(row, spec);
    overrule(row, 0);
    timeoutGraceNanos.set(row, spec.hasTimeout() ? spec.graceNanos() : null);
    machines.set(row, spec.machine().isEmpty() ? null : spec.machine().intern());
    zones.set(row, spec.zone().isEmpty() ? null : spec.zone().intern());
    addresses.set(row, spec.address().isEmpty() ? null : spec.address());
    storage.flags(row, flags);
    int reference = storage.idReference(row);
    ids.incarnation(reference, spec.incarnation());

    ids.preferences(reference, spec.preferences());

    changeSession(row, spec.session());
  }

  /** Assigns a session and resets the sequence number. Any other row with that session loses it. */
  void changeSession(int row, int session) {
    int before = storage.session(row);
    if (before == session) {
      return;
    }
    set(row, RowFlags.SEQUENCED, false);
    storage.sequence(row, BeatHandler.UNKNOWN);
    if (before != 0) {
      bySession.remove(RowIndex.mix(before), row);
    }
    int other = rowOfSession(session);
    if (other != NONE) {
      bySession.remove(RowIndex.mix(session), other);
      storage.identity(other, 0, storage.idReference(other));
    }
    storage.identity(row, session, storage.idReference(row));
    if (session != 0) {
      bySession.add(RowIndex.mix(session), row);
    }
  }

  /** True once the client has used its session, here or at an earlier owner. */
  boolean isSessionUsed(int row) {
    return is(row, RowFlags.SEQUENCED) || storage.sequence(row) != BeatHandler.UNKNOWN;
  }

  /** True if this node has itself seen the last sequence number of the client's session. */
  boolean hasSeenSequence(int row) {
    return is(row, RowFlags.SEQUENCED) && storage.sequence(row) != BeatHandler.UNKNOWN;
  }

  /** Removes a client. Remove it from the timing wheel and the {@link DeadRowQueue} first. */
  void remove(int row) {
    capacity.onRemoved(row, id(row));
    changeSession(row, 0);
    optionalValues.forEach(values -> values.set(row, null));
    jobs.remove(row);
    traces.remove(row);
    int reference = storage.idReference(row);
    byId.remove(ids.hash(reference, seed), row);

    ids.release(reference);
    storage.release(row);
    capacity.giveBack();
  }

  /** Moves a client to a lower page. Does not update the timing wheel or the dead row queue. */
  private int move(int from) {
    int to = storage.allocate();
    storage.copy(from, to);
    optionalValues.forEach(values -> values.moved(from, to));
    jobs.moved(from, to);
    traces.moved(from, to);

    capacity.onMoved(from, to);
    byId.moved(ids.hash(storage.idReference(from), seed), from, to);
    int session = storage.session(from);
    if (session != 0) {
      bySession.moved(RowIndex.mix(session), from, to);
    }
    return to;
  }

  /** Callback for a moved client, invoked before its old row is released. */
  interface Moved {
    /** Must update the timing wheel and the dead row queue. */
    void onMoved(int from, int to);
  }

  /**
   * Frees memory after many clients have left. Moves clients out of the highest page while fewer
   * than half of the allocated rows are in use.
   */
  void compact(Moved moved) {
    ids.compact(COMPACT_BUDGET, idMoved);
    if (storage.rowsHeld() <= 2L * (storage.size() + RowStorage.PAGE_ROWS)) {
      return;
    }
    storage.releaseSpare();
    int highest = storage.highestPage();
    int first = highest << RowStorage.PAGE_BITS;
    int left = COMPACT_BUDGET;
    for (int n = 0; n < RowStorage.PAGE_ROWS && left > 0 && storage.inUse(highest) > 0; n++) {
      compacted = compacted + 1 & RowStorage.PAGE_ROWS - 1;
      int row = first + compacted;
      if (storage.isInUse(row)) {
        moved.onMoved(row, move(row));
        storage.release(row);
        left--;
      }
    }
  }

  private void idMoved(String id, int from, int to) {
    int row = byId.find(hash(id), id);
    storage.identity(row, storage.session(row), to);
  }

  /** Returns the bytes allocated for rows and ids. */
  long bytesHeld() {
    return storage.rowsHeld() * 64 + ids.bytesHeld();
  }

  @Override
  public String id(int row) {
    return ids.id(storage.idReference(row));
  }

  boolean idStartsWith(int row, byte[] start) {
    return ids.startsWith(storage.idReference(row), start);
  }

  boolean idContains(int row, byte[] part) {
    return ids.contains(storage.idReference(row), part);
  }

  boolean hasTicket(int row, int session, long ticket, SessionMasterSecret secret) {
    return ids.hasTicket(storage.idReference(row), session, ticket, secret);
  }

  @Override
  public long incarnation(int row) {
    return ids.incarnation(storage.idReference(row));
  }

  IntervalPreferences preferences(int row) {
    return ids.preferences(storage.idReference(row));
  }

  boolean isViaBroker(int row) {
    return ids.isViaBroker(storage.idReference(row));
  }

  int candidateInterval(int row) {
    return ids.gap(storage.idReference(row));
  }

  void candidateInterval(int row, int gap) {
    ids.gap(storage.idReference(row), gap);
  }

  boolean is(int row, int flag) {
    return (storage.flags(row) & flag) != 0;
  }

  void set(int row, int flag, boolean value) {
    storage.flags(row, RowFlags.set(storage.flags(row), flag, value));
  }

  /** What the client declared, with the given interval. */
  ClientSpec spec(int row, long intervalNanos) {

    return new ClientSpec(
        id(row),
        storage.session(row),
        incarnation(row),
        is(row, RowFlags.TCP) ? Transport.TCP : Transport.UDP,
        intervalNanos,
        is(row, RowFlags.ANONYMOUS),
        profiles.name(RowFlags.profile(storage.flags(row))),
        Objects.requireNonNullElse(zones.get(row), ""),
        machine(row),
        Objects.requireNonNullElse(addresses.get(row), ""),
        preferences(row),
        type(row));
  }

  private ClientType type(int row) {
    Job job = jobs.of(row);
    if (job != null) {
      return job.declaration();
    }
    return timeoutGraceNanos(row) == 0
        ? ClientType.PHI
        : new ClientType.Service(timeoutGraceNanos(row));
  }
}
