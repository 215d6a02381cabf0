package io.phial.core.alert;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.alert.Alert.Ending;
import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.HealthSurvey.Coverage;
import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.core.alert.NotificationScheduler.Update;
import io.phial.core.health.ExpectedSet;
import io.phial.core.health.Health;
import io.phial.core.health.HealthEvaluator;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.LastVerdict;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.core.spec.Schedule;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.wire.NodeInfo;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ClientIds;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.PodIds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a real shard, its scan, the survey, the alert table and a chat, in virtual time. */
class FromBeatToChatTest {
  private static final int STEADY_SECONDS = 60;
  private static final int WITHIN_SECONDS = 20;
  private static final long EPOCH_MILLIS = 1_000_000_000_000L;

  private final Map<String, LastVerdict> lastVerdicts = new HashMap<>();
  private final Set<String> beating = new LinkedHashSet<>();
  private final Set<String> hanging = new HashSet<>();
  private final Map<String, Integer> minimums = new HashMap<>();
  private final Set<String> expectedClients = new HashSet<>();
  private final Set<String> wereMet = new HashSet<>();
  private final List<Notification> heard = new ArrayList<>();
  private final Shard shard = new Shard(ShardOptions.defaults(), (row, to) -> onVerdict(to), 0);
  private final HealthEvaluator health =
      new HealthEvaluator(shard, lastVerdicts::get, id -> new byte[0], dropped -> {});
  private final FailureScan scan = new FailureScan(shard, health, 1);
  private AlertTable table = new AlertTable(STEADY_SECONDS * 1_000L, false, List.of());
  private final NotificationScheduler chat =
      new NotificationScheduler(
          NotificationScheduler.Style.CHAT, 0, false, NotificationScheduler.State.EMPTY);
  private Coverage coverage = Coverage.WHOLE;
  private final Map<String, HealthSurvey.Managed> managed = new HashMap<>();
  private List<AlertTable.Condition> machines = List.of();
  private List<PeerStatus> nodes = List.of();
  private final Map<String, Integer> lastCounts = new HashMap<>();
  private boolean isCountASecondOld;
  private boolean isChatAway;
  private boolean canTell;
  private long nowNanos;

  FromBeatToChatTest() {
    shard.timeOfDay(nanos -> EPOCH_MILLIS + nanos / MILLI);
    shard.keepAlerted(scan.cover());
  }

  private long nowMillis() {
    return EPOCH_MILLIS + nowNanos / MILLI;
  }

  private void onVerdict(VerdictChange change) {
    var past = new LastVerdict(nowMillis(), change.to(), change.evidence(), change.reason());
    lastVerdicts.put(change.id(), past.after(lastVerdicts.get(change.id())));
    health.onVerdict(change, 1, nowNanos);
  }

  private static ClientSpec spec(String id) {
    return new ClientSpec(id, 0, 1, Transport.TCP, SECOND, false)
        .withMachine(id.endsWith("@m") ? "m" : "");
  }

  private void start(String... ids) {
    for (String id : ids) {
      shard.register(spec(id), nowNanos);
      beating.add(id);
    }
  }

  private void fail(String id, String reason) {
    beating.remove(id);
    shard.onGone(shard.rowOf(id), reason, nowNanos);
  }

  private void runJob(String id, int everySeconds) {
    var schedule = new Schedule("", "", everySeconds * SECOND, 5 * SECOND, 0);
    int row = shard.declareJob(ClientSpec.of(id).withSchedule(schedule), nowNanos);
    shard.runs().onSuccess(row, nowNanos, nowNanos);
  }

