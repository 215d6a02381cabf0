package io.phial.node.cluster;

import com.hazelcast.cluster.Member;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent;
import io.vertx.core.Completable;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import io.vertx.spi.cluster.hazelcast.impl.SubsMapHelper;
import io.vertx.spi.cluster.hazelcast.impl.Throttling;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * The vertx-hazelcast cluster manager, with event handling moved off Hazelcast's threads.
 *
 * <p>The original scans and rewrites shared maps inside Hazelcast's membership and merge callbacks.
 * A migrating partition cannot respond there, so a merge hangs forever (vertx-hazelcast issue 215).
 * This class handles the events in order on a dedicated thread.
 *
 * <p>The original also looks up each address in those maps. After the loss of a member, and over a
 * lossy network, they can be out of reach for a minute. This class needs only the member list.
 */
final class SingleThreadClusterManager extends HazelcastClusterManager {
  private final Executor serial;
  private volatile boolean abandoned;

  SingleThreadClusterManager(HazelcastInstance hazelcast, Executor serial) {
    super(hazelcast);
    this.serial = serial;
  }

  /** Notes that Hazelcast has stopped. Leaving then makes no call to it, as each would fail. */
  void abandon() {
    abandoned = true;
  }

  /** Reads the node from the address, which names it. */
  @Override
  public void getRegistrations(String address, Completable<List<RegistrationInfo>> promise) {
    promise.succeed(
        List.of(new RegistrationInfo(ClusteredEventBus.sessionIdOf(address), 0, false)));
  }

  /** Reads the member list, unless the node's port was still unknown when it joined. */
  @Override
  public void getNodeInfo(String sessionId, Completable<NodeInfo> promise) {
    for (Member member : getHazelcastInstance().getCluster().getMembers()) {
      int port = Integer.parseInt(member.getAttribute(HazelcastSettings.BUS_PORT_ATTRIBUTE));
      if (port != 0
          && sessionId.equals(member.getAttribute(HazelcastSettings.SESSION_ID_ATTRIBUTE))) {
        promise.succeed(new NodeInfo(member.getAddress().getHost(), port, null));
        return;
      }
    }
    super.getNodeInfo(sessionId, promise);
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
    serial.execute(() -> super.memberRemoved(event));
  }

  @Override
  @SuppressWarnings("UnsynchronizedOverridesSynchronized")
  public void stateChanged(LifecycleEvent event) {
    serial.execute(() -> super.stateChanged(event));
  }
}
