package io.phial.membership.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class IsolationCheckTest {
  private static final long SECOND = 1_000_000_000L;

  private final MisconfigurationReport problems = new MisconfigurationReport(Fixtures.NAMES);
  private List<Endpoint> seeds = List.of(new Endpoint("10.0.0.2", 7946));
  private long now = Long.MAX_VALUE - SECOND;
  private final IsolationCheck check = new IsolationCheck("n1", problems, now);

  private List<String> after(int seconds, String... alive) {
    List<PeerStatus> members =
        Arrays.stream(alive)
            .map(id ->
                new PeerStatus(
                    Fixtures.node(id), 1, PeerState.ALIVE, 0, 0, 0, false, true, false, false, ""))
            .toList();
    for (int i = 0; i < seconds; i += 5) {
      now += 5 * SECOND;
      check.look(new GossipLoop.Snapshot(members, false, true, 1), seeds, now);
    }
    return problems.present(now);
  }

  @Test
  void shouldTellThatNobodyOfTheListAnswers() {
    assertThat(after(10, "n1")).isEmpty();
    assertThat(after(10, "n1")).singleElement().asString().contains("10.0.0.2:7946", "gossip.port");
    assertThat(after(5, "n1", "n2")).as("it is over at once").isEmpty();
  }

  @Test
  void shouldSayNothingWithoutAListToJoin() {
    seeds = List.of();
    assertThat(after(100, "n1")).isEmpty();
  }

  @Test
  void shouldTellTheSameProblemWhenDnsShufflesItsAnswer() {
    seeds = List.of(new Endpoint("10.0.0.2", 1), new Endpoint("10.0.0.3", 1));
    List<String> first = after(20, "n1");
    seeds = List.of(seeds.get(1), seeds.get(0));
    assertThat(after(5, "n1")).isEqualTo(first);
  }
}
