package io.phial.node.cluster;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Endpoint;
import io.phial.core.placement.View;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.KeyRing;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.NodeFixture;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Values, keys, ports and waiting for the tests of this package. */
final class ClusterFixture {
  static final int SLOTS = 4096;

  /** The incarnation of every test node. */
  static final long INCARNATION = 7;

  static final String CLUSTER = "cluster: 00112233445566778899aabbccddeeff\n";
  static final String KEY = "7: AAECAwQFBgcICQoLDA0ODw==\n";

  private static final SecureRandom RANDOM = new SecureRandom();

  /** The same key in all processes. */
  static final CurrentKeyRing KEYS = keys(CLUSTER + KEY);

  private ClusterFixture() {}

  static CurrentKeyRing keys(String ring) {
    return new CurrentKeyRing(KeyRing.parse(ring), RANDOM::nextLong);
  }

  /** Limits Hazelcast to warnings, because it logs every connection and migration. */
  static void quiet() {
    level("ROOT", Level.INFO);
    level("com.hazelcast", Level.WARN);
  }

  private static void level(String logger, Level level) {
    if (LoggerFactory.getLogger(logger) instanceof Logger known) {
      known.setLevel(level);
    }
  }

  static View view(long epoch) {
    Endpoint endpoint = new Endpoint("127.0.0.1", 7);
    NodeInfo node = new NodeInfo("n1", "", endpoint, endpoint, endpoint, endpoint, 100);
    return new View(epoch, List.of(node), new short[SLOTS]);
  }

  /** Writes one byte as the timings of the first slots. */
  static Future<Void> fill(ViewStore store, int slots, int value) {
    return store.writeTimings(
        IntStream.range(0, slots)
            .boxed()
            .collect(Collectors.toMap(slot -> slot, slot -> new byte[] {(byte) value})));
  }

  /** Counts the slots that have this byte. */
  static long slotsWith(ViewStore store, int value) throws Exception {
    return await(store.readTimings(allSlots())).values().stream()
        .filter(bytes -> bytes[0] == value)
        .count();
  }

  static BitSet allSlots() {
    BitSet slots = new BitSet(SLOTS);
    slots.set(0, SLOTS);
    return slots;
  }

  static int freePort() {
    return NodeFixture.freePort();
  }

  static List<Integer> freePorts(int count) {
    List<Integer> ports = new ArrayList<>();
    while (ports.size() < count) {
      int port = freePort();
      if (!ports.contains(port)) {
        ports.add(port);
      }
    }
    return ports;
  }

  static List<String> members(List<Integer> ports) {
    return ports.stream().map(port -> "127.0.0.1:" + port).toList();
  }

  static HazelcastCluster hazelcast(
      String nodeId, String cluster, int port, List<Integer> ports, Vertx vertx) {
    return hazelcast(nodeId, cluster, port, ports, vertx, KEYS, new SimpleMeterRegistry());
  }

  static HazelcastCluster hazelcast(
      String nodeId,
      String cluster,
      int port,
      List<Integer> ports,
      Vertx vertx,
      @Nullable CurrentKeyRing keys,
      MeterRegistry meters) {
    ClusterOptions options = options(nodeId, cluster, "127.0.0.1", port, members(ports));
    return new HazelcastCluster(options, () -> INCARNATION, any -> true, vertx, keys, meters);
  }

  static <T> T await(Future<T> future) throws Exception {
    return await(future, 60);
  }

  static <T> T await(Future<T> future, int seconds) throws Exception {
    try {
      return future.toCompletionStage().toCompletableFuture().get(seconds, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  /** Polls until the condition holds. A failed operation counts as "not yet". */
  static long until(String what, int seconds, Callable<Boolean> holds) throws Exception {
    long begun = System.nanoTime();
    Throwable last = null;
    while (System.nanoTime() - begun < TimeUnit.SECONDS.toNanos(seconds)) {
      try {
        if (holds.call()) {
          return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
        }
        last = null;
      } catch (ClusterException e) {
        last = e;
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
    TimeoutException late = new TimeoutException(what + " within " + seconds + " s");
    if (last != null) {
      late.initCause(last);
    }
    throw late;
  }

  static ClusterOptions options(
      String nodeId, String cluster, String bind, int port, List<String> members) {
    return new ClusterOptions(
        nodeId,
        cluster,
        bind,
        bind,
        port,
        freePort(),
        members,
        Duration.ofSeconds(8),
        Duration.ofSeconds(60));
  }
}
