package io.phial.chaos.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.member.MemberEvent;
import io.phial.core.member.MemberOptions;
import io.phial.core.member.MemberState;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class SimTest {
  private static SeedResult play(long seed, int nodesMin, int nodesMax) {
    return new SeedRun(seed, nodesMin, nodesMax, MemberOptions.defaults(), Narrator.silent())
        .play();
  }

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
    assertThat(play(seed, 5, 50).violations()).isEmpty();
  }

  @Test
  void shouldNoticeAWrongDeath() {
    World world = new World(1, MemberOptions.defaults(), Climate.LAN, 1, Narrator.silent());
    NoFalseDeath falseDeath = new NoFalseDeath(world);
    SeedRun.watch(world, falseDeath, new StaysInBounds(world));
    SimNode one = world.create("n1");
    SimNode two = world.create("n2");
    one.boot(5);
    two.boot(5);
    one.wellFromNow();
    two.wellFromNow();
    world.run(30.0);
    assertThat(world.violations()).isEmpty();
    world.onEvent(one, event(two, 5, MemberState.DEAD));
    assertThat(falseDeath.count()).isEqualTo(1);
    world.onEvent(one, event(two, 5, MemberState.ALIVE));
    world.onEvent(one, event(two, 4, MemberState.SUSPECT));
    assertThat(world.violations())
        .anyMatch(line -> line.contains("a majority can reach is never declared DEAD"))
        .anyMatch(line -> line.contains("a DEAD node returns only"))
        .anyMatch(line -> line.contains("incarnations never go back"));
  }

  @Test
  void shouldNoticeAForgottenCrashAndAViewThatStaysWrong() {
    World world = new World(1, MemberOptions.defaults(), Climate.LAN, 1, Narrator.silent());
    SeedRun.watch(world, new NoFalseDeath(world), new StaysInBounds(world));
    for (int i = 1; i <= 2; i++) {
      world.create("n" + i).boot(5);
    }
    world.run(20.0);
    // The survivor of two nodes can never be sure. The invariant applies even while the crash
    // lasts.
    SimNode gone = world.nodes().get(1);
    HangTimer timer = new HangTimer(world, gone);
    world.disturb("power loss", true);
    gone.vanish();
    world.onCrash(gone);
    world.run(60.0);
    new HangIsTimely(world).check(gone, timer);
    world.atEnd();
    assertThat(world.violations())
        .anyMatch(line -> line.contains("a crashed node is DEAD"))
        .anyMatch(line -> line.contains("n2 is not DEAD at [n1]"))
        .anyMatch(line -> line.contains("views converge"));
  }

  private static MemberEvent event(SimNode about, long incarnation, MemberState to) {
    return new MemberEvent(about.info, incarnation, null, to, 0, "made up");
  }

  @Test
  void shouldDrawTheQueueInOrder() {
    EventQueue queue = new EventQueue();
    List<Integer> drawn = new ArrayList<>();
    for (int i = 0; i < 3_000; i++) {
      int mine = i;
      queue.add(i * 7919L % 100, () -> drawn.add(mine));
    }
    long last = 0;
    while (!queue.isEmpty()) {
      assertThat(queue.nextNanos()).isGreaterThanOrEqualTo(last);
      last = queue.nextNanos();
      queue.remove().run();
    }
    for (int i = 1; i < drawn.size(); i++) {
      boolean sameTime = drawn.get(i) * 7919L % 100 == drawn.get(i - 1) * 7919L % 100;
      assertThat(!sameTime || drawn.get(i) > drawn.get(i - 1)).isTrue();
    }
  }

  @Test
  void shouldFormAClusterOfAHundredAtOnce() {
    Cluster cluster = Cluster.formed(1, 100, MemberOptions.defaults(), Climate.LAN);
    cluster.world.atEnd();
    assertThat(cluster.world.violations()).isEmpty();
  }

  /** A seed node must not send hundreds of rows to every joining node at the same time. */
  @Test
  void shouldStayInBoundsWhenHundredsStartAtOnce() {
    Cluster cluster = Cluster.formed(1, 250, MemberOptions.defaults(), Climate.LAN);
    cluster.world.run(25.0);
    cluster.world.atEnd();
    assertThat(cluster.world.violations()).isEmpty();
  }

  @Test
  void shouldEndureEveryHardshipForAWhile() {
    for (Hardship hardship : Hardship.values()) {
      assertThat(Trials.endure(hardship, 7, 30)).as(hardship.text()).isZero();
    }
  }
}
