package io.phial.node.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Endpoint;
import io.phial.core.member.Member;
import io.phial.core.member.MemberState;
import io.phial.node.owner.ShardsFixture;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class JoinFailureCheckTest {
  private static final long SECOND = 1_000_000_000L;

  private final MisconfigurationReport problems =
      new MisconfigurationReport(new SimpleMeterRegistry());
  private List<Endpoint> seeds = List.of(new Endpoint("10.0.0.2", 7946));
  private Set<String> storeMembers = Set.of("n1");
  private long now = Long.MAX_VALUE - SECOND;
  private final JoinFailureCheck check =
      new JoinFailureCheck("n1", () -> seeds, () -> storeMembers, problems, now);

  private List<String> after(int seconds, String... alive) {
    List<Member> members =
        Arrays.stream(alive)
            .map(
                id ->
                    new Member(
                        ShardsFixture.node(id),
                        1,
                        MemberState.ALIVE,
                        0,
                        0,
                        0,
                        false,
                        true,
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
  void shouldTellThatNobodyOfTheListAnswers() {
    assertThat(after(10, "n1")).isEmpty();
    assertThat(after(10, "n1")).singleElement().asString().contains("10.0.0.2:7946", "gossip.port");
    storeMembers = Set.of("n1", "n2");
    assertThat(after(5, "n1", "n2")).as("it is over at once").isEmpty();
  }

  @Test
  void shouldSayNothingWithoutAListToJoin() {
    seeds = List.of();
    assertThat(after(100, "n1")).isEmpty();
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

  @Test
  void shouldTellTheSameProblemWhenDnsShufflesItsAnswer() {
    seeds = List.of(new Endpoint("10.0.0.2", 1), new Endpoint("10.0.0.3", 1));
    List<String> first = after(20, "n1");
    seeds = List.of(seeds.get(1), seeds.get(0));
    assertThat(after(5, "n1")).isEqualTo(first);
  }
}
