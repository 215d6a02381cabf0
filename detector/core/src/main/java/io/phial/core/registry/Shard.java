package io.phial.core.registry;

import io.phial.core.phi.ArrivalModel;
import io.phial.core.phi.CalibratedModel;
import java.util.function.IntConsumer;

/**
 * The clients of one event loop, and the only writer of their records. Not thread-safe: single
 * writer. A beat allocates nothing and takes constant time; so does a tick per row that is due.
 *
 * <p>Time: every method takes the same monotonic clock. The shard keeps its own time, which stands
 * still while the shard does: when an input finds the last tick overdue by more than {@link
 * ShardOptions#stallNanos}, the excess is not counted, beats teach nothing and no verdict is given
 * until two ticks came on time, so that all that waited in the sockets is read first.
 *
 * <p>Bounds: {@link ShardOptions#clientsMax} rows, and the {@link SharedCapacity}. When they are
 * used up, the client that has been DEAD or LEFT for longest makes room, without a verdict; when
 * there is none, the newcomer is refused and counted. A tick looks at {@value #DUE_PER_TICK} due
 * rows at most; the others follow in the next one. The memory of clients that left is given back
 * bit by bit, with the ticks.
 *
 * <p>A row is the handle of a client until it is dropped, or until {@link #onTick} moves it, which
 * it does only while less than half of some thousands of rows are in use. So do not keep a row
 * across ticks; ask {@link #rowOf} or {@link #rowOfSession} again.
 */
public final class Shard {
  /** No such row. */
  public static final int NONE = -1;

  /** The longest quiet that a client can announce, in nanoseconds; a longer one is cut. */
  public static final long QUIET_NANOS_MAX = BeatHandler.QUIET_NANOS_MAX;

  private static final int DUE_PER_TICK = 20_000;

  private final PauseAwareClock clock;
  private final ClientTable clients;
  private final RowStorage records;
  private final TimingWheel wheel;
  private final ClientJudge judge;
  private final IntervalAdjuster pacing;
  private final BeatHandler beats;
  private final RegistrationHandler registrations;
  private final TimingWheel.Due onDue = this::onDue;
  private final ClientTable.Moved onMoved;

  /** Creates an empty shard; starts nothing. */
  public Shard(ShardOptions options, VerdictSink sink, long nowNanos) {
    this(options, SharedCapacity.OWN, sink, nowNanos);
  }

  /** Creates an empty shard that shares its places with others; starts nothing. */
  public Shard(ShardOptions options, SharedCapacity capacity, VerdictSink sink, long nowNanos) {
    this.clock = new PauseAwareClock(options.tickNanos(), options.stallNanos(), nowNanos);
    int seed = (int) (nowNanos ^ nowNanos >>> 32);
    this.clients = new ClientTable(options.clientsMax(), capacity, seed);
    this.records = clients.records();
    this.wheel = new TimingWheel(records, options.tickNanos(), nowNanos);
    this.judge = new ClientJudge(options, sink, clients, wheel, clock);
    this.pacing = new IntervalAdjuster(clients, judge);
    this.beats = new BeatHandler(clock, clients, judge, pacing);
    this.registrations = new RegistrationHandler(options, clock, clients, judge, pacing, beats);
    this.onMoved = judge::moved;
  }

  /**
   * Registers or re-registers a client (counts as a beat); {@link #NONE} when the shard is full.
   * Its counter goes on in the same session and begins anew in another one. A higher incarnation
   * starts a fresh estimate; a lower one comes from a process that is gone and changes nothing,
   * unless it has a new session. A session that another client had is that client's no longer.
   *
   * <p>A client that LEFT stays so when it registers in the session that it had, unless its
   * incarnation is higher or 0: that may be a copy which was under way for longer than its goodbye.
   * It is back when it beats in the session that it is given then.
   *
   * @throws IllegalArgumentException when id or interval are out of bounds; nothing changed
   */
  public int register(ClientSpec spec, long nowNanos) {
    ClientTable.check(spec);
    clock.input(nowNanos);
    return registrations.register(spec);
  }

  /**
   * Takes a client over from a dead node: UNKNOWN, armed with a full grace from now; one that was
   * DEAD or LEFT stays so. A client that is here already stays as it is.
   *
   * @param spreadNanos the graces of many clients end spread over this time, by a hash of the id
   * @param nowEpochMillis wall clock, against which an announced quiet is measured
   * @return the row, or {@link #NONE} when the shard is full or the client is anonymous
   * @throws IllegalArgumentException when id or interval are out of bounds; nothing changed
   */
  public int restore(ClientRecord record, long spreadNanos, long nowNanos, long nowEpochMillis) {
    ClientTable.check(record.spec());
    clock.input(nowNanos);
    return registrations.restore(record, spreadNanos, nowEpochMillis);
  }

