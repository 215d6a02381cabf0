package io.phial.core.registry;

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
    return at(placeOf(row));
  }

  /** Starts recording a new client if there is room. */
  void added(int row, long nowNanos) {
    if (automatic < automaticMax) {
      automatic++;
      start(placeOf(RowStorage.NONE), row, nowNanos);
    }
  }

  /** Returns a client's trace. A new one may replace the least recently requested one. */
  TraceBuffer request(int row, long nowNanos) {
    if (!contains(row)) {
      start(freeRequestedPlace(), row, nowNanos);
    }
    TraceBuffer buffer = of(row);
    buffer.readNanos = nowNanos;
    return buffer;
  }

  private int freeRequestedPlace() {
    int oldest = automaticMax;
    for (int place = automaticMax; place < rows.length; place++) {
      if (rows[place] == RowStorage.NONE) {
        return place;
      }
      if (at(place).readNanos - at(oldest).readNanos < 0) {
        oldest = place;
      }
    }
    remove(rows[oldest]);
    evicted++;
    return oldest;
  }

  private void start(int place, int row, long nowNanos) {
    rows[place] = row;
    buffers[place] = new TraceBuffer(nowNanos);
    recorded.set(row);
  }

  void moved(int from, int to) {
    if (contains(from)) {
      rows[placeOf(from)] = to;
      recorded.clear(from);
      recorded.set(to);
    }
  }

  void remove(int row) {
    if (contains(row)) {
      int place = placeOf(row);
      rows[place] = RowStorage.NONE;
      buffers[place] = null;
      recorded.clear(row);
      automatic -= place < automaticMax ? 1 : 0;
    }
  }

  long evicted() {
    return evicted;
  }

  private TraceBuffer at(int place) {
    return Objects.requireNonNull(buffers[place]);
  }

  private int placeOf(int row) {
    int place = 0;
    while (rows[place] != row) {
      place++;
    }
    return place;
  }
}