  private Health healthOf(String id) {
    return health.of(shard.rowOf(id), id, nowNanos);
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      for (int tick = 0; tick < 20; tick++) {
        nowNanos += 50 * MILLI;
        shard.onTick(nowNanos);
      }
      beating.forEach(id -> shard.onBeat(shard.rowOf(id), -1, nowNanos));
      for (String id : nowNanos % (10 * SECOND) == 0 ? hanging : Set.<String>of()) {
        var check = new FailedCheck(FailedCheck.State.SILENT, 0, "no answer on port 80");
        shard.onProbeFailed(spec(id), check, nowNanos);
        health.onFailedCheck(id, nowNanos);
      }
      health.expect(
          new ExpectedSet(
              expectedClients, minimums.keySet(), managed.keySet(), WITHIN_SECONDS * SECOND));
      health.sweep(nowNanos);
      HealthSurvey survey = survey();
      canTell = survey.canTell();
      table.step(survey.present(List.of()), nowMillis());
      tellChat();
    }
  }

  private HealthSurvey survey() {
    ScanResult found = scan.find(table.interest(), nowNanos);
    while (scan.isScanning()) {
      scan.scanMore(nowNanos);
    }
    List<HealthSurvey.Group> groups = new ArrayList<>();
    minimums.forEach((id, min) -> {
      int live = isCountASecondOld ? lastCounts.getOrDefault(id, 0) : liveMembers(id);
      lastCounts.put(id, liveMembers(id));
      if (live >= min) {
        wereMet.add(id);
      }
      groups.add(
          new HealthSurvey.Group(
              id, id + "/", min, live, wereMet.contains(id), false, managed.get(id)));
    });
    return survey(found, groups);
  }

  private HealthSurvey survey(ScanResult found, List<HealthSurvey.Group> groups) {
    var answer =
        new HealthSurvey.Answer("n1", 0, nowMillis(), found, List.of(), machines, List.of());
    return new HealthSurvey(
        "n1",
        List.of(answer),
        List.of(),
        groups,
        nodes,
        Set.of(),
        Set.of(),
        health.expected(),
        id -> false,
        coverage,
        HealthSurvey.MachineWatch.CONTROLLER);
  }

  private int liveMembers(String group) {
    int[] live = {0};
    shard.forEachRow(row -> {
      String id = shard.id(row);
      live[0] += ClientIds.hasPrefix(id, group) && health.isLiveMember(row, id, nowNanos) ? 1 : 0;
    });
    return live[0];
  }

  private void tellChat() {
    chat.cutOff(coverage == Coverage.MINORITY);
    List<Notification> notifications = chat.poll(table.alerts(), any -> false, nowMillis());
    if (!notifications.isEmpty() && isChatAway) {
      chat.onFailed(0, nowMillis());
    } else if (!notifications.isEmpty()) {
      heard.addAll(notifications);
      chat.onAccepted(nowMillis());
    }
    table.dropClosed(chat::isSettled, nowMillis());
  }

  private List<String> news() {
    return heard.stream()
        .map(notification -> notification.news() + " " + notification.alert().key())
        .toList();
  }

  private Alert last() {
    return heard.get(heard.size() - 1).alert();
  }

  private void cutOff(boolean isCutOff) {
    shard.blind().minority(isCutOff, nowNanos);
    coverage = isCutOff ? Coverage.MINORITY : Coverage.WHOLE;
  }

  private void manage(String fault, String... members) {
    start(members);
    minimums.put("shop/web", 1);
    managed.put(
        "shop/web",
        new HealthSurvey.Managed("controller", fault, 1, false, "", -1, List.of(), 120_000));
  }

  @Test
  void shouldNotAlertFromAnOldDiskWhileLaterRecordsMayArrive() {
    start("a");
    fail("a", "disk on fire");
    ClientRecord dead = shard.record(shard.rowOf("a"), "n1", nowNanos, nowMillis());
    shard.drop(shard.rowOf("a"));
    shard.blind().loading(true, true, nowNanos);
    shard.restore(dead, SECOND, nowNanos, nowMillis());
    pass(40);
    assertThat(heard).isEmpty();

    pass(90);
    assertThat(heard).extracting(it -> it.alert().subject()).contains("a");
  }

  @Test
  void shouldAlertOnANewFailureWhileLaterRecordsMayArrive() {
    start("a");
    ClientRecord alive = shard.record(shard.rowOf("a"), "n1", nowNanos, nowMillis());
    shard.drop(shard.rowOf("a"));
    shard.blind().loading(true, true, nowNanos);
    shard.restore(alive, SECOND, nowNanos, nowMillis());
    fail("a", "disk on fire");
    pass(40);
    start("a");
    shard.blind().loading(false, false, nowNanos);
    pass(120);

    assertThat(news()).containsExactly("OPENED client:a", "CLOSED client:a");
  }

  @Test
  void shouldAlertOnItsOwnVerdictWhileRecordsOfOtherClientsMayArrive() {
    start("a");
    beating.remove("a");
    ClientRecord alive = shard.record(shard.rowOf("a"), "n1", nowNanos, nowMillis());
    shard.drop(shard.rowOf("a"));
    shard.restore(alive, SECOND, nowNanos, nowMillis());
    while (shard.verdict(shard.rowOf("a")) != Verdict.DEAD) {
      nowNanos += 50 * MILLI;
      shard.onTick(nowNanos);
    }
    shard.blind().loading(true, true, nowNanos);
    pass(40);

    assertThat(news()).containsExactly("OPENED client:a");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldNotCloseTheAlertOfAGroupThatOwesItsMinimumToADoubtedMember(boolean isCountOld) {
    isCountASecondOld = isCountOld;
    minimums.put("shop/web", 2);
    start("shop/web/a", "shop/web/b");
    pass(30);
    fail("shop/web/b", "crashed");
    pass(60);
    start("shop/web/c");
    pass(24);
    beating.remove("shop/web/c");
    pass(120);
    assertThat(news()).containsExactly("OPENED group:shop/web");
    start("shop/web/d");
    pass(2 * STEADY_SECONDS);
    assertThat(news()).endsWith("CLOSED group:shop/web");
  }

  @Test
  void shouldNotCloseTheAlertOfAGroupOnAMemberThatIsFailingItsChecks() {
    minimums.put("shop/web", 2);
    start("shop/web/a", "shop/web/b");
    pass(30);
    fail("shop/web/b", "crashed");
    pass(60);
    start("shop/web/c");
    var results = CheckResults.none(10_000).after("");
    for (int i = 0; i < 3; i++) {
      pass(10);
      results = results.after("503");
      shard.onChecks(shard.rowOf("shop/web/c"), results, nowNanos, 0, nowNanos);
    }
    pass(10);
    fail("shop/web/c", "failed its last 4 checks");
    pass(120);
    assertThat(news()).containsExactly("OPENED group:shop/web");
  }

  @Test
  void shouldDoubtTheMembersOfMoreGroupsThanNameTheirs() {
    List<String> groups = IntStream.range(0, 110).mapToObj(i -> "shop/g" + i).toList();
    groups.forEach(group -> minimums.put(group, 1));
    groups.forEach(group -> start(group + "/a"));
    pass(30);
    groups.forEach(group -> fail(group + "/a", "crashed"));
    pass(60);
    groups.forEach(group -> start(group + "/b"));
    pass(24);
    beating.clear();
    pass(120);
    assertThat(news()).filteredOn(it -> it.startsWith("CLOSED")).isEmpty();
  }

  @Test
  void shouldGiveAManagedGroupOneAlertForAHungMemberAndItsCause() {
    manage("", "shop/web/a", "shop/web/b");
    pass(30);
    beating.remove("shop/web/a");
    hanging.add("shop/web/a");
    pass(90);
    assertThat(news()).containsExactly("OPENED group:shop/web");
    assertThat(last().members()).map(Alert.Member::id).containsExactly("shop/web/a");
    manage("not ready: pod a");
    pass(30);
    assertThat(news()).hasSize(1);
    assertThat(table.alerts())
        .singleElement()
        .extracting(Alert::reason)
        .asString()
        .startsWith("not ready");
  }

  @ParameterizedTest
  @CsvSource({
    "web-0, statefulset, group:shop/web_statefulset",
    "web-x7k2p, daemonset, group:shop/web_daemonset",
    "web-24567, daemonset, group:shop/web_daemonset",
    "web-29456789-x7k2p, cronjob, client:shop/web/web-29456789-x7k2p",
    "web-5d8f7c9b64-x7k2p, daemonset, group:shop/web",
    "web-59456789-x7k2p, cronjob, group:shop/web",
    "web-0, daemonset, group:shop/web",
    "alias-0, statefulset, group:shop/web"
  })
  void shouldBlameOnlyTheNamesakeThatOwnsASickPod(String pod, String namesake, String alert) {
    String id = "shop/web/" + pod;
    String other = "shop/web_" + namesake;
    manage("", "shop/web/healthy", id);
    if (namesake.equals("cronjob")) {
      expectedClients.add(other);
    } else {
      // This member stands in for the controller's count.
      start(other + "/healthy");
      minimums.put(other, 1);
      managed.put(other, new HealthSurvey.Managed("c", "", 0, false, "", -1, List.of(), 120_000));
    }
    pass(30);
    beating.remove(id);
    pass(90);
    assertThat(news()).as("while it is silent").containsExactly("OPENED " + alert);
    hanging.add(id);
    pass(300);
    assertThat(news()).as("while its checks fail").containsExactly("OPENED " + alert);
  }

  @Test
  void shouldBlameASickPodOnItsWorkloadAfterTheNamesakeHasGone() {
    String group = "shop/web_statefulset";
    // This member stands in for the controller's count.
    start(group + "/healthy", "shop/web/web-0");
    minimums.put(group, 1);
    managed.put(group, new HealthSurvey.Managed("c", "", 0, false, "", -1, List.of(), 120_000));
    pass(30);
    beating.remove("shop/web/web-0");
    hanging.add("shop/web/web-0");
    pass(300);
    assertThat(news()).containsExactly("OPENED group:" + group);
    assertThat(last().isWarning()).isTrue();
  }

  @Test
  void shouldNotMissMembersThatHaveLeftWhileOnlyAnAbsentControllerKnowsWhy() {
    manage("", "shop/web/a");
    start("controller");
    pass(30);
    fail("controller", "killed");
    pass(10);
    beating.remove("shop/web/a");
    shard.onGoodbye(shard.rowOf("shop/web/a"), "", nowNanos);
    pass(600);
    assertThat(news()).containsExactly("OPENED client:controller");
    start("controller");
    pass(130);
    assertThat(news()).contains("OPENED group:shop/web");
  }

  @Test
  void shouldGiveAManagedGroupTimeToReplaceAMemberThatDiedWhileItWasDeleted() {
    manage("", "shop/web/a");
    pass(30);
    fail("shop/web/a", "port closed");
    pass(10);
    shard.onGoodbye(shard.rowOf("shop/web/a"), "", nowNanos);
    pass(100);
    assertThat(news()).isEmpty();
    pass(20);
    assertThat(news()).containsExactly("OPENED group:shop/web");
  }

  @Test
  void shouldLetADarkMachineSpeakForWhatItHasHitAndAgainWhenThatIsCritical() {
    manage("", "shop/web/a@m", "shop/web/b", "_machines/m");
    pass(30);
    beating.retainAll(Set.of("shop/web/b"));
    pass(5);
    var hit = List.of(new Alert.Member("shop/web/", "1 pod"));
    var dark =
        new AlertTable.Condition("dark", Alert.Kind.MACHINE, "_machines/m", 1, "is dark", hit, 0);
    machines = List.of(dark.with(AlertTable.Impact.WARNING));
    pass(60);
    managed.put(
        "shop/web",
        new HealthSurvey.Managed("controller", "", 0, false, "m", -1, List.of(), 120_000));
    pass(600);
    assertThat(news()).containsExactly("OPENED dark");
    assertThat(last().isWarning()).isTrue();
    minimums.put("shop/web", 2);
    pass(600);
    assertThat(news()).containsExactly("OPENED dark", "OPENED dark");
    assertThat(last().members())
        .containsExactly(new Alert.Member("shop/web/", AlertTable.BELOW_MINIMUM));
    minimums.put("shop/web", 1);
    pass(600);
    assertThat(news()).endsWith("EASED dark");
    manage("not ready: pod b");
    pass(60);
    assertThat(news()).hasSize(4).endsWith("OPENED group:shop/web");
  }

  @Test
  void shouldKeepTheAlertOfALostMachineThatRestartedNodesHaveForgotten() {
    start("_machines/m");
    pass(30);
    beating.clear();
    pass(5);
    String key = AlertTable.ACTION + "m:1";
    machines =
        List.of(new AlertTable.Condition(key, Alert.Kind.MACHINE, "_machines/m", 1, "is lost", 0));
    pass(60);
    machines = List.of();
    table = new AlertTable(STEADY_SECONDS * 1_000L, false, table.rows());
    pass(600);
    assertThat(news()).containsExactly("OPENED " + key);
    beating.add("_machines/m");
    pass(60);
    assertThat(news()).containsExactly("OPENED " + key, "CLOSED " + key);
  }

  /** A pod's successor may be ready a moment before its sidecar is counted. */
  @ParameterizedTest
  @ValueSource(strings = {"the controller is late", "another node evaluates"})
  void shouldNotCountTheTimeThatAMachineHasCoveredTowardsTheNextCause(String mishap) {
    manage("", "shop/web/a@m");
    var allReady = new HealthSurvey.Managed("c", "", 0, false, "", 1, List.of(), 120_000);
    managed.put("shop/web", allReady);
    pass(30);
    beating.clear();
    machines =
        List.of(
            new AlertTable.Condition("dark", Alert.Kind.MACHINE, "_machines/m", 1, "is dark", 0));
    if (mishap.equals("another node evaluates")) {
      managed.put(
          "shop/web", new HealthSurvey.Managed("c", "", 0, false, "m", 0, List.of(), 120_000));
      pass(350);
      table = new AlertTable(STEADY_SECONDS * 1_000L, false, table.rows());
      managed.put("shop/web", allReady);
    } else {
      pass(350);
    }
    shard.onGoodbye(shard.rowOf("shop/web/a@m"), "", nowNanos);
    pass(100);
    assertThat(news()).containsOnly("OPENED dark");
    pass(40);
    assertThat(news()).contains("OPENED group:shop/web");
    assertThat(last().machine()).isEmpty();
  }

  @Test
  void shouldWaitForTheLossOfAMachineOnWhichASpareMemberIsSilent() {
    manage("", "shop/web/a@m", "shop/web/b");
    pass(30);
    beating.retainAll(Set.of("shop/web/b"));
    pass(100);
    managed.put(
        "shop/web",
        new HealthSurvey.Managed("controller", "", 0, false, "m", -1, List.of(), 120_000));
    pass(100);
    assertThat(news()).containsExactly("OPENED lost:m");
  }

  /** Of three pods, one is unready, and east-web-0 keeps failing. The minimum is two. */
  @ParameterizedTest
  @CsvSource({
    "3, 2, east-web-0, true",
    "3, 2, east-web-1, false",
    "3, 2, west-web-0, false",
    "2, -1, east-web-0, true",
    "2, -1, east-web-1, false",
    "2, -1, west-web-0, false"
  })
  void shouldLackEachSickPodOnceWhoeverCounts(
      int live, int ready, String unready, boolean isWarning) {
    var failure = new ScanResult.Failure("shop/web/east-web-0", "", 0);
    var members = ScanResult.Members.of(failure, Health.KEEPS_FAILING, true, false, null);
    var found =
        new ScanResult(
            List.of(), Map.of(), Map.of(), Map.of("shop/web", members), List.of(), Map.of());
    var status =
        new HealthSurvey.Managed(
            "c", "not ready", 1, false, "", ready, List.of(PodIds.tag(unready)), 120_000);
    var group = new HealthSurvey.Group("shop/web", "shop/web/", 2, live, true, false, status);
    assertThat(survey(found, List.of(group)).present(List.of()).conditions())
        .singleElement()
        .returns(isWarning, it -> it.impact().isWarning());
  }

  /** Of four pods, web-0 keeps failing, web-1 hangs, and one is unready. The minimum is two. */
  @ParameterizedTest
  @CsvSource({"web-0, true", "web-1, true", "web-2, false"})
  void shouldLackAHungPodThatIsStillReady(String unready, boolean isWarning) {
    var sick = new ScanResult.Failure("shop/web/web-0", "", 0);
    var hung = new ScanResult.Failure("shop/web/web-1", "", 0);
    var members =
        ScanResult.Members.of(sick, Health.KEEPS_FAILING, true, false, null)
            .plus(ScanResult.Members.of(hung, Health.CHECKS_FAIL, true, true, null));
    var found =
        new ScanResult(
            List.of(), Map.of(), Map.of(), Map.of("shop/web", members), List.of(), Map.of());
    var status =
        new HealthSurvey.Managed(
            "c", "not ready", 1, false, "", 3, List.of(PodIds.tag(unready)), 120_000);
    var group = new HealthSurvey.Group("shop/web", "shop/web/", 2, 3, true, false, status);
    assertThat(survey(found, List.of(group)).present(List.of()).conditions())
        .singleElement()
        .returns(isWarning, it -> it.impact().isWarning());
  }

  /** Of three pods, web-0 is ready but silent, and one is unready. The minimum is two. */
  @ParameterizedTest
  @CsvSource({"web-0, true", "web-1, false"})
  void shouldLackASilentPodThatIsStillReady(String unready, boolean isWarning) {
    manage("", "shop/web/web-0", "shop/web/web-1", "shop/web/web-2");
    minimums.put("shop/web", 2);
    pass(30);
    beating.remove("shop/web/web-0");
    managed.put(
        "shop/web",
        new HealthSurvey.Managed(
            "c", "not ready", 1, false, "", 2, List.of(PodIds.tag(unready)), 120_000));
    pass(300);
    assertThat(last().isWarning()).isEqualTo(isWarning);
  }

  /** Of 400 pods, 90 keep failing and are ejected. The minimum is 300. */
  @ParameterizedTest
  @CsvSource({"310, true", "299, false"})
  void shouldLackEachSickPodOnceWhenTheyAreTooManyToList(int ready, boolean isWarning) {
    List<String> sick = IntStream.range(0, 90).mapToObj(i -> "shop/web/web-" + i).toList();
    var members =
        sick.stream()
            .map(id -> new ScanResult.Failure(id, "", 0))
            .map(one -> ScanResult.Members.of(one, Health.KEEPS_FAILING, true, false, null))
            .reduce(ScanResult.Members::plus)
            .orElseThrow();
    var found =
        new ScanResult(
            List.of(), Map.of(), Map.of(), Map.of("shop/web", members), List.of(), Map.of());
    List<String> unready = sick.stream().limit(PodIds.TAGS_MAX).map(PodIds::tag).toList();
    var status = new HealthSurvey.Managed("c", "", 0, false, "", ready, unready, 120_000);
    var group = new HealthSurvey.Group("shop/web", "shop/web/", 300, 400, true, false, status);
    assertThat(survey(found, List.of(group)).present(List.of()).conditions())
        .singleElement()
        .returns(isWarning, it -> it.impact().isWarning());
  }

  /** A rollout has 100 unready pods. One of them is ejected, and the minimum is 150. */
  @ParameterizedTest
  @CsvSource({"150, true", "149, false"})
  void shouldLackAnEjectedPodOnceWhenTooManyAreUnreadyToList(int ready, boolean isWarning) {
    var failure = new ScanResult.Failure("shop/web/web-99", "", 0);
    var members = ScanResult.Members.of(failure, Health.KEEPS_FAILING, true, false, null);
    var found =
        new ScanResult(
            List.of(), Map.of(), Map.of(), Map.of("shop/web", members), List.of(), Map.of());
    List<String> unready =
        IntStream.range(0, PodIds.TAGS_MAX).mapToObj(i -> PodIds.tag("web-" + i)).toList();
    var status = new HealthSurvey.Managed("c", "", 0, false, "", ready, unready, 120_000);
    var group = new HealthSurvey.Group("shop/web", "shop/web/", 150, 151, true, false, status);
    assertThat(survey(found, List.of(group)).present(List.of()).conditions())
        .singleElement()
        .returns(isWarning, it -> it.impact().isWarning());
  }

  @Test
  void shouldOnlyWarnOfReadyPodsWhoseSidecarsDoNotReport() {
    minimums.put("shop/web", 1);
    managed.put("shop/web", new HealthSurvey.Managed("c", "", 0, false, "", 1, List.of(), 120_000));
    pass(300);
    assertThat(news()).containsExactly("OPENED group:shop/web");
    assertThat(last()).matches(Alert::isWarning).matches(it -> it.reason().contains("sidecars"));
    managed.put("shop/web", new HealthSurvey.Managed("c", "", 0, false, "", 0, List.of(), 120_000));
    pass(180);
    assertThat(last().isWarning()).isFalse();
  }

  @Test
  void shouldLetALostMachineSpeakForTheNodeThatItRan() {
    nodes = List.of(deadNode(false));
    pass(60);
    minimums.put(PodIds.LOST_NODES + "n2", 1);
    managed.put(
        PodIds.LOST_NODES + "n2",
        new HealthSurvey.Managed("c", "", 0, false, "m", -1, List.of(), 120_000));
    pass(600);
    assertThat(news()).containsExactly("OPENED lost:m");
    assertThat(last().members()).map(Alert.Member::id).containsExactly("n2");
    managed.clear();
    minimums.clear();
    pass(180);
    assertThat(news()).contains("OPENED node:n2", "CLOSED lost:m");
  }

  @Test
  void shouldNotWaitForTheLossOfAMachineThatRefusesConnections() {
    nodes = List.of(deadNode(true));
    pass(15);
    assertThat(news()).containsExactly("OPENED node:n2");
  }

  private static PeerStatus deadNode(boolean hasRefused) {
    var at = new Endpoint("10.0.0.2", 7946);
    return new PeerStatus(
        new NodeInfo("n2", "", at, at, at, at, 1),
        1,
        PeerState.DEAD,
        99,
        0,
        0,
        true,
        false,
        false,
        hasRefused,
        "why");
  }

  @Test
  void shouldLetNoGroupHideTheClientsOfOthersBehindAMachine() {
    manage("", "shop/web/a", "bank/db@m");
    managed.put(
        "shop/web",
        new HealthSurvey.Managed("controller", "", 0, false, "m", -1, List.of(), 120_000));
    pass(60);
    fail("bank/db@m", "crashed");
    pass(40);
    assertThat(news()).containsExactly("OPENED lost:m", "OPENED client:bank/db@m");
  }

  @Test
  void shouldTakeBackACriticalSeverityThatOnlyAMinorityHasSeen() {
    manage("not ready: pod a", "shop/web/a");
    pass(60);
    isChatAway = true;
    cutOff(true);
    minimums.put("shop/web", 2);
    pass(90);
    assertThat(table.alerts()).noneMatch(Alert::isWarning);
    minimums.put("shop/web", 1);
    cutOff(false);
    isChatAway = false;
    pass(120);
    assertThat(heard)
        .filteredOn(it -> it.alert().kind() == Alert.Kind.GROUP)
        .singleElement()
        .matches(it -> it.alert().isWarning());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldTellOfTenThousandDeathsWithinAMinute(boolean hasMinimum) {
    start(IntStream.range(0, 10_000).mapToObj(i -> "web/" + i).toArray(String[]::new));
    if (hasMinimum) {
      minimums.put("web", 2);
    }
    pass(10);
    beating.clear();
    pass(45);

    assertThat(news()).containsExactly(hasMinimum ? "OPENED group:web" : "OPENED many:web/");
    assertThat(last().reason()).contains("10000");
  }

  @Test
  void shouldGiveTheCauseOfAFailureThatLastsOneStep() {
    start("www");
    pass(5);
    fail("www", "answered 503");
    pass(1);
    start("www");
    pass(15);

    assertThat(news()).containsExactly("OPENED client:www");
    assertThat(last().reason()).contains("answered 503");
  }

  @Test
  void shouldNameTheMembersThatFailedLast() {
    start("web/a", "web/b", "web/c", "web/d", "web/e", "web/f");
    minimums.put("web", 2);
    for (String name : List.of("a", "b", "c", "d", "e")) {
      pass(2);
      fail("web/" + name, "disk " + name + " is full");
    }
    pass(15);

    assertThat(news()).containsExactly("OPENED group:web");
    assertThat(last().reason()).endsWith("1 of 2 members are live; 5 failing");
    assertThat(last().members()).map(Alert.Member::id).containsExactly("web/e", "web/d", "web/c");
    assertThat(last().members().get(0).reason()).contains("disk e is full");
  }

  @Test
  void shouldNotCallAJobWellThatOnlyABlindPeriodKeepsAlive() {
    runJob("backup", 10);
    shard.blind().catchingUp(true, nowNanos);
    pass(14);
    assertThat(healthOf("backup")).isEqualTo(Health.WELL);
    pass(2);

    assertThat(shard.verdict(shard.rowOf("backup"))).isEqualTo(Verdict.ALIVE);
    assertThat(healthOf("backup")).isEqualTo(Health.UNCERTAIN);
  }

  @Test
  void shouldNotLetAJobHideTheDeathOfTheOnlyServer() {
    start("api/web");
    runJob("api/cleanup", 3_600);
    minimums.put("api", 1);
    pass(5);
    beating.clear();
    pass(30);

    assertThat(news()).containsExactly("OPENED group:api");
  }

  @Test
  void shouldWarnOfAMemberOnlyWhenTheAlertOfItsGroupNoLongerNamesIt() {
    start("web/a", "web/hangs");
    minimums.put("web", 2);
    pass(5);
    beating.remove("web/hangs");
    hanging.add("web/hangs");
    pass(120);
    assertThat(news()).containsExactly("OPENED group:web");

    start("web/b");
    pass(15);
    assertThat(news()).containsExactly("OPENED group:web", "OPENED client:web/hangs");
  }

  @Test
  void shouldNotWarnOfAMemberWhoseReturnMendsItsGroup() {
    start("web/a", "web/hangs");
    minimums.put("web", 2);
    pass(5);
    beating.remove("web/hangs");
    hanging.add("web/hangs");
    pass(120);

    hanging.clear();
    start("web/hangs");
    pass(2 * STEADY_SECONDS);

    assertThat(news()).containsExactly("OPENED group:web", "CLOSED group:web");
  }

  @Test
  void shouldWarnOfAMemberThatHangsButNotOfOneThatIsGone() {
    start("web/a", "web/hangs", "web/deleted");
    minimums.put("web", 1);
    pass(5);
    beating.retainAll(Set.of("web/a"));
    hanging.addAll(Set.of("web/hangs", "web/deleted"));
    pass(30);
    hanging.remove("web/deleted");
    pass(30);

    assertThat(healthOf("web/hangs")).isEqualTo(Health.CHECKS_FAIL);
    assertThat(news()).containsExactly("OPENED client:web/hangs");
    assertThat(last().isWarning()).isTrue();

    hanging.clear();
    start("web/hangs");
    pass(STEADY_SECONDS + 10);
    assertThat(news()).endsWith("CLOSED client:web/hangs");
    assertThat(last().ending()).isEqualTo(Ending.RECOVERED);
  }

  @Test
  void shouldGiveAFullAlertForAHangingClientWithoutAMinimum() {
    start("web/a");
    pass(5);
    beating.clear();
    hanging.add("web/a");
    pass(90);

    assertThat(table.alerts()).singleElement().matches(alert -> !alert.isWarning());
  }

  @Test
  void shouldNotCallADeadClientRecoveredWhenOthersMeetANewMinimum() {
    start("plug/a", "plug/b");
    fail("plug/a", "burnt");
    pass(15);
    minimums.put("plug", 1);
    pass(2 * STEADY_SECONDS);
    assertThat(news()).containsExactly("OPENED client:plug/a");

    shard.drop(shard.rowOf("plug/a"));
    pass(STEADY_SECONDS + 10);
    assertThat(last().ending()).isEqualTo(Ending.LEFT_TO_MINIMUM);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 15})
  void shouldNotLeaveAJobThatNoNodeListsToTheMinimumOfItsPrefix(int seenSeconds) {
    start("shop/web");
    minimums.put("shop", 1);
    runJob("shop/backup", 10);
    while (!healthOf("shop/backup").isFailing()) {
      pass(1);
    }
    pass(seenSeconds);

    shard.drop(shard.rowOf("shop/backup"));
    table = new AlertTable(STEADY_SECONDS * 1_000L, false, table.rows());
    pass(2 * STEADY_SECONDS);
    assertThat(news()).containsExactly("OPENED client:shop/backup");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldLeaveServicesToTheirMinimumOnceTheJobOfTheirAlertHasRecovered(boolean hasJob) {
    List<String> ids = IntStream.range(0, 12).mapToObj(i -> "shop/web" + i).toList();
    start("shop/other");
    ids.forEach(this::start);
    runJob("shop/backup", hasJob ? 10 : 100_000);
    pass(15);
    ids.forEach(id -> fail(id, "crashed"));
    pass(30);
    assertThat(news()).containsExactly("OPENED many:shop/");

    runJob("shop/backup", 100_000);
    minimums.put("shop", 1);
    pass(5);
    ids.forEach(id -> shard.drop(shard.rowOf(id)));
    pass(3_600);
    assertThat(news()).endsWith("CLOSED many:shop/");
  }

  @Test
  void shouldSayWhoIsStillDeadWhenAGroupHasItsMinimumAgain() {
    start("web/old");
    minimums.put("web", 1);
    pass(2);
    fail("web/old", "out of memory");
    pass(15);
    start("web/new");
    pass(STEADY_SECONDS + 10);

    assertThat(last().ending()).isEqualTo(Ending.MINIMUM_MET);
    assertThat(last().members()).map(Alert.Member::id).containsExactly("web/old");
  }

  @Test
  void shouldNotCallAForgottenGroupOrClientRecovered() {
    start("db");
    minimums.put("web", 1);
    fail("db", "burnt");
    pass(WITHIN_SECONDS + 30);
    minimums.clear();
    shard.onGoodbye(shard.rowOf("db"), nowNanos);
    pass(1);
    table.retire(List.of("client:db"), "db", nowMillis());
    pass(STEADY_SECONDS + 40);

    assertThat(heard)
        .filteredOn(notification -> notification.news() == Update.CLOSED)
        .map(notification -> notification.alert().ending())
        .containsExactly(Ending.FORGOTTEN, Ending.FORGOTTEN);
  }

  @Test
  void shouldWaitForAnExpectedClientAfterItsGoodbye() {
    start("db");
    expectedClients.add("db");
    beating.clear();
    shard.onGoodbye(shard.rowOf("db"), nowNanos);
    pass(WITHIN_SECONDS - 1);
    assertThat(healthOf("db")).isEqualTo(Health.AWAY);
    pass(15);

    assertThat(healthOf("db")).isEqualTo(Health.STAYS_AWAY);
    assertThat(last().reason()).startsWith("is expected, but has left");
  }

  @Test
  void shouldTellOfBlindTimeWithinAMinuteWhateverElseHappens() {
    shard.broker().enable(nowNanos);
    shard.broker().onAway(nowNanos);
    for (int second = 0; second < 50; second++) {
      // Other failures keep both the table and the chat busy.
      start("noise" + second);
      fail("noise" + second, "crashed");
      pass(1);
    }

    assertThat(heard)
        .map(Notification::alert)
        .filteredOn(alert -> alert.kind() == Kind.BLIND)
        .singleElement()
        .matches(alert -> alert.key().equals("blind:BROKER_AWAY"))
        .matches(alert -> alert.reason().contains("the MQTT broker is away (on n1)"));
    assertThat(canTell).isFalse();
  }

  /** Returns the names in the chat's last message about blind time. */
  private List<String> namedOverdue() {
    return heard.stream()
        .map(Notification::alert)
        .filter(alert -> alert.kind() == Kind.BLIND)
        .reduce((first, second) -> second)
        .orElseThrow()
        .members()
        .stream()
        .map(Alert.Member::id)
        .toList();
  }

  /** Starts devices whose deadline is 2 s away. */
  private void startDevices(String prefix, int count) {
    for (int i = 0; i < count; i++) {
      var spec = new ClientSpec(prefix + i, 0, 0, Transport.UDP, SECOND, false);
      shard.register(spec.withGrace(SECOND).withPreferences(IntervalPreferences.BROKER), nowNanos);
    }
  }

  @Test
  void shouldNameEachFurtherOverdueClientWithinAMinute() {
    shard.broker().enable(nowNanos);
    startDevices("a", 1);
    shard.broker().onAway(nowNanos);
    pass(1);
    startDevices("b", 1);
    pass(2 + 59);
    assertThat(namedOverdue()).containsExactly("b0", "a0");

    // One goes as another becomes overdue, so the count stays the same.
    startDevices("c", 1);
    pass(45);
    shard.onGoodbye(shard.rowOf("a0"), nowNanos);
    pass(2 + 15);
    assertThat(namedOverdue()).containsExactly("c0", "b0");

    heard.clear();
    shard.onGoodbye(shard.rowOf("b0"), nowNanos);
    pass(120);
    assertThat(heard).isEmpty();
  }

  @Test
  void shouldNameTheLatestOverdueClientsOfEachTenant() {
    shard.broker().enable(nowNanos);
    startDevices("quiet/", 1);
    shard.broker().onAway(nowNanos);
    pass(5);
    startDevices("loud/", 2_000);
    pass(5);
    startDevices("loud/late", 1);
    startDevices("other/", 1);
    pass(2 + 60);

    assertThat(namedOverdue()).hasSize(20).contains("quiet/0", "loud/late0", "other/0");
    assertThat(last().reason()).contains("2003 clients are overdue").doesNotContain("loud");
  }

  @Test
  void shouldGiveBlindTimeTheLengthOfItsCause() {
    pass(10);
    long fromMillis = nowMillis();
    shard.blind().brokerAway(true, nowNanos);
    pass(80);
    shard.blind().brokerAway(false, nowNanos);
    pass(25);

    AlertTable.SavedAlert row = table.rows().get(0);
    assertThat(row.beganAtMillis()).isEqualTo(fromMillis);
    assertThat(row.steadyAtMillis()).isEqualTo(fromMillis + 80_000);
  }

  @Test
  void shouldSayInAMinorityThatAnotherNodeMayHaveTheRun() {
    runJob("backup", 30);
    cutOff(true);
    pass(50);

    assertThat(heard)
        .map(Notification::alert)
        .anyMatch(alert -> alert.reason().endsWith("out of reach may have that run"));
  }

  /** The chat may answer again a few seconds before the other nodes do. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 20})
  void shouldSendOnlyWhatTheWholeClusterConfirmsAfterACut(int secondsUntilRejoined) {
    List.of("ran", "missed", "failed").forEach(id -> runJob(id, 30));
    cutOff(true);
    isChatAway = true;
    pass(1);
    shard.runs().onFailure(shard.rowOf("failed"), "exit code 1", nowNanos, nowNanos);
    pass(89);
    assertThat(shard.verdict(shard.rowOf("ran"))).isEqualTo(Verdict.DEAD);

    isChatAway = false;
    for (int i = 0; secondsUntilRejoined > 0 && heard.isEmpty() && i < 60; i++) {
      pass(1);
    }
    pass(secondsUntilRejoined);
    cutOff(false);
    runJob("failed", 3_600);
    pass(3);
    runJob("ran", 3_600);
    pass(3 * STEADY_SECONDS);

    assertThat(news())
        .contains("OPENED client:missed")
        .anyMatch(line -> line.endsWith("client:failed"))
        .noneMatch(line -> line.endsWith("client:ran"));
  }

  @Test
  void shouldSendWhatItCouldNotIfItStaysCutOff() {
    runJob("backup", 30);
    cutOff(true);
    isChatAway = true;
    pass(90);
    isChatAway = false;
    pass(100);

    assertThat(news()).containsExactly("OPENED blind:PARTITION", "OPENED client:backup");
  }

  private static final int PAST_RETENTION_SECONDS = 13 * 60;

  private void failAll(String prefix, int count) {
    String[] ids = IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new);
    start(ids);
    pass(2);
    List.of(ids).forEach(id -> fail(id, "crashed"));
  }

  @Test
  void shouldListADeadClientForAsLongAsItsAlertIsOpen() {
    minimums.putAll(Map.of("shop/web", 1, "shop/api", 1));
    start("shop/web/live");
    List.of("valve", "shop/web/", "shop/api/").forEach(prefix -> failAll(prefix, 1));
    pass(PAST_RETENTION_SECONDS);

    assertThat(news()).containsOnly("OPENED client:valve0", "OPENED group:shop/api");
    assertThat(healthOf("valve0")).isEqualTo(Health.DEAD);
    assertThat(healthOf("shop/api/0")).isEqualTo(Health.DEAD);
    assertThat(shard.rowOf("shop/web/0")).as("a member without an alert").isEqualTo(Shard.NONE);

    start("shop/api/1");
    pass(3 * 60);
    assertThat(shard.rowOf("shop/api/0")).isEqualTo(Shard.NONE);
  }

  @Test
  void shouldListAndCountAllClientsOfAGroupedAlertUntilItIsForgotten() {
    failAll("fleet/", 1_200);
    pass(PAST_RETENTION_SECONDS);
    assertThat(shard.count(Verdict.DEAD)).isEqualTo(1_200);
    assertThat(table.alerts()).singleElement().extracting(Alert::count).isEqualTo(1_200);

    // The alert names a thousand. It must stay open for the others.
    table.interest().watched().forEach(this::start);
    pass(3 * 60);
    assertThat(table.alerts())
        .singleElement()
        .matches(Alert::isOpen)
        .extracting(Alert::count)
        .isEqualTo(200);

    table.retire(List.of("many:fleet/"), "fleet/", nowMillis());
    pass(3 * 60);
    assertThat(shard.count(Verdict.DEAD)).isZero();
    assertThat(table.alerts()).isEmpty();
    assertThat(heard).allMatch(notification -> notification.alert().key().equals("many:fleet/"));
  }

  @Test
  void shouldAlertAgainAboutAnExpiredClientThatIsThenExpected() {
    failAll("valve", 1);
    pass(PAST_RETENTION_SECONDS);
    assertThat(shard.countExpired()).isOne();
    shard.keepRegistered(Set.of("valve0"));
    pass(2 * 60);
    assertThat(shard.countExpired()).isZero();
    assertThat(shard.dropExpired()).isFalse();
  }
}
