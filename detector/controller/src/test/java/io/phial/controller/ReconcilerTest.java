package io.phial.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.controller.KubernetesSnapshot.Namespace;
import io.phial.controller.Workload.CronJob;
import io.phial.controller.Workload.Job;
import io.phial.controller.Workload.Service;
import io.phial.protocol.PodIds;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** The objects are written as Kubernetes lists them. Time begins at midnight. */
class ReconcilerTest implements PhialApi {
  private static final long MIDNIGHT = Instant.parse("2026-06-01T00:00:00Z").toEpochMilli();
  private static final YAMLMapper YAML = new YAMLMapper();
  private static final String WATCH = "phial.io/watch: 'true'";
  private static final String READY = "phase: Running, conditions: [{type: Ready, status: 'True'}]";

  private final Map<String, Workload> workloads = new TreeMap<>();
  private final Map<String, Pod> pods = new TreeMap<>();
  private final Map<String, Map<String, String>> expected = new TreeMap<>();
  private final List<String> reports = new ArrayList<>();
  private final List<String> dead = new ArrayList<>();
  private Reconciler reconciler = new Reconciler(this, "");
  private Set<String> unreliable = Set.of();
  private boolean isSettled = true;
  private boolean hasTime = true;
  private long nowMillis = MIDNIGHT;
  private String broken = "";
  private boolean isSilent = true;
  private boolean isUnwatched;
  private int writes;
  private long machineMillis;
  private boolean isMachineReady = true;
  private boolean isCordoned;
  private Namespace namespace = new Namespace("shop", false, false);

  @Test
  void shouldFollowTheReplicasAndAllowForARollout() throws IOException {
    deployment(WATCH, 8);
    pod("a", READY);
    pass(2);
    assertThat(web()).containsEntry("min", "1").containsEntry("live", "1");
    "bcdefgh".chars().forEach(name -> pod(Character.toString(name), READY));
    pass(2);
    assertThat(web()).containsEntry("min", "6").doesNotContainKey("fault");
    deployment("phial.io/min: '8'", 8);
    pass(2);
    assertThat(web()).containsEntry("min", "8");
    int before = writes;
    pass(600);
    assertThat(writes).isEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource({
    "Deployment, strategy, 3, 2",
    "Deployment, strategy, 5, 4",
    "Deployment, strategy, 28, 21",
    "DaemonSet, updateStrategy, 5, 3",
    "DaemonSet, updateStrategy, 28, 21"
  })
  void shouldRoundAPercentageAsKubernetesDoes(String kind, String field, int replicas, int min) {
    String rest =
        "spec: {replicas: %s, %s: {rollingUpdate: {maxUnavailable: 25%%}}}, status: {desiredNumberScheduled: %s}"
            .formatted(replicas, field, replicas);
    assertThat(replicas - Service.of(kind, object("web", "", rest)).spare()).isEqualTo(min);
  }

  @Test
  void shouldForgetWhatWasScaledToZeroWhileItWasAwayButNothingOfOthers() throws IOException {
    deployment(WATCH, 1);
    pass(2);
    expected.put("shop/other", Map.of("min", "1"));
    deployment(WATCH, 0);
    reconciler = new Reconciler(this, "");
    pass(60);
    assertThat(expected).containsOnlyKeys("shop/other");
  }

  @Test
  void shouldForgetInTimeWhileOtherWorkloadsUseUpEachPass() throws IOException {
    deployment(WATCH, 1);
    pass(2);
    workloads.clear();
    cronJob("");
    hasTime = false;
    pass(60);
    assertThat(expected).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "containerStatuses: [{name: app, image: x, state: {waiting: {reason: ErrImagePull}}}] | failed pull: container app of pod a cannot get the image x",
        "conditions: [{type: PodScheduled, status: 'False', message: 'No cpu. preemption: none'}] | unschedulable: pod a: No cpu",
        "conditions: [{type: PodReadyToStartContainers, status: 'False'}] | not ready: pod a waits for a volume, a Secret or its network; see its events",
        "containerStatuses: [{name: app, state: {running: {}}}] | not ready: container app of pod a"
      })
  void shouldNameTheCauseOnceAPodIsLate(String status, String cause) throws IOException {
    deployment(WATCH, 1);
    pod("a", status);
    pass(100);
    assertThat(web()).doesNotContainKey("fault");
    isSettled = false;
    pass(30);
    assertThat(web()).doesNotContainKey("fault");
    isSettled = true;
    pass(2);
    assertThat(web()).containsEntry("fault", cause);
    reconciler = new Reconciler(this, "");
    isSettled = false;
    pass(2);
    assertThat(web()).containsEntry("fault", cause);
  }

  @Test
  void shouldTellOfAnOomKillAlthoughTheContainerIsBack() throws IOException {
    deployment(WATCH, 1);
    pod(
        "a",
        READY
            + ", containerStatuses: [{name: app, lastState: {terminated: {reason: OOMKilled, exitCode: 137, finishedAt: "
            + now()
            + "}}}]");
    pass(2);
    assertThat(web()).containsEntry("fault", "OOMKilled: container app of pod a");
    pass(60);
    assertThat(web()).doesNotContainKey("fault");
  }

