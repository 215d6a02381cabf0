package io.phial.node.store;

import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent;
import io.vertx.core.Completable;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.util.concurrent.Executor;

/**
 * The vertx-hazelcast cluster manager, with event handling moved off Hazelcast's threads.
 *
 * <p>The original scans and rewrites shared maps inside Hazelcast's membership and merge callbacks.
 * A migrating partition cannot respond there, so a merge hangs forever (vertx-hazelcast issue 215).
 * This class handles the events in order on a dedicated thread.
 */
final class SingleThreadClusterManager extends HazelcastClusterManager {
  private final Executor serial;
  private volatile boolean abandoned;

  SingleThreadClusterManager(HazelcastInstance hazelcast, Executor serial) {
    super(hazelcast);
    this.serial = serial;
  }

  /** Turns leaving into a no-op, because Hazelcast has stopped and every call would fail. */
  void abandon() {
    abandoned = true;
  }

  @Override
  public void leave(Completable<Void> promise) {
    if (abandoned) {
      promise.succeed();
    } else {
      super.leave(promise);
    }
  }

  // Unlike the overridden methods, these are not synchronized. They would block on a handler
  // running on the serial thread.
  @Override
  @SuppressWarnings("UnsynchronizedOverridesSynchronized")
  public void memberAdded(MembershipEvent event) {
    serial.execute(() -> super.memberAdded(event));
  }

  @Override
  @SuppressWarnings("UnsynchronizedOverridesSynchronized")
  public void memberRemoved(MembershipEvent event) {
    serial.execute(() -> super.memberRemoved(event));
  }

  @Override
  @SuppressWarnings("UnsynchronizedOverridesSynchronized")
  public void stateChanged(LifecycleEvent event) {
    serial.execute(() -> super.stateChanged(event));
  }
}
