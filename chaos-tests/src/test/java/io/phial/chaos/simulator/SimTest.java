package io.phial.chaos.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.simulator.Network.Profile;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.gossip.PeerEvent;
import io.phial.membership.gossip.PeerState;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class SimTest {
  private final SimCluster cluster = new SimCluster(1, GossipOptions.defaults(), Profile.LAN, 1);
  private final Invariants invariants = new Invariants(cluster);

  private static String run(int expected, String... args) {
    StringWriter out = new StringWriter();
    CommandLine line = new CommandLine(new SimCommand());
    line.setOut(new PrintWriter(out)).setErr(new PrintWriter(out));
    assertThat(line.execute(args)).as(out.toString()).isEqualTo(expected);
    return out.toString();
  }

  @Test
  void shouldGiveTheSameBytesForTheSameSeed() {
    String first = run(0, "--seed", "42", "--nodes", "5..12", "--narrate", "--json");
    assertThat(run(0, "--seed", "42", "--nodes", "5..12", "--narrate", "--json")).isEqualTo(first);
    assertThat(first.lines().count()).isGreaterThan(100);
  }

  @Test
  void shouldGiveTheSameBytesOnAnyNumberOfThreads() {
    String one = run(0, "--seeds", "4", "--nodes", "5..9", "--json", "--threads", "1");
    assertThat(run(0, "--seeds", "4", "--nodes", "5..9", "--json", "--threads", "3"))
        .isEqualTo(one);
    assertThat(one.strip())
        .matches(
            "\\{\"seeds\":4,\"nodes\":\"5..9\",\"violations\":0,\"unreachableMedianMs\":[0-9.]+,"
                + "\"deadMedianMs\":[0-9.]+,\"falseDead\":0,"
                + "\"bytesPerNodePerSecond\":[0-9.]+}");
  }

  @ParameterizedTest
  @CsvSource({"--seeds=0", "--nodes=2..5", "--nodes=9..5", "--nodes=x", "--threads=0"})
  void shouldRefuseBadUsage(String argument) {
    run(2, argument);
  }

  /**
   * Replays seeds that once violated an invariant.
   *
   * <ul>
   *   <li>3: the first nodes to reconnect after a partition formed a majority and evicted the rest.
   *   <li>16: a refutation was still in flight at the end.
   *   <li>39: a resumed seed node answered every queued join with its roster.
   *   <li>63, 167: non-observers never learned that a node was reachable again.
   *   <li>87: nodes that missed a call were never retried.
   *   <li>2010, 3014, 3020: some nodes observed no peer, so no beat brought them refutations.
   *   <li>3006: a lagging node waited half a minute for the next roster comparison.
   *   <li>227: a partition healed during the last round of a reachability check.
   *   <li>268: frames across a one-way partition counted as replies to a reachability check.
   *   <li>696, 20757: a second partition began while a reachability check still counted older
   *       replies.
   * </ul>
   */
  @ParameterizedTest
  @CsvSource({
    "3", "16", "39", "63", "87", "167", "227", "268", "696", "2010", "3006", "3014", "3020", "20757"
  })
  void shouldStayFixed(long seed) {
    assertThat(new GossipSimulation(seed, 5, 50, null).play().violations()).isEmpty();
  }

  @Test
  void shouldNoticeAWrongDeath() {
    SimNode one = cluster.form(2).node("n1");
    SimNode two = cluster.node("n2");
    cluster.run(60);
    one.pause();
    one.resume();
    assertThat(invariants.violations).isEmpty();
    one.event(event(two, two.birth, PeerState.DEAD));
    assertThat(invariants.falseDeaths).isOne();
    one.event(event(two, two.birth, PeerState.ALIVE));
    one.event(event(two, two.birth - 1, PeerState.SUSPECT));
    assertThat(String.join("\n", invariants.violations))
        .contains("a majority can reach is never declared DEAD", "a paused node evicts no peers")
        .contains("a DEAD node returns only", "incarnations never go back");
  }

  private static PeerEvent event(SimNode about, long incarnation, PeerState to) {
    return new PeerEvent(about.info, incarnation, null, to, 0, "made up");
  }

  /** The survivor of two nodes can never be sure that the other is dead. */
  @Test
  void shouldNoticeAMissedCrashAndAViewThatStaysWrong() {
    SimNode gone = cluster.form(2).node("n2");
    invariants.checkHang(gone);
    invariants.onFault("power loss", true, true);
    gone.powerOff();
    invariants.expectDead(gone);
    cluster.node("n1").sentBytes += 1_000_000;
    cluster.run(60);
    invariants.checkViews();
    assertThat(String.join("\n", invariants.violations))
        .contains("a crashed node is DEAD", "n2 is not DEAD at [n1]")
        .contains("views converge", "traffic stays under its bound");
  }

  @Test
  void shouldRunEventsByTimeThenByInsertion() {
    List<Integer> added = IntStream.range(0, 3_000).boxed().toList();
    List<Integer> ran = new ArrayList<>();
    added.forEach(i -> cluster.time.later(i * 7919L % 100, () -> ran.add(i)));
    cluster.run(1);
    assertThat(ran)
        .isEqualTo(added.stream().sorted(Comparator.comparingLong(i -> i * 7919L % 100)).toList());
  }

  /** A seed node must not send hundreds of rows to every joining node at the same time. */
  @ParameterizedTest
  @CsvSource({"100, 0", "250, 25"})
  void shouldConvergeWithinBoundsWhenManyStartAtOnce(int size, double extraSeconds) {
    cluster.form(size).run(extraSeconds);
    invariants.checkViews();
    assertThat(invariants.violations).isEmpty();
  }

  @Test
  void shouldEvictNoHealthyNodeUnderLastingFaults() {
    for (SimClaims.LastingFault fault : SimClaims.LASTING_FAULTS) {
      assertThat(fault.falseDeaths(7, 30)).as(fault.text()).isZero();
    }
  }

  /** After a cut had moved, the node before a deaf one had it as DEAD, so nobody pinged it. */
  @Test
  void shouldKeepThePromiseWhileListsDiffer() {
    run(0, "--promise", "--seed", "2746");
  }

  /** A node behind a partial cut got no copy of a verdict. */
  @Test
  void shouldKeepThePromiseWhenAVerdictIsMissed() {
    run(0, "--promise", "--seed", "9146");
  }
}
