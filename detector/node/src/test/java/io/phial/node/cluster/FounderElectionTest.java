package io.phial.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
class FounderElectionTest {
  private final List<Integer> ports = ClusterFixture.freePorts(3);

  private FounderElection turn(int port, AtomicBoolean stopped) {
    ClusterOptions options =
        ClusterFixture.options("n", "c", "127.0.0.1", port, ClusterFixture.members(ports));
    return new FounderElection(options, any -> true, stopped::get);
  }

  private static long awaitMillis(FounderElection turn) {
    long begun = System.nanoTime();
    turn.await();
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
  }

  @Test
  void shouldFoundAtOnceWhenItIsTheFirst() {
    assertThat(awaitMillis(turn(ports.get(0), new AtomicBoolean())))
        .isLessThan(ClusterOptions.FOUNDER_TURN.toMillis());
  }

  @Test
  void shouldWaitOneTurnWhenItIsTheSecondAndNobodyComes() {
    assertThat(awaitMillis(turn(ports.get(1), new AtomicBoolean())))
        .isGreaterThanOrEqualTo(ClusterOptions.FOUNDER_TURN.toMillis());
  }

  @Test
  void shouldWaitForAnotherOneAndJoinItWhenItListens() throws Exception {
    FounderElection last = turn(ports.get(2), new AtomicBoolean());
    CompletableFuture<Void> done = CompletableFuture.runAsync(last::await);
    assertThat(done).isNotDone();
    try (ServerSocket first = new ServerSocket(ports.get(0), 5, InetAddress.getLoopbackAddress())) {
      done.get(50, TimeUnit.SECONDS);
      assertThat(first.accept().isConnected()).isTrue();
    }
  }

  @Test
  void shouldNotJoinWhomGossipDoesNotKnowButGiveItTimeToBeHeard() throws Exception {
    AtomicBoolean known = new AtomicBoolean();
    ClusterOptions options =
        ClusterFixture.options("n", "c", "127.0.0.1", ports.get(0), ClusterFixture.members(ports));
    FounderElection first = new FounderElection(options, any -> known.get(), () -> false);
    try (ServerSocket other =
        new ServerSocket(ports.get(1), 50, InetAddress.getLoopbackAddress())) {
      CompletableFuture<Boolean> done = CompletableFuture.supplyAsync(first::await);
      // The node is first in the list and would otherwise found its own cluster immediately.
      assertThat(other.accept().isConnected()).isTrue();
      assertThat(other.accept().isConnected()).isTrue();
      assertThat(done).isNotDone();
      known.set(true);
      assertThat(done.get(50, TimeUnit.SECONDS)).as("first to listen").isFalse();
    }
  }

  @Test
  void shouldEndItsWaitWhenItIsStopped() {
    AtomicBoolean stopped = new AtomicBoolean(true);
    assertThat(awaitMillis(turn(ports.get(2), stopped)))
        .isLessThan(Duration.ofSeconds(8).toMillis());
  }

  @Test
  void shouldFoundAtOnceWithoutOthers() {
    ClusterOptions options = ClusterFixture.options("n", "c", "127.0.0.1", ports.get(0), List.of());
    assertThat(awaitMillis(new FounderElection(options, any -> true, () -> false)))
        .isLessThan(ClusterOptions.FOUNDER_TURN.toMillis());
  }
}
