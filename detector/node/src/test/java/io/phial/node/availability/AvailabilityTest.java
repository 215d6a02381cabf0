package io.phial.node.availability;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.record.SavedChecks;
import io.phial.core.replication.Row;
import io.phial.node.availability.Availability.Downtime;
import io.phial.node.availability.Availability.Shares;
import io.phial.node.availability.UnknownPeriods.Cause;
import io.phial.node.availability.UnknownPeriods.Gap;
import io.phial.node.database.HistoryReader.Step;
import io.phial.node.database.HistoryReader.Timeline;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.phial.protocol.CheckResults;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Each test is about the time from 0 to 100. */
class AvailabilityTest {
  private static final UnknownPeriods NONE = unknown(0, row("n1", "running", 0, 100));

  private static Row row(String node, String word, long since, long until) {
    boolean isCause = Character.isUpperCase(word.charAt(0));
    String details = JsonObject.of("since", since, "cause", word).encode();
    var text = new Row.Text(UptimeRecorder.KIND, node, isCause ? "blind" : word, details);
    return new Row(1, 1, 0, 0, 0, until, node, text);
  }

  private static UnknownPeriods unknown(long keptMillis, Row... rows) {
    return new UnknownPeriods(List.of(rows), 0, 100, keptMillis);
  }

  /** Reads texts such as "10 ALIVE", "20 DEAD>ALIVE", or "30 DEAD 20 25" with its onset. */
  private static List<Step> steps(String... texts) {
    List<Step> steps = new ArrayList<>();
    for (String text : texts) {
      String[] parts = text.split(" ", -1);
      boolean isDated = parts.length > 2;
      String[] verdicts = parts[1].split(">", -1);
      steps.add(
          new Step(
              Long.parseLong(parts[0]),
              steps.size(),
              verdicts[verdicts.length - 1],
              isDated ? Long.parseLong(parts[2]) : 0,
              isDated ? Long.parseLong(parts[3]) : 0,
              verdicts.length > 1 ? verdicts[0] : "",
              text.endsWith(" broker")));
    }
    return steps;
  }

  private static Shares of(UnknownPeriods unknown, String... verdicts) {
    return of(Map.of("web", steps(verdicts)), unknown, Map.of(), 0).group();
  }

  private static Availability of(
      Map<String, List<Step>> verdicts,
      UnknownPeriods unknown,
      Map<Long, Integer> minimums,
      int parts) {
    Map<String, Timeline> timelines = new HashMap<>();
    verdicts.forEach((id, steps) -> timelines.put(id, new Timeline(steps, List.of(), null)));
    return Availability.of(timelines, unknown, 0, 100, new TreeMap<>(minimums), parts);
  }

  @Test
  void shouldNotKnowTheTimeOnWhichTwoNodesDisagree() {
    assertThat(of(NONE, "0 ALIVE", "10 DEAD", "20 DEAD>ALIVE", "60 DEAD>ALIVE"))
        .isEqualTo(new Shares(50, 10, 0, 40, 1, 50.0 / 60));
    assertThat(of(NONE, "0 ALIVE", "10 DEAD", "60 ALIVE>SUSPECT", "70 SUSPECT>DEAD 0 50"))
        .isEqualTo(new Shares(10, 50, 0, 40, 1, 10.0 / 60));
  }

  @Test
  void shouldDoubtAllOfACorrectedVerdictEvenIfASuspicionFollowedIt() {
    Shares expected = new Shares(10, 0, 60, 30, 0, 1.0);

    assertThat(of(NONE, "0 ALIVE", "10 LEFT", "40 ALIVE", "70 ALIVE>LEFT 1 0")).isEqualTo(expected);
    assertThat(of(NONE, "0 ALIVE", "10 LEFT", "40 ALIVE", "50 SUSPECT", "70 SUSPECT>LEFT 1 0"))
        .isEqualTo(expected);
    assertThat(of(NONE, "0 ALIVE", "10 DEAD", "40 ALIVE", "50 SUSPECT", "70 SUSPECT>DEAD 1 0"))
        .isEqualTo(new Shares(10, 80, 0, 10, 1, 10.0 / 90));
    // Only the suspicion was wrong.
    assertThat(of(NONE, "0 ALIVE", "50 SUSPECT", "70 SUSPECT>ALIVE 1 0"))
        .isEqualTo(new Shares(80, 0, 0, 20, 0, 1.0));
  }

