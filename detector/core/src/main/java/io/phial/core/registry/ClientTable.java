package io.phial.core.registry;

import io.phial.Transport;
import io.phial.core.phi.ArrivalModel;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.ClientTraitsText;
import io.phial.core.wire.SessionMasterSecret;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Stores a shard's clients and indexes them by id and by session. */
final class ClientTable {
  static final int NONE = RowStorage.NONE;

  /** Maximum number of rows moved, and of ids examined, per call to {@link #compact}. */
  static final int COMPACT_BUDGET = 256;

  private final SharedCapacity capacity;
  private final Profiles profiles;
  private final RowStorage records;
  private final ColdFieldArena ids = new ColdFieldArena();
  private final TenantTable tenants;
  private final JobTable jobs = new JobTable();
  private final TraceTable traces = new TraceTable();
  private final int seed;
  private final RowIndex byId;
  private final RowIndex bySession;
  private final ColdFieldArena.Moved idMoved = this::idMoved;
  private int compacted;

  /** Grows only when a row gets an attachment. */
  private @Nullable Object[] attachments = new Object[0];

  /** Grows only when a client names its machine. The clients of a machine share one string. */
  private @Nullable String[] machines = new String[0];

  /** What clients have declared who are judged by a longer interval. Grows only for those. */
  private long[] overruledNanos = new long[0];

  // Never read. Stops the JIT from eliminating the prefetching reads.
  @SuppressWarnings("UnusedVariable")
  private int looked;

  /** Creates a table that shares its capacity with other tables. */
  ClientTable(int clientsMax, SharedCapacity capacity, Profiles profiles, int seed) {
    this.profiles = profiles;
    this.capacity = capacity;
    this.tenants = new TenantTable(profiles, capacity);
    this.records = new RowStorage(capacity.rowsMax(clientsMax));
    this.seed = RowIndex.mix(seed);
    this.byId = new RowIndex(new ById());
    this.bySession = new RowIndex(new BySession());
  }

  private final class ById implements RowIndex.Keys {
    @Override
    public boolean isKey(int row, int hash, String key) {
      return ids.isId(records.idReference(row), key);
    }

    @Override
    public int hashOf(int row) {
      return ids.hash(records.idReference(row), seed);
    }
  }

  private final class BySession implements RowIndex.Keys {
    @Override
    public boolean isKey(int row, int hash, String key) {
      return hashOf(row) == hash;
    }

    @Override
    public int hashOf(int row) {
      return RowIndex.mix(records.session(row));
    }
  }

  TenantTable tenants() {
    return tenants;
  }

  JobTable jobs() {
    return jobs;
  }

  TraceTable traces() {
    return traces;
  }

  @Nullable Object attachment(int row) {
    return row < attachments.length ? attachments[row] : null;
  }

  void attach(int row, @Nullable Object value) {
    if (row >= attachments.length && value != null) {
      attachments = Arrays.copyOf(attachments, row + row / 8 + 64);
    }
    if (row < attachments.length) {
      attachments[row] = value;
    }
  }

  /** Returns a client's machine; empty if it has named none. */
  String machine(int row) {
    String name = row < machines.length ? machines[row] : null;
    return name == null ? "" : name;
  }

  private void machine(int row, String name) {
    if (!name.equals(machine(row))) {
      machines = row < machines.length ? machines : Arrays.copyOf(machines, row + row / 8 + 64);
      machines[row] = name.intern();
    }
  }

  /** Whether the client itself has declared its interval, and no profile has chosen it. */
  boolean hasOwnInterval(int row) {
    return is(row, RowFlags.DECLARED) && !terms(row).chosen();
  }

  /** Returns the interval that a client has declared, given the one by which it is judged. */
  long declaredNanos(int row, long judgedNanos) {
    long nanos = row < overruledNanos.length ? overruledNanos[row] : 0;
    return nanos == 0 ? judgedNanos : nanos;
  }

  /** Remembers the declared interval of a client that is slower; 0 when it is in force again. */
  void overrule(int row, long declaredNanos) {
    if (row >= overruledNanos.length && declaredNanos != 0) {
      overruledNanos = Arrays.copyOf(overruledNanos, row + row / 8 + 64);
    }
    if (row < overruledNanos.length) {
      overruledNanos[row] = declaredNanos;
    }
  }

  RowStorage records() {
    return records;
  }

