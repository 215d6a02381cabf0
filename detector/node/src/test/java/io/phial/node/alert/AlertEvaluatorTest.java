package io.phial.node.alert;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Verdict;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.FailureCounts;
import io.phial.core.alert.HealthSurvey;
import io.phial.core.alert.NodeProblem;
import io.phial.core.alert.ScanResult;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.health.ExpectedSet;
import io.phial.core.health.Health;
import io.phial.core.owner.JobReport;
import io.phial.core.record.ClientRecord;
import io.phial.core.replication.Row;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.outbound.ReceiverClient;
import io.phial.node.replication.JobStore;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the evaluators of a few nodes in virtual time. */
class AlertEvaluatorTest {
  private static final long DAY_MILLIS = 86_400_000;

  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private final Map<String, Node> nodes = new TreeMap<>();
  private final Map<String, Health> clients = new HashMap<>();
  private final List<String> chat = new ArrayList<>();
  private final List<String> pager = new ArrayList<>();
  private List<HealthSurvey.Group> groups = List.of();
  private long events;
  private long answerMillis;
  private boolean areSlotsMoving;

  private final class Node implements AlertEvaluator.Port {
    final String id;
    final AlertEvaluator evaluator;
    final ReplicatedStoresFixture.Node process;
    List<ProlongedBlindness> blindness = List.of();

    /** If set, the receivers answer when it completes. */
    Promise<Void> answer;

    boolean losesAnswers;
    Consumer<String> onMessage = body -> {};

    /** Whether it has yet to notice that it is cut off. */
    boolean countsOnMajority;

    List<NodeProblem> problems = List.of();

    Map<String, Health> clients = AlertEvaluatorTest.this.clients;

    Node(String id, long aheadMillis) throws ConfigException {
      this.id = id;
      process = stores.node(id);
      process.aheadMillis = aheadMillis;
      var settings =
          Map.of(
              "PHIAL_ALERTS_RECEIVERS",
              "chat http://chat/ format=text, pager http://pager/ format=alertmanager");
      var delivery =
          new AlertSender(
              ConfigLoader.load(null, settings, Map.of()).config(),
              (receiver, body) -> {
                body.lines()
                    .filter(line -> !line.matches("( +runbook: )?http.*"))
                    .forEach((receiver.name().equals("chat") ? chat : pager)::add);
                onMessage.accept(body);
                Future<Void> taken =
                    answerMillis == 0 ? Future.succeededFuture() : process.timer(answerMillis);
                return (answer == null ? taken : answer.future())
                    .map(new ReceiverClient.Answer(200, "", 0));
              },
              () -> "http://page",
              new SimpleMeterRegistry());
      evaluator =
          new AlertEvaluator(id, 300_000, false, delivery, process.start().replicatedStore, this);
      evaluator.load();
      evaluator.start();
      nodes.put(id, this);
    }

    @Override
    public List<String> peers() {
      return process.ids();
    }

    @Override
    public long eventCount() {
      return events;
    }

    @Override
    public boolean isBlind() {
      return !blindness.isEmpty();
    }

    @Override
    public Future<HealthSurvey> ask(HealthSurvey.Question question) {
      peers().stream()
          .map(nodes::get)
          .filter(it -> it.losesAnswers)
          .forEach(it -> it.answer(question));
      List<String> silent =
          peers().stream()
              .filter(peer ->
                  !process.isOnBus
                      || !nodes.get(peer).process.isOnBus
                      || nodes.get(peer).losesAnswers)
              .toList();
      List<HealthSurvey.Answer> answers =
          nodes.values().stream()
              .filter(
                  node -> node == this || (peers().contains(node.id) && !silent.contains(node.id)))
              .map(node -> node.answer(question))
              .toList();
      return Future.succeededFuture(
          new HealthSurvey(
              id,
              answers,
              silent,
              groups,
              List.of(),
              Set.of(),
              Set.of(),
              ExpectedSet.NOTHING,
              any -> false,
              process.isCutOff && !countsOnMajority
                  ? HealthSurvey.Coverage.MINORITY
                  : silent.isEmpty() && !areSlotsMoving
                      ? HealthSurvey.Coverage.WHOLE
                      : HealthSurvey.Coverage.PARTIAL,
              HealthSurvey.MachineWatch.NONE));
    }

