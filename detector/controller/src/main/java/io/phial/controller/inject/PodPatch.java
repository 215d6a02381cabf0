package io.phial.controller.inject;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Turns a new pod into the JSON patch that adds its sidecar. It does no I/O of its own. */
final class PodPatch {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  /** In a shorter grace period, the hook's sleep would be a large share. */
  private static final long GRACE_SECONDS_MIN = 10;

  private static final int HEALTH_PORT_MIN = 7172;
  private static final int HEALTH_PORT_MAX = 7199;

  private final SidecarTemplate template;
  private final JsonNode pod;
  private final JsonNode containers;
  private final SidecarAnnotations annotations;
  private final List<ContainerProbe> probes;
  private final ArrayNode patch = JSON.arrayNode();

  private PodPatch(SidecarTemplate template, JsonNode pod, SidecarAnnotations namespace) {
    this.template = template;
    this.pod = pod;
    this.containers = pod.at("/spec/containers");
    this.annotations = SidecarAnnotations.ofPod(pod).over(namespace, pod);
    this.probes = ContainerProbe.of(pod);
  }

  /**
   * Returns the operations, or none for a pod that gets no sidecar.
   *
   * @param minReadySeconds of the pod's owner; asked at most once, and only with {@code eject}
   */
  static ArrayNode of(
      SidecarTemplate template,
      JsonNode pod,
      SidecarAnnotations namespace,
      NodesContact nodes,
      IntSupplier minReadySeconds) {
    if (!SidecarDemand.of(pod).appliesIn(namespace)) {
      return JSON.arrayNode();
    }
    var change = new PodPatch(template, pod, namespace);
    change.addSidecar(minReadySeconds);
    change.addVolumes(nodes.ca());
    change.addHostAlias(nodes.address());
    change.addHooks();
    change.shareProcesses();
    return change.patch;
  }

  private void addSidecar(IntSupplier minReadySeconds) {
    ObjectNode sidecar = template.container().deepCopy();
    Map<String, String> variables = variables();
    if (annotations.text("eject").equals("true")) {
      variables.put("POD_READINESS", "none");
      if (annotations.fatal().isEmpty() && checkedPort().matches("[0-9]+") && hasOwnHealthPort()) {
        addEjection(sidecar, variables);
        variables.put("POD_MIN_READY_SECONDS", Integer.toString(minReadySeconds.getAsInt()));
      }
    }
    variables.values().removeIf(String::isEmpty);
    // Kubernetes would expand $(NAME) and $$.
    variables.forEach((name, value) ->
        sidecar
            .withArrayProperty("env")
            .addObject()
            .put("name", name)
            .put("value", value.replace("$", "$$")));
    // The agent runs as the pod's user or the image's, but never as root.
    if (template.takesPodUser() && pod.at("/spec/securityContext/runAsUser").asLong(1) != 0) {
      sidecar.withObjectProperty("securityContext").remove("runAsUser");
    }
    AgentResources.apply(annotations.values(), sidecar.withObjectProperty("resources"));
    if (pod.path("spec").hasNonNull("resources")) {
      // A pod is refused if its containers ask for more than its own budget.
      sidecar.remove("resources");
    }
    addIfAbsent("/spec/initContainers", JSON.arrayNode());
    add("/spec/initContainers/0", sidecar);
  }

  private Map<String, String> variables() {
    Map<String, String> variables = new TreeMap<>();
    // Any fixed port could be one that the program needs.
    variables.put("PHIAL_AGENT_PORT", "0");
    // Without the sleep, an exit may precede the agent's hook.
    variables.put("PHIAL_AGENT_EXIT_WAIT", sleeps() ? "" : "10s");
    for (String name : SidecarAnnotations.OPTIONS.stream().filter(annotations::has).toList()) {
      String option = name.replace("agent-", "").replace('-', '_').toUpperCase(Locale.ROOT);
      variables.put("PHIAL_AGENT_" + option, annotations.text(name));
    }
    annotations.fatal().stream()
        .findFirst()
        .ifPresent(name -> variables.put("POD_WRONG_ANNOTATION", SidecarAnnotations.PREFIX + name));
    if (derivesCheck()) {
      String without = annotations.hasCheck() ? "" : "none";
      variables.put("POD_PROBE", probes.isEmpty() ? without : probes.getFirst().text());
    }
    variables.put("POD_RUNS_ONCE", SidecarDemand.runsToCompletion(pod) ? "true" : "");
    variables.put("POD_PORT", peerPort());
    variables.put("POD_START_SECONDS", Long.toString(StartAllowance.seconds(pod)));
    return variables;
  }

  private boolean derivesCheck() {
    return annotations.injects() && !annotations.has("http") && !annotations.has("tcp");
  }

  /** Returns the port of the agent's check, or a text that is no number. */
  private String checkedPort() {
    if (derivesCheck()) {
      return probes.isEmpty() ? "" : probes.getFirst().port();
    }
    String check = annotations.text(annotations.has("http") ? "http" : "tcp").strip();
    return check.contains(" ") ? "" : check.split("/", -1)[0];
  }

  private Stream<ContainerProbe> probesOfCheckedPort() {
    String port = checkedPort();
    return probes.stream().filter(one -> one.port().equals(port));
  }