  private int hash(String id) {
    return ColdFieldArena.hash(id, seed);
  }

  int rowOf(String id) {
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
    // Confirming a match reads the record, so prefetch the records too.
    records.touch(rows, count);
    for (int i = 0; i < count; i++) {
      rows[i] = rowOfSession(sessions[i]);
    }
  }

  /** Adds a client with a new id. Returns its row, or {@link #NONE} if the table is full. */
  int add(ClientSpec spec) {
    if (!capacity.take()) {
      return NONE;
    }
    int row = records.allocate();
    if (row == NONE) {
      capacity.giveBack();
    } else {
      records.identity(row, 0, ids.add(spec.id(), spec.incarnation()));
      byId.add(hash(spec.id()), row);
      capacity.onAdded(row, spec.id());
      tenants.add(row, spec.id());
      declare(row, spec);
    }
    return row;
  }

  /** Updates a row from a new spec with the same id. */
  void declare(int row, ClientSpec spec) {
    int flags = RowFlags.withProfile(records.flags(row), profiles.number(spec.profile()));
    flags = RowFlags.set(flags, RowFlags.TCP, spec.transport() == Transport.TCP);
    flags = RowFlags.set(flags, RowFlags.ANONYMOUS, spec.anonymous());
    flags = RowFlags.set(flags, RowFlags.DECLARED, spec.intervalNanos() > 0 && !spec.isJob());
    jobs.declare(row, spec);
    overrule(row, 0);
    machine(row, spec.machine());
    records.flags(row, flags);
    int reference = records.idReference(row);
    ids.incarnation(reference, spec.incarnation());
    int before = ids.zone(reference);
    ids.zone(reference, tenants.enterZone(row, spec.zone()));
    ids.terms(reference, spec.terms());
    tenants.leaveZone(row, before);
    tenants.join(row, RowFlags.cohort(flags));
    changeSession(row, spec.session());
  }

  /** Assigns a session and resets the sequence number. Any other row with that session loses it. */
  void changeSession(int row, int session) {
    int before = records.session(row);
    if (before == session) {
      return;
    }
    set(row, RowFlags.SEQUENCED, false);
    records.sequence(row, BeatHandler.UNKNOWN);
    if (before != 0) {
      bySession.remove(RowIndex.mix(before), row);
    }
    int other = rowOfSession(session);
    if (other != NONE) {
      bySession.remove(RowIndex.mix(session), other);
      records.identity(other, 0, records.idReference(other));
    }
    records.identity(row, session, records.idReference(row));
    if (session != 0) {
      bySession.add(RowIndex.mix(session), row);
    }
  }

  /** True once the client has used its session, here or at an earlier owner. */
  boolean isSessionUsed(int row) {
    return is(row, RowFlags.SEQUENCED) || records.sequence(row) != BeatHandler.UNKNOWN;
  }

  /** True if this node has itself seen the last sequence number of the client's session. */
  boolean hasSeenSequence(int row) {
    return is(row, RowFlags.SEQUENCED) && records.sequence(row) != BeatHandler.UNKNOWN;
  }

  /** Removes a client. Remove it from the timing wheel and the {@link DeadRowQueue} first. */
  void remove(int row) {
    capacity.onRemoved(row, id(row));
    changeSession(row, 0);
    attach(row, null);
    machine(row, "");
    jobs.remove(row);
    traces.remove(row);
    int reference = records.idReference(row);
    byId.remove(ids.hash(reference, seed), row);
    tenants.leaveZone(row, ids.zone(reference));
    tenants.remove(row);
    ids.release(reference);
    records.release(row);
    capacity.giveBack();
  }

  /** Moves a client to a lower page. Does not update the timing wheel or the dead row queue. */
  private int move(int from) {
    int to = records.allocate();
    records.copy(from, to);
    attach(to, attachment(from));
    attach(from, null);
    machine(to, machine(from));
    machine(from, "");
    jobs.moved(from, to);
    traces.moved(from, to);
    tenants.moved(from, to);
    capacity.onMoved(from, to);
    byId.moved(ids.hash(records.idReference(from), seed), from, to);
    int session = records.session(from);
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
    if (records.rowsHeld() <= 2L * (records.size() + RowStorage.PAGE_ROWS)) {
      return;
    }
    records.releaseSpare();
    int highest = records.highestPage();
    int first = highest << RowStorage.PAGE_BITS;
    int left = COMPACT_BUDGET;
    for (int n = 0; n < RowStorage.PAGE_ROWS && left > 0 && records.inUse(highest) > 0; n++) {
      compacted = compacted + 1 & RowStorage.PAGE_ROWS - 1;
      int row = first + compacted;
      if (records.isInUse(row)) {
        moved.onMoved(row, move(row));
        records.release(row);
        left--;
      }
    }
  }

