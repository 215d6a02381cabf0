package io.phial.harness.junit;

import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.harness.Cluster;
import io.phial.harness.Event;
import io.phial.harness.Fault;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;

class WorkloadIT {
  private static final Duration LONG = Duration.ofMinutes(2);

  @BeforeEach
  void start(Cluster cluster) throws IOException {
    for (Member member : cluster.members()) {
      member.start(List.of("sleep", "300"));
    }
  }

  @ChaosTest
  void shouldJudgeEachOutcome(Workload workload) throws Exception {
    Set<String> all = ConcurrentHashMap.newKeySet();
    workload.startWrites((member, value) -> {
      all.add(value);
      if (member.name().equals("m3")) {
        throw new IOException("timeout");
      }
      return member.name().equals("m1");
    });
    Poll.until(LONG, () -> !only(all, "m2").isEmpty() && !only(all, "m3").isEmpty());
    workload.assertNothingLost(ZERO, m -> only(all, "m1"));
    workload.assertNothingLost(ZERO, m -> only(all, "m[13]"));
    assertThatThrownBy(() -> workload.assertNothingLost(ZERO, m -> all))
        .hasMessageStartingWith("writes that failed have taken effect: m2-");
    assertThatThrownBy(() -> workload.assertNothingLost(ZERO, m -> only(all, m.name())))
        .hasMessageContaining("m2 lacks")
        .hasMessageNotContaining("are lost");
    assertThatThrownBy(() -> workload.assertNothingLost(ZERO, m -> List.of()))
        .hasMessageContaining("acknowledged writes are lost");
  }

  private static List<String> only(Set<String> values, String members) {
    return values.stream().filter(value -> value.matches(members + "-.*")).toList();
  }

  @ChaosTest
  void shouldNotPassWithoutEvidence(Workload workload) {
    assertThatThrownBy(workload::assertOneLeader).hasMessageContaining("never answered");
    assertThatThrownBy(() -> workload.assertNothingLost(ZERO, m -> List.of()))
        .hasMessageContaining("must be an acknowledged item");
  }

  @ChaosTest
  void shouldRepeatTheFaultsOfASeed(Cluster cluster) throws Exception {
    for (long seed : new long[] {1, 1, 2}) {
      new Workload(cluster, seed)
          .injectRandomFaults(Duration.ofMillis(10), RandomFault.KILL, RandomFault.FREEZE);
    }
    List<String> faults =
        cluster.timeline().events().stream()
            .filter(e -> e.kind() == Event.Kind.FAULT)
            .map(Event::text)
            .toList();
    assertThat(faults.subList(0, 6))
        .doesNotHaveDuplicates()
        .isEqualTo(faults.subList(6, 12))
        .isNotEqualTo(faults.subList(12, 18));
  }

  @ChaosTest(members = 1)
  void shouldHitALeaderThatAllFaultsMissed(Cluster cluster, Workload workload) throws Exception {
    workload.watchLeaders(m -> faults(cluster) == 0 ? Optional.empty() : Optional.of("term"));
    workload.injectRandomFaults(Duration.ofMillis(200), RandomFault.FREEZE);
    assertThat(faults(cluster)).isEqualTo(2);
  }

  private static long faults(Cluster cluster) {
    return cluster.timeline().events().stream().filter(e -> e.kind() == Event.Kind.FAULT).count();
  }

  @ChaosTest(members = 2, isolation = Isolation.NAMESPACES, required = false)
  void shouldPutTheTestOnEitherSide(Cluster cluster) throws Exception {
    List<Member> all = cluster.members();
    cluster.partition(all.subList(0, 1), all.subList(1, 2), LONG);
    for (int i = 0; i < 2; i++) {
      Member near = all.get(i);
      Member far = all.get(1 - i);
      Fault side = cluster.partitionClients(List.of(far), LONG);
      // Nothing listens, so a member in reach refuses.
      assertThatThrownBy(() -> connect(near, 60_000)).isInstanceOf(ConnectException.class);
      assertThatThrownBy(() -> connect(far, 200)).isInstanceOf(SocketTimeoutException.class);
      side.heal();
    }
  }

  private static void connect(Member member, int millis) throws IOException {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(member.address(), member.port()), millis);
    }
  }
}