    private HealthSurvey.Answer answer(HealthSurvey.Question question) {
      evaluator.onQuestion(question);
      FailureCounts tally = new FailureCounts(16);
      clients.forEach((client, health) -> {
        if (health.isFailing()) {
          tally.add(client, "", true);
        }
      });
      var found = new ScanResult(tally.counts(), clients, Map.of(), Map.of(), blindness, Map.of());
      return new HealthSurvey.Answer(id, 0, 0, found, problems, List.of(), List.of());
    }

    @Override
    public void wake(String node) {
      nodes.get(node).evaluator.onWake();
    }

    @Override
    public Predicate<Alert> muted(List<AlertTable.SavedAlert> rows) {
      return any -> false;
    }

    @Override
    public <T> Future<T> compute(Callable<T> work) {
      try {
        return Future.succeededFuture(work.call());
      } catch (Exception e) {
        throw new AssertionError(e);
      }
    }
  }

  private void set(String id, Health health) {
    clients.put(id, health);
    events++;
  }

  /** Returns the beginnings of the lines that the chat gets in this time. */
  private List<String> pass(int duration) {
    chat.clear();
    pager.clear();
    for (int i = 0; i < duration; i++) {
      stores.pass(1_000);
      nodes.values().stream()
          .filter(node -> !node.process.isFrozen)
          .forEach(node -> stores.await(node.evaluator.turn()));
    }
    return chat.stream().map(line -> line.replaceFirst("^([^:]*:[^:]*):.*", "$1")).toList();
  }

  private void restartTogether(List<String> ids, long aheadMillis) throws ConfigException {
    ids.forEach(id -> nodes.get(id).process.kill());
    for (String id : ids) {
      new Node(id, aheadMillis);
    }
  }

  private void passUntilPagerHears(String text) {
    for (int i = 0; i < 120 && pager.stream().noneMatch(it -> it.contains(text)); i++) {
      pass(1);
    }
    assertThat(pager).anyMatch(it -> it.contains(text));
  }

  /**
   * No node lists such a job as LEFT. A full node also removes jobs, but their alerts must stay.
   */
  @ParameterizedTest
  @CsvSource({"shop/, {}, true", "bank/, {}, false", "bank/, {\"record\":\"\"}, true"})
  void shouldCloseTheAlertOfAJobThatWasForgottenWithoutItsOwner(
      String purged, String details, boolean closes) throws Exception {
    var store = new Node("n1", 0).process.replicatedStore;
    set("shop/backup", Health.RUN_FAILED);
    assertThat(pass(55)).contains("ALERT: shop/backup");

    store.write(new Row.Text(JobStore.JOB, "shop/backup", Row.REMOVED, details), 0, store.clock());
    store.declare(new Row.Text(JobStore.PURGE, purged, "", "{}"));
    clients.remove("shop/backup");
    pass(90);

    assertThat(chat.stream().anyMatch(it -> it.contains("no longer expected"))).isEqualTo(closes);
  }

  @ParameterizedTest
  @CsvSource({"1, UNCERTAIN, true", "0, UNCERTAIN, false", "1, RUN_FAILED, false"})
  void shouldCloseTheAlertOfAJobThatWasForgottenAndExpectedAgain(
      long forgottenClock, Health health, boolean closes) throws Exception {
    var store = new Node("n1", 0).process.replicatedStore;
    set("shop/backup", Health.RUN_FAILED);
    assertThat(pass(55)).contains("ALERT: shop/backup");

    String details = "{\"forgottenClock\":" + forgottenClock + "}";
    store.write(new Row.Text(JobStore.JOB, "shop/backup", "UNKNOWN", details), 1, 1);
    set("shop/backup", health);
    pass(90);

    assertThat(chat.stream().anyMatch(it -> it.contains("no longer expected"))).isEqualTo(closes);
  }