  @Test
  void shouldNameTheMachineOfALostNodeUntilThatIsBack() throws IOException {
    reconciler = new Reconciler(this, "Deployment shop/web");
    pod("a", READY);
    pass(2);
    assertThat(expected).isEmpty();
    isMachineReady = false;
    pass(600);
    assertThat(expected.get(PodIds.LOST_NODES + "a")).containsEntry("machine", "m");
    isMachineReady = true;
    machineMillis = nowMillis;
    pod("a", "phase: Pending");
    pass(60);
    assertThat(expected.get(PodIds.LOST_NODES + "a")).containsEntry("machine", "m");
    pass(120);
    assertThat(expected).isEmpty();
  }

  @Test
  void shouldNotBlameAMachineThatIsBackForPodsThatFailSoonAfterAStart() throws IOException {
    deployment(WATCH, 1);
    pod("a", READY);
    isMachineReady = false;
    machineMillis = nowMillis + 1;
    pass(600);
    assertThat(web()).containsEntry("machine", "m");
    isMachineReady = true;
    isSettled = false;
    pod("a", "containerStatuses: [{name: app, state: {running: {}}}]");
    pass(130);
    assertThat(web()).doesNotContainKey("machine");
  }

  @Test
  void shouldGoOnNamingALostMachineWhenAnotherIsLost() throws IOException {
    deployment(WATCH, 1);
    pod("a", "phase: Running");
    isMachineReady = false;
    pass(600);
    assertThat(web()).containsEntry("machine", "m");
    pods.put("b", Pod.of(object("b", owner("ReplicaSet", "web"), "spec: {nodeName: b}")));
    pass(600);
    assertThat(web()).containsEntry("machine", "m");
  }

  @Test
  void shouldTellOfPodsThatAreNeverCreated() throws IOException {
    deployment(WATCH, 2);
    pod("a", READY);
    pass(130);
    assertThat(web()).containsEntry("fault", "missing pods: it has 1 and wants 2");
  }

