package io.phial.node.cluster;

import static io.phial.node.cluster.ClusterFixture.allSlots;
import static io.phial.node.cluster.ClusterFixture.await;
import static io.phial.node.cluster.ClusterFixture.fill;
import static io.phial.node.cluster.ClusterFixture.freePorts;
import static io.phial.node.cluster.ClusterFixture.slotsWith;
import static io.phial.node.cluster.ClusterFixture.until;
import static io.phial.node.cluster.ClusterFixture.view;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.hazelcast.core.HazelcastInstance;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A member in a separate process hangs with its connections open, then resumes. */
@Timeout(120)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "it has no SIGSTOP")
final class HazelcastClusterHangTest {
  private static final Logger LOG = LoggerFactory.getLogger(HazelcastClusterHangTest.class);
  private static final int RECORDS = 2_000;

  private final List<HazelcastCluster> nodes = new ArrayList<>();
  private Vertx vertx;

  @BeforeEach
  void start() {
    ClusterFixture.quiet();
    vertx = Vertx.vertx();
  }

  @AfterEach
  void stop() throws Exception {
    for (HazelcastCluster node : nodes) {
      await(node.stop());
    }
    await(vertx.close());
  }

  /** If this times out, Vert.x has fixed its bug, and the session needs no exception handler. */
  @Test
  void shouldLogNoErrorWhenAWriteToAMemberFails() throws Exception {
    List<Integer> ports = freePorts(2);
    String cluster = "write-" + ports.get(0);
    join("n1", cluster, ports.get(0), ports);
    NodeBus bus = nodes.get(0).bus();
    var logs = new ListAppender<ILoggingEvent>();
    logs.list = new CopyOnWriteArrayList<>();
    logs.start();
    var loggers = (LoggerContext) LoggerFactory.getILoggerFactory();
    loggers.getLogger(HazelcastSession.class).setLevel(Level.DEBUG);
    loggers.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(logs);
    Predicate<ILoggingEvent> isOfVertx =
        event ->
            event.getThrowableProxy() != null
                && "Promise already completed".equals(event.getThrowableProxy().getMessage());
    try (ClusterChild.Handle child = new ClusterChild.Handle("n2", cluster, ports.get(1), ports)) {
      assertThat(child.answer()).startsWith("ok");
      Buffer large = Buffer.buffer(new byte[500_000]);
      Duration timeout = Duration.ofSeconds(10);
      until("an answer", 30, () -> large.equals(await(bus.request("n2", "echo", large, timeout))));

      child.signal("STOP");
      // The kernel's buffers hold less, so some are unwritten when the silent connection is closed.
      for (int i = 0; i < 40; i++) {
        bus.request("n2", "echo", large, timeout);
      }
      until("a failed write", 30, () -> logs.list.stream().anyMatch(isOfVertx));

      assertThat(logs.list.stream().filter(isOfVertx).map(ILoggingEvent::getLevel))
          .containsOnly(Level.DEBUG);
    } finally {
      loggers.getLogger(Logger.ROOT_LOGGER_NAME).detachAppender(logs);
      loggers.getLogger(HazelcastSession.class).setLevel(null);
    }
  }

  /** If the master hangs, the survivors must elect another, which is a different code path. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldGoOnWithoutAHungMemberAndTakeItBack(boolean masterHangs) throws Exception {
    List<Integer> ports = freePorts(3);
    String cluster = "hang-" + ports.get(0);
    if (!masterHangs) {
      join("n1", cluster, ports.get(0), ports);
      join("n2", cluster, ports.get(1), ports);
    }
    try (ClusterChild.Handle child = new ClusterChild.Handle("n3", cluster, ports.get(2), ports)) {
      assertThat(child.answer()).startsWith("ok");
      if (masterHangs) {
        join("n1", cluster, ports.get(0), ports);
        join("n2", cluster, ports.get(1), ports);
      }
      settled(3);
      assertThat(await(nodes.get(0).writeView(0, view(1)))).isTrue();
      await(fill(nodes.get(0), RECORDS, 0));
      until("written", 30, () -> "2000".equals(child.ask("count")));

      child.signal("STOP");
      fill(nodes.get(0), RECORDS, 1);
      long begun = System.nanoTime();
      nodes.get(0).memberDead("n3", ClusterFixture.INCARNATION);
      // The new master must wait for a survivor that learns of the death later.
      await(vertx.timer(masterHangs ? 1_500 : 1));
      nodes.get(1).memberDead("n3", ClusterFixture.INCARNATION);
      for (HazelcastCluster node : nodes) {
        until("reads without the hung member", 20, () -> readsAll(node));
        until("usable", 20, node::isUsable);
      }
      assertThat(nodes.get(0).memberIds()).contains("n2");
      assertThat(await(nodes.get(1).writeView(1, view(2)))).isTrue();
      until("writes without the hung member", 20, () -> slotsWith(nodes.get(1), 1) == RECORDS);
      long ms = (System.nanoTime() - begun) / 1_000_000;
      LOG.info("measured masterHangs={} memberDeadToUsableMs={}", masterHangs, ms);
      settled(2);

      child.signal("CONT");
      if (masterHangs) {
        // Left alone, the resumed member evicts its healthy peers. Rejoining must still work.
        until("the woken member is alone", 20, () -> !"3".equals(child.ask("members")));
      }
      String rejoined = child.ask("rejoin");
      LOG.info("measured masterHangs={} rejoin={}", masterHangs, rejoined);
      assertThat(rejoined).startsWith("ok");
      settled(3);
      assertThat(child.ask("members")).isEqualTo("3");
      assertThat(child.ask("view")).isEqualTo("2");
      assertThat(child.ask("count")).isEqualTo(String.valueOf(RECORDS));
      assertThat(child.ask("n1")).isEqualTo("from n1");
      Duration timeout = Duration.ofSeconds(10);
      assertThat(
              await(nodes.get(1).bus().request("n3", "echo", Buffer.buffer("hi"), timeout))
                  .toString())
          .isEqualTo("hi");
    }
  }

  private void join(String id, String cluster, int port, List<Integer> ports) throws Exception {
    HazelcastCluster node = ClusterFixture.hazelcast(id, cluster, port, ports, vertx);
    node.bus().serve("echo", Future::succeededFuture);
    nodes.add(node);
    await(node.start());
  }

  private void settled(int size) throws Exception {
    for (HazelcastCluster node : nodes) {
      HazelcastInstance hazelcast = node.hazelcast();
      assertThat(hazelcast).isNotNull();
      until("members", 60, () -> hazelcast.getCluster().getMembers().size() == size);
      until("safe partitions", 60, () -> hazelcast.getPartitionService().isClusterSafe());
    }
  }

  private static boolean readsAll(HazelcastCluster node) throws Exception {
    return await(node.readTimings(allSlots())).size() == RECORDS;
  }
}