  @Test
  void shouldDateAnOutageFromTheFirstMissedBeat() {
    assertThat(of(NONE, "0 ALIVE", "30 SUSPECT", "40 DEAD 0 20", "60 ALIVE"))
        .isEqualTo(new Shares(60, 40, 0, 0, 1, 0.6));
    assertThat(of(NONE, "0 ALIVE", "130 SUSPECT", "140 DEAD 0 90"))
        .isEqualTo(new Shares(90, 10, 0, 0, 1, 0.9));
    assertThat(of(NONE, "0 ALIVE", "40 DEAD 10 30", "50 DEAD 10 45", "60 ALIVE"))
        .isEqualTo(new Shares(50, 30, 0, 20, 1, 50.0 / 80));
  }

  @Test
  void shouldShowTheUnknownTimeBeforeAnOutageWithoutTheVerdictBeforeIt() {
    var both = Map.of("1", steps("0 ALIVE"), "2", steps("-5 SUSPECT", "40 DEAD -5 30"));

    assertThat(of(both, NONE, Map.of(0L, 2), 0).group())
        .isEqualTo(new Shares(0, 70, 0, 30, 1, 0.0));
  }

  @Test
  void shouldDateAnOutageThatTwoNodesHaveSuspected() {
    assertThat(of(NONE, "0 ALIVE", "30 SUSPECT", "31 SUSPECT", "40 DEAD 0 20", "60 ALIVE"))
        .isEqualTo(new Shares(60, 40, 0, 0, 1, 0.6));
  }

  @Test
  void shouldDateAnOutageByTheNodeThatHeardTheClientLast() {
    assertThat(of(NONE, "0 ALIVE", "30 SUSPECT", "35 UNKNOWN>DEAD", "40 SUSPECT>DEAD 0 20"))
        .isEqualTo(new Shares(20, 80, 0, 0, 1, 0.2));
  }

  @Test
  void shouldNotCountAClientAsUpUntilANodeThatNeverHeardItMissesIt() {
    assertThat(of(NONE, "0 ALIVE", "50 UNKNOWN>DEAD", "70 UNKNOWN>SUSPECT", "80 DEAD 20 60"))
        .isEqualTo(new Shares(20, 50, 0, 30, 1, 20.0 / 70));
    assertThat(of(NONE, "0 ALIVE", "50 UNKNOWN>DEAD", "70 UNKNOWN>SUSPECT", "80 DEAD 0 20"))
        .isEqualTo(new Shares(20, 50, 0, 30, 1, 20.0 / 70));
  }

  @Test
  void shouldNotCountAClientAsUpIfNoOtherNodeSaysWhenItFellSilent() {
    assertThat(of(NONE, "10 ALIVE", "50 UNKNOWN>DEAD", "80 DEAD>ALIVE"))
        .isEqualTo(new Shares(20, 30, 0, 50, 1, 0.4));
  }

  @Test
  void shouldDoubtOnlyTheLastMinuteBeforeANodeThatNeverHeardAClientMissesIt() {
    assertThat(of(NONE, "0 ALIVE", "60070 UNKNOWN>DEAD"))
        .isEqualTo(new Shares(70, 0, 0, 30, 0, 1.0));
  }

  @Test
  void shouldDateAnOutageFromBeforeANewOwnerListedTheClient() {
    assertThat(of(NONE, "0 ALIVE", "30 SUSPECT", "31 UNKNOWN>ALIVE", "40 DEAD 0 20", "60 ALIVE"))
        .isEqualTo(new Shares(60, 40, 0, 0, 1, 0.6));
  }

  @Test
  void shouldDoubtAVerdictThatItsOwnerHasCorrected() {
    assertThat(of(NONE, "0 ALIVE", "40 DEAD 0 30", "60 ALIVE 1 0"))
        .isEqualTo(new Shares(70, 0, 0, 30, 0, 1.0));
  }

