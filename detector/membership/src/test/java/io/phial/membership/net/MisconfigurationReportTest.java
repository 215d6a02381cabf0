package io.phial.membership.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.common.MalformedFrameException.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;

class MisconfigurationReportTest {
  private static final Endpoint OTHER = new Endpoint("10.0.0.9", 7946);

  private final MisconfigurationReport problems = new MisconfigurationReport(Fixtures.NAMES);
  private long now = Long.MAX_VALUE - 1;

  @Test
  void shouldNameTheOtherAddressAndTheSettingOfEachProblem() {
    problems.onGossipRefused(OTHER, Kind.WRONG_KEY, now);
    problems.onGossipRefused(OTHER, Kind.FOREIGN, now);
    problems.onGossipRefused(OTHER, Kind.UNSEALED, now);
    problems.onIdTaken(Fixtures.node("n2"), Fixtures.node("n3"), now);
    List<String> present = problems.present(now);
    assertThat(present).hasSize(4);
    assertThat(present.get(0)).contains("10.0.0.9:7946", "gossip.keys");
    assertThat(present.get(1)).contains("10.0.0.9:7946", "cluster.name");
    assertThat(present.get(2)).contains("10.0.0.9:7946", "gossip.seal");
    assertThat(present.get(3)).contains(Fixtures.node("n2").gossip().toString(), "node.id n2");
  }

  @Test
  void shouldCountAProblemOnceAndListItForAsLongAsItShows() {
    for (int i = 0; i < 1_000; i++) {
      problems.onGossipRefused(OTHER, Kind.WRONG_KEY, now);
      now += MisconfigurationReport.LISTED_NANOS / 10;
    }
    assertThat(problems.count(MisconfigurationReport.Cause.KEYS)).isEqualTo(1);
    assertThat(problems.present(now)).hasSize(1);
    assertThat(problems.present(now + MisconfigurationReport.LISTED_NANOS)).isEmpty();
  }

  @Test
  void shouldExposeHowManyProblemsPersist() {
    problems.onGossipRefused(
        OTHER, Kind.FOREIGN, System.nanoTime() - MisconfigurationReport.LISTED_NANOS);
    problems.onGossipRefused(OTHER, Kind.WRONG_KEY, System.nanoTime());

    assertThat(problems.present(System.nanoTime())).hasSize(1);
  }

  @Test
  void shouldBlameNoSettingForBrokenOrRepeatedFrames() {
    for (Kind kind : List.of(Kind.MALFORMED, Kind.TOO_BIG, Kind.REPLAYED, Kind.UNKNOWN)) {
      problems.onGossipRefused(OTHER, kind, now);
    }
    assertThat(problems.present(now)).isEmpty();
  }

  @Test
  void shouldStayBoundedWhenGarbageComesFromEverywhere() {
    for (int port = 1; port <= 1_000; port++) {
      problems.onGossipRefused(new Endpoint("10.0.0.9", port), Kind.FOREIGN, now);
    }
    assertThat(problems.present(now)).hasSize(MisconfigurationReport.PROBLEMS_MAX);
  }
}
