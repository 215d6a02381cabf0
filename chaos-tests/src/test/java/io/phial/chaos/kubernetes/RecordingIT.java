package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.Manifests.SERVE;
import static io.phial.chaos.kubernetes.Manifests.WAIT;
import static io.phial.chaos.kubernetes.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Records how pods, Jobs, machines and sidecars change after each kind of event. The controller's
 * {@code WeeksTest} replays that. {@code -Dphial.kube.record} names the file to write.
 *
 * <p>Each line is one change: its {@code track}, its time {@code at} in milliseconds after the
 * event, and the new state. Times within a state are written as {@code @} and such an offset.
 */
@OnKubernetes
class RecordingIT {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern TIME = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z");
  private static final String PROBE = "readinessProbe: {httpGet: {path: /ready, port: 8080}},";
  private static final String LOOP = "if [ -e /dev/shm/bad ]; then sleep 3; exit 1; fi; ";
  private static final List<String> UNUSED =
      List.of(
          "containerID",
          "image",
          "imageID",
          "volumeMounts",
          "user",
          "resources",
          "allocatedResources",
          "observedGeneration",
          "lastProbeTime",
          "lastHeartbeatTime",
          "hostIP",
          "hostIPs",
          "podIP",
          "podIPs",
          "qosClass",
          "uncountedTerminatedPods",
          "started");

  private record Change(long atMillis, String subject, String name, String kind, JsonNode state) {}

  private record Track(String name, String subject, long fromMillis) {}

  private final Queue<Change> changes = new ConcurrentLinkedQueue<>();
  private final List<Track> tracks = new ArrayList<>();
  private final List<Process> watches = new ArrayList<>();
  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(4);
  private TestCluster cluster;

  @Test
  void shouldRecordEachKindOfEvent(@TempDir Path dir) throws Exception {
    String file = System.getProperty("phial.kube.record", "");
    assumeTrue(!file.isEmpty(), "-Dphial.kube.record names no file");
    cluster = new TestCluster(dir);
    String machine = cluster.machines().get(3);
    try {
      cluster.install("{darkMachines: {enabled: true}, controller: {enabled: false}}");
      for (String kind : List.of("pods", "jobs", "nodes")) {
        watch(kind);
      }
      var _ = threads.scheduleWithFixedDelay(this::poll, 0, 250, TimeUnit.MILLISECONDS);
      play(machine);
    } finally {
      watches.forEach(Process::destroy);
      threads.shutdownNow();
      cluster.on(machine, "iptables -w -t mangle -F");
    }
    List<String> lines = tracks.stream().flatMap(track -> lines(track).stream()).toList();
    assertThat(tracks).allMatch(track -> !lines(track).isEmpty());
    Files.write(Path.of(file), lines);
    cluster.clean();
  }

  private void play(String machine) throws Exception {
    String here = Manifests.on(cluster.machines().get(0));
    for (String name : List.of("crash", "loop", "restart", "unready", "hang")) {
      deploy(name, here);
    }
    deploy("lost", Manifests.on(machine));
    deploy("dark", Manifests.on(machine));
    deploy("back", Manifests.on(machine) + "tolerations: [{operator: Exists}],");
    // Phial leaves the last pod of a Service to Kubernetes.
    cluster.apply(Manifests.service("lost") + Manifests.service("back"));
    cluster.kubectl("-n shop wait deployments --all --for condition=Available --timeout 4m");
    cluster.on(machine, "sleep 50");

    begin("machine-lost", machine);
    begin("lost", "lost");
    begin("dark", "dark");
    cluster.on(
        machine,
        "iptables -w -t mangle -A PREROUTING -i eth0 -j DROP; iptables -w -t mangle -A POSTROUTING -o eth0 -j DROP; sleep 10");
    exec("loop", "loop", "touch /dev/shm/bad; kill -USR1 1");
    exec("crash", "crash", "kill -USR1 1");
    exec("restart", "restart", "kill -USR2 1");
    exec("unready", "unready", "rm /tmp/ready");
    exec("hang", "hang", "killall -STOP httpd");
    cluster.on(machine, "sleep 70");
    exec("ready", "unready", "touch /tmp/ready");
    exec("thaw", "hang", "killall -CONT httpd");
    begin("start", "start");
    deploy("start", here);
    cluster.kubectl("-n shop rollout status deployment/start");
    cluster.on(machine, "sleep 5");
    begin("stop", "start");
    cluster.kubectl("-n shop delete deployment/start");
    begin("pending", "pending");
    deploy("pending", Manifests.on("none"));
    begin("pull", "pull");
    cluster.apply(deployment("pull", here).replace(TestCluster.BUSYBOX, "local/missing:1"));
    begin("succeeds", "succeeds");
    cluster.apply(Manifests.job("succeeds", "sleep 20").replace("restartP", here + "restartP"));
    begin("fails", "fails");
    cluster.apply(
        Manifests.job("fails", "sleep 20; exit 3").replace("restartP", here + "restartP"));
    cluster.on(machine, "sleep 150");
    await(
        "the eviction",
        () -> cluster.get("-n shop pods -l app=lost").findValue("deletionTimestamp") != null);
    cluster.on(machine, "sleep 3");
    begin("evicted-back", "lost");
    begin("evicted-back-dark", "dark");
    begin("machine-back", machine);
    begin("back", "back");
    cluster.on(machine, "iptables -w -t mangle -F; sleep 45");
  }