  @Test
  void shouldTellItsOwnFailuresWhileOnlyItsAnswersAreLost() throws Exception {
    new Node("n1", 0);
    Node second = new Node("n2", 0);
    pass(5);

    second.losesAnswers = true;
    second.clients = Map.of("worker", Health.DEAD);
    events++;
    assertThat(pass(55)).contains("ALERT: worker");
  }

  @Test
  void shouldTellOfTheProblemsOfBothNodesWhileTheAnswersOfOneAreLost() throws Exception {
    new Node("n1", 0);
    Node second = new Node("n2", 0);
    pass(5);

    second.losesAnswers = true;
    assertThat(pass(90)).containsExactly("ALERT: Phial n1");
    second.problems = NodeProblem.Cause.LOG.of(List.of("cannot write the log"));
    assertThat(pass(400)).containsOnly("ALERT: Phial n2");
    second.losesAnswers = false;
    assertThat(pass(60)).singleElement().asString().matches("CLOSED .*: Phial n1");
  }

  @Test
  void shouldRepeatAndResolveWhileTwoNodesKeepChangingEachOthersAlerts() throws Exception {
    new Node("n1", 0);
    Node second = new Node("n2", 0);
    set("pump", Health.DEAD);
    set("valve", Health.DEAD);
    pass(15);
    second.losesAnswers = true;
    pass(90);

    set("valve", Health.WELL);
    assertThat(pass(180)).singleElement().asString().startsWith("RESOLVED");
    assertThat(pass(300)).isEmpty();
    assertThat(pager)
        .hasSizeBetween(4, 10)
        .allMatch(it -> it.contains("pump") && !it.contains("valve"));
  }

  @ParameterizedTest
  @ValueSource(longs = {-30 * DAY_MILLIS, -3_000_000, 3_000_000, 30 * DAY_MILLIS})
  void shouldNeitherDelayNorHastenAnythingWhenTheWallClockSteps(long stepMillis) throws Exception {
    Node node = new Node("n1", 0);
    set("stays", Health.DEAD);
    set("recovers", Health.DEAD);
    assertThat(pass(10)).hasSize(2);
    set("recovers", Health.WELL);
    pass(1);

    node.process.aheadMillis = stepMillis;
    set("next", Health.DEAD);
    assertThat(pass(28)).containsExactly("ALERT: next");
    assertThat(pass(35)).singleElement().asString().startsWith("RESOLVED after 10s");
    assertThat(node.evaluator.toEpochMillis()).isEqualTo(stepMillis);
  }

  @ParameterizedTest
  @ValueSource(longs = {-DAY_MILLIS, DAY_MILLIS})
  void shouldGoOnWithTheSameTimeOnANodeWithAnotherClock(long aheadMillis) throws Exception {
    new Node("n1", 0);
    new Node("n2", aheadMillis);
    set("first", Health.DEAD);
    assertThat(pass(15)).containsExactly("ALERT: first");

    nodes.remove("n1").process.kill();
    set("next", Health.DEAD);
    assertThat(pass(35)).containsExactly("ALERT: next");
  }

  @Test
  void shouldNotSendOldNewsWhenItReturnsFromAPause() throws Exception {
    Node first = new Node("n1", 0);
    new Node("n2", 0);
    set("pump", Health.DEAD);
    pass(15);
    set("pump", Health.WELL);
    assertThat(pass(33)).isEmpty();

    first.process.isFrozen = true;
    set("pump", Health.DEAD);
    assertThat(pass(60)).containsExactly("ALERT: pump");

    // Its own shards are empty, and it needs a while to find the others on the bus.
    first.process.isFrozen = false;
    first.process.isOnBus = false;
    clients.clear();
    assertThat(pass(7)).isEmpty();
    first.process.isFrozen = true;
    set("pump", Health.DEAD);
    assertThat(pass(8)).isEmpty();
    first.process.isFrozen = false;
    clients.clear();
    assertThat(pass(7)).as("a second pause does not use up the wait").isEmpty();
    first.process.isOnBus = true;
    set("pump", Health.DEAD);
    assertThat(pass(60)).isEmpty();
  }

