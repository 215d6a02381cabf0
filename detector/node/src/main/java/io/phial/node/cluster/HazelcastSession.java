package io.phial.node.cluster;

import com.hazelcast.cluster.Cluster;
import com.hazelcast.cluster.Member;
import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import com.hazelcast.core.LifecycleService;
import com.hazelcast.map.IMap;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.file.FileSystemOptions;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Hazelcast instance and its clustered Vert.x, from join to leave. A node that rejoins gets a new
 * session. Opening and closing block and run on the lifecycle thread.
 */
final class HazelcastSession {

  private static final Logger LOG = LoggerFactory.getLogger(HazelcastSession.class);
  private static final int CLOSE_SECONDS_MAX = 8;

  private final HazelcastInstance hazelcast;
  private final ExecutorService membership;
  private final SingleThreadClusterManager manager;
  private final IMap<String, byte[]> view;
  private final Cluster cluster;
  private final IMap<String, byte[]> timings;
  private @Nullable Vertx vertx;
  private @Nullable ClusteredEventBus bus;
  private volatile boolean closing;
  private volatile boolean merging;

  private HazelcastSession(HazelcastInstance hazelcast) {
    this.hazelcast = hazelcast;
    this.membership = ClusterThreads.pool("membership", 1, 10_000);
    this.manager = new SingleThreadClusterManager(hazelcast, this::onMembership);
    this.view = hazelcast.getMap(HazelcastSettings.VIEW_MAP);
    this.timings = hazelcast.getMap(HazelcastSettings.TIMINGS_MAP);
    this.cluster = hazelcast.getCluster();
  }

  /**
   * Joins the cluster, or founds it if no member responds. Cleans up on failure.
   *
   * @param onLost called on any thread if Hazelcast shuts down unexpectedly
   */
  static HazelcastSession open(
      Config config,
      Predicate<InetSocketAddress> isPeer,
      ClusterSeal seal,
      ViewChangeNotifier hints,
      Consumer<HazelcastSession> onLost) {
    HazelcastInstance hazelcast = PeerJoiner.start(config, isPeer, seal.authenticator());
    LifecycleService lifecycle = hazelcast.getLifecycleService();
    try {
      HazelcastSession link = new HazelcastSession(hazelcast);
      lifecycle.addLifecycleListener(event -> link.onLifecycle(event.getState(), hints, onLost));
      return link;
    } catch (RuntimeException e) {
      lifecycle.terminate();
      throw e;
    }
  }

  private void onLifecycle(
      LifecycleState state, ViewChangeNotifier hints, Consumer<HazelcastSession> onLost) {
    merging = state == LifecycleState.MERGING;
    if (state == LifecycleState.MERGED) {
      hints.hint();
    } else if (state == LifecycleState.SHUTDOWN && !closing) {
      onLost.accept(this);
    }
  }

  /**
   * Starts the event bus.
   *
   * @throws ClusterException on failure or timeout; the session is then closed
   */
  void openBus(
      ClusterOptions options, ClusterSeal seal, BusHandlers handlers, ClusterMeters meters) {
    long seconds = options.startTimeout().toSeconds();
    try {
      var builder = Vertx.builder().with(vertxOptions(options)).withClusterManager(manager);
      PeerAuthenticator authenticator = seal.authenticator();
      if (authenticator != null) {
        builder.withTransport(new AuthenticatedBusTransport(authenticator));
      }
      vertx =
          await(
              "event bus on hazelcast.bus-port " + options.busPort(),
              seconds,
              builder.buildClustered());
      vertx.exceptionHandler(HazelcastSession::onUnhandled);
      bus = new ClusteredEventBus(manager.getNodeId(), vertx, seal.bus(), handlers, meters);
      await("event bus consumers", seconds, bus.open());
    } catch (RuntimeException e) {
      abandon();
      throw e;
    }
  }

  /**
   * Vert.x 5.2.3 throws after each failed write to a peer, because its {@code SendContext.tryFail}
   * always returns false. It has passed the failure on by then, so nothing is lost.
   */
  private static void onUnhandled(Throwable e) {
    boolean isHarmless = "Promise already completed".equals(e.getMessage());
    (isHarmless ? LOG.atDebug() : LOG.atError()).setCause(e).log("exception on the event bus");
  }

