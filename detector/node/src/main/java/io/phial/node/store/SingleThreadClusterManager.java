package io.phial.node.store;

import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import io.vertx.spi.cluster.hazelcast.impl.SubsMapHelper;
import io.vertx.spi.cluster.hazelcast.impl.Throttling;
import java.lang.reflect.Field;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * The vertx-hazelcast cluster manager, with event handling moved off Hazelcast's threads.
 *
 * <p>The original scans and rewrites shared maps inside Hazelcast's membership and merge callbacks.
 * A migrating partition cannot respond there, so a merge hangs forever (vertx-hazelcast issue 215).
 * This class handles the events in order on a dedicated thread.
 */
final class SingleThreadClusterManager extends HazelcastClusterManager {
  private final Executor serial;
  private final Map<String, NodeInfo> addresses = new ConcurrentHashMap<>();
  private volatile boolean abandoned;

  SingleThreadClusterManager(HazelcastInstance hazelcast, Executor serial) {
    super(hazelcast);
    this.serial = serial;
  }

  /** Notes that Hazelcast has stopped. Leaving then makes no call to it, as each would fail. */
  void abandon() {
    abandoned = true;
  }

  /**
   * The original asks Hazelcast before each new connection of the bus. Under packet loss, the bus
   * would then wait for Hazelcast's connections too, which can be stuck for a minute.
   */
  @Override
  public void getNodeInfo(String nodeId, Completable<NodeInfo> promise) {
    NodeInfo known = addresses.get(nodeId);
    if (known != null) {
      promise.succeed(known);
    } else {
      Future.<NodeInfo>future(asked -> super.getNodeInfo(nodeId, asked))
          .onSuccess(found -> addresses.put(nodeId, found))
          .onComplete(promise);
    }
  }

  @Override
  public void leave(Completable<Void> promise) {
    if (!abandoned) {
      super.leave(promise);
      return;
    }
    try {
      endThreads();
      promise.succeed();
    } catch (ReflectiveOperationException e) {
      promise.fail(e);
    }
  }

  /** The original cannot end these without Hazelcast, so each rejoin would leak them. */
  private void endThreads() throws ReflectiveOperationException {
    Object subscriptions = field(HazelcastClusterManager.class, "subsMapHelper", this);
    Object throttling = field(SubsMapHelper.class, "throttling", subscriptions);
    end(field(Throttling.class, "executorService", throttling));
    end(field(HazelcastClusterManager.class, "eventExecutor", this));
    end(field(HazelcastClusterManager.class, "lockReleaseExec", this));
  }

  private static void end(@Nullable Object executor) {
    if (executor instanceof ExecutorService threads) {
      threads.shutdownNow();
    }
  }

  private static @Nullable Object field(Class<?> type, String name, @Nullable Object owner)
      throws ReflectiveOperationException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return owner == null ? null : field.get(owner);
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
    addresses.remove(event.getMember().getAttribute(HazelcastSettings.LIFE_ATTRIBUTE));
    serial.execute(() -> super.memberRemoved(event));
  }

  @Override
  @SuppressWarnings("UnsynchronizedOverridesSynchronized")
  public void stateChanged(LifecycleEvent event) {
    serial.execute(() -> super.stateChanged(event));
  }
}