  @Test
  void shouldCountEachFailedCheckOnceAndAsNoOutage() {
    String details =
        JsonObject.of("since", 10, "intervalMs", 5, "afterMs", List.of(0, 10, 15, 62)).encode();
    Row listed = new Row(1, 1, 0, 0, 0, 20, "n1", new Row.Text("checks", "web", "", details));
    var rest = new SavedChecks(CheckResults.none(100), 0, 0, 0, false, List.of(20L, 95L));
    var timeline =
        new Timeline(steps("0 ALIVE", "75 DEAD 0 70", "90 ALIVE"), List.of(listed), rest);

    var found = Availability.of(Map.of("web", timeline), NONE, 0, 100, new TreeMap<>(), 0);

    assertThat(found.group()).isEqualTo(new Shares(60, 40, 0, 0, 1, 0.6));
  }

  @Test
  void shouldCountTheShorterCopyOfAFailedCheckInAnyOrder() {
    List<Row> rows = new ArrayList<>();
    for (int millis : List.of(5, 2, 5)) {
      String details =
          JsonObject.of("since", 10, "intervalMs", millis, "afterMs", List.of(0)).encode();
      rows.add(new Row(1, 1, 0, 0, 0, 10, "n1", new Row.Text("checks", "web", "", details)));
    }
    assertThat(FailedCheckRows.stretches(new Timeline(List.of(), rows, null)))
        .isEqualTo(Map.of(10L, 12L));
  }

  @Test
  void shouldCountAGroupAsDownBelowTheMinimumThatItHadThen() {
    var both =
        Map.of(
            "1",
            steps("0 ALIVE", "20 LEFT", "60 ALIVE"),
            "2",
            steps("0 ALIVE", "20 LEFT", "70 ALIVE"));

    assertThat(of(both, NONE, Map.of(0L, 2), 0).group())
        .isEqualTo(new Shares(50, 50, 0, 0, 1, 0.5));
    assertThat(of(both, NONE, Map.of(0L, 0, 50L, 1, 90L, 3), 0).group())
        .isEqualTo(new Shares(50, 20, 30, 0, 2, 50.0 / 70));
  }

  @Test
  void shouldKeepAnOutageInOnePieceAcrossUnknownTime() {
    var times = unknown(0, row("n1", "stopped", 0, 30), row("n1", "running", 50, 100));

    assertThat(
            of(Map.of("web", steps("0 ALIVE", "20 DEAD", "60 ALIVE")), times, Map.of(), 0)
                .downtimes())
        .containsExactly(new Downtime(20, 60, 20, true, 0));
  }

  @Test
  void shouldFindOnlyTheTimeInWhichNoNodeRan() {
    var times =
        unknown(
            5,
            row("n1", "crashed", -50, 20),
            row("n2", "stopped", 10, 40),
            row("n1", "running", 60, 90));

    assertThat(times.gaps())
        .containsExactly(
            new Gap(0, 5, Cause.PRUNED), new Gap(40, 60, Cause.DOWN), new Gap(90, 100, Cause.DOWN));
  }

  @Test
  void shouldLetAnotherNodeStandInForOneThatWasCutOff() {
    var times =
        unknown(
            0,
            row("n1", "running", 0, 100),
            row("n2", "running", 0, 100),
            row("n1", "PARTITION", 10, 40),
            row("n1", "TAKEOVER", 10, 15),
            row("n2", "STALL", 30, 50),
            row("n2", "TAKEOVER", 60, 65),
            row("n2", "BROKER_AWAY", 70, 75),
            row("n2", "lost", 80, 85));

    assertThat(times.gaps())
        .containsExactly(
            new Gap(30, 40, Cause.BLIND),
            new Gap(60, 65, Cause.BLIND),
            new Gap(80, 85, Cause.LOST));
  }

  @Test
  void shouldNotKnowWhetherADeviceStayedDeadWhileItsBrokerWasAway() {
    var times =
        unknown(
            0,
            row("n1", "running", 0, 100),
            row("n1", "BROKER_AWAY", 50, 70),
            row("n2", "PARTITION", 30, 100),
            row("n2", "BROKER_AWAY", 30, 100));

    assertThat(of(times, "0 ALIVE", "40 DEAD 0 20 broker"))
        .isEqualTo(new Shares(20, 60, 0, 20, 1, 0.25));
    assertThat(of(times, "0 ALIVE", "40 DEAD 0 20")).isEqualTo(new Shares(20, 80, 0, 0, 1, 0.2));
  }