  @Test
  void shouldLookOnceMoreAfterAPauseWhetherItIsStillCutOff() throws Exception {
    Node first = new Node("n1", 0);
    new Node("n2", 0).process.isFrozen = true;
    first.process.isCutOff = true;
    set("pump", Health.DEAD);
    pass(6);
    assertThat(pager).isEmpty();

    for (int pause = 1; pause <= 2; pause++) {
      first.process.isFrozen = true;
      pass(10);
      first.process.isFrozen = false;
      pass(1);
      assertThat(pager).as("a node that keeps pausing must still send").hasSize(pause - 1);
    }
  }

  @Test
  void shouldNotResolveAfterAPauseWhatItsStandInHasKeptOpen() throws Exception {
    Node first = new Node("n1", 0);
    new Node("n2", 0);
    set("pump", Health.DEAD);
    pass(15);
    set("pump", Health.WELL);
    while (first.evaluator.rows().get(0).alert().isOpen()) {
      pass(1);
    }

    first.process.isFrozen = true;
    areSlotsMoving = true;
    set("pump", Health.DEAD);
    pass(20);
    first.process.isFrozen = false;
    assertThat(pass(40)).noneMatch(line -> line.startsWith("RESOLVED"));
  }

  @Test
  void shouldResolveAgainWhatItsStandInReopenedWhileItsOwnMessageWasUnsaved() throws Exception {
    Node first = new Node("n1", 0);
    Node second = new Node("n2", 0);
    set("pump", Health.DEAD);
    pass(15);
    set("pump", Health.WELL);
    first.answer = Promise.promise();
    while (pass(1).isEmpty()) {
      assertThat(second.evaluator.isEvaluating()).isFalse();
    }
    assertThat(chat.get(0)).startsWith("RESOLVED");

    first.process.isFrozen = true;
    set("pump", Health.DEAD);
    assertThat(pass(60)).containsExactly("ALERT: pump");
    first.answer.complete();
    first.process.isFrozen = false;
    set("pump", Health.WELL);
    assertThat(pass(400)).singleElement().asString().startsWith("RESOLVED");
  }

  @Test
  void shouldSendAlthoughALiveNodeNeverAnswers() throws Exception {
    new Node("n1", 0).process.isOnBus = false;
    new Node("n2", 0);
    set("pump", Health.DEAD);
    assertThat(pass(20)).containsExactly("ALERT: pump");
  }

  @Test
  void shouldGoOnAfterARestartWithACorrectedClock() throws Exception {
    new Node("n1", 3_000_000);
    set("first", Health.DEAD);
    pass(15);

    new Node("n1", 0);
    set("next", Health.DEAD);
    assertThat(pass(35)).containsExactly("ALERT: next");
  }

  @Test
  void shouldKeepTheAlertsWhenTheEvaluatingNodeReturnsFirstAndWithoutItsDisk() throws Exception {
    new Node("n1", 0);
    new Node("n2", 0);
    set("pump", Health.DEAD);
    assertThat(pass(15)).containsExactly("ALERT: pump");

    nodes.remove("n2").process.kill();
    stores.destroy("n1");
    clients.clear();
    Node first = new Node("n1", 0);
    set("other", Health.DEAD);
    pass(15);
    new Node("n2", 0);
    pass(30);
    assertThat(first.evaluator.rows())
        .extracting(row -> row.alert().subject())
        .containsExactlyInAnyOrder("pump", "other");
  }

