package io.phial.harness.junit.example;

import static io.phial.harness.junit.ChaosAssertions.assertDetectionTime;
import static io.phial.harness.junit.ChaosAssertions.assertMistakeDuration;
import static io.phial.harness.junit.ChaosAssertions.awaitAllAlive;
import static java.time.Duration.ofSeconds;

import io.phial.harness.Cluster;
import io.phial.harness.Fault;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.harness.junit.ChaosTest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;

class PeerMonitorTest {
  @BeforeEach
  void start(Cluster cluster) throws Exception {
    for (Member member : cluster.members()) {
      List<String> args = new ArrayList<>(List.of(member.address(), "" + member.port()));
      for (Member peer : cluster.members()) {
        args.add(peer.name() + "=http://" + peer.address() + ":" + peer.port() + "/peers");
      }
      member.start(Cluster.javaCommand(PeerMonitor.class, args));
      // The adapter: which members does this one consider alive?
      member.observe(() -> List.of(member.httpGet("/peers").split(",")));
    }
    awaitAllAlive(cluster, ofSeconds(60));
  }

  @ChaosTest(members = 3)
  void shouldNoticeAFrozenPeerAndItsReturn(Cluster cluster) throws Exception {
    Fault freeze = cluster.freeze(cluster.member("m3"), ofSeconds(60));
    assertDetectionTime(cluster, freeze, ofSeconds(30));
    freeze.heal();
    awaitAllAlive(cluster, ofSeconds(60));
    assertMistakeDuration(cluster, ofSeconds(30));
  }

  @ChaosTest(isolation = Isolation.NAMESPACES, required = false)
  void shouldNoticeAPartition(Cluster cluster) throws Exception {
    List<Member> all = cluster.members();
    Fault split = cluster.partition(all.subList(0, 1), all.subList(1, 3), ofSeconds(60));
    assertDetectionTime(cluster, split, ofSeconds(30));
    split.heal();
    awaitAllAlive(cluster, ofSeconds(60));
  }
}
