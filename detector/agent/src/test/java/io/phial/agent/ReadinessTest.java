package io.phial.agent;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Runs a pod with a sidecar beside its twin without one, second by second. */
class ReadinessTest {
  private enum Nodes {
    AWAY,
    REFUSE,
    EJECT,
    KEEP
  }

  /** A container's readiness, by the rules of the kubelet's prober. */
  private static final class Kubelet {
    boolean isReady;
    boolean last;
    int run;

    void onResult(boolean hasPassed, int failures, int successes) {
      run = hasPassed == last ? run + 1 : 1;
      last = hasPassed;
      isReady = run >= (hasPassed ? successes : failures) ? hasPassed : isReady;
    }
  }

  private static final class Twins {
    final Kubelet plain = new Kubelet();
    final Kubelet routed = new Kubelet();
    final int period;
    final PodReadiness probe;
    final EjectionLease lease;
    final Readiness readiness;
    Nodes nodes = Nodes.AWAY;
    int second;

    Twins(int period, int failures, int successes, int minReady) {
      this.period = period;
      var call = new PodProbe.Call(80, "/", Duration.ofSeconds(1), PodProbe.NONE);
      probe = new PodReadiness(call, failures, successes, Duration.ofSeconds(minReady));
      var log = new Log(new PrintStream(OutputStream.nullOutputStream()));
      lease = new EjectionLease(4, this::answer, task -> {}, () -> second * SECOND, log);
      readiness = new Readiness(probe, lease, () -> second * SECOND);
    }

    EjectionLease.Grant answer(String state, boolean isEjected) throws IOException {
      if (nodes == Nodes.AWAY) {
        throw new IOException("no answer");
      }
      return new EjectionLease.Grant(
          nodes == Nodes.EJECT ? 8_000 : 0, nodes == Nodes.KEEP ? 8_000 : 0);
    }

    void run(int seconds, boolean isWell) {
      run(seconds, isWell ? WatchResult.alive("200", 0) : WatchResult.silent("503"));
    }

    void run(int seconds, WatchResult result) {
      for (int i = 0; i < seconds; i++, second++) {
        readiness.onCheck(result);
        lease.ask();
        if (second % period == 0) {
          plain.onResult(result.is(WatchResult.State.ALIVE), probe.failures(), probe.successes());
          routed.onResult(
              readiness.onProbe(result).status() == 200, probe.failures(), probe.successes());
        }
      }
    }

    boolean isReady() {
      return routed.isReady && readiness.sidecar().status() == 200;
    }
  }

  @Test
  void shouldBeItsTwinWithoutALeaseAndNeverLaterUnlessItIsKept() {
    for (int seed = 0; seed < 300; seed++) {
      var random = new Random(seed);
      var pod =
          new Twins(
              1 + random.nextInt(10), 1 + random.nextInt(4), 1 + random.nextInt(3), seed % 3 * 20);
      int kinds = 2 + seed % 3;
      boolean isWell = false;
      boolean wasReady = false;
      int keptAt = -100;
      while (pod.second < 2_000) {
        isWell ^= random.nextInt(isWell ? 30 : 15) == 0;
        pod.nodes = random.nextInt(20) == 0 ? Nodes.values()[random.nextInt(kinds)] : pod.nodes;
        pod.run(1, isWell);
        wasReady |= pod.plain.isReady;
        keptAt = pod.lease.isKept() ? pod.second : keptAt;
        boolean mayBeKept = wasReady && pod.second - keptAt <= pod.period * pod.probe.successes();
        if (kinds == 2 || (!mayBeKept && !pod.plain.isReady)) {
          assertThat(pod.isReady())
              .as("seed %s at %s", seed, pod.second)
              .isEqualTo(pod.plain.isReady);
        }
      }
    }
  }

  @Test
  void shouldLeaveBeforeItsTwinWhenEjected() {
    var pod = new Twins(10, 3, 1, 0);
    pod.nodes = Nodes.EJECT;
    pod.run(1, true);
    pod.run(4, false);
    assertThat(pod.plain.isReady).isTrue();
    assertThat(pod.isReady()).isFalse();
    pod.run(1, true);
    assertThat(pod.isReady()).isTrue();
  }

  @Test
  void shouldLeaveAtOnceWhenAnotherPodIsWellAgain() {
    Twins pod = keptPod();
    pod.nodes = Nodes.REFUSE;
    pod.run(1, false);
    assertThat(pod.isReady()).isFalse();
  }

  @Test
  void shouldLeaveWhenTheNodesNoLongerSayThatAllFail() {
    Twins pod = keptPod();
    pod.nodes = Nodes.AWAY;
    pod.run(8, false);
    assertThat(pod.isReady()).isFalse();
  }

  @Test
  void shouldStayWithoutAGapWhenAKeptPodRecovers() {
    Twins pod = keptPod();
    for (int i = 0; i < 20; i++) {
      pod.run(1, true);
      assertThat(pod.isReady()).isTrue();
    }
  }

  @Test
  void shouldNotKeepTheSuccessorOfAProgramThatHasExited() {
    Twins pod = keptPod();
    pod.run(1, WatchResult.gone("nothing is listening"));
    pod.run(30, false);
    assertThat(pod.isReady()).isFalse();
  }

  @Test
  void shouldNotKeepAPodThatItsRolloutNeverCountedAsAvailable() {
    var pod = new Twins(2, 3, 1, 20);
    pod.nodes = Nodes.KEEP;
    pod.run(8, true);
    pod.run(6, false);
    for (int i = 0; i < 60; i++) {
      assertThat(pod.isReady()).isFalse();
      pod.run(1, false);
    }
  }

  private static Twins keptPod() {
    var pod = new Twins(10, 3, 1, 20);
    pod.nodes = Nodes.KEEP;
    pod.run(21, true);
    pod.run(60, false);
    assertThat(pod.plain.isReady).isFalse();
    assertThat(pod.isReady()).isTrue();
    return pod;
  }
}