  @ParameterizedTest
  @ValueSource(strings = {"n1", "n2"})
  void shouldTellOfBlindTimeAtOnceAlthoughAnIdleClusterRarelyAsks(String blind) throws Exception {
    new Node("n1", 0);
    new Node("n2", 0);
    pass(65);

    nodes.get(blind).blindness =
        List.of(new ProlongedBlindness(BlindCause.BROKER_AWAY, 0, true, 45_000, 0, List.of()));
    assertThat(pass(4)).containsExactly("ALERT: Phial broker-away");
  }

  @Test
  void shouldTellBothReceiversOfAFurtherOverdueClient() throws Exception {
    List<String> history = new ArrayList<>();
    new Node("n1", 0)
        .process.replicatedStore.listen(rows ->
            rows.stream()
                .filter(row -> row.text().kind().equals("alert"))
                .forEach(row -> history.add(row.text().details())));
    Node blind = new Node("n2", 0);
    pass(65);
    List<ProlongedBlindness.Overdue> overdue = new ArrayList<>();
    for (String id : List.of("shop/a", "shop/b", "shop/c")) {
      overdue.add(new ProlongedBlindness.Overdue(id, 0));
      blind.blindness =
          List.of(new ProlongedBlindness(BlindCause.STALL, 9, true, 45_000, 0, overdue));
      pass(12);
      assertThat(String.join("", pager)).contains(id + ": is overdue");
    }
    assertThat(chat).contains("    overdue: shop/c, shop/b, shop/a and 6 more");
    assertThat(history).singleElement().asString().contains("9 clients").doesNotContain("shop");
  }

  @Test
  void shouldTellOfAFailedRunThoughItsRetrySucceededAndTheNodeCrashed() throws Exception {
    ReplicatedStore replicatedStore = new Node("n1", 0).process.replicatedStore;
    JobStore jobs = new JobStore(replicatedStore, SECOND, ids -> {});
    for (var step : List.of(Report.Run.Step.FAILURE, Report.Run.Step.SUCCESS)) {
      var job =
          new ClientRecord(
              ClientSpec.of("backup").asJob(),
              "n1",
              step == Report.Run.Step.FAILURE ? Verdict.DEAD : Verdict.ALIVE,
              1,
              new byte[0]);
      stores.await(
          replicatedStore.awaitDurable(
              jobs.save(job, List.of(new JobReport(step, 0, 1, 0, "", "", new byte[0]))),
              ReplicatedStore.Quorum.TWO_OR_ONE));
    }
    set("backup", Health.WELL);
    for (int seconds = 0; seconds <= 3; seconds++) {
      assertThat(pass(seconds)).isEmpty();
      new Node("n1", 0);
    }
    assertThat(pass(30)).containsExactly("ALERT: backup");
    new Node("n1", 0);
    assertThat(pass(400)).singleElement().asString().startsWith("RESOLVED");
  }

  @Test
  void shouldNotTellOfAFailedRunThatWasDealtWithSinceItLastEvaluated() throws Exception {
    Node first = new Node("n1", 0);
    Node second = new Node("n2", 0);
    pass(30);
    ReplicatedStore replicatedStore = second.process.replicatedStore;
    var job = new ClientRecord(ClientSpec.of("backup").asJob(), "n2", Verdict.DEAD, 1, new byte[0]);
    var failure = new JobReport(Report.Run.Step.FAILURE, 0, 1, 0, "", "", new byte[0]);
    second.process.isCutOff = true;
    pass(30);
    new JobStore(replicatedStore, SECOND, ids -> {}).save(job, List.of(failure));
    set("backup", Health.WELL);
    pass(1);
    second.process.isCutOff = false;
    first.evaluator.onWake();
    stores.await(first.evaluator.turn());
    assertThat(pass(600)).first().isEqualTo("ALERT: backup");

    second.process.isCutOff = true;
    assertThat(pass(60)).isEmpty();
  }