  @Test
  void shouldRetireOnlyDeadPodsThatNoLongerExist() throws IOException {
    deployment(WATCH, 1);
    pod("a", READY);
    dead.addAll(List.of("shop/web/a", "shop/web/gone", "shop/unwatched/gone"));
    pass(20);
    assertThat(dead).containsExactly("shop/web/a", "shop/unwatched/gone");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "phial.io/min: two | the value of phial.io/min is invalid",
        "phial.io/http: 80/ | phial.io/http is unknown, or belongs on the pod template",
        "phial.io/workload: ../bank/web | phial.io/workload is unknown",
        "phial.io/description: refuse | the nodes say no"
      })
  void shouldShowAWrongAnnotationInItsOwnNamespace(String annotation, String problem)
      throws IOException {
    deployment(annotation, 1);
    pass(2);
    assertThat(expected.keySet()).allMatch(id -> id.matches("shop/\\w+"));
    assertThat(expected.get("shop/_annotations").get("fault"))
        .startsWith("Deployment shop/web: " + problem);
    deployment(WATCH, 1);
    pass(120);
    assertThat(expected).containsOnlyKeys("shop/web");
  }

  @Test
  void shouldPassOnTheSeverity() throws IOException {
    deployment("phial.io/severity: warning", 1);
    String spec = "spec: {schedule: '0 3 * * *'}";
    workloads.put(
        "backup", CronJob.of(object("backup", "annotations: {phial.io/severity: info}", spec)));
    pass(2);
    assertThat(web()).containsEntry("severity", "warning");
    assertThat(expected.get("shop/backup")).containsEntry("severity", "info");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "phial.io/inject: true | | true",
        "phial.io/eject: true | | true",
        "phial.io/inject: true | phial.io/inject: false | false",
        "phial.io/inject: true, phial.io/watch: false | | false",
        "phial.io/interval: 2s | | false"
      })
  void shouldWatchWhatItsNamespaceGivesASidecar(String outer, String inner, boolean isWatched)
      throws IOException {
    namespace = Namespace.of(object("shop", "annotations: {" + outer + "}", ""), false);
    String spec = "spec: {template: {metadata: {annotations: {%s}}}}";
    workloads.put(
        "web",
        Service.of(
            "Deployment",
            object("web", "", String.format(Locale.ROOT, spec, inner == null ? "" : inner))));
    pass(2);
    assertThat(expected.containsKey("shop/web")).isEqualTo(isWatched);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a: b | phial.io/http: 80/ | containers: [{}] | no sidecar: pod a started",
        "a: b | phial.io/http: 80/ | initContainers: [{name: phial-agent}] |",
        "a: b | phial.io/inject: true | restartPolicy: Never |",
        "phial.io/inject: true | a: b | containers: [{livenessProbe: {tcpSocket: {port: 1}}}] | no sidecar",
        "phial.io/inject: true | a: b | containers: [{}] |",
        "phial.io/injet: true | a: b | containers: [{}] | phial.io/injet of the namespace"
      })
  void shouldWarnOfAPodThatLacksItsSidecar(String outer, String inner, String spec, String fault)
      throws IOException {
    namespace = Namespace.of(object("shop", "annotations: {" + outer + "}", ""), false);
    pods.put("a", Pod.of(object("a", "annotations: {" + inner + "}", "spec: {" + spec + "}")));
    pass(30);
    assertThat(expected).isEmpty();
    pass(40);
    if (fault != null) {
      reconciler = new Reconciler(this, "");
      pass(50);
      assertThat(expected.get("shop/_sidecars").get("fault")).startsWith(fault);
      pods.clear();
      namespace = new Namespace("shop", false, false);
      pass(60);
    }
    assertThat(expected).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"htpp, Never", "agent-cpu-limit, Never", "agent-cpu-limit, Always"})
  void shouldShowAWrongAnnotationThatNoSidecarReports(String name, String policy)
      throws IOException {
    String spec =
        "spec: {template: {metadata: {annotations: {phial.io/%s: x}}, spec: {restartPolicy: %s}}}";
    workloads.put(
        "web",
        Service.of(
            "Deployment", object("web", "", String.format(Locale.ROOT, spec, name, policy))));
    pass(2);
    assertThat(expected.get("shop/_annotations").get("fault")).contains("phial.io/" + name);
  }

  @Test
  void shouldReportEachRunOnceAcrossARestart() throws IOException {
    cronJob("");
    job("old", "Failed");
    pass(2);
    job("new", "Running");
    pass(10);
    job("new", "Complete");
    pass(10);
    job("unseen", "Failed");
    reconciler = new Reconciler(this, "");
    pass(10);
    assertThat(reports)
        .containsExactly("old END Why: failed", "new START ", "new END ", "unseen END Why: failed");
    assertThat(expected.get("shop/backup"))
        .containsEntry("cron", "0 3 * * *")
        .containsEntry("tz", "Europe/Berlin");
  }

  @Test
  void shouldReportAMissedRunOnceButNoneWhileSuspended() throws IOException {
    cronJob("");
    pass(3_600 + 290);
    assertThat(reports).isEmpty();
    pass(3_600);
    assertThat(reports)
        .singleElement()
        .asString()
        .contains("missed: Kubernetes started no Job at", "03:00");
    cronJob("suspend: true,");
    String scheduled = ", annotations: {batch.kubernetes.io/cronjob-scheduled-timestamp: x}";
    workloads.put("old", Job.of(object("old", owner("CronJob", "backup") + scheduled, "")));
    pass(86_400);
    assertThat(expected).isEmpty();
    workloads.clear();
    cronJob("");
    pass(600);
    assertThat(reports).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"lastSuccessfulTime, 'unseen END $'", "other, 'unseen END deleted: .* no success'"})
  void shouldReportOnceARunWhoseJobWentWhileItWasAway(String field, String report)
      throws IOException {
    cronJob("");
    pass(2);
    nowMillis = MIDNIGHT + 3_600_000;
    String rest =
        "spec: {schedule: '0 3 * * *', timeZone: Europe/Berlin}, status: {lastScheduleTime: %s, %s: %s}"
            .formatted(now(), field, now());
    workloads.put("backup", CronJob.of(object("backup", "annotations: {" + WATCH + "}", rest)));
    nowMillis += 600_000;
    for (int start = 0; start < 2; start++) {
      reconciler = new Reconciler(this, "");
      pass(600);
    }
    assertThat(reports).singleElement().asString().matches(report);
  }

  @Test
  void shouldReportARunThatHangs() throws IOException {
    cronJob("");
    job("one", "Running");
    pass(7_200);
    assertThat(reports)
        .containsExactly("one START ", "one LATE too long: it has not ended within 1h");
  }

  @Test
  void shouldTellOfAnEviction() throws IOException {
    deployment(WATCH, 1);
    pod(
        "a",
        "phase: Failed, reason: Evicted, message: low on disk, conditions: [{type: Ready, lastTransitionTime: "
            + now()
            + "}]");
    pod("b", READY);
    pass(2);
    assertThat(web()).containsEntry("fault", "Evicted: pod a: low on disk");
  }

  @Test
  void shouldWaitForAPodThatStopsSlowly() throws IOException {
    deployment(WATCH, 1);
    String metadata = owner("ReplicaSet", "web") + ", deletionTimestamp: '2026-06-01T00:10:00Z'";
    pods.put("a", Pod.of(object("a", metadata, "spec: {nodeName: m}")));
    pass(600);
    assertThat(web()).doesNotContainKey("fault");
    pass(130);
    assertThat(web()).containsKey("fault");
  }

  @Test
  void shouldLetADaemonStartAgainWithItsMachine() throws IOException {
    String status = "status: {desiredNumberScheduled: 1}";
    workloads.put(
        "web", Service.of("DaemonSet", object("web", "annotations: {" + WATCH + "}", status)));
    pods.put("a", Pod.of(object("a", owner("DaemonSet", "web"), "spec: {nodeName: m}")));
    machineMillis = nowMillis;
    pass(110);
    assertThat(web()).doesNotContainKey("fault");
    pass(20);
    assertThat(web()).containsKey("fault");
  }

  @Test
  void shouldReportAFailedJobThatIsAlreadyBeingDeleted() throws IOException {
    String metadata = "annotations: {" + WATCH + "}, deletionTimestamp: " + now();
    String status =
        "status: {conditions: [{type: Failed, status: 'True', reason: Why, lastTransitionTime: "
            + now()
            + "}]}";
    workloads.put("once", Job.of(object("once", metadata, status)));
    pass(2);
    assertThat(reports).containsExactly("once END Why: ");
  }

  @Test
  void shouldReportAJobThatNeverStartsButNotASlowInitContainer() throws IOException {
    String template =
        "spec: {schedule: '@daily', jobTemplate: {metadata: {annotations: {" + WATCH + "}}}}";
    workloads.put("backup", CronJob.of(object("backup", "", template)));
    workloads.put(
        "queued",
        Job.of(
            object(
                "queued",
                owner("CronJob", "backup") + ", creationTimestamp: " + now(),
                "spec: {suspend: true}")));
    job("slow", "Running");
    String rest =
        "spec: {nodeName: m, initContainers: [{name: dump}]}, status: {phase: Pending, initContainerStatuses: [{name: dump, state: {running: {}}}]}";
    pods.put("a", Pod.of(object("a", owner("Job", "slow"), rest)));
    pass(600);
    assertThat(reports)
        .containsExactly("slow START ", "queued LATE missed: Job shop/queued has not started");
  }

  @Test
  void shouldTellOfAWorkloadThatFallsBelowItsMinimumAgainAndAgain() throws IOException {
    deployment(WATCH, 1);
    for (int dip = 0; dip < 3; dip++) {
      pod("a", READY);
      pass(20);
      assertThat(web()).doesNotContainKey("fault");
      pod("a", unreadySinceNow() + ", containerStatuses: [{name: app, state: {running: {}}}]");
      pass(20);
    }
    pod("a", READY);
    pass(20);
    assertThat(web()).containsEntry("fault", "again and again: not ready: container app of pod a");
    assertThat(web()).containsEntry("critical", "true");
    pass(300);
    assertThat(web()).doesNotContainKey("fault");
  }

  @Test
  void shouldNotCountRolloutsAsRepeatedOutages() throws IOException {
    deployment(WATCH, 1);
    for (int rollout = 0; rollout < 5; rollout++) {
      // A StatefulSet may replace a pod between two passes, and keeps its name.
      pod("a", "phase: Running");
      pass(20);
      pod("a", READY);
      pass(20);
      assertThat(web()).doesNotContainKey("fault");
    }
  }

  @ParameterizedTest
  @CsvSource({"3, 100, true", "1, 100, false", "9, 3600, false"})
  void shouldTellOfAContainerThatKeepsEndingWithSuccess(
      int restarts, int ranSeconds, boolean isTold) throws IOException {
    deployment(WATCH, 1);
    String started = now();
    nowMillis += 1_000L * ranSeconds;
    String container =
        "{name: app, restartCount: %s, lastState: {terminated: {exitCode: 0, reason: Completed, startedAt: %s, finishedAt: %s}}}"
            .formatted(restarts, started, now());
    pod("a", READY + ", containerStatuses: [" + container + "]");
    pass(2);
    assertThat(web().containsKey("fault")).isEqualTo(isTold);
  }

  @ParameterizedTest
  @CsvSource({"PhialDarkMachine, false", "ContainersNotReady, true"})
  void shouldLetADaemonGoDarkWithItsDrainedMachine(String reason, boolean isTold)
      throws IOException {
    String status = "status: {desiredNumberScheduled: 1}";
    workloads.put(
        "web", Service.of("DaemonSet", object("web", "annotations: {" + WATCH + "}", status)));
    String rest =
        "spec: {nodeName: m}, status: {conditions: [{type: Ready, reason: " + reason + "}]}";
    pods.put("a", Pod.of(object("a", owner("DaemonSet", "web"), rest)));
    isCordoned = true;
    pass(60);
    assertThat(web().containsKey("fault")).isEqualTo(isTold);
  }

  @Test
  void shouldGiveAPodTheTimeOfItsStartupProbeOnceItHasAMachine() throws IOException {
    String spec =
        "spec: {template: {spec: {containers: [{startupProbe: {initialDelaySeconds: 20, failureThreshold: 28}}]}}}";
    workloads.put(
        "web", Service.of("Deployment", object("web", "annotations: {" + WATCH + "}", spec)));
    String metadata = owner("ReplicaSet", "web") + ", creationTimestamp: " + now();
    nowMillis += 200_000;
    String rest =
        "spec: {nodeName: m}, status: {conditions: [{type: PodScheduled, status: 'True', lastTransitionTime: %s}]}"
            .formatted(now());
    pods.put("a", Pod.of(object("a", metadata, rest)));
    pass(400);
    assertThat(web()).doesNotContainKey("fault");
    pass(30);
    assertThat(web()).containsKey("fault");
  }

  @Test
  void shouldReportAJobThatGetsNoPod() throws IOException {
    cronJob("");
    String metadata = owner("CronJob", "backup") + ", creationTimestamp: " + now();
    workloads.put("one", Job.of(object("one", metadata, "status: {startTime: " + now() + "}")));
    pass(310);
    assertThat(reports).containsExactly("one LATE missed: Job shop/one has not started");
  }

  @Test
  void shouldWatchAJobThatHasTheNameOfADeployment() throws IOException {
    deployment(WATCH, 0);
    String rest = "spec: {schedule: '@daily'}";
    workloads.put("job", CronJob.of(object("web", "annotations: {" + WATCH + "}", rest)));
    pass(2);
    deployment(WATCH, 1);
    pass(2);
    assertThat(expected).containsOnlyKeys("shop/web", "shop/web_cronjob");
  }

  @ParameterizedTest
  @ValueSource(strings = {"suspend: true, schedule: '* * * * *'", "schedule: '0 0 31 2 *'"})
  void shouldWatchACronJobThatRunsOnlyByHand(String spec) throws IOException {
    workloads.put(
        "backup",
        CronJob.of(object("backup", "annotations: {" + WATCH + "}", "spec: {" + spec + "}")));
    job("backup-20260601", "Failed");
    pass(600);
    assertThat(reports).containsExactly("backup-20260601 END Why: failed");
    assertThat(expected).containsOnlyKeys("shop/backup");
  }

  @Test
  void shouldReportNoRunThatFailsWithItsNamespace() throws IOException {
    cronJob("");
    job("one", "Running");
    pass(2);
    namespace = Namespace.of(object("shop", "", "status: {phase: Terminating}"), false);
    job("one", "Failed");
    pass(60);
    assertThat(reports).containsExactly("one START ");
    assertThat(expected).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "false, , , false",
    "false, true, , true",
    "false, true, false, false",
    "true, , , true",
    "true, false, , false",
    "true, false, true, true"
  })
  void shouldFollowTheNearestAnnotation(
      boolean watchesAll, String onNamespace, String onWorkload, boolean isWatched)
      throws IOException {
    UnaryOperator<String> watch = value -> value == null ? "" : "phial.io/watch: '" + value + "'";
    namespace =
        Namespace.of(
            object("shop", "annotations: {" + watch.apply(onNamespace) + "}", ""), watchesAll);
    deployment(watch.apply(onWorkload), 1);
    pass(2);
    assertThat(expected.containsKey("shop/web")).isEqualTo(isWatched);
  }

  @Test
  void shouldTellADeploymentFromAStatefulSetOfTheSameName() throws IOException {
    deployment("phial.io/inject: 'true'", 1);
    pod("a", READY);
    workloads.put(
        "set", Service.of("StatefulSet", object("web", "annotations: {" + WATCH + "}", "")));
    pass(130);
    assertThat(web()).containsEntry("live", "1").doesNotContainKey("fault");
    assertThat(expected.get("shop/web_statefulset")).containsEntry("critical", "true");
  }

  @ParameterizedTest
  @ValueSource(strings = {"fail", "hang", "refuse"})
  void shouldServeOthersWhileTheNodesTakeNothingOfOneNamespace(String how) throws IOException {
    others("bank", 3);
    broken = how;
    deployment(WATCH, 1);
    pass(2);
    assertThat(expected).containsKey("shop/web");
    pass(90);
    assertThat(expected.get(Reconciler.UNREPORTED).get("fault"))
        .startsWith("cannot report on namespace bank");
    broken = "";
    pass(180);
    assertThat(expected).containsOnlyKeys("shop/web", "bank/w0", "bank/w1", "bank/w2");
  }

  @Test
  void shouldGiveEachNamespaceItsShareOfAPass() throws IOException {
    others("bank", 1_000);
    cronJob("");
    pass(2);
    assertThat(writes).isLessThanOrEqualTo(Reconciler.REQUESTS_PER_NAMESPACE_MAX + 2);
    assertThat(expected).containsKey("shop/backup");
    for (int i = 0; i < 1_000; i++) {
      job("run" + i, "Failed");
    }
    pass(2);
    assertThat(reports).hasSize(Reconciler.REQUESTS_PER_NAMESPACE_MAX);
    pass(10);
    assertThat(reports).hasSize(1_000);
    assertThat(expected).hasSize(1_001);
  }

  @Test
  void shouldTellOfADeadPodThatStaysInItsServiceUnlessItIsSilent() throws IOException {
    deployment(WATCH, 1);
    String rest =
        "spec: {nodeName: m, initContainers: [{name: phial-agent, readinessProbe: {}}]}, status: {"
            + READY
            + "}";
    pods.put("a", Pod.of(object("a", owner("ReplicaSet", "web"), rest)));
    dead.add("shop/web/a");
    pass(30);
    assertThat(web()).containsEntry("ready", "1").doesNotContainKey("fault");
    isSilent = false;
    pass(30);
    String cause = "failed checks: pod a reported a failure: status 503; ";
    assertThat(web()).containsEntry("fault", cause + "not ejected, because no pod is well");
    pod("b", READY);
    pass(2);
    assertThat(web().get("fault")).startsWith(cause + "pod a is not ejected");
  }

  @ParameterizedTest
  @ValueSource(strings = {"state", "state: {running: {}}, lastState"})
  void shouldNameTheExitCodeOfEarlyCrashesThatComeAgainAndAgain(String state) throws IOException {
    deployment(WATCH, 1);
    for (int crash = 0; crash < 3; crash++) {
      pod("a", READY);
      pass(20);
      pod("a", crashedNow(state));
      pass(2);
    }
    assertThat(web().get("fault")).endsWith("exit code 3: container app of pod a");
  }

  @Test
  void shouldNameTheExitCodeBeforeTheNodesTellOfADeadSidecar() throws IOException {
    deployment(WATCH, 1);
    podWithSidecar("a", "ReplicaSet", READY);
    pass(20);
    podWithSidecar("a", "ReplicaSet", crashedNow("state"));
    dead.add("shop/web/a");
    isSilent = false;
    pass(8);
    assertThat(web()).doesNotContainKey("fault");
    pass(10);
    assertThat(web()).containsEntry("fault", "exit code 3: container app of pod a");
  }

  private String crashedNow(String state) {
    return unreadySinceNow()
        + ", containerStatuses: [{name: app, %s: {terminated: {exitCode: 3, finishedAt: %s}}}]"
            .formatted(state, now());
  }

  @Test
  void shouldCountNoDeadPodAsLiveButOneThatItsSidecarCannotWatch() throws IOException {
    deployment(WATCH, 2);
    pod("plain", READY);
    podWithSidecar("a", "ReplicaSet", READY);
    dead.add("shop/web/a");
    isSilent = false;
    pass(10);
    assertThat(web()).containsEntry("live", "1");
    pods.remove("plain");
    isUnwatched = true;
    pass(10);
    assertThat(web()).containsEntry("live", "1");
  }

  @Test
  void shouldMakeNoWarningCriticalForAPlannedChange() throws IOException {
    deployment(WATCH, 3);
    List.of("a", "b", "c").forEach(name -> pod(name, READY));
    pass(2);
    pod("a", "phase: Running");
    pass(130);
    pod("b", "phase: Running");
    pass(10);
    assertThat(web()).containsKey("fault").containsEntry("live", "1").doesNotContainKey("critical");
    workloads.clear();
    pass(2);
    assertThat(web()).containsKey("fault").containsEntry("live", "2");
  }

  @Test
  void shouldNotCallAWorkloadLiveThatIsDownWhenItsWatchEnds() throws IOException {
    deployment(WATCH, 1);
    pod("a", "phase: Running");
    pass(130);
    assertThat(web()).containsEntry("live", "0").containsEntry("critical", "true");
    deployment("", 1);
    pass(30);
    assertThat(web()).containsEntry("live", "0").containsEntry("critical", "true");
    pass(30);
    assertThat(expected).isEmpty();
  }

  @Test
  void shouldHoldAWorkloadThatNeverHadItsPodsToItsWholeMinimum() throws IOException {
    deployment(WATCH, 8);
    pod("a", READY);
    pass(130);
    assertThat(web()).containsEntry("min", "6").containsEntry("critical", "true");
  }

  @Test
  void shouldKeepTheIdOfAJobWhoseNamesakeGoes() throws IOException {
    deployment(WATCH, 1);
    workloads.put(
        "job",
        CronJob.of(object("web", "annotations: {" + WATCH + "}", "spec: {schedule: '@daily'}")));
    pass(2);
    workloads.remove("web");
    pass(60);
    assertThat(expected).containsOnlyKeys("shop/web_cronjob");
  }

  @Test
  void shouldNotCountSidecarsThatOutliveTheirKubelet() throws IOException {
    deployment(WATCH, 1);
    podWithSidecar("a", "ReplicaSet", "phase: Running");
    isMachineReady = false;
    pass(2);
    assertThat(web()).containsEntry("machine", "m").containsEntry("live", "0");
  }

  @Test
  void shouldAddUpPodsThatAreUnreadyAndOthersThatHang() throws IOException {
    deployment(WATCH, 2);
    podWithSidecar("a", "ReplicaSet", "phase: Running");
    podWithSidecar("b", "ReplicaSet", READY);
    pass(10);
    assertThat(web())
        .containsKey("fault")
        .containsEntry("unready", PodIds.tag("a"))
        .doesNotContainKey("live");
    dead.add("shop/web/b");
    isSilent = false;
    pass(10);
    assertThat(web()).containsEntry("live", "0");
  }

  @Test
  void shouldTellOfAHungPodThatBeatsUnderTheIdOfANamesake() throws IOException {
    deployment(WATCH, 1);
    workloads.put(
        "set", Service.of("StatefulSet", object("web", "annotations: {" + WATCH + "}", "")));
    podWithSidecar("a", "StatefulSet", READY);
    pass(2);
    dead.add("shop/web/a");
    isSilent = false;
    pass(12);
    assertThat(expected.get("shop/web_statefulset")).containsKeys("fault", "critical");
  }

  @Test
  void shouldFollowTheSidecarsOfAWorkloadWhoseNamesakeHasGone() throws IOException {
    deployment(WATCH, 1);
    workloads.put(
        "set", Service.of("StatefulSet", object("web", "annotations: {" + WATCH + "}", "")));
    podWithSidecar("a", "StatefulSet", READY);
    pass(2);
    workloads.remove("web");
    pass(60);
    assertThat(expected).containsOnlyKeys("shop/web_statefulset");
    dead.addAll(List.of("shop/web/a", "shop/web/gone"));
    isSilent = false;
    pass(20);
    assertThat(expected.get("shop/web_statefulset")).containsKeys("fault", "critical");
    assertThat(dead).containsExactly("shop/web/a");
  }

  @Test
  void shouldNotFillTheListOfUnreadyPodsWithThoseThatEndedLongAgo() throws IOException {
    deployment(WATCH, 1);
    podWithSidecar("a", "ReplicaSet", READY);
    podWithSidecar("b", "ReplicaSet", unreadySinceNow() + ", phase: Failed, reason: Evicted");
    pass(10);
    assertThat(web()).containsEntry("unready", PodIds.tag("b"));
    pass(60);
    assertThat(web()).doesNotContainKey("unready");
  }

  @Test
  void shouldCountEvictionsAsRepeatedOutages() throws IOException {
    deployment(WATCH, 1);
    for (String name : List.of("a", "b", "c")) {
      pod(name, READY);
      pass(100);
      pod(name, unreadySinceNow() + ", phase: Failed, reason: Evicted");
      pass(10);
    }
    assertThat(web()).containsEntry("critical", "true");
  }

  @Test
  void shouldTellOfASidecarThatCrashesLongAfterTheProgramDid() throws IOException {
    deployment(WATCH, 1);
    String end = "lastState: {terminated: {reason: OOMKilled, exitCode: 137, finishedAt: %s}}}]";
    String status =
        READY + ", containerStatuses: [{name: app, " + String.format(Locale.ROOT, end, now());
    nowMillis += 86_400_000;
    pod(
        "a",
        status
            + ", initContainerStatuses: [{name: proxy, "
            + String.format(Locale.ROOT, end, now()));
    pass(2);
    assertThat(web()).containsEntry("fault", "OOMKilled: container proxy of pod a");
  }

  @Test
  void shouldReportAFailedJobAlthoughItsPodDoesNotEnd() throws IOException {
    cronJob("");
    job("one", "FailureTarget");
    pass(600);
    assertThat(reports).containsExactly("one END Why: failed");
  }

  @Test
  void shouldCountNoPodAsLiveWhileItsSidecarIsSilent() throws IOException {
    deployment(WATCH, 2);
    pod("plain", READY);
    podWithSidecar("a", "ReplicaSet", READY);
    dead.add("shop/web/a");
    pass(30);
    // Its machine may be lost, so the nodes find the cause.
    assertThat(web()).containsEntry("live", "1").doesNotContainKey("fault");
    // A successor may have its name, but no sidecar.
    pod("a", READY);
    pass(10);
    assertThat(web()).containsEntry("live", "2");
  }

  @Test
  void shouldLackASilentPodWhenTooManyAreUnreadyToList() throws IOException {
    deployment("phial.io/min: '2'", PodIds.TAGS_MAX + 2);
    for (int i = 0; i < PodIds.TAGS_MAX + 2; i++) {
      podWithSidecar("p" + i, "ReplicaSet", i < 2 ? READY : "phase: Running");
    }
    pass(10);
    assertThat(web()).containsKey("fault").doesNotContainKey("live");
    dead.add("shop/web/p0");
    pass(10);
    assertThat(web()).containsEntry("live", "1");
  }

  @ParameterizedTest
  @CsvSource({"p0, 1", "p2,"})
  void shouldLackAPodThatKeepsFailingOnceWhenTooManyAreUnreadyToList(String sick, String live)
      throws IOException {
    deployment("phial.io/min: '2'", PodIds.TAGS_MAX + 2);
    for (int i = 0; i < PodIds.TAGS_MAX + 2; i++) {
      podWithSidecar("p" + i, "ReplicaSet", i < 2 ? READY : "phase: Running");
    }
    unreliable = Set.of("shop/web/" + sick);
    pass(20);
    assertThat(web().get("live")).isEqualTo(live);
    unreliable = Set.of();
    pass(20);
    assertThat(web()).doesNotContainKey("live");
  }

  @Test
  void shouldRaiseTheMinimumOnlyAsPodsArriveAfterAScaleUpFromZero() throws IOException {
    deployment(WATCH, 8);
    "abcdefgh".chars().forEach(name -> pod(Character.toString(name), READY));
    pass(2);
    deployment(WATCH, 0);
    pods.clear();
    pass(60);
    deployment(WATCH, 8);
    pod("i", READY);
    pod("j", READY);
    pass(2);
    assertThat(web()).containsEntry("min", "2");
  }

  @ParameterizedTest
  @CsvSource({"OOMKilled, 2, fault", "OOMKilled, 10, fault", "Error, 10, machine"})
  void shouldNotBlameAMachineThatIsBackForAnOomKill(String reason, int seconds, String cause)
      throws IOException {
    deployment(WATCH, 1);
    pod("a", READY);
    pass(10);
    machineMillis = nowMillis;
    String started = now();
    nowMillis += 1_000L * seconds;
    String rest =
        "spec: {nodeName: m}, status: {%s, containerStatuses: [{name: app, lastState: {terminated: {reason: %s, exitCode: 137, startedAt: %s, finishedAt: %s}}}]}"
            .formatted(unreadySinceNow(), reason, started, now());
    pods.put("a", Pod.of(object("a", owner("ReplicaSet", "web"), rest)));
    pass(2);
    assertThat(web().keySet()).filteredOn(it -> it.matches("fault|machine")).containsExactly(cause);
  }

  private String unreadySinceNow() {
    return "startTime: '2026-06-01T00:00:00Z', conditions: [{type: Ready, lastTransitionTime: %s}]"
        .formatted(now());
  }

  private void podWithSidecar(String name, String kind, String status) {
    String rest =
        "spec: {nodeName: m, initContainers: [{name: phial-agent}]}, status: {%s}"
            .formatted(status);
    pods.put(name, Pod.of(object(name, owner(kind, "web"), rest)));
  }

  private void others(String namespace, int count) {
    for (int i = 0; i < count; i++) {
      String text =
          "{metadata: {namespace: %s, name: w%s, annotations: {%s}}}"
              .formatted(namespace, i, WATCH);
      workloads.put(namespace + i, Service.of("Deployment", new JsonView(YAML.readTree(text))));
    }
  }

  private void pass(int seconds) throws IOException {
    for (int i = 0; i < seconds; i += 2) {
      nowMillis += 2_000;
      var byOwner = pods.values().stream().collect(Collectors.groupingBy(Pod::owner));
      var machines =
          Map.of(
              "m", new KubernetesSnapshot.Machine("m", isMachineReady, machineMillis, isCordoned));
      reconciler.pass(
          new KubernetesSnapshot(
              List.copyOf(workloads.values()),
              byOwner,
              machines,
              Map.of("shop", namespace),
              isSettled),
          nowMillis,
          () -> hasTime);
    }
  }

  private Map<String, String> web() {
    return expected.get("shop/web");
  }

  private String now() {
    return "'" + Instant.ofEpochMilli(nowMillis) + "'";
  }

  private static JsonView object(String name, String metadata, String rest) {
    return new JsonView(
        YAML.readTree(
            "{metadata: {namespace: shop, name: %s, uid: %s, %s}, %s}"
                .formatted(name, name, metadata, rest)));
  }

  private static String owner(String kind, String name) {
    return "ownerReferences: [{controller: true, kind: %s, name: %s}]".formatted(kind, name);
  }

  private void deployment(String annotations, int replicas) {
    String spec =
        "spec: {replicas: " + replicas + ", strategy: {rollingUpdate: {maxUnavailable: 25%}}}";
    workloads.put(
        "web", Service.of("Deployment", object("web", "annotations: {" + annotations + "}", spec)));
  }

  private void pod(String name, String status) {
    String metadata =
        owner("ReplicaSet", "web-7d")
            + ", labels: {pod-template-hash: 7d}, creationTimestamp: "
            + now();
    String rest = "spec: {nodeName: m}, status: {" + status + "}";
    pods.put(name, Pod.of(object(name, metadata, rest)));
  }

  private void cronJob(String spec) {
    String rest = "spec: {" + spec + " schedule: '0 3 * * *', timeZone: Europe/Berlin}";
    workloads.put("backup", CronJob.of(object("backup", "annotations: {" + WATCH + "}", rest)));
  }

  private void job(String name, String condition) {
    String status =
        "status: {active: 1, startTime: %s, conditions: [{type: %s, status: 'True', reason: Why, message: failed, lastTransitionTime: %s}]}"
            .formatted(now(), condition, now());
    workloads.put(name, Job.of(object(name, owner("CronJob", "backup"), status)));
  }

  @Override
  public Listing expectations() {
    return new Listing(new HashMap<>(expected), false);
  }

  @Override
  public List<DeadPod> deadPods() {
    return dead.stream()
        .map(id -> new DeadPod(id, isSilent, isUnwatched, "reported a failure: status 503"))
        .toList();
  }

  @Override
  public Set<String> unreliablePods(String group) {
    return unreliable;
  }

  @Override
  public void expect(String id, Map<String, String> options) throws IOException {
    String how = id.startsWith("bank/") ? broken : "";
    if (options.containsValue("refuse") || how.equals("refuse")) {
      throw new RefusedException("the nodes say no");
    } else if (!how.isEmpty()) {
      throw how.equals("hang")
          ? new UnreachableException("no answer", null)
          : new IOException("503");
    }
    writes++;
    expected.put(id, Map.copyOf(options));
  }

  @Override
  public void forget(String id) {
    expected.remove(id);
    dead.remove(id);
  }

  @Override
  public void report(String id, JobRules.Event event) {
    reports.add(event.key() + " " + event.failure());
  }
}
