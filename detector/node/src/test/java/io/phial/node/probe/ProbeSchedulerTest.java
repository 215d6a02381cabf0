package io.phial.node.probe;

import static io.phial.protocol.ProbeResult.Outcome.BAD_ANSWER;
import static io.phial.protocol.ProbeResult.Outcome.NOT_MADE;
import static io.phial.protocol.ProbeResult.Outcome.NO_ANSWER;
import static io.phial.protocol.ProbeResult.Outcome.PASSED;
import static io.phial.protocol.ProbeResult.Outcome.PORT_CLOSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.offset;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.node.config.Expectation;
import io.phial.node.config.ProbeTarget;
import io.phial.node.eventloop.Loop;
import io.phial.protocol.ProbeResult;
import io.phial.protocol.ProbeResult.Outcome;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a prober in virtual time. All targets have an interval and a timeout of one second. */
class ProbeSchedulerTest implements Loop, ProbeScheduler.Port {
  private final TreeMap<Long, Queue<Runnable>> tasks = new TreeMap<>();
  private final ProbeScheduler prober =
      new ProbeScheduler("n1", this, this, 8, new SimpleMeterRegistry());
  private final Map<String, Outcome> byHost = new HashMap<>();

  /** What each other node gets. One with null does not reply. */
  private final Map<String, Outcome> witnesses = new TreeMap<>();

  private final List<Report.Probed> reports = new ArrayList<>();
  private boolean hasMajority = true;
  private final Random random = new Random(1);
  private double ownLoss;
  private double witnessLoss;
  private final List<Long> certificateEnds = new ArrayList<>();

  /** If it is set, this decides what the call of a node gets. */
  private Function<String, Outcome> target;

  /** The loop runs its tasks only this often. */
  private long turnMillis = 1;

  private int asked;
  private long nowMillis;

  private void follow(Map<String, Outcome> targets) {
    byHost.putAll(targets);
    Map<String, ProbeTarget> all = new HashMap<>();
    for (String id : byHost.keySet()) {
      all.put(id, Expectation.of(id, Map.of("url", "http://" + id, "interval", "1s")).probe());
    }
    prober.follow(all);
  }

  private void pass(long millis) {
    long endMillis = nowMillis + millis;
    while (!tasks.isEmpty() && tasks.firstKey() <= endMillis) {
      nowMillis = tasks.firstKey();
      tasks.pollFirstEntry().getValue().forEach(Runnable::run);
    }
    nowMillis = endMillis;
  }

  private List<Outcome> outcomes(String id) {
    return reports.stream()
        .filter(it -> it.spec().id().equals(id))
        .map(it -> it.result().outcome())
        .toList();
  }

  private Future<ProbeResult> after(Outcome outcome) {
    return timer(outcome == NO_ANSWER ? 1_000 : 10)
        .map(new ProbeResult(outcome, outcome == PASSED ? "" : "failed"));
  }

  @ParameterizedTest
  @CsvSource({
    "BAD_ANSWER, PASSED, PASSED, BAD_ANSWER",
    "NO_ANSWER, NO_ANSWER, PASSED, PASSED",
    "PORT_CLOSED, PASSED, , PASSED",
    "NO_ANSWER, BAD_ANSWER, BAD_ANSWER, BAD_ANSWER",
    "NO_ANSWER, NO_ANSWER, , NO_ANSWER",
    "NO_ANSWER, NOT_MADE, NOT_MADE, NO_ANSWER",
    "NOT_MADE, NO_ANSWER, NOT_MADE, NO_ANSWER",
    "NOT_MADE, NOT_MADE, NOT_MADE, NOT_MADE",
    "NO_ANSWER, , , NOT_MADE",
    "PORT_CLOSED, , , PORT_CLOSED"
  })
  void shouldCountACallWithoutAnAnswerOnlyIfNoNodeGetsOne(
      Outcome own, Outcome second, Outcome third, Outcome counted) {
    witnesses.put("n2", second);
    witnesses.put("n3", third);
    follow(Map.of("web", own));
    pass(10_000);

    assertThat(outcomes("web")).containsOnly(counted);
    assertThat(asked > 0).isEqualTo(!own.isAnswer());
  }

  @Test
  void shouldKeepTheIntervalWhileWitnessesTimeOutToo() {
    witnesses.putAll(Map.of("n2", NO_ANSWER, "n3", NO_ANSWER));
    follow(Map.of("web", NO_ANSWER));
    pass(5_000);

    assertThat(reports).map(Report.Probed::ageMillis).containsExactly(2_000, 1_000, 1_000, 1_000);
  }