  @Test
  void shouldKeepTwentyThousandAlertsWhenTheSendingNodeIsLost() throws Exception {
    new Node("n1", 0);
    Node second = new Node("n2", 0);
    Node third = new Node("n3", 0);
    groups =
        IntStream.range(0, 20_000)
            .mapToObj(i -> new HealthSurvey.Group("g" + i, "g" + i + "/", 1, 0, true, false, null))
            .toList();
    assertThat(pass(12)).isNotEmpty();
    Set<AlertTable.SavedAlert> before = Set.copyOf(nodes.remove("n1").evaluator.rows());
    assertThat(before).hasSize(20_000).allMatch(AlertTable.SavedAlert::isListed);
    stores.destroy("n1");
    stores.pass(30_000);
    assertThat(pass(8)).as("nothing is told again").isEmpty();
    assertThat(List.of(second, third))
        .allMatch(it -> before.equals(Set.copyOf(it.evaluator.rows())));
  }

  @ParameterizedTest
  @ValueSource(strings = {"n1", "n2"})
  void shouldCloseAgainWhatACutOffNodeHasRepeated(String id) throws Exception {
    new Node("n1", 0);
    new Node("n2", 0);
    set("pump", Health.DEAD);
    pass(15);
    nodes.get(id).process.isCutOff = true;
    set("pump", Health.WELL);
    assertThat(pass(400)).singleElement().asString().startsWith("RESOLVED");
    nodes.get(id).process.isCutOff = false;
    assertThat(pass(30)).isEmpty();
    assertThat(pager).last().asString().contains("had already closed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"n1", "n3"})
  void shouldCloseAgainWhatACutOffNodeHasToldWhileTheOthersRestartedAheadOfIt(String id)
      throws Exception {
    List<String> others = new ArrayList<>(List.of("n1", "n2", "n3"));
    for (String one : others) {
      new Node(one, 0);
    }
    others.remove(id);
    set("pump", Health.DEAD);
    pass(15);
    Node apart = nodes.get(id);
    apart.process.isCutOff = true;
    apart.process.isFrozen = true;
    apart.clients = Map.of("pump", Health.DEAD);
    restartTogether(others, DAY_MILLIS);
    set("pump", Health.WELL);
    assertThat(pass(90)).last().asString().startsWith("RESOLVED");
    apart.process.isFrozen = false;
    pass(20);
    assertThat(pager).last().asString().contains("pump").doesNotContain("\"closed\"");

    apart.clients = clients;
    apart.process.isCutOff = false;
    pass(60);
    assertThat(pager).singleElement().asString().contains("pump", "\"closed\"");
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 21, 22, 23})
  void shouldEndAnAlertThatWasSentJustBeforeACrash(int secondsApart) throws Exception {
    Node node = new Node("n1", 0);
    pass(5);
    node.onMessage =
        body -> {
          if (body.contains("cannot write") && body.contains("labels")) {
            node.process.kill();
          }
        };
    node.problems = NodeProblem.Cause.LOG.of(List.of("cannot write the log"));
    events++;
    pass(secondsApart);
    // The new alert may open just as the message about this one is due.
    set("pump", Health.DEAD);
    passUntilPagerHears("cannot write");

    new Node("n1", 0);
    pass(90);
    assertThat(pager).anyMatch(it -> it.contains("cannot write") && it.contains("\"closed\""));
  }

  @Test
  void shouldTellOfBlindTimeInTheOnlyStepBetweenTwoPauses() throws Exception {
    Node node = new Node("n1", 0);
    pass(5);
    node.process.isFrozen = true;
    pass(50);
    node.process.isFrozen = false;
    node.blindness =
        List.of(new ProlongedBlindness(BlindCause.STALL, 9, true, 50_000, 0, List.of()));
    assertThat(pass(1)).isNotEmpty();
  }

  @Test
  void shouldTellOfAClientWhoseAlertOpensWithOneAboutBlindTime() throws Exception {
    Node node = new Node("n1", 0);
    pass(5);
    set("pump", Health.DEAD);
    pass(3);
    node.blindness =
        List.of(new ProlongedBlindness(BlindCause.STALL, 9, true, 50_000, 0, List.of()));
    assertThat(pass(10)).contains("ALERT: pump");
  }

  @ParameterizedTest
  @ValueSource(ints = {6, 14})
  void shouldNotFloodASlowReceiverWhileTwoNodesEvaluate(int secondsApart) throws Exception {
    answerMillis = 5_000;
    new Node("n1", 0);
    Node second = new Node("n2", 0);
    set("pump", Health.DEAD);
    pass(20);
    second.losesAnswers = true;
    pass(100);
    second.problems = NodeProblem.Cause.LOG.of(List.of("cannot write the log"));
    events++;
    pass(secondsApart);
    set("pump", Health.WELL);
    assertThat(pass(300)).hasSizeBetween(1, 5);
  }

  @Test
  void shouldNotSpendTheChatsMessageOnTheRestOfABurstWhileANewAlertIsSaved() throws Exception {
    Node node = new Node("n1", 0);
    pass(5);
    node.process.isCutOff = true;
    IntStream.range(0, 12).forEach(i -> set("web/pod-" + i, Health.DEAD));
    assertThat(pass(35)).isNotEmpty();
    set("web/pod-late", Health.DEAD);
    assertThat(pass(12)).isEmpty();
    set("db", Health.DEAD);
    assertThat(pass(15)).contains("ALERT: db");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5})
  void shouldTellOfARelapseOnlyOnceWhenTheNodeThatToldTheFirstOutageReturns(int secondsBefore)
      throws Exception {
    Node first = new Node("n2", 0);
    set("pump", Health.DEAD);
    pass(15);
    new Node("n1", 0);
    new Node("n3", 0);
    pass(30);
    first.process.isFrozen = true;
    restartTogether(List.of("n1", "n3"), 60_000);
    set("pump", Health.WELL);
    assertThat(pass(600)).singleElement().asString().startsWith("RESOLVED");

    set("pump", Health.DEAD);
    assertThat(pass(secondsBefore)).isEmpty();
    first.process.isFrozen = false;
    assertThat(pass(60)).containsExactly("ALERT: pump");
  }