  /** The row of an id, or {@link #NONE}. */
  public int rowOf(String id) {
    return clients.rowOf(id);
  }

  /** The row of a datagram session, or {@link #NONE}. */
  public int rowOfSession(int session) {
    return clients.rowOfSession(session);
  }

  /**
   * Finds many sessions at a time, in a fraction of the time of {@link #rowOfSession} for each.
   *
   * @param rows takes the row of each, or {@link #NONE}
   */
  public void rowsOfSessions(int[] sessions, int[] rows, int count) {
    clients.rowsOfSessions(sessions, rows, count);
  }

  /** True when the client of a row has beaten in its session: the counter cannot begin anew. */
  public boolean isSessionUsed(int row) {
    records.check(row);
    return clients.is(row, RowFlags.SEQUENCED);
  }

  /** Gives a client another session, in which its counter begins anew; not a beat. */
  public void session(int row, int session) {
    records.check(row);
    clients.changeSession(row, session);
  }

  /**
   * True when a client that is not ALIVE beats with a counter far behind its last one. Either it is
   * an old beat played back, or the counter began anew unheard: it has to register again.
   */
  public boolean isLost(int row, int sequence) {
    return beats.isLost(row, sequence);
  }

  /** Beats, goodbyes and announcements refused since their counter was no newer than the last. */
  public long repeated() {
    return beats.repeated();
  }

  /**
   * Takes a beat. One of a client that said goodbye is a straggler and changes nothing, but for the
   * first one in a new {@link #session}.
   *
   * @param sequence the low 16 bits of the client's counter, or -1 when it sends none
   * @return false when the beat was a repeat and changed nothing
   */
  public boolean onBeat(int row, int sequence, long nowNanos) {
    return beats.onBeat(row, sequence, nowNanos);
  }

  /**
   * Takes a packet of a client whose interval is a keep alive: a promise not to be silent for
   * longer, while it may be heard sooner at any time. So what comes within the interval counts as a
   * beat but says nothing about the client's pace.
   */
  public void onKeepAlive(int row, long nowNanos) {
    beats.onKeepAlive(row, nowNanos);
  }

  /**
   * Takes many beats of one instant, as {@link #onBeat} would one after the other. First it looks
   * at all their records, so that the machine fetches them together: most of the cost of a beat.
   *
   * @param sequences of each as for {@link #onBeat}
   * @param count how many; no more than either array holds
   * @return beats that were no repeats
   */
  public int onBeats(int[] rows, int[] sequences, int count, long nowNanos) {
    clock.input(nowNanos);
    int inUse = records.touch(rows, count);
    if (inUse < count) {
      throw new IllegalArgumentException("rows must be in use, of " + count + " were " + inUse);
    }
    int taken = 0;
    for (int i = 0; i < count; i++) {
      taken += beats.onBeat(rows[i], sequences[i], nowNanos) ? 1 : 0;
    }
    return taken;
  }

  /**
   * The client announced another interval; counts as a beat. The schedule starts anew, what was
   * learned of its loss and relative jitter stays.
   *
   * @param sequence as for {@link #onBeat}: what the client sent before is then known for old
   * @param intervalNanos above 0, at most {@link ArrivalModel#INTERVAL_NANOS_MAX}
   * @return false when the announcement was a repeat and changed nothing
   * @throws IllegalArgumentException when the interval is out of bounds; nothing changed
   */
  public boolean onInterval(int row, int sequence, long intervalNanos, long nowNanos) {
    records.check(row);
    if (intervalNanos == 0) {
      throw new IllegalArgumentException("intervalNanos must be above 0, was 0");
    }
    ClientTable.checkInterval(intervalNanos);
    clock.input(nowNanos);
    return beats.onAnnounced(row, sequence, intervalNanos, 0);
  }

  /**
   * The client announced to be quiet until an instant; counts as a beat. It is expected again
   * within one interval after that instant. A later beat before it ends the quiet.
   *
   * @param sequence as for {@link #onBeat}: what the client sent before is then known for old
   * @param untilNanos on the clock of this shard; at most {@link #QUIET_NANOS_MAX} from now count
   * @return false when the announcement was a repeat and changed nothing
   */
  public boolean onQuiet(int row, int sequence, long untilNanos, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    return beats.onAnnounced(row, sequence, 0, untilNanos - nowNanos);
  }

  /**
   * The client's connection ended without a goodbye: an anonymous client is DEAD at once, a named
   * one SUSPECT, and DEAD after {@link ShardOptions#reconnectGraceNanos}, unless it comes back.
   * While impaired this is remembered and judged later.
   */
  public void onClosed(int row, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    judge.closed(row, clock.localNanos(), nowNanos);
  }

