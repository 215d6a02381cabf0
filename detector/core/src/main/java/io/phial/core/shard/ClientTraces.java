package io.phial.core.shard;

import io.phial.core.clock.ShardClock;
import io.phial.core.job.Job;
import io.phial.core.table.RowStorage;
import io.phial.protocol.ClientIds;

/**
 * Records the last five minutes of beats and phi for a bounded number of clients. Use it only on
 * the shard's thread.
 *
 * <p>It needs no timer. Phi is a function of the silence, so each gap is sampled when it ends,
 * before the model learns from the beat, and at each verdict.
 */
public final class ClientTraces {
  /** The most memory that the points of one trace take. */
  public static final int BYTES_MAX = TraceBuffer.POINTS_MAX * Long.BYTES;

  /** A part of the curve that rises by less is drawn as a straight line. */
  private static final double STRAIGHT_PHI = 1;

  /** Limits a gap to 32 straight lines. */
  private static final int HALVINGS_MAX = 5;

  private final ShardClock clock;
  private final ClientTable clients;
  private final RowStorage storage;
  private final Deadlines deadlines;

  ClientTraces(ShardClock clock, ClientTable clients, Deadlines deadlines) {
    this.clock = clock;
    this.clients = clients;
    this.storage = clients.storage();
    this.deadlines = deadlines;
  }

  /**
   * Turns recording on. Call it once, before {@link #read}.
   *
   * @param newClientsMax how many clients to record from their start, 0 or more
   * @param requestedMax how many others to record from their first {@link #read}, 1 or more
   */
  public void enable(int newClientsMax, int requestedMax) {
    clients.traces().enable(newClientsMax, requestedMax);
  }

  /** Returns a client's trace up to now, and starts recording it if necessary. */
  public ClientTrace read(int row, long nowNanos) {
    storage.check(row);
    clock.input(nowNanos);
    TraceBuffer copy =
        clients.traces().request(row, ClientIds.tenant(clients.id(row)), nowNanos).copy();
    addGap(copy, row, false);
    return copy.toTrace();
  }

  /** Returns how many requested traces had to make room for others. */
  public long evicted() {
    return clients.traces().evicted();
  }

  /** Call before the beat changes the client's estimate. */
  void onBeat(int row) {
    if (clients.traces().contains(row)) {
      addGap(clients.traces().of(row), row, true);
    }
  }

  /** Keeps the curve that led to a verdict. Call before the verdict changes. */
  void onWorseVerdict(int row) {
    if (clients.traces().contains(row)) {
      addGap(clients.traces().of(row), row, false);
    }
  }

  private void addGap(TraceBuffer buffer, int row, boolean beat) {
    long now = clock.nowNanos();
    long length = Math.min(now - buffer.endNanos(), TraceBuffer.WINDOW_NANOS);
    if (length > 0) {
      long from = now - length;
      if (buffer.isEmpty() || length == TraceBuffer.WINDOW_NANOS) {
        buffer.add(from, phi(row, from), false);
      }
      long rise = riseNanos(row);
      if (rise - from > 0 && now - rise > 0) {
        from = rise;
        buffer.add(from, phi(row, from), false);
      }
      addBetween(buffer, row, from, now, HALVINGS_MAX);
    }
    buffer.add(now, phi(row, now), beat);
  }

  private void addBetween(TraceBuffer buffer, int row, long from, long to, int halvings) {
    // A trace is drawn at a scale of minutes, where shorter parts are invisible.
    if (halvings > 0 && to - from > 50_000_000L && phi(row, to) - phi(row, from) > STRAIGHT_PHI) {
      long middle = from + (to - from) / 2;
      addBetween(buffer, row, from, middle, halvings - 1);
      buffer.add(middle, phi(row, middle), false);
      addBetween(buffer, row, middle, to, halvings - 1);
    }
  }

  /** Returns when phi starts to rise in the current gap. */
  private long riseNanos(int row) {
    Job job = clients.jobs().of(row);
    return job != null
        ? job.lastNanos() + job.waitNanos(clock)
        : clients.lastArrivalNanos(row) + clients.intervalNanos(row);
  }

  private double phi(int row, long atNanos) {
    return deadlines.phi(row, atNanos);
  }
}