  private static VertxOptions vertxOptions(ClusterOptions options) {
    EventBusOptions bus =
        new EventBusOptions()
            .setHost(options.bindAddress())
            .setClusterPublicHost(options.advertisedAddress())
            .setPort(options.busPort())
            .setConnectTimeout(3_000)
            .setClusterPingInterval(2_000)
            // After a missed ping, Vert.x closes only when all is written. TCP may by then wait a
            // minute between its retries, while a new connection would work at once.
            .setReadIdleTimeout(5);
    return new VertxOptions()
        .setEventLoopPoolSize(1)
        .setWorkerPoolSize(4)
        .setInternalBlockingPoolSize(2)
        .setBlockedThreadCheckInterval(10_000)
        .setFileSystemOptions(
            new FileSystemOptions()
                .setClassPathResolvingEnabled(false)
                .setFileCachingEnabled(false))
        .setEventBusOptions(bus);
  }

  private static <T> T await(String what, long seconds, Future<T> future) {
    try {
      return future.toCompletionStage().toCompletableFuture().get(seconds, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      Throwable cause = e.getCause();
      throw ClusterException.failed(what, cause == null ? e : cause);
    } catch (TimeoutException e) {
      throw ClusterException.timeout(what, seconds * 1_000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ClusterException.failed(what, e);
    }
  }

  private void onMembership(Runnable event) {
    if (!closing) {
      membership.execute(event);
    }
  }

  IMap<String, byte[]> view() {
    return view;
  }

  long clusterMillis() {
    return cluster.getClusterTime();
  }

  IMap<String, byte[]> timings() {
    return timings;
  }

  HazelcastInstance hazelcast() {
    return hazelcast;
  }

  @Nullable ClusteredEventBus bus() {
    return bus;
  }

  /** True unless Hazelcast is shutting down or merging. Never blocks. */
  boolean isRunning() {
    return !closing && !merging && hazelcast.getLifecycleService().isRunning();
  }

  /** Returns the id of a node's newest session, or null if it is not a member. Never blocks. */
  @Nullable String sessionIdOf(String nodeId) {
    String sessionId = null;
    for (Member member : hazelcast.getCluster().getMembers()) {
      if (nodeId.equals(member.getAttribute(HazelcastSettings.NODE_ATTRIBUTE))) {
        sessionId = member.getAttribute(HazelcastSettings.SESSION_ID_ATTRIBUTE);
      }
    }
    return sessionId;
  }

  /** Returns the ids of the other members' sessions. Never blocks. */
  List<String> otherSessionIds() {
    return cluster.getMembers().stream()
        .filter(member -> !member.localMember())
        .map(member -> member.getAttribute(HazelcastSettings.SESSION_ID_ATTRIBUTE))
        .toList();
  }

  /** Returns the members' node ids. Never blocks. */
  Set<String> memberIds() {
    Set<String> ids = new HashSet<>();
    for (Member member : hazelcast.getCluster().getMembers()) {
      ids.add(member.getAttribute(HazelcastSettings.NODE_ATTRIBUTE));
    }
    return ids;
  }

  int memberCount() {
    return hazelcast.getCluster().getMembers().size();
  }

  /** Leaves gracefully: closes consumers, then migrates partitions. Terminates on timeout. */
  void leave() {
    closing = true;
    closeVertx();
    if (!bounded("leave", () -> hazelcast.getLifecycleService().shutdown())) {
      bounded("terminate", () -> hazelcast.getLifecycleService().terminate());
    }
    membership.shutdownNow();
  }

  /**
   * Terminates without notifying other members. Hazelcast stops first so that pending calls in the
   * cluster manager fail; otherwise closing it can hang forever.
   */
  void abandon() {
    closing = true;
    manager.abandon();
    bounded("terminate", () -> hazelcast.getLifecycleService().terminate());
    membership.shutdownNow();
    closeVertx();
  }

  private void closeVertx() {
    Vertx running = vertx;
    if (running != null) {
      bounded("close", () -> await("close", CLOSE_SECONDS_MAX, running.close()));
    }
  }

  /** Runs a step on its own thread and abandons the thread on timeout. */
  private static boolean bounded(String step, Runnable task) {
    FutureTask<Void> done = new FutureTask<>(task, null);
    Thread thread = new Thread(done, "phial-cluster-" + step);
    thread.setDaemon(true);
    thread.start();
    try {
      done.get(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("cluster step={} failed: {}", step, ClusterException.brief(e));
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