  /**
   * The client said goodbye.
   *
   * @param sequence as for {@link #onBeat}: one that is no newer than the last beat is an old
   *     goodbye played back, and changes nothing
   */
  public void onGoodbye(int row, int sequence, long nowNanos) {
    records.check(row);
    if (!beats.isRepeat(row, sequence)) {
      onGoodbye(row, nowNanos);
    }
  }

  /** The client said goodbye over its connection. */
  public void onGoodbye(int row, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    if (judge.verdict(row) != Verdict.LEFT) {
      judge.change(
          row,
          Verdict.LEFT,
          Evidence.GOODBYE,
          ClientReasonText.goodbye(),
          clock.localNanos(),
          nowNanos);
    }
    // Its session is over with it, also when it never beat.
    clients.set(row, RowFlags.SEQUENCED, true);
  }

  /**
   * Who beats for the client has seen that its process is gone: DEAD at once, also while impaired,
   * since this is said and not concluded.
   *
   * @param how it was seen, for people; may be empty
   */
  public void onGone(int row, String how, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    Verdict verdict = judge.verdict(row);
    if (verdict != Verdict.LEFT && verdict != Verdict.DEAD) {
      String reason = ClientReasonText.gone(how);
      judge.change(row, Verdict.DEAD, Evidence.REPORTED, reason, clock.localNanos(), nowNanos);
    }
  }

  /** Forgets a client without a verdict: it moved, or its slot did. */
  public void drop(int row) {
    records.check(row);
    judge.freed(row);
    clients.remove(row);
  }

  /** Judges what is due. Call every {@link ShardOptions#tickNanos}. */
  public void onTick(long nowNanos) {
    if (clock.tick(nowNanos)) {
      wheel.advance(clock.localNanos(), DUE_PER_TICK, onDue);
    }
    clients.compact(onMoved);
  }

  private void onDue(int row) {
    if (judge.onDue(row, clock.localNanos(), clock.nowNanos())) {
      drop(row);
    }
  }

  /** While impaired, no verdict gets worse; due ones wait. */
  public void impaired(boolean impaired, long nowNanos) {
    clock.input(nowNanos);
    judge.impaired(impaired);
  }

  /** Suspicion of one client now: finite, 0 or more; allocates nothing. */
  public double phi(int row, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    long[] page = records.page(row);
    int at = records.at(row);
    long localNanos = clock.localNanos();
    return CalibratedModel.isEarly(page, at, localNanos)
        ? 0
        : judge.model(row).phi(page, at, localNanos);
  }

  /**
   * When the suspicion of a client will reach a threshold if no beat comes, on the clock of this
   * shard; allocates nothing.
   *
   * @param threshold phi, above 0
   */
  public long deadlineNanos(int row, double threshold, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    long local = judge.model(row).deadlineNanos(records.page(row), records.at(row), threshold);
    return local - clock.localNanos() + nowNanos;
  }

  /** One client as of now. */
  public ClientSnapshot snapshot(int row, long nowNanos) {
    records.check(row);
    clock.input(nowNanos);
    ClientReasonText.Numbers numbers = judge.numbers(row, clock.localNanos());
    Verdict verdict = judge.verdict(row);
    boolean isFinal = verdict == Verdict.DEAD || verdict == Verdict.LEFT;
    long suspectIn = judge.dueNanos(row, Verdict.ALIVE) - clock.localNanos();
    long deadIn = judge.dueNanos(row, Verdict.SUSPECT) - clock.localNanos();
    if (verdict == Verdict.SUSPECT && clients.is(row, RowFlags.CLOSED)) {
      deadIn = records.deadline(row) - clock.localNanos();
    }
    boolean suspected = verdict == Verdict.SUSPECT || isFinal;
    return new ClientSnapshot(
        clients.spec(row, numbers.intervalNanos()),
        verdict,
        numbers.phi(),
        numbers.silenceNanos(),
        records.beats(row),
        numbers.lossRate(),
        suspected ? Math.min(suspectIn, -1) : suspectIn,
        isFinal ? Math.min(deadIn, -1) : deadIn,
        judge.explain(row, numbers),
        pacing.explain(row, numbers.lossRate()));
  }

  /** Chooses intervals anew while clients beat; as the shard, for one thread. */
  public IntervalAdjuster pacing() {
    return pacing;
  }

  /** What to keep of a client for takeover. An undeclared interval is 0 in its spec. */
  public ClientRecord record(int row, String home, long nowNanos, long nowEpochMillis) {
    records.check(row);
    clock.input(nowNanos);
    long[] page = records.page(row);
    int at = records.at(row);
    ArrivalModel model = judge.model(row);
    boolean declared = clients.is(row, RowFlags.DECLARED);
    boolean known = declared || RowFlags.cadence(records.flags(row)) >= IntervalLearner.KNOWN;
    long quiet = model.lastArrivalNanos(page, at) - clock.localNanos();
    long silence = Math.max(0, -quiet);
    return new ClientRecord(
        clients.spec(row, declared ? model.intervalNanos(page, at) : 0),
        home,
        judge.verdict(row),
        nowEpochMillis - silence / 1_000_000,
        known ? model.exported(page, at) : new byte[0],
        quiet > 0 ? nowEpochMillis + quiet / 1_000_000 : 0);
  }

