package io.phial.controller;

import io.phial.common.LruMap;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the history's ejections to the events of their pods. It has a thread of its own, so that
 * it delays no alert.
 */
final class PodEvents {
  private static final Logger LOG = LoggerFactory.getLogger(PodEvents.class);
  private static final Duration REST = Duration.ofSeconds(2);

  /** Kubernetes keeps an event for an hour, and refuses a second one of its name until then. */
  private static final long AGE_MILLIS_MAX = Duration.ofMinutes(10).toMillis();

  /** An entry may reach a node late, and the clocks may differ. */
  private static final long OVERLAP_MILLIS = Duration.ofMinutes(1).toMillis();

  /** A failure of the whole cluster must not flood the API server. */
  private static final int PER_PASS_MAX = 20;

  private static final int DONE_MAX = 4_096;
  private static final Pattern POD = Pattern.compile("([a-z0-9-]+)/[^/]+/([a-z0-9.-]+)");

  private record Wording(String type, String reason, String text) {}

  private static final Map<String, Wording> WORDINGS =
      Map.of(
          "ejected", new Wording("Warning", "PhialEjected", "Taken out of its Services"),
          "kept", new Wording("Warning", "PhialKept", "Kept in its Services"),
          "refused", new Wording("Warning", "PhialNotEjected", "Left to its own readiness probe"),
          "ended", new Wording("Normal", "PhialEjectionEnded", "Its own readiness probe decides"));

  private final HttpPhialApi nodes;
  private final ApiServerClient kubernetes;
  private final Map<String, Boolean> done = new LruMap<>(DONE_MAX);
  private long completeMillis;

  PodEvents(HttpPhialApi nodes, ApiServerClient kubernetes) {
    this.nodes = nodes;
    this.kubernetes = kubernetes;
  }

  void start() {
    Thread.ofVirtual().name("pod-events").start(this::run);
  }

  private void run() {
    boolean hasFailed = false;
    try {
      while (true) {
        try {
          pass(System.currentTimeMillis());
          hasFailed = false;
        } catch (IOException | RuntimeException e) {
          if (!hasFailed) {
            LOG.info("cannot copy ejections to the events of pods: {}", e.toString());
          }
          hasFailed = true;
        }
        Thread.sleep(REST);
      }
    } catch (InterruptedException _) {
      // The process is ending.
    }
  }

  /** Writes some events, oldest first. After a failure, the next pass tries the rest again. */
  void pass(long nowMillis) throws IOException, InterruptedException {
    long fromMillis = Math.max(nowMillis - AGE_MILLIS_MAX, completeMillis - OVERLAP_MILLIS);
    int count = 0;
    for (JsonView entry : nodes.ejections(fromMillis).reversed()) {
      String key = entry.text("/subject") + " " + entry.text("/at") + " " + entry.text("/state");
      if (!done.containsKey(key)) {
        if (++count > PER_PASS_MAX) {
          return;
        }
        write(entry);
        done.put(key, true);
      }
    }
    completeMillis = nowMillis;
  }

  private void write(JsonView entry) throws IOException, InterruptedException {
    Matcher id = POD.matcher(entry.text("/subject"));
    Wording wording = WORDINGS.get(entry.text("/state"));
    if (!id.matches() || wording == null) {
      return;
    }
    String base = "/api/v1/namespaces/" + id.group(1);
    String name = id.group(2);
    long atMillis = Long.parseLong(entry.text("/at"));
    // kubectl finds a pod's events by its uid. A list needs no further right.
    List<JsonView> pods = new ArrayList<>();
    kubernetes.list(base + "/pods?fieldSelector=metadata.name%3D" + name, pods::add);
    if (pods.isEmpty() || pods.getFirst().millis("/metadata/creationTimestamp") > atMillis) {
      return;
    }
    String uid = pods.getFirst().text("/metadata/uid");
    String time = Instant.ofEpochMilli(atMillis).truncatedTo(ChronoUnit.SECONDS).toString();
    var pod =
        Map.of(
            "apiVersion", "v1", "kind", "Pod", "namespace", id.group(1), "name", name, "uid", uid);
    var event =
        Map.of(
            "metadata",
            Map.of("name", name + "." + atMillis + "." + entry.text("/state")),
            "involvedObject",
            pod,
            "type",
            wording.type,
            "reason",
            wording.reason,
            "message",
            wording.text + ", because " + entry.text("/reason"),
            "source",
            Map.of("component", "phial-controller"),
            "firstTimestamp",
            time,
            "lastTimestamp",
            time,
            "count",
            1);
    try {
      kubernetes.create(base + "/events", event);
    } catch (ApiServerClient.StatusException e) {
      if (e.code == 401 || e.code == 429 || e.code >= 500) {
        throw e;
      } else if (e.code != 409) {
        // One namespace's quota or policy must not hold up the others.
        LOG.info("no event for pod {}: {}", id.group(), e.getMessage());
      }
    }
  }
}