  @Test
  void shouldTellOfARelapseThatACutOffNodeWithItsTimeAheadTakesForTold() throws Exception {
    for (String id : List.of("n1", "n2", "n3")) {
      new Node(id, 0);
    }
    pass(5);
    nodes.get("n2").process.isFrozen = true;
    restartTogether(List.of("n1", "n3"), 3_600_000);
    pass(45);
    nodes.get("n2").process.isFrozen = false;
    pass(3);
    nodes.get("n1").process.isCutOff = true;
    set("pump", Health.DEAD);
    pass(40);
    set("pump", Health.WELL);
    assertThat(pass(60)).singleElement().asString().startsWith("RESOLVED");

    nodes.get("n1").process.isCutOff = false;
    pass(2);
    set("pump", Health.DEAD);
    assertThat(pass(60)).containsExactly("ALERT: pump");
  }

  @Test
  void shouldEndAnAlertThatTheOthersHaveDroppedWhileItWasPending() throws Exception {
    new Node("n1", 0);
    Node apart = new Node("n2", 0);
    pass(5);
    apart.problems = NodeProblem.Cause.LOG.of(List.of("cannot write the log"));
    events++;
    pass(3);
    apart.process.isCutOff = true;
    apart.answer = Promise.promise();
    passUntilPagerHears("cannot write");
    stores.pass(500);
    apart.process.kill();

    new Node("n2", 0);
    pass(120);
    assertThat(pager).anyMatch(it -> it.contains("cannot write") && it.contains("\"closed\""));
  }