  /** Visits every row in use; the visitor may drop the row it is given. */
  public void forEachRow(IntConsumer visitor) {
    for (int row = 0; row < records.rowsBound(); row++) {
      if (records.isInUse(row)) {
        visitor.accept(row);
      }
    }
  }

  /**
   * Visits the rows in use of one stretch, for who cannot take the time for all at once. Begin with
   * {@link Integer#MAX_VALUE} and go on with what is returned, also after ticks: clients only ever
   * move to lower rows, so none is passed over, but one that moves meanwhile may be visited twice.
   *
   * @param bound only rows below this
   * @param rows how many to look at, 1 or more
   * @return the bound of the next stretch; 0 when all were visited
   */
  public int forEachRowBelow(int bound, int rows, IntConsumer visitor) {
    int from = Math.min(bound, records.rowsBound());
    int until = Math.max(0, from - rows);
    for (int row = from - 1; row >= until; row--) {
      if (records.isInUse(row)) {
        visitor.accept(row);
      }
    }
    return until;
  }

  /** True when a client was heard here within this time; looks at all of them in the worst case. */
  public boolean isAnyHeardWithin(long nanos, long nowNanos) {
    clock.input(nowNanos);
    for (int row = 0; row < records.rowsBound(); row++) {
      if (records.isInUse(row) && !clients.is(row, RowFlags.UNHEARD)) {
        long last = judge.lastArrivalNanos(row);
        long silence = clock.localNanos() - last;
        if (silence >= 0 && silence < nanos) {
          return true;
        }
      }
    }
    return false;
  }

  /** Clients held. */
  public int size() {
    return records.size();
  }

  /** Clients held that have this verdict. */
  public int count(Verdict verdict) {
    return judge.count(verdict);
  }

  /** What a client declared, without the cost of a snapshot. */
  public ClientSpec spec(int row) {
    records.check(row);
    return clients.spec(row, judge.intervalNanos(row));
  }

  /** True when a client beats at another interval than it declared, and is judged by that. */
  public boolean isFoundOut(int row) {
    records.check(row);
    return judge.model(row).isFoundOut(records.page(row), records.at(row));
  }

  /** The id of a client, without the cost of a snapshot. */
  public String id(int row) {
    records.check(row);
    return clients.id(row);
  }

  /** The verdict of a client, without the cost of a snapshot. */
  public Verdict verdict(int row) {
    records.check(row);
    return judge.verdict(row);
  }

  /**
   * True when a client may be well where this node cannot see: it was taken over and not heard here
   * yet, or not heard since a node went out of reach that is still away. SUSPECT and DEAD of such a
   * client are partial.
   */
  public boolean isOutOfSight(int row) {
    records.check(row);
    return judge.isOutOfSight(row);
  }

  /** A node went out of reach: whoever was heard by way of it may be cut off with it. */
  public void onCut(long nowNanos) {
    clock.input(nowNanos);
    judge.sight().cut(clock.localNanos());
  }

  /**
   * A node is back in reach. No client that was silent since before the newest cut becomes DEAD
   * before the time to settle and a full grace have passed.
   *
   * @param settleNanos what the node may need until it passes beats on again, 0 or more
   * @param whole no other node is out of reach
   */
  public void onMended(long settleNanos, boolean whole, long nowNanos) {
    clock.input(nowNanos);
    judge.sight().mended(settleNanos, whole, clock.localNanos());
  }

  /** Registrations and takeovers refused because the shard was full. */
  public long refused() {
    return registrations.refused();
  }

  /** Total time not counted because the shard itself stood still, in nanoseconds. */
  public long stalledNanos() {
    return clock.stalledNanos();
  }

  /** How often so many clients fell silent together that DEAD was slowed down. */
  public long commonCauses() {
    return judge.commonCause().episodes();
  }

  /** How often a DEAD that was due was put off for a common cause. */
  public long deadHeldBack() {
    return judge.commonCause().heldBack();
  }

  /** Clients whose zone was one too many for the shard to tell it from others. */
  public long zonesRefused() {
    return clients.zones().refused();
  }

  /** True from the end of a stall until verdicts are given again. */
  public boolean isSettling() {
    return clock.isSettling();
  }

  /** Bytes held for records and ids, free ones included. */
  public long bytesHeld() {
    return clients.bytesHeld();
  }
}