  private void idMoved(String id, int from, int to) {
    int row = byId.find(hash(id), id);
    records.identity(row, records.session(row), to);
  }

  /** Returns the bytes allocated for records and ids. */
  long bytesHeld() {
    return records.rowsHeld() * 64 + ids.bytesHeld();
  }

  String id(int row) {
    return ids.id(records.idReference(row));
  }

  boolean idStartsWith(int row, byte[] start) {
    return ids.startsWith(records.idReference(row), start);
  }

  boolean hasTicket(int row, int session, long ticket, SessionMasterSecret secret) {
    return ids.hasTicket(records.idReference(row), session, ticket, secret);
  }

  long incarnation(int row) {
    return ids.incarnation(records.idReference(row));
  }

  TenantTable.@Nullable Zone zone(int row) {
    return tenants.zone(row, ids.zone(records.idReference(row)));
  }

  IntervalPreferences terms(int row) {
    return ids.terms(records.idReference(row));
  }

  boolean isViaBroker(int row) {
    return ids.isViaBroker(records.idReference(row));
  }

  int telling(int row) {
    return ids.gap(records.idReference(row));
  }

  void telling(int row, int gap) {
    ids.gap(records.idReference(row), gap);
  }

  boolean is(int row, int flag) {
    return (records.flags(row) & flag) != 0;
  }

  void set(int row, int flag, boolean value) {
    records.flags(row, RowFlags.set(records.flags(row), flag, value));
  }

  /** What the client declared, with the given interval. */
  ClientSpec spec(int row, long intervalNanos) {
    Job job = jobs.of(row);
    TenantTable.Zone zone = zone(row);
    return new ClientSpec(
        id(row),
        records.session(row),
        incarnation(row),
        is(row, RowFlags.TCP) ? Transport.TCP : Transport.UDP,
        intervalNanos,
        is(row, RowFlags.ANONYMOUS),
        profiles.name(RowFlags.profile(records.flags(row))),
        zone == null ? "" : zone.name,
        machine(row),
        terms(row),
        job == null ? Watch.PHI : new Watch.Job(job.graceNanos, job.cron, job.runNanosMax));
  }

  static void check(ClientSpec spec) {
    String problem = ClientIds.textProblem(spec.id());
    if (problem != null) {
      throw new IllegalArgumentException("id " + problem);
    }
    checkZone(spec.zone());
    if (!spec.machine().isEmpty() && !ClientTraits.isZone(spec.machine())) {
      throw new IllegalArgumentException(ClientTraitsText.bound("machine"));
    }
    if (!spec.profile().isEmpty() && !Profile.isName(spec.profile())) {
      throw new IllegalArgumentException(
          "profile must be at most 16 characters from a-z, 0-9 and -");
    }
    checkNanos("graceNanos", spec.graceNanos(), ClientSpec.JOB_NANOS_MAX);
    checkNanos(
        "intervalNanos",
        spec.intervalNanos(),
        spec.isJob() ? Schedule.INTERVAL_NANOS_MAX : ArrivalModel.INTERVAL_NANOS_MAX);
  }

  private static void checkZone(String text) {
    if (text.length() > ClientSpec.ZONE_CHARS_MAX) {
      throw new IllegalArgumentException(
          "zone must be 0 to " + ClientSpec.ZONE_CHARS_MAX + " characters, was " + text.length());
    }
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) <= ' ' || text.charAt(i) > '~') {
        throw new IllegalArgumentException(
            "zone must be printable ASCII without spaces, found character code "
                + (int) text.charAt(i));
      }
    }
  }

  static void checkInterval(long intervalNanos) {
    checkNanos("intervalNanos", intervalNanos, ArrivalModel.INTERVAL_NANOS_MAX);
  }

  private static void checkNanos(String name, long nanos, long nanosMax) {
    if (nanos < 0 || nanos > nanosMax) {
      throw new IllegalArgumentException(name + " must be 0 to " + nanosMax + ", was " + nanos);
    }
  }
}
