package io.phial.node.kubernetes;

import io.phial.core.kubernetes.DarkMachineRules;
import io.phial.protocol.PodIds;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.pointer.JsonPointer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** Reads Kubernetes' machines, and marks their pods as not ready. All calls block. Thread-safe. */
final class MachineApi {
  /** The machines on which the chart's DaemonSet runs. */
  private static final String WATCHED = "kubernetes.io/os=linux,!phial.io/ignore";

  private static final String REASON = PodIds.DARK_REASON;

  /** After this time, the evidence is too old for further writes. */
  private static final long ACTION_NANOS_MAX = TimeUnit.SECONDS.toNanos(15);

  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /**
   * A Node object. It has been ready and in use, according to Kubernetes, for {@code readyMillis}.
   */
  record Machine(InetSocketAddress kubelet, long readyMillis) {}

  /**
   * What Phial did about a machine.
   *
   * @param pods the names of its pods, by the prefix of their workload
   * @param isWhole whether every Service has lost its pods there, and has others
   */
  record Action(String text, Map<String, List<String>> pods, boolean isWhole) {}

  private final KubernetesApi api;
  private final boolean isDryRun;

  MachineApi(KubernetesApi api, boolean isDryRun) {
    this.api = api;
    this.isDryRun = isDryRun;
  }

  Map<String, Machine> machines() throws IOException {
    Map<String, Machine> all = new TreeMap<>();
    forEach(
        "/api/v1/nodes?labelSelector=" + encoded(WATCHED),
        node -> {
          String address = text(ofType(node, "/status/addresses", "InternalIP"), "/address");
          String port = text(node, "/status/daemonEndpoints/kubeletEndpoint/Port");
          String since = text(ofType(node, "/status/conditions", "Ready"), "/lastTransitionTime");
          // Nothing listens on port 0, so a machine without an address counts as never reached.
          int number = address.isEmpty() || port.isEmpty() ? 0 : Integer.parseInt(port);
          all.put(
              text(node, "/metadata/name"),
              new Machine(
                  new InetSocketAddress(address, number),
                  isReady(node) && !isCordoned(node) && !since.isEmpty() ? ageMillis(since) : 0));
        });
    return all;
  }

  /** Returns whether a machine is gone, or is closed for new pods and runs only its daemons. */
  boolean isDrained(String machine) throws IOException {
    List<JsonObject> found = new ArrayList<>();
    forEach("/api/v1/nodes?fieldSelector=" + encoded("metadata.name=" + machine), found::add);
    if (found.isEmpty() || !isCordoned(found.get(0))) {
      return found.isEmpty();
    }
    List<JsonObject> pods = new ArrayList<>();
    forEachPod(machine, pods::add);
    return pods.stream()
        .filter(pod -> !text(pod, "/metadata/ownerReferences/0/kind").matches("DaemonSet|Node"))
        .noneMatch(MachineApi::isInUse);
  }

  /** Autoscalers set a taint of their own instead. */
  private static boolean isCordoned(JsonObject node) {
    return text(node, "/spec/unschedulable").equals("true")
        || items(node, "/spec/taints").stream()
            .anyMatch(taint -> PodIds.REMOVAL_TAINTS.contains(text(taint, "/key")));
  }

  private static boolean isInUse(JsonObject pod) {
    return text(pod, "/metadata/deletionTimestamp").isEmpty()
        && !text(pod, "/status/phase").matches("Succeeded|Failed");
  }

  /** Only the API server's cache, which version 0 selects, has an index by machine. */
  private void forEachPod(String machine, Consumer<JsonObject> action) throws IOException {
    forEach(
        "/api/v1/pods?resourceVersion=0&fieldSelector=" + encoded("spec.nodeName=" + machine),
        action);
  }

  private static String workloadOf(JsonObject pod) {
    String given = text(pod, "/metadata/annotations/phial.io~1workload");
    String owner = text(pod, "/metadata/ownerReferences/0/name");
    String name =
        switch (text(pod, "/metadata/ownerReferences/0/kind")) {
          case "", "Node" -> text(pod, "/metadata/name");
          default -> PodIds.withoutHash(owner, text(pod, "/metadata/labels/pod-template-hash"));
        };
    return PodIds.group(text(pod, "/metadata/namespace"), given.matches("[\\w.-]+") ? given : name)
        + "/";
  }

  /** Relies on the kubelet's clock agreeing with ours. */
  long leaseAgeMillis(String machine) throws IOException {
    String leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/";
    return ageMillis(text(api.get(leases + machine), "/spec/renewTime"));
  }