  @Test
  void shouldCountAGapAsNeitherUpNorDown() {
    var times = unknown(0, row("n1", "stopped", 0, 40), row("n1", "running", 60, 100));

    assertThat(of(times, "10 ALIVE", "50 DEAD", "70 ALIVE", "70 LEFT"))
        .isEqualTo(new Shares(30, 10, 30, 30, 1, 0.75));
  }

  @Test
  void shouldCountASuspicionAsWhatCameOfIt() {
    assertThat(
            of(NONE, "-5 ALIVE", "10 SUSPECT", "20 ALIVE", "60 SUSPECT", "70 DEAD", "80 SUSPECT"))
        .isEqualTo(new Shares(60, 20, 0, 20, 1, 0.75));
  }

  @Test
  void shouldKeepTheOrderOfVerdictsWhenAWallClockIsBehind() {
    assertThat(of(NONE, "0 ALIVE", "50 DEAD", "40 ALIVE"))
        .isEqualTo(new Shares(100, 0, 0, 0, 0, 1.0));
  }

  @Test
  void shouldKnowNothingWithoutVerdicts() {
    assertThat(of(NONE)).isEqualTo(new Shares(0, 0, 0, 100, 0, null));
  }

  @Test
  void shouldCallAGroupUpWhileEnoughMembersAre() {
    var verdicts =
        Map.of(
            "web/0", steps("0 ALIVE", "40 DEAD"),
            "web/1", steps("0 ALIVE", "60 DEAD", "70 UNKNOWN", "80 ALIVE"));

    assertThat(of(verdicts, NONE, Map.of(), 0).group())
        .isEqualTo(new Shares(80, 10, 0, 10, 1, 80.0 / 90));
    assertThat(of(verdicts, NONE, Map.of(0L, 2), 0).group())
        .isEqualTo(new Shares(40, 60, 0, 0, 1, 0.4));
  }

  @Test
  void shouldCallAGroupDownIfItsUnknownMembersCannotMakeUpTheMinimum() {
    var verdicts = Map.of("web/0", steps("0 ALIVE", "80 DEAD 20 70"), "web/1", steps("50 ALIVE"));

    assertThat(of(verdicts, NONE, Map.of(0L, 2), 0).group())
        .isEqualTo(new Shares(0, 80, 0, 20, 1, 0.0));
  }

  @Test
  void shouldDivideTheTimeIntoEqualParts() {
    var verdicts = Map.of("web", steps("10 ALIVE", "45 DEAD", "80 LEFT"));

    assertThat(of(verdicts, NONE, Map.of(), 4).parts())
        .containsExactly(
            new Availability.Part(15, 0, 0),
            new Availability.Part(20, 5, 0),
            new Availability.Part(0, 25, 0),
            new Availability.Part(0, 5, 20));
  }

  @Test
  void shouldKeepAnOutageThatTheLogicalClockPutsAfterALaterVerdict() {
    assertThat(of(NONE, "0 ALIVE", "80 ALIVE", "30 DEAD 0 20", "60 ALIVE"))
        .isEqualTo(new Shares(60, 40, 0, 0, 1, 0.6));
  }

  @Test
  void shouldKeepAFirstBeatThatTheLogicalClockPutsAfterALaterOne() {
    assertThat(of(NONE, "80 UNKNOWN>ALIVE 60 80", "10 UNKNOWN>ALIVE"))
        .isEqualTo(of(NONE, "10 UNKNOWN>ALIVE", "80 UNKNOWN>ALIVE 60 80"));
  }

  @Test
  void shouldNotCountTheOutageAfterSuchAFirstBeatAsUp() {
    assertThat(
            of(
                NONE,
                "80 UNKNOWN>ALIVE 60 80",
                "10 UNKNOWN>ALIVE",
                "30 ALIVE>DEAD 0 20",
                "85 DEAD>ALIVE 60 85"))
        .isEqualTo(
            of(
                NONE,
                "10 UNKNOWN>ALIVE",
                "30 ALIVE>DEAD 0 20",
                "80 UNKNOWN>ALIVE 60 80",
                "85 DEAD>ALIVE 60 85"));
  }

