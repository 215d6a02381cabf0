package io.phial.node.cluster;

import io.phial.core.placement.View;
import io.phial.core.record.ServiceState;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory view store that the test controls. Operations complete immediately, wait for {@link
 * #answer}, or fail while the view store is away. Results reflect the state at request time.
 */
public final class RecordingViewStore implements ViewStore {
  /** Stands in for the disks. */
  public final Map<String, ServiceState> states = new ConcurrentSkipListMap<>();

  public final List<View> written = new ArrayList<>();
  public final Map<Integer, byte[]> timings = new TreeMap<>();
  public @Nullable View view;
  public boolean away;

  /** Makes operations fail while the view store appears healthy. */
  public volatile boolean failing;

  public boolean holding;
  public boolean beaten;

  public int viewReads;

  /** How many nodes share the view store. */
  public int members = 1;

  public Set<String> memberIds = Set.of();

  /** The nodes that gossip declared dead, each with its last incarnation. */
  public final List<String> dead = new ArrayList<>();

  private final ArrayDeque<Runnable> held = new ArrayDeque<>();

  /** Completes all held operations in order. */
  public void answer() {
    holding = false;
    for (Runnable next = held.poll(); next != null; next = held.poll()) {
      next.run();
    }
  }

  private <T extends @Nullable Object> Future<T> operate(Supplier<? extends T> operation) {
    Promise<T> promise = Promise.promise();
    boolean fails = away || failing;

    T value = fails ? null : operation.get();
    Runnable end = fails ? () -> promise.fail("the store is away") : () -> promise.complete(value);
    if (holding) {
      held.add(end);
    } else {
      end.run();
    }
    return promise.future();
  }

  @Override
  public Future<Void> start() {
    return Future.succeededFuture();
  }

  @Override
  public Future<Optional<View>> readView() {
    viewReads++;
    return operate(() -> Optional.ofNullable(view));
  }

  @Override
  public long viewEpoch() {
    return view == null ? 0 : view.epoch();
  }

  @Override
  public Future<Boolean> writeView(long expectedEpoch, View next) {
    return operate(() -> {
      long epoch = view == null ? 0 : view.epoch();
      if (beaten || epoch != expectedEpoch) {
        return false;
      }
      view = next;
      written.add(next);
      return true;
    });
  }

  @Override
  public void onViewHint(Runnable hint) {}

  @Override
  public Future<Void> writeTimings(Map<Integer, byte[]> bySlot) {
    return operate(() -> {
      timings.putAll(bySlot);
      return null;
    });
  }

  @Override
  public Future<Map<Integer, byte[]>> readTimings(BitSet slots) {
    return operate(() -> Map.copyOf(timings));
  }

  @Override
  public void memberDead(String nodeId, long incarnation) {
    dead.add(nodeId + " " + incarnation);
  }

  @Override
  public Future<Void> rejoin() {
    return Future.succeededFuture();
  }

  @Override
  public Future<Void> stop() {
    return Future.succeededFuture();
  }

  @Override
  public Set<String> memberIds() {
    return memberIds;
  }

  @Override
  public int members() {
    return members;
  }

  @Override
  public boolean isUsable() {
    return !away;
  }
}
