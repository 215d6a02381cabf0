package io.phial.core.owner;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.owner.ClusterFixture.ID;
import static io.phial.core.owner.ClusterFixture.http;
import static io.phial.core.owner.ClusterFixture.probed;
import static io.phial.core.owner.ClusterFixture.tcp;
import static io.phial.core.owner.ClusterFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.health.Health;
import io.phial.core.health.HealthEvaluator;
import io.phial.core.placement.Slots;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.SavedChecks;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.shard.Shard;
import io.phial.core.shard.VerdictChange;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ProbeResult;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In the patterns, each character is one second: x for a failed check, and a dot for a pass. */
class CheckResultsTest {
  private static final Report NOT_MADE =
      new Report.Probed(udp(0), new ProbeResult(ProbeResult.Outcome.NOT_MADE, "no route"), 4, 0);

  private final ClusterFixture f = new ClusterFixture();
  private CheckResults own = CheckResults.none(1_000);

  private void probe(String pattern) {
    pattern.chars().forEach(c -> second(probed(c == 'x' ? "answered 502" : "")));
  }

  private void second(Report report) {
    f.everySecond(1, () -> f.owner().send(report));
  }

  /** Beats, and reports the results unless they are lost. */
  private void check(boolean fails, boolean isLost) {
    own = own.after(fails ? "answered 502" : "");
    f.pass(980);
    f.n3.send(http(udp(7)));
    if (isLost || own.failed() == 0) {
      f.pass(10);
    } else {
      f.n3.send(new Report.Checks(new Sender.Named(ID), own));
    }
  }

  private Health health() {
    Shard shard = f.owner().owner.shard();
    return new HealthEvaluator(shard, id -> null, id -> new byte[0], dropped -> {})
        .of(shard.rowOf(ID), ID, f.now);
  }

  private VerdictChange last() {
    return f.events.get(f.events.size() - 1).change();
  }

  private List<Long> failedChecks() {
    f.pass(600);
    List<Long> all = new ArrayList<>();
    f.listedChecks.forEach(checks -> all.addAll(checks.unflushedMillis()));
    SavedChecks rest = f.records.get(ID).checks();
    all.addAll(rest == null ? List.of() : rest.unflushedMillis());
    return all;
  }

  @ParameterizedTest
  @ValueSource(strings = {".", "....x.x.x.x.x.x.x.x.", "xxx.xxx.xxx.xxx.xxx.", "xxxxxxxxxxxx."})
  void shouldBeDeadAfterFourFailuresWhateverCameBefore(String before) {
    probe(before + "xxx");
    assertThat(f.verdict()).isEqualTo(ALIVE);

    probe("x");

    assertThat(f.verdict()).isEqualTo(DEAD);
    assertThat(last().reason()).isEqualTo("failed its last 4 checks: answered 502");
    assertThat((last().atNanos() - last().onset().sinceNanos()) / MILLI).isBetween(3_000L, 3_020L);
    assertThat(f.owner().snapshot().spec().intervalNanos()).isEqualTo(SECOND);
  }

  /** Passes on a beat and the results of one more check, which have waited in a stall of n3. */
  private void checkAfterStall(boolean fails, long waitedNanos) {
    own = own.after(fails ? "answered 502" : "");
    f.n3.router.send(http(udp(7)), waitedNanos, f.now);
    if (own.failed() != 0) {
      f.n3.router.send(new Report.Checks(new Sender.Named(ID), own), waitedNanos, f.now);
    }
  }

  @Test
  void shouldNotTakeBeatsThatHaveWaitedInAStallForPassedChecks() {
    check(false, false);
    check(true, false);
    f.pass(4_000);
    checkAfterStall(true, 4 * SECOND);
    f.pass(600);
    assertThat(health()).isEqualTo(Health.UNSTEADY);
  }

  @Test
  void shouldKeepTheFailuresBeforeACallThatCouldNotBeMade() {
    probe("...xx");
    second(NOT_MADE);
    probe("xx");
    assertThat(f.verdicts()).containsExactly(ALIVE, UNKNOWN, DEAD);
    assertThat(failedChecks()).hasSize(4);
  }

  @Test
  void shouldCountFailuresAcrossATakeover() {
    probe("...xx");
    f.pass(600);
    f.kill(f.n1);

    probe("x");
    assertThat(f.verdict()).isNotEqualTo(DEAD);
    probe("x");

    assertThat(f.verdicts()).containsExactly(ALIVE, DEAD);
    assertThat(last().atNanos() - last().onset().sinceNanos()).isGreaterThan(3 * SECOND);
  }