  /**
   * Sets Ready=False on a machine's ready pods, and says what it did.
   *
   * @param alsoDark machines whose pods the EndpointSlices may still list as ready
   * @throws IOException only before the first write, so the caller may try again
   */
  Action takeOut(String machine, Set<String> alsoDark) throws IOException {
    long startNanos = System.nanoTime();
    Map<String, String> uids = new TreeMap<>();
    Set<String> namespaces = new HashSet<>();
    Map<String, List<String>> hit = new TreeMap<>();
    forEachPod(
        machine,
        pod -> {
          if (isInUse(pod)) {
            hit.computeIfAbsent(workloadOf(pod), first -> new ArrayList<>())
                .add(text(pod, "/metadata/name"));
          }
          if (isReady(pod)) {
            uids.put(podPath(pod, "/metadata"), text(pod, "/metadata/uid"));
            namespaces.add(text(pod, "/metadata/namespace"));
          }
        });
    Map<String, Set<String>> services = new HashMap<>();
    for (String namespace : namespaces) {
      forEach(
          "/apis/discovery.k8s.io/v1/namespaces/" + namespace + "/endpointslices?",
          slice -> {
            String name = text(slice, "/metadata/labels/kubernetes.io~1service-name");
            var ready = services.computeIfAbsent(namespace + "/" + name, first -> new HashSet<>());
            items(slice, "/endpoints").stream()
                .filter(endpoint -> !text(endpoint, "/conditions/ready").equals("false"))
                .filter(endpoint -> !alsoDark.contains(text(endpoint, "/nodeName")))
                .forEach(endpoint -> ready.add(podPath(endpoint, "/targetRef")));
          });
    }
    List<String> chosen = DarkMachineRules.removable(uids.keySet(), services.values());
    int done = 0;
    String failure = "the API server was too slow";
    // The dark machine may have held an API server, or the leader of etcd.
    var waiting = new ArrayDeque<>(chosen);
    while (!waiting.isEmpty() && System.nanoTime() - startNanos < ACTION_NANOS_MAX) {
      String pod = waiting.remove();
      try {
        markNotReady(pod, uids.get(pod), machine);
        done++;
      } catch (IOException e) {
        failure = e.getMessage();
        if (!Thread.currentThread().isInterrupted() && !isFinal(e)) {
          waiting.add(pod);
          LockSupport.parkNanos(RETRY_NANOS);
        }
      }
    }
    int kept = uids.size() - chosen.size();
    String text =
        (isDryRun ? "dry run: Phial would mark " : "Phial marked ")
            + (done + " of its " + uids.size() + " ready pods as not ready")
            + (kept == 0 ? "" : "; kept as the last pod of a Service: " + kept)
            + (done == chosen.size() ? "" : "; writes failed: " + failure);
    return new Action(text, hit, done == uids.size());
  }

  private static boolean isFinal(IOException e) {
    return e instanceof KubernetesApi.RefusedException refused
        && refused.status() < 500
        && refused.status() != 429;
  }

  /** The uid protects a successor that has the same name on another machine. */
  private void markNotReady(String pod, String uid, String machine) throws IOException {
    JsonObject condition =
        JsonObject.of("type", "Ready", "status", "False", "reason", REASON)
            .put("message", "machine " + machine + " does not answer")
            .put("lastTransitionTime", Instant.now().toString());
    JsonObject patch =
        JsonObject.of("metadata", JsonObject.of("uid", uid))
            .put("status", JsonObject.of("conditions", JsonArray.of(condition)));
    if (!isDryRun) {
      api.send("PATCH", pod + "/status", patch);
    }
  }

  /** Adds an event that {@code kubectl describe node} shows. It looks for the name as the uid. */
  void addEvent(String machine, String message) throws IOException {
    String now = Instant.now().toString();
    api.send(
        "POST",
        "/api/v1/namespaces/default/events",
        JsonObject.of("type", "Warning", "reason", REASON, "message", message, "count", 1)
            .put("metadata", JsonObject.of("generateName", "phial-dark-machine-"))
            .put("involvedObject", JsonObject.of("kind", "Node", "name", machine, "uid", machine))
            .put("source", JsonObject.of("component", "phial"))
            .put("firstTimestamp", now)
            .put("lastTimestamp", now));
  }

  /** Reads a list in pages, because a whole one may not fit into the heap. */
  private void forEach(String query, Consumer<JsonObject> action) throws IOException {
    for (String next = query; !next.isEmpty(); ) {
      JsonObject page = api.get(next + "&limit=100");
      items(page, "/items").forEach(action);
      String token = encoded(text(page, "/metadata/continue"));
      next = token.isEmpty() ? "" : query.replace("resourceVersion=0", "") + "&continue=" + token;
    }
  }

  private static String podPath(JsonObject object, String at) {
    String namespace = text(object, at + "/namespace");
    return "/api/v1/namespaces/" + namespace + "/pods/" + text(object, at + "/name");
  }

  private static boolean isReady(JsonObject object) {
    return text(ofType(object, "/status/conditions", "Ready"), "/status").equals("True");
  }

  private static JsonObject ofType(JsonObject object, String pointer, String type) {
    return items(object, pointer).stream()
        .filter(item -> type.equals(item.getString("type")))
        .findFirst()
        .orElseGet(JsonObject::new);
  }

  private static List<JsonObject> items(JsonObject object, String pointer) {
    return JsonPointer.from(pointer).queryJson(object) instanceof JsonArray array
        ? array.stream().map(JsonObject.class::cast).toList()
        : List.of();
  }

  private static String text(JsonObject object, String pointer) {
    return Objects.toString(JsonPointer.from(pointer).queryJson(object), "");
  }

  private static long ageMillis(String time) {
    return System.currentTimeMillis() - Instant.parse(time).toEpochMilli();
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