  @Test
  void shouldNotCountTheTimeAfterAGoodbyeThatFollowsSuchAFirstBeatAsUp() {
    assertThat(
            of(
                NONE,
                "80 UNKNOWN>ALIVE 60 80",
                "10 UNKNOWN>ALIVE",
                "20 ALIVE>LEFT",
                "85 LEFT>ALIVE 60 85"))
        .isEqualTo(
            of(
                NONE,
                "10 UNKNOWN>ALIVE",
                "20 ALIVE>LEFT",
                "80 UNKNOWN>ALIVE 60 80",
                "85 LEFT>ALIVE 60 85"));
  }

  @Test
  void shouldNotCountTheUnknownEndOfAMisorderedOutageAsDown() {
    assertThat(of(NONE, "0 ALIVE", "80 ALIVE", "30 DEAD 0 20", "60 ALIVE 40 60"))
        .isEqualTo(of(NONE, "0 ALIVE", "30 DEAD 0 20", "60 ALIVE 40 60"));
    assertThat(of(NONE, "0 ALIVE", "80 ALIVE", "30 DEAD 0 20", "60 ALIVE 1 0"))
        .isEqualTo(new Shares(60, 0, 0, 40, 0, 1.0));
  }

  private static UptimeRecorder recorder(ReplicatedStoresFixture.Node node, List<Row> written) {
    var recorder = new UptimeRecorder(node.replicatedStore, node.id, List::of);
    node.replicatedStore.listen(rows ->
        rows.stream()
            .filter(it -> it.text().kind().equals(UptimeRecorder.KIND))
            .forEach(written::add));
    node.aheadMillis = -node.epochMillis();
    node.start();
    return recorder;
  }

  @Test
  void shouldNotDateACrashInTheFuture() {
    var stores = new ReplicatedStoresFixture();
    List<Row> written = new ArrayList<>();
    UptimeRecorder recorder = recorder(stores.node("n1"), written);
    stores.pass(40);
    recorder.onPrevious(List.of(row("n1", "running", 0, 10)), 90);
    stores.pass(60);

    assertThat(new UnknownPeriods(written, 0, 100, 0).gaps())
        .containsExactly(new Gap(40, 100, Cause.DOWN));
  }

  @Test
  void shouldRecordAFreezeRightBeforeAStop() {
    var stores = new ReplicatedStoresFixture();
    List<Row> written = new ArrayList<>();
    UptimeRecorder recorder = recorder(stores.node("n1"), written);
    recorder.start();
    stores.pass(5_000);
    stores.skip(5_000);
    recorder.stop();
    stores.pass(100);

    assertThat(new UnknownPeriods(written, 0, 10_000, 0).gaps())
        .containsExactly(new Gap(6_000, 10_000, Cause.BLIND));
  }

  @Test
  void shouldKnowAClientWhoseLastVerdictBeforeTheQuestionIsASuspicion() {
    assertThat(of(NONE, "-5 ALIVE>SUSPECT", "60 ALIVE>SUSPECT", "70 SUSPECT>DEAD 0 60"))
        .isEqualTo(new Shares(60, 40, 0, 0, 1, 0.6));
  }

  @Test
  void shouldLetNobodyStandInForANodeThatTakesClientsOverWhileItCatchesUp() {
    var times =
        unknown(
            0,
            row("n1", "running", 0, 100),
            row("n2", "CATCHING_UP", 10, 60),
            row("n2", "TAKEOVER", 30, 50));
    assertThat(times.gaps()).containsExactly(new Gap(30, 50, Cause.BLIND));
  }

  @Test
  void shouldLetNobodyStandInForANodeThatTakesClientsOverWhileItStarts() {
    String details =
        JsonObject.of("since", 10, "cause", "IMPAIRED", "reason", UptimeRecorder.STARTING).encode();
    var starting = new Row.Text(UptimeRecorder.KIND, "n2", "blind", details);
    var times =
        unknown(
            0,
            row("n1", "running", 0, 100),
            new Row(1, 1, 0, 0, 0, 60, "n2", starting),
            row("n2", "TAKEOVER", 30, 50));
    assertThat(times.gaps()).containsExactly(new Gap(30, 50, Cause.BLIND));
  }
}
