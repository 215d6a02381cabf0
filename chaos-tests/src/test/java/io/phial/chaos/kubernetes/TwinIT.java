package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.TestCluster.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays each event on two Deployments that differ only in {@code phial.io/eject}, under the same
 * requests. The one with Phial must never do worse. Prints the requests that failed.
 */
@OnKubernetes
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TwinIT {
  private static final Duration REQUEST_PERIOD = Duration.ofMillis(100);

  /**
   * All requests of 3 s. The twins' probes run up to their period of 2 s apart, and kube-proxy
   * takes up a change up to 1 s late.
   */
  private static final int NOISE = 30;

  private static final int RECOVERY_REQUESTS = 100;

  private static final String PROBE =
      "env: [{name: RELEASE, value: good}], readinessProbe: {httpGet: {path: /ready, port: 8080}, "
          + "periodSeconds: 2, failureThreshold: 5, initialDelaySeconds: %s},";

  /**
   * A bad release fails after 8 s, and a late one starts 25 s before that. A slow one passes its
   * probe 12 s before it can work.
   */
  private static final String SCRIPT =
      "case $RELEASE in *late*) sleep 25;; esac; "
          + Manifests.SERVE
          + "case $RELEASE in slow*) sleep 12;; esac; touch work; "
          + "case $RELEASE in bad*) sleep 8; rm work ready;; esac; "
          + Manifests.WAIT;

  private static final String SLOW_INIT =
      "initContainers: [{name: init, image: '%s', command: [sleep, '15'], securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}],"
          .formatted(TestCluster.BUSYBOX);

  private enum Event {
    ONE_SICK(300),
    TWO_SICK(300),
    ALL_SICK(300),
    RESTART(300),
    BAD_RELEASE(450),
    BAD_RECREATE(450),
    /** Each pod is available for a time, but never all together. */
    BAD_LATE(800),
    SLOW_START(500);

    /** The same number for both twins makes their failures comparable. */
    final int requests;

    Event(int requests) {
      this.requests = requests;
    }

    boolean isBad() {
      return name().startsWith("BAD");
    }

    String workload(boolean ejects) {
      return name().toLowerCase(Locale.ROOT).replace('_', '-') + (ejects ? "-phial" : "-plain");
    }
  }

  /** {@code ready} counts the pods in the Service at the height of the event. */
  private record Outcome(int failed, int sent, int ready, boolean isRolledOut) {}

  private TestCluster cluster;

  @BeforeAll
  void install(@TempDir Path dir) throws Exception {
    cluster = new TestCluster(dir);
    cluster.install("{}");
    for (Event event : Event.values()) {
      deploy(event, false);
      deploy(event, true);
      await("the pods of " + event, () -> isRolledOut(event.workload(true)));
    }
  }

  @AfterAll
  void clean() throws Exception {
    cluster.clean();
  }

  @Test
  @Order(1)
  void shouldDoNoWorseWithNodes() throws Exception {
    await(
        "a sidecar in each pod that asks for one",
        () ->
            cluster.api("/v1/clients?prefix=shop/&verdict=ALIVE").path("clients").size()
                >= 3 * Event.values().length);
    playAll("with nodes");
  }

  @Test
  @Order(2)
  void shouldDoNoWorseWithoutNodes() throws Exception {
    cluster.stopNodes();
    playAll("nodes stopped");
  }

  @Test
  @Order(3)
  void shouldDoNoWorseAfterAnUninstall() throws Exception {
    cluster.helm("uninstall phial -n phial --wait");
    playAll("uninstalled");
  }

  private void playAll(String title) throws Exception {
    var softly = new SoftAssertions();
    // Rollouts start many sidecars, whose processor time would disturb the other events.
    for (List<Event> together :
        List.of(
            List.of(Event.ONE_SICK, Event.TWO_SICK, Event.ALL_SICK, Event.RESTART),
            List.of(Event.BAD_RELEASE, Event.SLOW_START),
            List.of(Event.BAD_RECREATE),
            List.of(Event.BAD_LATE))) {
      List<Future<Outcome>> outcomes = new ArrayList<>();
      try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        for (Event event : together) {
          outcomes.add(threads.submit(() -> play(event, event.workload(true))));
          outcomes.add(threads.submit(() -> play(event, event.workload(false))));
        }
      }
      for (Event event : together) {
        compare(title, event, outcomes.removeFirst().get(), outcomes.removeFirst().get(), softly);
      }
    }
    softly.assertAll();
  }

  private static void compare(
      String title, Event event, Outcome phial, Outcome plain, SoftAssertions softly) {
    String line = title + ", " + event + ": with Phial " + phial + ", without " + plain;
    System.out.println(line);
    softly.assertThat(phial.failed).as(line).isLessThanOrEqualTo(plain.failed + NOISE);
    softly
        .assertThat(List.of(phial.isRolledOut, plain.isRolledOut))
        .as(line)
        .containsOnly(!event.isBad());
    if (event.name().endsWith("SICK")) {
      softly.assertThat(plain.ready).as(line).isLessThan(3);
    }
    boolean mayKeep = title.equals("with nodes");
    if (!mayKeep || event != Event.BAD_LATE) {
      int ready = (mayKeep && event == Event.ALL_SICK) ? 3 : plain.ready;
      softly.assertThat(phial.ready).as(line).isEqualTo(ready);
    }
  }

  private Outcome play(Event event, String workload) throws Exception {
    await("all pods of " + workload, () -> isRolledOut(workload));
    List<String> pods = cluster.ready(workload);
    try (var traffic = new Traffic(cluster, workload, "/work", REQUEST_PERIOD)) {
      long startMillis = System.currentTimeMillis();
      switch (event) {
        case ONE_SICK -> exec(pods.subList(0, 1), Manifests.FREEZE);
        case TWO_SICK -> exec(pods.subList(0, 2), Manifests.FREEZE);
        case ALL_SICK -> exec(pods, "rm /tmp/ready /tmp/work");
        case BAD_RELEASE, BAD_RECREATE -> release(workload, "bad" + startMillis);
        case BAD_LATE -> release(workload, "bad-late" + startMillis);
        case SLOW_START -> release(workload, "slow" + startMillis);
        case RESTART -> exec(pods.subList(0, 1), "(sleep 1; kill 1) >/dev/null 2>&1 &");
      }
      boolean isRelease = event.isBad() || event == Event.SLOW_START;
      List<Traffic.Request> sent = new ArrayList<>(next(traffic, event.requests));
      int ready = cluster.ready(workload).size();
      boolean isRolledOut = !isRelease || wasRolledOut(workload);
      if (!isRelease) {
        exec(cluster.pods(workload), "touch /tmp/ready /tmp/work; " + Manifests.THAW);
        sent.addAll(next(traffic, RECOVERY_REQUESTS));
      }
      if (!isRolledOut) {
        cluster.kubectl("-n shop rollout undo deployment/" + workload);
        await("the rollback of " + workload, () -> isRolledOut(workload));
      }
      int failed = (int) sent.stream().filter(Traffic.Request::hasFailed).count();
      return new Outcome(failed, sent.size(), ready, isRolledOut);
    }
  }

  /** Counts from now, because kubectl may have taken seconds longer for one twin. */
  private static List<Traffic.Request> next(Traffic traffic, int count) throws Exception {
    long nowMillis = System.currentTimeMillis();
    await(count + " requests", () -> traffic.since(nowMillis, it -> true).size() >= count);
    return traffic.since(nowMillis, it -> true).subList(0, count);
  }

  private void release(String workload, String release) throws Exception {
    cluster.kubectl("-n shop set env deployment/" + workload + " RELEASE=" + release);
  }

  /** Kubernetes keeps this reason once the latest rollout has completed. */
  private boolean wasRolledOut(String workload) throws Exception {
    JsonNode deployment = cluster.get("-n shop deployment/" + workload);
    return deployment.at("/status/observedGeneration").equals(deployment.at("/metadata/generation"))
        && deployment.findValuesAsText("reason").contains("NewReplicaSetAvailable");
  }

  private boolean isRolledOut(String workload) throws Exception {
    return wasRolledOut(workload)
        && cluster.pods(workload).size() == 3
        && cluster.ready(workload).size() == 3;
  }

  private void exec(List<String> pods, String script) throws Exception {
    for (String pod : pods) {
      cluster.exec(pod, script);
    }
  }

  private void deploy(Event event, boolean ejects) throws Exception {
    String name = event.workload(ejects);
    String strategy =
        switch (event) {
          case BAD_RELEASE -> "minReadySeconds: 25,";
          case BAD_RECREATE -> "minReadySeconds: 25, strategy: {type: Recreate},";
          case BAD_LATE -> "strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 2}},";
          case SLOW_START -> "strategy: {rollingUpdate: {maxSurge: 3, maxUnavailable: 0}},";
          default -> "";
        };
    boolean isSlow = event == Event.SLOW_START;
    // The injector adds such a hook to a pod that has none, which would be a second difference.
    String hook = "lifecycle: {preStop: {sleep: {seconds: 3}}},";
    String pod =
        Manifests.pod(
            name,
            ejects ? "phial.io/eject: 'true'" : "",
            isSlow ? SLOW_INIT : "",
            SCRIPT,
            PROBE.formatted(isSlow ? 15 : 0) + hook);
    cluster.apply(
        Manifests.workload("Deployment", name, "replicas: 3, " + strategy, "", pod)
            + Manifests.service(name));
  }
}