  private void begin(String track, String subject) {
    tracks.add(new Track(track, subject, System.currentTimeMillis()));
  }

  private void exec(String track, String app, String script) throws Exception {
    String pod = cluster.get("-n shop pods -l app=" + app).at("/items/0/metadata/name").asText();
    begin(track, app);
    cluster.kubectl("-n shop exec " + pod + " -c app -- sh -c", script);
  }

  private void deploy(String name, String spec) throws Exception {
    cluster.apply(deployment(name, spec));
  }

  private static String deployment(String name, String spec) {
    String script = LOOP + SERVE + "trap 'exit 0' USR2; " + WAIT;
    return Manifests.workload(
        "Deployment",
        name,
        "",
        "",
        Manifests.pod(name, "phial.io/http: 8080/healthz", spec, script, PROBE));
  }

  private void watch(String kind) throws IOException {
    Process process = cluster.start("-n shop get -w -o json --output-watch-events " + kind);
    watches.add(process);
    var _ =
        threads.submit(() -> {
          JSON.readerFor(JsonNode.class)
              .<JsonNode>readValues(process.getInputStream())
              .forEachRemaining(this::onEvent);
          return null;
        });
  }

  private void onEvent(JsonNode event) {
    JsonNode object = event.path("object");
    String kind = object.path("kind").asText();
    String name = object.at("/metadata/name").asText();
    ObjectNode state = JSON.createObjectNode();
    if (kind.equals("Node")) {
      object
          .at("/status/conditions")
          .valueStream()
          .filter(one -> one.path("type").asText().equals("Ready"))
          .forEach(one -> state.putArray("conditions").add(one));
    } else if (!event.path("type").asText().equals("DELETED")) {
      state.setAll((ObjectNode) object.path("status"));
      if (object.path("metadata").has("deletionTimestamp")) {
        state.set("deletionTimestamp", object.at("/metadata/deletionTimestamp"));
      }
    }
    trim(state);
    String subject = object.at("/metadata/labels/app").asText(name);
    changes.add(new Change(System.currentTimeMillis(), subject, name, kind, state));
  }

  private static void trim(JsonNode state) {
    if (state instanceof ObjectNode object) {
      object.remove(UNUSED);
    }
    state.forEach(RecordingIT::trim);
  }

  private void poll() {
    try {
      for (JsonNode client : cluster.api("/v1/clients?prefix=shop/").path("clients")) {
        String[] id = client.path("id").asText().split("/", -1);
        JsonNode state = ((ObjectNode) client).retain("health");
        changes.add(new Change(System.currentTimeMillis(), id[1], id[2], "Sidecar", state));
      }
    } catch (Exception e) {
      // The next poll follows in a moment.
    }
  }

  /** Returns the changes of a track's first pod, until the next track of the same subject. */
  private List<String> lines(Track track) {
    long toMillis =
        tracks.stream()
            .filter(
                next -> next.subject.equals(track.subject) && next.fromMillis > track.fromMillis)
            .mapToLong(Track::fromMillis)
            .reduce(Long.MAX_VALUE, Math::min);
    Map<String, String> names = new HashMap<>();
    Map<String, JsonNode> last = new HashMap<>();
    List<String> lines = new ArrayList<>();
    for (Change change : changes) {
      if (change.subject.equals(track.subject)
          && change.name.equals(names.computeIfAbsent(change.kind, first -> change.name))
          && !change.state.equals(last.put(change.kind, change.state))
          && change.atMillis >= track.fromMillis
          && change.atMillis < toMillis) {
        ObjectNode line = JSON.createObjectNode().put("track", track.name);
        line.put("at", change.atMillis - track.fromMillis).set(change.kind, change.state);
        lines.add(
            TIME.matcher(line.toString())
                .replaceAll(
                    it -> "@" + (Instant.parse(it.group()).toEpochMilli() - track.fromMillis))
                // These name a registry.
                .replaceAll(
                    "\"message\":\"(?:[^\"\\\\]|\\\\.)*pull(?:[^\"\\\\]|\\\\.)*\"",
                    "\"message\":\"\""));
      }
    }
    return lines;
  }
}
