package io.phial.harness.junit;

import io.phial.harness.Cluster;
import io.phial.harness.Fault;
import io.phial.harness.Member;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** What {@link Workload#injectRandomFaults} can do to a member. */
public enum RandomFault {
  /** SIGKILL, and later a new start. */
  KILL,
  /** SIGTERM, and later a new start. */
  RESTART,
  /** SIGSTOP, and later SIGCONT. */
  FREEZE,
  /** Cuts it off from the other members, but not from the test. Needs namespaces or containers. */
  PARTITION;

  Fault inject(Cluster cluster, Member member, Duration time)
      throws IOException, InterruptedException {
    List<Member> others = cluster.members().stream().filter(m -> !m.equals(member)).toList();
    return switch (this) {
      case KILL -> cluster.kill(member, time);
      case RESTART -> cluster.restart(member, time);
      case FREEZE -> cluster.freeze(member, time);
      case PARTITION -> cluster.partition(List.of(member), others, time);
    };
  }
}