  @Test
  void shouldNotWaitForWitnessesOnceItHasAnAnswer() {
    witnesses.put("n2", NO_ANSWER);
    witnesses.put("n3", null);
    follow(Map.of("web", NO_ANSWER));
    pass(3_000);
    byHost.put("web", PASSED);
    pass(5_000);

    assertThat(reports)
        .filteredOn(it -> it.result().outcome() == PASSED)
        .map(Report.Probed::ageMillis)
        .containsOnly(10);
  }

  @Test
  void shouldNotBlameATargetWhileTheOnlyNodeThatReachesItIsAway() {
    witnesses.putAll(Map.of("n2", NO_ANSWER, "n3", PASSED));
    follow(Map.of("web", NO_ANSWER));
    pass(10_000);
    witnesses.put("n3", null);
    pass(10_000);
    witnesses.remove("n3");
    pass(10_000);
    assertThat(outcomes("web")).containsOnly(PASSED, NOT_MADE).endsWith(NOT_MADE);

    witnesses.put("n3", NO_ANSWER);
    pass(5_000);
    assertThat(outcomes("web")).endsWith(NO_ANSWER);
  }

  @Test
  void shouldNameTheNodesThatCannotReachATarget() {
    witnesses.putAll(Map.of("n2", NO_ANSWER, "n3", PASSED));
    follow(Map.of("web", NO_ANSWER));
    pass(3_000);
    assertThat(prober.problems()).isEmpty();

    pass(3_000);
    assertThat(prober.problems()).singleElement().asString().contains("but not n1 and n2;");

    byHost.put("web", PASSED);
    pass(3_000);
    assertThat(prober.problems()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.1, 0.2, 0.5, 0.75})
  void shouldCountTheLostCallsOfATargetThatLosesThemFromAllNodes(double share) {
    witnesses.putAll(Map.of("n2", PASSED, "n3", PASSED));
    ownLoss = share;
    witnessLoss = share;
    follow(Map.of("web", PASSED));
    for (int i = 0; i < 500; i++) {
      pass(10_000);
      assertThat(prober.problems()).isEmpty();
    }

    assertThat(failedShare()).isCloseTo(share, offset(0.015));
  }

  private double failedShare() {
    List<Outcome> all = outcomes("web");
    return (double) all.stream().filter(it -> it != PASSED).count() / all.size();
  }

