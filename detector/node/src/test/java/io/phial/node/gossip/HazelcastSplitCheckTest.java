package io.phial.node.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.net.MisconfigurationReport;
import io.phial.node.owner.ShardsFixture;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HazelcastSplitCheckTest {
  private static final long SECOND = 1_000_000_000L;

  private final MisconfigurationReport problems = new MisconfigurationReport(GossipService.NAMES);
  private Set<String> storeMembers = Set.of("n1");
  private long now = Long.MAX_VALUE - SECOND;
  private final HazelcastSplitCheck check =
      new HazelcastSplitCheck("n1", () -> storeMembers, problems, now);

  private List<String> after(int seconds, String... alive) {
    List<PeerStatus> members =
        Arrays.stream(alive)
            .map(id ->
                new PeerStatus(
                    ShardsFixture.node(id),
                    1,
                    PeerState.ALIVE,
                    0,
                    0,
                    0,
                    false,
                    true,
                    false,
                    false,
                    ""))
            .toList();
    for (int i = 0; i < seconds; i += 5) {
      now += 5 * SECOND;
      check.look(new GossipLoop.Snapshot(members, false, true, 1), now);
    }
    return problems.present(now);
  }

  @Test
  void shouldTellThatHazelcastIsCutOffWhileGossipIsNot() {
    assertThat(after(50, "n1", "n2")).isEmpty();
    assertThat(after(20, "n1", "n2")).singleElement().asString().contains("n2", "hazelcast.port");
  }

  @Test
  void shouldNameTheNodeThatHazelcastLacksOnTheLargerSideToo() {
    storeMembers = Set.of("n1", "n2");
    assertThat(after(70, "n1", "n2", "n3"))
        .singleElement()
        .asString()
        .contains("[n3 at " + ShardsFixture.node("n3").gossip() + "]", "cluster.view");
    storeMembers = Set.of();
    assertThat(after(70, "n1", "n2", "n3")).as("without a shared store").isEmpty();
  }
}
