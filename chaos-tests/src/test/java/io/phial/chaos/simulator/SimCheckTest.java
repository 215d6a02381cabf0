package io.phial.chaos.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.Main;
import io.phial.chaos.checker.Plan;
import io.phial.chaos.checker.Script;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A short version of {@code phial-chaos check --sim}. */
class SimCheckTest {
  private static final String ONE_AT_A_TIME = "--nodes 3 --overlap 1 --clients all --gap 1s ";

  private final StringWriter report = new StringWriter();

  private int check(String options) {
    PrintWriter out = new PrintWriter(report);
    return Main.commandLine()
        .setOut(out)
        .setErr(out)
        .execute(("check --sim --duration 90s " + options).split(" "));
  }

  @Test
  void shouldEndAStoppingNodeAsSoonAsItsLastWriteHasFailed() {
    var faults = new Plan.Faults(Set.of(), Set.of(), 1);
    SimCheck run =
        new SimCheck(Script.of(new Plan(1, 90_000, 1, faults, Plan.Clients.all(8_000))), 0);
    List<Long> millis = new ArrayList<>();
    run.boot(() -> {
      millis.add(run.nowMillis());
      run.setDiskFull(0, true);
      run.stop(0, () -> millis.add(run.nowMillis()));
    });
    while (millis.size() < 2) {
      run.cluster.run(1);
    }
    assertThat(millis.get(1) - millis.get(0)).isLessThan(3_000);
  }

  /** The list of failing rules would hide a new fault in these mixes, so they do not use it. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        ONE_AT_A_TIME
            + "--seeds 6 --faults kill,freeze,stop,join,cut,loss,store-away,empty-disk,old-disk,full-disk,shrink,wrong-clock,broker-away,broker-down,broker-flaps",
        ONE_AT_A_TIME + "--seeds 5 --faults pauses",
        "--seeds 10 --nodes 3 --overlap 1 --clients steady,jobs,operators --gap 4s --faults partition,kill-all,stop-all,one-by-one,clock",
        "--seed 210", // a probe's old failures, after a wrong clock and a full disk
        "--seed 366", // a late verdict about a job, at a node that was paused twice
        "--seed 394", // an alert that a cut-off node sends just before it goes down
        "--seed 397", // a beat that has waited, just before the broker goes away
        "--seed 513", // failed checks, and reports that arrive late after them
        "--seed 553", // a client that has given up on the only node, which was paused
        "--seed 664", // an announced silence, a step of all clocks, and then a crash
        "--seed 333", // a count just after a node has returned
        "--seed 1075", // a node that is paused while it starts
        "--seed 1441", // an alert that was sent just before a crash
        "--seed 1816", // the history after a partition with a wrong clock
        "--seed 2558", // an alert that a cut-off node repeats, and a wrong clock
        "--seed 2607", // nodes that return on both sides of a partition
        "--seed 2716", // an old end of an alert, at a node that returns
        "--seed 3609", // a partition that comes back before the node has slots
        "--seed 3946", // a failure of unknown order, and an event that is dated ahead
        "--seed 3958", // a count while a node still has a view of its own
        "--seed 4033", // a count while an empty disk is refilled
        "--seed 4284", // the events of a node that starts with a full disk
        "--seed 4515", // a goodbye or failure at nodes that have started with their clocks behind
        "--seed 531678 --faults partition,store-away,kill,cut", // beats after a failure
        "--seed 4649", // the end of an alert, and a restart with a clock a day ahead
        "--seed 1479", // an announced silence, a step of all clocks and a takeover
        "--seed 431811", // a job's success while both disks with its DEAD are away
        "--seed 505694", // a failed run that only an outdated alert of a minority has
        "--seed 502488", // a node starts with its clock ahead while another is cut off
        "--seed 523017", // a node is back in reach, but Hazelcast stays split
        "--seed 523437", // nodes return while Hazelcast is away
        "--seed 524932", // a device that a cut-off node has called UNKNOWN moves back to it
        "--seed 536352", // a majority restarts while only a cut-off node has a job's runs
        "--seed 550367", // a run starts at a node that has yet to learn of the last success
        "--seed 550081", // a node is cut off before it could pass on a new service
        "--seed 551632", // two restarts, after an announced silence that no node has got
        "--seed 536080", // a service moves to the minority after a partition, before it has merged
        "--seed 591802", // a DEAD while a node that has just been cut off is only SUSPECT
        "--seed 590022", // a repeated declaration that the full disk has already
        "--seed 612611", // a goodbye at a cut-off node whose clock lacks its downtime
        "--seed 571434", // a process starts after a DEAD that the clock has left in the future
        "--seed 524131", // all nodes crash just after an alert has opened
        "--seed 553242", // they crash while a cut-off node sends one
        "--seed 93", // a DEAD device that returns while the broker is away
        "--seeds 5 --nodes 1 --clients steady --faults pauses",
        "--seeds 5 --nodes 2 --overlap 3 --clients steady --faults freeze"
      })
  void shouldBreakNoRule(String options) {
    assertThat(check(options + " --shrink none")).as("%s", report).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 30})
  void shouldBreakNoRuleWhileNodesLosePackets(int percent) {
    String options = "--seeds 3 --faults none --shrink none --loss " + percent;
    assertThat(check(ONE_AT_A_TIME + options)).as("%s", report).isZero();
  }

  @Test
  void shouldBreakNoRuleWhenNodesAreKilledWhilePacketsAreLost() {
    assertThat(check(ONE_AT_A_TIME + "--seed 19 --seeds 4 --faults kill --loss 30 --shrink none"))
        .as("%s", report)
        .isZero();
  }

  @Test
  void shouldPlayTheSameRunForTheSameSeedOnAnyThread() {
    List<String> stories = new ArrayList<>();
    SeedRunner.play(
        Stream.of(3, 3).map(seed -> Script.of(Plan.swarm(seed, 90_000))),
        0,
        (script, result) -> stories.add(result.story()));
    assertThat(stories.get(0)).isNotEmpty().isEqualTo(stories.get(1));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --nodes 0 | --nodes must be 1 to 7, was 0
          --overlap 5 | --overlap must be 1 to 4, was 5
          --clients cats | --clients must be some of
          --only f99 | --only must name faults and clients of this seed
          --nodes 1 --faults partition | --nodes must be 2 or more for [partition]
          --shrink all | --shrink must name rules
          --failing-rules pom.xml | pom.xml must name rules
          --failing-rules no-such-file | cannot be read: no-such-file
          """)
  void shouldRefuseBadUsage(String options, String message) {
    assertThat(check(options)).isEqualTo(2);
    assertThat(report.toString()).contains(message);
  }
}
