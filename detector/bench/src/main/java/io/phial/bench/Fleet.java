package io.phial.bench;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * One failure detector's state for many clients, accessed by direct handle or by id through a
 * concurrent map. Not thread-safe.
 *
 * @param <D> the detector of one client
 */
abstract class Fleet<D> {
  /** The sample window size of the other detectors. */
  static final int WINDOW = 200;

  final String[] ids;
  private final D[] handles;
  private final Map<String, D> byId = new ConcurrentHashMap<>();

  @SuppressWarnings("unchecked")
  Fleet(String[] ids, Object[] handles, Supplier<D> create) {
    this.ids = ids;
    this.handles = (D[]) handles;
    for (int client = 0; client < handles.length; client++) {
      this.handles[client] = create.get();
      byId.put(ids[client], this.handles[client]);
    }
  }

  /** Generates typical client ids. */
  static String[] ids(int clients) {
    String[] ids = new String[clients];
    for (int client = 0; client < clients; client++) {
      ids[client] = "client-" + client;
    }
    return ids;
  }

  /** Records a beat and returns phi at a later time. */
  double beat(int client, long nanos, long laterNanos) {
    return beat(handles[client], nanos, laterNanos);
  }

  /** Looks up the client by id, records a beat and returns phi. */
  double beatById(int client, long nanos, long laterNanos) {
    D found = byId.get(ids[client]);
    return found == null ? Double.NaN : beat(found, nanos, laterNanos);
  }

  abstract double beat(D detector, long nanos, long laterNanos);

  /** Returns the root object for measuring memory. */
  Object memory() {
    return byId;
  }

  /** Advances time. Most detectors ignore this. */
  void tick(long nanos) {}
}
