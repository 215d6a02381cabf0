package io.phial.chaos.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.Main;
import io.phial.harness.Cluster;
import io.phial.harness.Tool;
import java.io.File;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Removes one safeguard from the core, and expects a shipped scenario or the checker to notice. */
class BrokenCoreTest {
  /** CI runs this class at a low priority. */
  private static final Duration LIMIT = Duration.ofMinutes(20);

  /** The rarest race below is in about one seed of ten. */
  private static final int SEEDS_MAX = 60;

  private static final String CHECK = "check --sim --duration 90s --nodes 3 --overlap 1 ";

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          no vouching | gossip/NodeJudge | return best; | return -1; | flip-flop-link | wrongNodeSuspicions
          no stall guard for clients | clock/ShardClock | nowNanos - dueNanos > stallNanos | false | frozen-node | wrongClient
          """)
  void shouldBeCaught(
      String what,
      String file,
      String right,
      String wrong,
      String scenario,
      String failure,
      @TempDir Path classes)
      throws Exception {
    Tool.Result result = runBroken(file, right, wrong, classes, List.of("run", scenario));
    assertThat(result.output()).as(what).containsPattern(failure + ".* NO\n");
    assertThat(result.exitCode()).isOne();
  }

  // Any change of timing gives a seed another run. So a row's seed is only where the search starts.
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          acknowledges before the owner has it | routing/Router | holdBehindOpening(request); | holdBehindOpening(request); if (report.isRetried()) request.answer(Reply.APPLIED); | 3 | --clients services --gap 250ms --faults kill-all,full-disk --loss 30 | confirmations
          ignores the age of a report | report/Message | return readNanos - waitedNanos | return readNanos | 4 | --clients services --gap 250ms --faults freeze | '(agreement|confirmations)'
          holds no verdicts | owner/Owner | onLag(lagNanos, | onLag(0, | 6 | --clients services --gap 500ms --faults none --loss 30 | accuracy
          misses no expected client | owner/Owner | && !shard.isSettling() | && false | 1 | --clients expected --gap 8s --faults none | completeness
          counts the taken over as gone | health/Health | UNCERTAIN(Level.UNSURE, true) | UNCERTAIN(Level.UNSURE, false) | 1 | --clients steady,groups --faults kill | groups
          counts those that left | health/Health | LEFT(Level.WELL, false) | LEFT(Level.WELL, true) | 1 | --clients services,groups --gap 4s --faults none | groups
          ignores blind time | shard/Deadlines | verdict == Verdict.DEAD ? blind : blind.withoutMassFailures() | none | 1 | --clients steady,devices --faults freeze,broker-away | accuracy
          gives no grace after a takeover | shard/Deadlines | add(row, own); | {} | 3 | --clients steady --faults freeze,kill,stop-all | accuracy
          never alerts about blind time | alert/HealthSurvey | !isHealed(one) | false | 1 | --clients devices --faults broker-down | promise
          alerts only about long blind periods | shard/Shard | 'postponed > 0 || isOngoing' | isOngoing | 55 | --clients devices --faults broker-flaps | promise
          takes the dead for well | health/Health | DEAD(Level.FAILING, false), | DEAD(Level.WELL, false), | 1 | --clients services --gap 8s --faults none | delivery
          acknowledges before any disk has it | replication/ReplicatedStore | return request.durable().future(); | return Future.succeededFuture(); | 1 | --clients operators --gap 4s --faults full-disk | durability
          forgets removals | replication/Replica | taken.addAll(own); | own.stream().filter(row -> !row.isRemoval()).forEach(taken::add); | 1 | --clients operators --gap 4s --faults kill-all | removals
          lets the first disk win | owner/ClientStore | row.hasServiceState() && !replicatedStore.isOwn(row) | false | 1 | --clients services --gap 1s --faults partition | confirmations
          counts no failed check | check/CheckTable | entry.unflushedMillis.add(millis); | {} | 3 | --clients sites --faults none | share
          dates an outage from its verdict | shard/ClientJudge | Onset onset = onset(row, to, nowNanos); | Onset onset = new Onset(nowNanos, nowNanos); | 1 | --clients services --gap 8s --faults none | length
          takes a group without members for gone | availability/Availability | minimum > 0 ? State.DOWN : State.LEFT | State.LEFT | 6 | --clients services,groups --gap 8s --faults none | length
          knows nothing | availability/UnknownPeriods | isWatching && !isHalfBlind ? null : Cause.BLIND | Cause.BLIND | 1 | --clients steady --faults none | unknown time
          lets the chat count until an alert closes | alert/ReceiverMessages | nowMillis : row.recoveredAtMillis() | nowMillis : alert.closedAtMillis() | 1 | --clients sites --faults none | same numbers
          waits for a fifth failure | shard/ProbeResultHandler | >= failures) | > failures) | 1 | --clients sites --faults none | detection time
          asks no witness | probe/ProbingNodeSelector | WITNESSES = 2; | WITNESSES = 0; | 7 | --clients sites --faults none | accuracy
          """)
  void shouldBeCaughtByTheChecker(
      String what,
      String file,
      String right,
      String wrong,
      int firstSeed,
      String options,
      String rule,
      @TempDir Path classes)
      throws Exception {
    Pattern finding = Pattern.compile("([a-z][0-9]+|cluster), " + rule + ": ");
    compileBroken(file, right, wrong, classes);
    int seed = firstSeed;
    List<String> args;
    Tool.Result result;
    do {
      args = List.of((CHECK + "--shrink none --seed " + seed + " " + options).split(" "));
      result = run(classes, args);
    } while (!finding.matcher(result.output()).find() && ++seed < firstSeed + SEEDS_MAX);
    assertThat(result.output()).as("%s, in %d seeds", what, SEEDS_MAX).containsPattern(finding);
    assertThat(result.exitCode()).isOne();

    StringWriter intact = new StringWriter();
    Main.commandLine().setOut(new PrintWriter(intact)).execute(args.toArray(String[]::new));
    assertThat(intact.toString()).as("the intact core").isNotEmpty().doesNotContainPattern(finding);
  }

  @Test
  void shouldBreakThePromiseOfMembershipIfPingsDecideNothing(@TempDir Path classes)
      throws Exception {
    List<String> args = List.of("sim", "--promise", "--seeds", "20", "--nodes", "10");
    Tool.Result result =
        runBroken("gossip/Pinger", "peer.isLost |=", "peer.isLost &=", classes, args);
    assertThat(result.output()).contains("completeness: ");
    assertThat(result.exitCode()).isOne();
  }

  @Test
  void shouldShrinkAFindingAndPrintHowToReplayIt(@TempDir Path classes) throws Exception {
    String options = "--seeds 2 --clients services --gap 8s --faults freeze";
    Tool.Result found =
        runBroken(
            "health/Health",
            "DEAD(Level.FAILING,",
            "DEAD(Level.WELL,",
            classes,
            List.of((CHECK + options).split(" ")));
    assertThat(found.exitCode()).isOne();
    Matcher shrunk =
        Pattern.compile("(?s) to 0 faults and 1 client\n(.*?)\n.*?replay: phial-chaos (.*?)\n")
            .matcher(found.output());
    assertThat(shrunk.find()).as(found.output()).isTrue();

    List<String> replay = new ArrayList<>(List.of(shrunk.group(2).split(" ")));
    Path listed = classes.resolve("failing-rules.txt");
    replay.add("--failing-rules=" + listed);
    for (String subject : List.of("jobs", "services")) {
      Files.writeString(listed, "delivery for " + subject);
      Tool.Result again = run(classes, replay);
      assertThat(again.output()).contains(shrunk.group(1));
      assertThat(again.exitCode()).isEqualTo(subject.equals("jobs") ? 1 : 0);
    }
  }

  private static Tool.Result runBroken(
      String file, String right, String wrong, Path classes, List<String> args) throws Exception {
    compileBroken(file, right, wrong, classes);
    return run(classes, args);
  }

  private static void compileBroken(String file, String right, String wrong, Path classes)
      throws Exception {
    Path source =
        Stream.of("core", "membership", "node")
            .map(it -> Path.of("../detector", it, "src/main/java/io/phial", it, file + ".java"))
            .filter(Files::exists)
            .findFirst()
            .orElseThrow();
    assertThat(source).content().containsOnlyOnce(right);
    Path broken = classes.resolve(source.getFileName());
    Files.writeString(broken, Files.readString(source).replace(right, wrong));
    String[] options = {"-proc:none", "-d", classes.toString(), broken.toString()};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, options)).isZero();
  }

  private static Tool.Result run(Path classes, List<String> args) throws Exception {
    List<String> command = Cluster.javaCommand(Main.class, args);
    command.set(2, classes + File.pathSeparator + command.get(2));
    // The run is over before the optimising compiler would pay off.
    command.addAll(1, List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    return Tool.attempt(LIMIT, command);
  }
}
