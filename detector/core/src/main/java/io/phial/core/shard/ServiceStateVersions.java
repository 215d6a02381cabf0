package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.core.placement.Slots;
import io.phial.core.record.ServiceState;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntConsumer;

/**
 * The {@linkplain ServiceState#version version} of each named service of a shard. A plain beat
 * touches nothing here: its clock is worked out from its arrival when somebody asks. Use it only on
 * the shard's thread.
 */
public final class ServiceStateVersions {
  private final ClientTable clients;
  private long[] versions = {};

  /** The last arrival that each version covers. */
  private long[] arrivalNanos = {};

  private short[] slots = {};

  ServiceStateVersions(ClientTable clients) {
    this.clients = clients;
  }

  /** Returns a row's version as it was last worked out, or 0 if it has none. */
  public long last(int row) {
    return row < versions.length ? versions[row] : 0;
  }

  /** Returns a row's version, given the logical clock and the monotonic one at this moment. */
  public long current(int row, long clock, long nowNanos) {
    long heardNanos = clients.lastArrivalNanos(row);
    long version = ServiceState.version(ServiceState.clockOf(last(row)), verdict(row));
    if (last(row) == 0 || heardNanos != arrivalNanos[row]) {
      onReport(row, clock - Math.max(0, nowNanos - heardNanos) / 1_000);
    } else if (version < last(row)) {
      onReport(row, 0);
    } else {
      versions[row] = version;
    }
    return versions[row];
  }

  /** Returns whether a row has had a beat that its version does not cover. */
  public boolean hasNewBeat(int row) {
    return last(row) == 0 || clients.lastArrivalNanos(row) != arrivalNanos[row];
  }

  /** Notes that a row shows a report from this clock. Its version grows in any case. */
  public void onReport(int row, long clock) {
    set(
        row,
        ServiceState.version(Math.max(clock, ServiceState.clockOf(last(row)) + 1), verdict(row)));
  }

  /** Gives a row, as it is now, a version. */
  public void set(int row, long version) {
    if (row >= versions.length) {
      versions = Arrays.copyOf(versions, row + row / 8 + 64);
      arrivalNanos = Arrays.copyOf(arrivalNanos, versions.length);
      slots = Arrays.copyOf(slots, versions.length);
    }
    if (versions[row] == 0) {
      slots[row] = (short) Slots.slotOf(clients.id(row));
    }
    versions[row] = version;
    arrivalNanos[row] = clients.lastArrivalNanos(row);
  }

  /** Visits the rows in some slots that have a version. */
  public void forEachIn(BitSet wanted, IntConsumer visitor) {
    for (int row = 0; row < versions.length; row++) {
      if (versions[row] != 0 && wanted.get(slots[row])) {
        visitor.accept(row);
      }
    }
  }

  /** Takes a row's version away. */
  public void clear(int row) {
    if (row < versions.length) {
      versions[row] = 0;
    }
  }

  /** Clients only move to lower rows. */
  void moved(int from, int to) {
    if (last(from) != 0) {
      versions[to] = versions[from];
      arrivalNanos[to] = arrivalNanos[from];
      slots[to] = slots[from];
      clear(from);
    }
  }

  private Verdict verdict(int row) {
    return RowFlags.verdict(clients.storage().flags(row));
  }
}