  /** Returns the port that peers may call. Those of the checked container come first. */
  private String peerPort() {
    List<JsonNode> ports =
        Stream.concat(
                probesOfCheckedPort().map(one -> containers.path(one.container())),
                containers.valueStream())
            .map(one ->
                one.path("ports")
                    .valueStream()
                    .filter(port -> port.path("protocol").asString("TCP").equals("TCP"))
                    .toList())
            .filter(all -> !all.isEmpty())
            .findFirst()
            .orElse(List.of());
    return Stream.concat(
            ports.stream().filter(port -> port.path("name").asString("").equals("http")),
            ports.stream())
        .map(port -> port.path("containerPort").asString(""))
        .findFirst()
        .orElse("");
  }

  /**
   * Without a port of its own, the probe would get the answer of another program, or none. The
   * agent then says what is wrong, and the pod keeps its probe.
   */
  private boolean hasOwnHealthPort() {
    return annotations.has("health-port")
        ? !annotations.text("health-port").equals(checkedPort())
        : !pod.at("/spec/hostNetwork").asBoolean(false);
  }

  private void addEjection(ObjectNode sidecar, Map<String, String> variables) {
    String health = annotations.values().getOrDefault("health-port", freePort());
    variables.put("PHIAL_AGENT_HEALTH_PORT", health);
    sidecar.setAll(template.probes().deepCopy());
    sidecar.set("readinessProbe", withPort(sidecar.withObjectProperty("readinessProbe"), health));
    Optional<ContainerProbe> routed =
        probesOfCheckedPort().filter(ContainerProbe::isReadiness).findFirst();
    routed.ifPresent(own -> {
      variables.put("POD_READINESS", own.textWithThresholds());
      ObjectNode probe = own.probe().asObject().deepCopy();
      long seconds =
          probe.path("timeoutSeconds").asLong(1) + template.route().path("timeoutSeconds").asLong();
      probe.remove("tcpSocket");
      probe.setAll(withPort(template.route(), health));
      probe.put("timeoutSeconds", Math.min(Integer.MAX_VALUE, seconds));
      add("/spec/containers/" + own.container() + "/readinessProbe", probe);
    });
  }

  private static ObjectNode withPort(ObjectNode probe, String port) {
    ObjectNode copy = probe.deepCopy();
    copy.withObjectProperty("httpGet").put("port", Integer.parseInt(port));
    return copy;
  }

  private String freePort() {
    return IntStream.range(HEALTH_PORT_MIN, HEALTH_PORT_MAX)
        .mapToObj(Integer::toString)
        .filter(port ->
            !port.equals(checkedPort())
                && !port.equals(annotations.text("agent-port"))
                && !SidecarAnnotations.declares(containers, port)
                && !SidecarAnnotations.declares(pod.at("/spec/initContainers"), port))
        .findFirst()
        .orElse(Integer.toString(HEALTH_PORT_MAX));
  }

  private void addVolumes(String ca) {
    addIfAbsent("/spec/volumes", JSON.arrayNode());
    template.volumes().forEach(volume -> add("/spec/volumes/-", volume));
    if (!ca.isEmpty()) {
      addIfAbsent("/metadata/annotations", JSON.objectNode());
      String key = template.caAnnotation().replace("/", "~1");
      add("/metadata/annotations/" + key, JSON.stringNode(ca));
    }
  }

  /** Another DNS policy would change how the program finds all its names. */
  private void addHostAlias(String address) {
    String policy = pod.at("/spec/dnsPolicy").asString("ClusterFirst");
    boolean usesMachineDns =
        policy.equals("Default")
            || (policy.equals("ClusterFirst") && pod.at("/spec/hostNetwork").asBoolean(false));
    if (usesMachineDns && !address.isEmpty()) {
      ObjectNode alias = JSON.objectNode().put("ip", address);
      alias.putArray("hostnames").add(template.nodesHost());
      addIfAbsent("/spec/hostAliases", JSON.arrayNode());
      add("/spec/hostAliases/-", alias);
    }
  }

  private long graceSeconds() {
    return pod.at("/spec/terminationGracePeriodSeconds").asLong(30);
  }

  private boolean sleeps() {
    return !SidecarDemand.runsToCompletion(pod)
        && graceSeconds() >= GRACE_SECONDS_MIN
        && containers.valueStream().noneMatch(one -> one.path("lifecycle").hasNonNull("preStop"));
  }

  private void addHooks() {
    if (!sleeps()) {
      return;
    }
    for (int i = 0; i < containers.size(); i++) {
      addIfAbsent("/spec/containers/" + i + "/lifecycle", JSON.objectNode());
      add("/spec/containers/" + i + "/lifecycle/preStop", template.preStop());
    }
    long seconds = graceSeconds() + template.preStop().at("/sleep/seconds").asLong();
    add("/spec/terminationGracePeriodSeconds", JSON.numberNode(Math.max(graceSeconds(), seconds)));
  }

  private void shareProcesses() {
    if (annotations.has("process") && !pod.at("/spec/hostPID").asBoolean(false)) {
      addIfAbsent("/spec/shareProcessNamespace", JSON.booleanNode(true));
    }
  }

  private void addIfAbsent(String path, JsonNode value) {
    if (pod.at(path).isMissingNode() || pod.at(path).isNull()) {
      add(path, value);
    }
  }

  private void add(String path, JsonNode value) {
    patch.addObject().put("op", "add").put("path", path).set("value", value);
  }
}