  @Test
  void shouldCloseAgainAtThePagerAlthoughTheChatHeardLastFromTheMajority() throws Exception {
    new Node("n1", 0);
    ReplicatedStoresFixture.Node apart = new Node("n2", 0).process;
    set("pump", Health.DEAD);
    pass(15);
    apart.isCutOff = true;
    apart.isFrozen = true;
    set("pump", Health.WELL);
    pass(15);
    set("valve", Health.DEAD);
    assertThat(pass(25)).as("the chat's next message must wait").containsExactly("ALERT: valve");
    assertThat(pager).last().asString().contains("pump", "\"closed\"");

    apart.isFrozen = false;
    pass(8);
    assertThat(pager).last().asString().contains("pump").doesNotContain("\"closed\"");
    apart.isFrozen = true;
    assertThat(pass(20)).singleElement().asString().startsWith("RESOLVED");

    apart.isFrozen = false;
    apart.isCutOff = false;
    pass(30);
    assertThat(pager)
        .filteredOn(it -> it.contains("pump"))
        .last()
        .asString()
        .contains("\"closed\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"n1", "n2"})
  void shouldTellAgainWhatOneSideOfAPartitionHasWronglyResolved(String id) throws Exception {
    new Node("n1", 0);
    new Node("n2", 0);
    nodes.get(id).process.isCutOff = true;
    nodes.get(id).clients = Map.of("pump", Health.DEAD);
    set("pump", Health.DEAD);
    pass(15);
    set("pump", Health.WELL);
    assertThat(pass(400)).singleElement().asString().startsWith("RESOLVED");
    nodes.get(id).process.isCutOff = false;
    assertThat(pass(50)).containsExactly("ALERT: pump");
  }

  @Test
  void shouldOpenTheAlertOfAGroupOnlyOnceAStartingNodeHadTimeToLoadIt() throws Exception {
    new Node("n1", 0);
    groups = List.of(new HealthSurvey.Group("web", "web/", 1, 0, true, false, null));
    pass(2);
    nodes.remove("n1").process.kill();
    pass(120);

    areSlotsMoving = true;
    new Node("n1", 0);
    assertThat(pass(14)).isEmpty();
    assertThat(pass(10)).hasSize(1);
  }

  @Test
  void shouldNotTellOfADroppedAlertThatAnotherNodeSavesAgain() throws Exception {
    Node first = new Node("n1", 0);
    ReplicatedStore other = new Node("n2", 0).process.replicatedStore;
    set("pump", Health.DEAD);
    pass(15);
    set("pump", Health.WELL);
    pass(33);
    Row closed = other.present("alert-state", "client:pump");
    assertThat(pass(30)).singleElement().asString().startsWith("RESOLVED");
    assertThat(first.evaluator.rows()).isEmpty();

    other.write(closed.text(), closed.generation() + DAY_MILLIS, other.clock());
    assertThat(pass(60)).isEmpty();
    assertThat(first.evaluator.rows()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"n1, true", "n1, false", "n2, true", "n2, false"})
  void shouldEndOnceMoreWhatARepeatToThePagerHasCrossed(String repeating, boolean isDropped)
      throws Exception {
    new Node("n1", 0);
    new Node("n2", 0);
    set("pump", Health.DEAD);
    pass(15);
    Node late = nodes.get(repeating);
    late.countsOnMajority = true;
    late.process.isCutOff = true;
    late.clients = Map.of("pump", Health.DEAD);
    pass(10);
    set("pump", Health.WELL);
    pass(25);
    // The chat's next message must wait after this one, and so the closed alert is kept.
    set("valve", isDropped ? Health.WELL : Health.DEAD);
    pass(15);
    assertThat(pager).anyMatch(it -> it.contains("pump") && it.contains("\"closed\""));
    pass(repeating.equals("n1") ? 5 : 17);
    assertThat(pager).anyMatch(it -> it.contains("pump") && !it.contains("\"closed\""));

    late.clients = clients;
    late.process.isCutOff = false;
    assertThat(pass(60)).hasSizeLessThanOrEqualTo(isDropped ? 0 : 1);
    assertThat(pager)
        .filteredOn(it -> it.contains("pump"))
        .singleElement()
        .matches(it -> it.contains("\"closed\""));
    pass(300);
    assertThat(pager).filteredOn(it -> it.contains("pump")).allMatch(it -> it.contains("closed"));
    pass(120);
    assertThat(pager).noneMatch(it -> it.contains("pump"));
  }
}