  /** A result that came late would leave a check out, and that would count as up. */
  @Test
  void shouldKeepTheIntervalWhileATargetLosesCalls() {
    witnesses.putAll(Map.of("n2", PASSED, "n3", PASSED));
    ownLoss = 0.5;
    witnessLoss = 0.5;
    follow(Map.of("web", PASSED));
    pass(1_000_000);

    assertThat(outcomes("web")).hasSizeGreaterThan(995);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5, 10})
  void shouldCountADeadServerBehindABalancer(int servers) {
    witnesses.putAll(Map.of("n2", PASSED, "n3", PASSED));
    int[] calls = {0};
    target = node -> calls[0]++ % servers == 0 ? PORT_CLOSED : PASSED;
    follow(Map.of("web", PASSED));
    pass(2_000_000);

    assertThat(failedShare()).isCloseTo(1.0 / servers, offset(0.03));
  }

  /** A call takes about five turns of the loop. */
  @ParameterizedTest
  @CsvSource({"30, NO_ANSWER", "250, NOT_MADE", "2000, NOT_MADE"})
  void shouldNotBlameATargetIfSlowTurnsOfTheLoopUseUpTheTimeout(long millis, Outcome counted) {
    turnMillis = millis;
    follow(Map.of("web", NO_ANSWER));
    pass(10_000);

    assertThat(outcomes("web")).containsOnly(counted);
  }

  @Test
  void shouldCountATargetThatStallsForAMoment() {
    witnesses.putAll(Map.of("n2", PASSED, "n3", PASSED));
    target = node -> nowMillis % 5_000 < 900 ? NO_ANSWER : PASSED;
    follow(Map.of("web", PASSED));
    pass(1_000_000);

    assertThat(failedShare()).isCloseTo(0.2, offset(0.01));
  }

  @Test
  void shouldNotBlameATargetForALossyWayThatTwoNodesShare() {
    witnesses.putAll(Map.of("n2", PASSED, "n3", PASSED));
    target = node -> !node.equals("n3") && random.nextDouble() < 0.4 ? NO_ANSWER : PASSED;
    follow(Map.of("web", PASSED));
    pass(1_000_000);

    assertThat(outcomes("web")).containsOnly(PASSED);
  }

  @Test
  void shouldNotDoubleTheErrorsOfATargetThatOnlyWitnessesReach() {
    witnesses.putAll(Map.of("n2", PASSED, "n3", PASSED));
    target = node -> node.equals("n1") ? NO_ANSWER : random.nextBoolean() ? BAD_ANSWER : PASSED;
    follow(Map.of("web", PASSED));
    pass(5_000_000);

    assertThat(failedShare()).isCloseTo(0.5, offset(0.02));
  }

  @Test
  void shouldSeeCertificatesAsAWitness() {
    byHost.put("web", PASSED);
    prober.witness("web", Expectation.of("web", Map.of("url", "https://web")).probe());
    pass(1_000);

    assertThat(certificateEnds).containsExactly(7L);
  }

  @Test
  void shouldNotBlameATargetForItsOwnPause() {
    follow(Map.of("web", NO_ANSWER));
    pass(100);
    List<Runnable> overdue = tasks.values().stream().flatMap(Queue::stream).toList();
    tasks.clear();
    nowMillis += 2_000;
    overdue.forEach(Runnable::run);
    pass(100);

    assertThat(outcomes("web")).containsExactly(NOT_MADE);
  }

  @Test
  void shouldNotBlameATargetForTheCallsThatOneNodeLoses() {
    witnesses.putAll(Map.of("n2", PASSED, "n3", PASSED));
    ownLoss = 0.5;
    follow(Map.of("web", PASSED));
    pass(1_000_000);

    assertThat(outcomes("web")).containsOnly(PASSED);
  }

  @Test
  void shouldLetALoneSurvivorJudgeWhileAnyTargetAnswers() {
    hasMajority = false;
    follow(Map.of("dark", NO_ANSWER, "well", PASSED));
    pass(10_000);

    assertThat(outcomes("dark")).endsWith(NO_ANSWER, NO_ANSWER, NO_ANSWER, NO_ANSWER);
  }

  @Test
  void shouldNeverBlameAHealthyTargetForOthersThatHang() {
    for (int i = 0; i < 40; i++) {
      byHost.put("dark" + i, PASSED);
    }
    follow(Map.of("well", PASSED));
    pass(5_000);
    byHost.replaceAll((id, before) -> id.equals("well") ? PASSED : NO_ANSWER);
    pass(10_000);
    assertThat(outcomes("well")).containsOnly(PASSED, NOT_MADE);
    reports.clear();
    pass(30_000);

    assertThat(outcomes("well")).containsOnly(PASSED).hasSizeBetween(29, 31);
    assertThat(byHost.keySet())
        .allMatch(id -> id.equals("well") || outcomes(id).contains(NO_ANSWER));
    assertThat(prober.problems()).singleElement().asString().contains("run late");
  }

  @Test
  void shouldReportNothingAboutARemovedTarget() {
    follow(Map.of("web", BAD_ANSWER));
    pass(5);
    prober.follow(Map.of());
    pass(5_000);

    assertThat(reports).isEmpty();
    assertThat(tasks).isEmpty();
  }

  @Override
  public long nowNanos() {
    return nowMillis * 1_000_000;
  }

  @Override
  public long epochMillis() {
    return nowMillis;
  }

  @Override
  public void later(long millis, Runnable task) {
    long dueMillis = (nowMillis + millis + turnMillis - 1) / turnMillis * turnMillis;
    tasks.computeIfAbsent(dueMillis, first -> new ArrayDeque<>()).add(task);
  }

  @Override
  public Future<ProbeResult> call(String id, ProbeTarget target, LongConsumer onCertificate) {
    boolean isLost = random.nextDouble() < ownLoss;
    onCertificate.accept(7);
    if (this.target != null) {
      return after(this.target.apply("n1"));
    }
    return after(isLost ? NO_ANSWER : byHost.get(target.url().host()));
  }

  @Override
  public List<String> peers() {
    return List.copyOf(witnesses.keySet());
  }

  @Override
  public boolean hasMajority() {
    return hasMajority;
  }

  @Override
  public Future<ProbeResult> ask(String node, String id, ProbeTarget target, long timeoutMillis) {
    asked++;
    if (this.target != null) {
      return after(this.target.apply(node));
    }
    return witnesses.get(node) == null
        ? timer(timeoutMillis).compose(over -> Future.failedFuture("no reply"))
        : after(random.nextDouble() < witnessLoss ? NO_ANSWER : witnesses.get(node));
  }

  @Override
  public boolean isOwner(String id) {
    return true;
  }

  @Override
  public Future<Reply> report(Report.Probed result) {
    reports.add(result);
    return Future.succeededFuture(Reply.APPLIED);
  }

  @Override
  public void onCertificate(String id, ProbeTarget target, long endMillis) {
    certificateEnds.add(endMillis);
  }
}