  @Test
  void shouldNotAddUpFailuresAcrossALongTimeWithoutResults() {
    probe("...xxx");
    f.pass(40_000);

    probe("xxx");
    assertThat(f.verdict()).isNotEqualTo(DEAD);
    probe("x");

    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @Test
  void shouldKeepFailingAcrossATakeoverAndLoseNoFailedCheck() throws Exception {
    probe("x.".repeat(70));
    f.pass(600);
    ClientRecord saved = f.records.get(ID);
    assertThat(ClientRecordCodec.decode(ClientRecordCodec.encode(saved)).checks())
        .isEqualTo(saved.checks());
    f.kill(f.n1);
    probe(".x.");

    assertThat(health()).isEqualTo(Health.KEEPS_FAILING);
    assertThat(failedChecks()).hasSize(71).doesNotHaveDuplicates();
    assertThat(f.listedChecks).hasSize(1);
    assertThat(f.verdicts()).containsExactly(ALIVE);
    probe(".".repeat(62));
    assertThat(health()).isEqualTo(Health.WELL);
  }

  @Test
  void shouldSaveNothingWhileAllProbesPassOrAllFail() {
    probe("..");
    int saves = f.n1.saves;
    probe(".".repeat(20));
    assertThat(f.n1.saves).isEqualTo(saves);

    probe("xxxxx");
    saves = f.n1.saves;
    probe("x".repeat(20));
    assertThat(f.n1.saves).isEqualTo(saves);
    assertThat(failedChecks()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldSayThatItCannotTellInsteadOfBlamingTheTarget(boolean isReported) {
    probe("...");
    long missedNanos = f.now + SECOND;
    f.everySecond(55, isReported ? () -> f.n1.send(NOT_MADE) : () -> {});

    assertThat(f.verdicts()).containsExactly(ALIVE, UNKNOWN);
    assertThat(last().reason()).startsWith("Phial cannot call it: ");
    assertThat((last().onset().knownUntilNanos() - missedNanos) / MILLI).isBetween(-20L, 20L);
    assertThat(f.n1.owner.shard().blindness(f.now))
        .map(ProlongedBlindness::cause)
        .containsExactly(BlindCause.NOT_PROBED);

    probe(".");
    assertThat(f.verdicts()).containsExactly(ALIVE, UNKNOWN, ALIVE);
    assertThat(f.n1.owner.shard().blindness(f.now)).isEmpty();
  }

  @Test
  void shouldCountAPassForOneIntervalFromItsCallThoughItsResultCameLate() {
    probe("...");
    f.pass(3_000);
    f.n1.send(new Report.Probed(udp(0), new ProbeResult(ProbeResult.Outcome.PASSED, ""), 4, 2_000));
    long calledNanos = f.now - 2 * SECOND;
    f.everySecond(10, () -> f.n1.send(NOT_MADE));

    assertThat(f.verdict()).isEqualTo(UNKNOWN);
    assertThat((last().onset().knownUntilNanos() - calledNanos) / MILLI).isBetween(950L, 1_050L);
  }

  @Test
  void shouldNotStretchAnOutageOverTheTimeWithoutCalls() {
    probe(".xx");
    f.everySecond(20, () -> f.n1.send(NOT_MADE));
    probe("xx");
    assertThat(last().atNanos() - last().onset().sinceNanos()).isLessThan(2 * SECOND);

    f.everySecond(20, () -> f.n1.send(NOT_MADE));
    probe(".");
    assertThat(last().atNanos() - last().onset().knownUntilNanos()).isGreaterThan(19 * SECOND);
  }

  @Test
  void shouldNotStretchAnOutageOverTheTimeInWhichItsOwnerWasAway() {
    probe("...xx");
    f.pass(8_000);
    f.kill(f.n1);
    probe("xx");

    assertThat(last().atNanos() - last().onset().sinceNanos()).isLessThan(2 * SECOND);
    assertThat(unknownMillisBeforeDeath()).isGreaterThanOrEqualTo(10_000);
    assertThat(failedChecks()).hasSize(2);
  }

  @Test
  void shouldNotJudgeAProbeByItsSilenceAfterATakeover() {
    probe("...");
    f.everySecond(40, () -> f.n1.send(NOT_MADE));
    List.of(f.n2, f.n3).forEach(node -> node.owner.shard().probed().expect(Set.of(ID)));
    f.kill(f.n1);
    f.pass(20_000);

    assertThat(f.verdicts()).containsOnly(ALIVE, UNKNOWN);
  }

  @ParameterizedTest
  @CsvSource({"..., xxxx", "xxxx, ."})
  void shouldNotClaimToKnowWhatHappenedBetweenTwoCalls(String before, String after) {
    probe(before);
    f.n1.owner.impaired(true, f.now);
    f.pass(5_000);
    f.n1.owner.impaired(false, f.now);
    probe(after);

    assertThat((last().onset().sinceNanos() - last().onset().knownUntilNanos()) / MILLI)
        .isBetween(4_900L, 5_100L);
  }

  @ParameterizedTest
  @ValueSource(longs = {4_000, 25_000})
  void shouldNotCountATargetAsUpWhileItsLastOwnerHadNoResult(long millis) {
    probe("...");
    long missedNanos = f.now + SECOND;
    f.n1.owner.impaired(true, f.now);
    f.pass(millis);
    f.kill(f.n1);
    probe("xxxx");

    assertThat(f.verdicts()).containsExactly(ALIVE, DEAD);
    assertThat((last().onset().knownUntilNanos() - missedNanos) / MILLI).isBetween(-3_000L, 20L);
  }

  @ParameterizedTest
  @CsvSource({"4, 0", "40, 10000"})
  void shouldNotCountATargetAsDownWhileItsLastOwnerHadNoResult(int failures, long earlyMillisMax) {
    probe("." + "x".repeat(failures));
    long missedNanos = f.now + SECOND;
    f.pass(4_000);
    f.kill(f.n1);
    probe(".");

    assertThat(f.verdicts()).containsExactly(ALIVE, DEAD, ALIVE);
    assertThat((missedNanos - last().onset().knownUntilNanos()) / MILLI)
        .isBetween(-20L, earlyMillisMax + 1_020);
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "500, 500", "5500, 0"})
  void shouldEndAnOutageWhenThePassWasDueIfItIsLessThanAPeriodLate(long late, long backMillis) {
    ".xxxx".chars().forEach(c -> check(c == 'x', false));
    f.n3.request(new Report.Failure(new Sender.Named(ID), "502"));
    f.pass(980 + late);

    f.n3.send(new Report.Checks(new Sender.Named(ID), own.after("")));

    assertThat(f.verdicts()).containsExactly(ALIVE, DEAD, ALIVE);
    assertThat((last().atNanos() - last().onset().sinceNanos()) / MILLI)
        .isBetween(backMillis - 50, backMillis + 50);
  }

  @Test
  void shouldNotClaimToKnowWhenAClientCameBackWhileItsOwnerWasBlind() {
    check(false, false);
    f.pass(30_000);
    f.n1.owner.impaired(true, f.now);
    f.pass(5_000);
    f.n1.owner.impaired(false, f.now);
    check(false, false);

    assertThat(f.verdict()).isEqualTo(ALIVE);
    assertThat(last().atNanos() - last().onset().knownUntilNanos()).isGreaterThan(5 * SECOND);
  }

  @Test
  void shouldNotClaimToKnowWhenAClientFailedWhileItsOwnerWasBlind() {
    f.n1.owner.impaired(true, f.now);
    f.pass(5_000);
    f.n1.owner.impaired(false, f.now);
    check(false, false);
    f.n3.request(new Report.Failure(new Sender.Named(ID), "crashed"));

    assertThat(last().atNanos() - last().onset().knownUntilNanos()).isGreaterThan(5 * SECOND);
  }

  @Test
  void shouldEndTheOutageOfAnAgentWithItsFirstPass() {
    ClusterFixture.Connection first = f.n3.connect(tcp(1));
    own = new CheckResults(5, 0b1111, 1_000, "answered 502");
    f.n3.send(new Report.Checks(first.routed.sender(), own));
    f.n3.request(new Report.Failure(first.routed.sender(), own.describe()));
    f.pass(1_000);
    ClusterFixture.Connection second = f.n3.connect(tcp(1));
    f.n3.send(new Report.Checks(second.routed.sender(), own));
    assertThat(f.verdict()).isEqualTo(DEAD);

    f.n3.send(new Report.Checks(second.routed.sender(), own.after("")));

    assertThat(f.verdict()).isEqualTo(ALIVE);
  }

  @Test
  void shouldDateTheReturnOfAnAgentFromItsFirstPass() {
    Sender first = f.n3.connect(tcp(1)).routed.sender();
    own = new CheckResults(5, 0b1111, 1_000, "answered 502");
    f.n3.send(new Report.Checks(first, own));
    f.n3.request(new Report.Failure(first, own.describe()));
    f.pass(3_000);
    ClusterFixture.Connection second = f.n3.connect(tcp(1));
    f.n3.send(new Report.Checks(second.routed.sender(), own.after("").after("").after("")));
    assertThat((last().atNanos() - last().onset().sinceNanos()) / MILLI).isBetween(2_000L, 2_030L);

    f.pass(40_000);
    second.beat();
    assertThat(last().from()).isEqualTo(DEAD);
    assertThat(last().onset().sinceNanos()).isEqualTo(last().atNanos());
  }

  private static Report slowly(String problem) {
    var spec = new ClientSpec(ID, 0, 0, Transport.UDP, 300 * SECOND, false);
    return new Report.Probed(spec, ((Report.Probed) probed(problem)).result(), 4, 0);
  }

  @Test
  void shouldKeepThePastWhenTheIntervalChanges() {
    probe(".x.xxx");
    second(slowly("answered 502"));

    assertThat(last().atNanos() - last().onset().sinceNanos()).isLessThan(4 * SECOND);
    assertThat(f.listedChecks).map(SavedChecks::lengthMillis).containsOnly(1_000);
  }

  @Test
  void shouldEndAFailureWithAnEarlyPass() {
    second(slowly("answered 404"));
    second(slowly(""));

    assertThat(failedChecks()).hasSize(1);
    assertThat(f.listedChecks.get(0).lengthMillis()).isBetween(900, 1_100);
  }

  @Test
  void shouldForgetTheFailuresOfAForgottenProbe() {
    probe("xxxxx");
    f.n1.request(Report.Goodbye.retire(ID));
    probe("xxx");

    assertThat(f.verdict()).isEqualTo(UNKNOWN);
  }

  @Test
  void shouldCountNoMoreFailuresThanThereWasTimeFor() {
    check(false, false);
    for (int i = 1; i <= 200; i++) {
      f.n3.send(
          new Report.Checks(
              new Sender.Named(ID), new CheckResults(64L * i, -2, 1 + i % 2 * 99, "x")));
    }

    assertThat(failedChecks()).hasSizeLessThan(64 + 2 * 20 + 1);
  }

  @Test
  void shouldLetNoClientChangeAProbe() {
    ClusterFixture.Connection before = f.n3.connect(tcp(1));
    f.n1.owner.shard().probed().expect(Set.of(ID));
    probe("xxxx");

    List.of(
            http(udp(0)),
            http(udp(0), 60_000),
            new Report.Register(udp(2), Caller.UNKNOWN),
            ClusterFixture.goodbye(),
            ClusterFixture.success())
        .forEach(it -> assertThat(f.n3.request(it)).containsExactly(Reply.Refused.IS_PROBED));
    before.beat();
    assertThat(f.n3.connect(tcp(3)).calls).containsExactly(Reply.Refused.IS_PROBED.reason());
    assertThat(f.verdicts()).containsExactly(ALIVE, DEAD);
  }

  @Test
  void shouldJudgeAFormerProbeByItsSilence() {
    probe("..");
    f.n1.owner.shard().probed().expect(Set.of());
    f.pass(20_000);

    assertThat(f.verdict()).isEqualTo(DEAD);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0, 0.3})
  void shouldCountEachFailureOfAnAgentOnceWhateverIsLost(double loss) {
    Random random = new Random(1);
    for (int i = 0; i < 200; i++) {
      check(i % 2 == 1, random.nextDouble() < loss);
    }
    check(false, false);

    assertThat(health()).isEqualTo(Health.KEEPS_FAILING);
    assertThat(failedChecks()).hasSize(100).doesNotHaveDuplicates();
    assertThat(f.verdicts()).containsExactly(ALIVE);
    for (int i = 0; i < 70; i++) {
      check(false, true);
    }
    assertThat(health()).isEqualTo(Health.WELL);
  }

  @Test
  void shouldCountAFailureRightAfterOneWhoseResultsCameLate() {
    check(false, false);
    check(true, true);
    f.pass(970);
    f.n3.send(new Report.Checks(new Sender.Named(ID), own));
    own = own.after("answered 502");
    f.n3.send(new Report.Checks(new Sender.Named(ID), own));

    List<Long> times = failedChecks();
    assertThat(times).hasSize(2);
    assertThat(times.get(1) - times.get(0)).isEqualTo(1_000);
  }

  @Test
  void shouldDateTheFailureOfAnAgentFromItsFirstFailedCheck() {
    check(false, false);
    for (int i = 0; i < 4; i++) {
      check(true, i < 3);
    }
    f.n3.request(new Report.Failure(new Sender.Named(ID), own.describe()));

    assertThat(last().reason()).isEqualTo("failed its last 4 checks: answered 502");
    assertThat((last().atNanos() - last().onset().sinceNanos()) / MILLI).isBetween(3_000L, 3_030L);
  }

  @Test
  void shouldDateTheFailureOfAnAgentFromItsPromptestResults() {
    check(false, false);
    f.n3.send(new Report.Checks(new Sender.Named(ID), new CheckResults(2, 0b1, 1_000, "502")));
    f.n3.send(new Report.Checks(new Sender.Named(ID), new CheckResults(5, 0b1111, 1_000, "502")));
    f.n3.request(new Report.Failure(new Sender.Named(ID), "502"));

    assertThat((last().atNanos() - last().onset().sinceNanos()) / MILLI).isBetween(3_000L, 3_030L);
  }

  @Test
  void shouldDateASilenceFromTheMissedBeat() {
    check(false, false);
    check(false, false);
    long missedNanos = f.now + SECOND;
    f.pass(30_000);

    assertThat(last().to()).isEqualTo(DEAD);
    assertThat((last().onset().sinceNanos() - missedNanos) / MILLI).isBetween(-30L, 0L);
  }

  private void beBlindForFiveSeconds() {
    f.n1.owner.impaired(true, f.now);
    f.pass(5_000);
    f.n1.owner.impaired(false, f.now);
  }

  private long unknownMillisBeforeDeath() {
    assertThat(last().to()).isEqualTo(DEAD);
    return (last().onset().sinceNanos() - last().onset().knownUntilNanos()) / MILLI;
  }

  @Test
  void shouldKeepTheUnknownTimeBeforeFailuresAcrossATakeover() {
    probe("...");
    beBlindForFiveSeconds();
    probe("xx");
    f.pass(600);
    f.kill(f.n1);
    probe("xx");

    assertThat(unknownMillisBeforeDeath()).isBetween(4_900L, 5_100L);
  }

  @Test
  void shouldNotLetAnOldFailureHideTheUnknownTime() {
    probe("..x");
    f.n1.owner.impaired(true, f.now);
    f.pass(35_000);
    beBlindForFiveSeconds();
    probe("xxxx");

    assertThat(unknownMillisBeforeDeath()).isBetween(39_900L, 40_100L);
  }

  @Test
  void shouldNotClaimToKnowWhenChecksFailedWhoseResultsHaveWaited() {
    check(false, false);
    f.pass(3_000);
    var results = new CheckResults(2, 0b1, 1_000, "502");
    f.n3.request(new Report.Checks(new Sender.Named(ID), results), 2 * SECOND);
    f.n3.request(new Report.Failure(new Sender.Named(ID), "502"));

    assertThat(unknownMillisBeforeDeath()).isBetween(1_900L, 2_100L);
  }

  @Test
  void shouldWriteFailedProbesToTheHistoryBeforeTheirStateIsReplaced() {
    probe(".x.x.");
    var shard = f.n1.owner.shard();
    shard.drop(shard.rowOf(ID));

    assertThat(f.listedChecks).flatMap(SavedChecks::unflushedMillis).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldWriteFailedChecksToTheHistoryOnceWhenTheirSlotMoves(boolean isProbed) {
    if (isProbed) {
      probe(".x.x.");
    } else {
      ".x.x.".chars().forEach(c -> check(c == 'x', false));
    }
    var lost = new BitSet();
    lost.set(Slots.slotOf(ID));
    f.n1.owner.release(lost, f.now);
    f.pass(1_000);

    assertThat(f.listedChecks).flatMap(SavedChecks::unflushedMillis).hasSize(2);
    assertThat(failedChecks()).hasSize(2);
  }

  @Test
  void shouldSaveFailedProbesAgainWhenAnOlderStateWithoutThemReachesTheDisks() {
    probe(".");
    ClientRecord ofOtherSide = f.records.get(ID);
    probe("x.x....");

    f.receive(ofOtherSide, 2_500);

    assertThat(failedChecks()).hasSize(2);
  }

  @Test
  void shouldWriteFailedProbesToTheHistoryWhenANodeReturns() {
    f.n1.owner.shard().nodesAway(Set.of("n2"));
    probe(".x.x.");
    assertThat(f.listedChecks).isEmpty();
    f.n1.owner.shard().nodesAway(Set.of());

    assertThat(f.listedChecks).flatMap(SavedChecks::unflushedMillis).hasSize(2);
    assertThat(failedChecks()).hasSize(2);
  }
}
