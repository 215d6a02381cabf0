package io.phial.core.shard;

import io.phial.common.FairShares;
import io.phial.core.table.RowStorage;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The traces of a few clients, stored beside the rows so that other clients need no room. */
final class TraceTable {
  private final BitSet recorded = new BitSet();

  // The first places are for new clients, the others for requested ones. A map would box the row
  // on every beat.
  private int[] rows = {};
  private @Nullable TraceBuffer[] buffers = {};
  private final FairShares<Integer> requested = new FairShares<>();
  private int automaticMax;
  private int automatic;
  private long evicted;

  void enable(int newClientsMax, int requestedMax) {
    automaticMax = newClientsMax;
    rows = new int[newClientsMax + requestedMax];
    buffers = new TraceBuffer[rows.length];
    Arrays.fill(rows, RowStorage.NONE);
  }

  boolean contains(int row) {
    return row >= 0 && recorded.get(row);
  }

  TraceBuffer of(int row) {
    return at(placeOf(row, 0));
  }

  /** Starts recording a new client if there is room. */
  void added(int row, long nowNanos) {
    if (automatic < automaticMax) {
      automatic++;
      start(placeOf(RowStorage.NONE, 0), row, nowNanos);
    }
  }

  /**
   * Returns a client's trace. A new one may replace the least recently requested one of the tenant
   * with the most.
   */
  TraceBuffer request(int row, String tenant, long nowNanos) {
    if (!contains(row)) {
      if (automaticMax + requested.size() == rows.length) {
        remove(rows[requested.evict()]);
        evicted++;
      }
      start(placeOf(RowStorage.NONE, automaticMax), row, nowNanos);
    }
    int place = placeOf(row, 0);
    if (place >= automaticMax) {
      requested.add(place, tenant);
    }
    return at(place);
  }

  private void start(int place, int row, long nowNanos) {
    rows[place] = row;
    buffers[place] = new TraceBuffer(nowNanos);
    recorded.set(row);
  }

  void moved(int from, int to) {
    if (contains(from)) {
      rows[placeOf(from, 0)] = to;
      recorded.clear(from);
      recorded.set(to);
    }
  }

  void remove(int row) {
    if (contains(row)) {
      int place = placeOf(row, 0);
      rows[place] = RowStorage.NONE;
      buffers[place] = null;
      recorded.clear(row);
      requested.remove(place);
      automatic -= place < automaticMax ? 1 : 0;
    }
  }

  long evicted() {
    return evicted;
  }

  private TraceBuffer at(int place) {
    return Objects.requireNonNull(buffers[place]);
  }

  private int placeOf(int row, int first) {
    int place = first;
    while (rows[place] != row) {
      place++;
    }
    return place;
  }
}
