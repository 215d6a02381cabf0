package io.phial.node.cluster;

import com.hazelcast.core.EntryEvent;
import com.hazelcast.map.listener.EntryAddedListener;
import com.hazelcast.map.listener.EntryMergedListener;
import com.hazelcast.map.listener.EntryUpdatedListener;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Notifies listeners that the view may have changed, coalescing bursts. It is registered in
 * Hazelcast's configuration, because a listener added after the start can miss events. Does no work
 * on Hazelcast's threads.
 */
final class ViewChangeNotifier
    implements EntryAddedListener<String, byte[]>,
        EntryUpdatedListener<String, byte[]>,
        EntryMergedListener<String, byte[]> {
  private final BusHandlers handlers;
  private final List<Runnable> hints = new CopyOnWriteArrayList<>();
  private final AtomicBoolean underWay = new AtomicBoolean();

  ViewChangeNotifier(BusHandlers handlers) {
    this.handlers = handlers;
  }

  void add(Runnable hint) {
    hints.add(hint);
  }

  /** Schedules all listeners on the node's context. Thread-safe. */
  void hint() {
    if (underWay.compareAndSet(false, true)) {
      handlers.run(() -> {
        underWay.set(false);
        hints.forEach(Runnable::run);
      });
    }
  }

  @Override
  public void entryAdded(EntryEvent<String, byte[]> event) {
    hint();
  }

  @Override
  public void entryUpdated(EntryEvent<String, byte[]> event) {
    hint();
  }

  @Override
  public void entryMerged(EntryEvent<String, byte[]> event) {
    hint();
  }
}
