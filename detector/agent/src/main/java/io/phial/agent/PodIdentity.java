package io.phial.agent;

import io.phial.protocol.ClientTraits;
import io.phial.protocol.PodIds;
import java.util.List;
import java.util.Map;

/**
 * Names a sidecar's program after its pod, from the variables that the chart sets. A pod cannot see
 * its owner, so the workload follows from the way in which controllers name their pods.
 */
final class PodIdentity {
  static final String MACHINE = "PHIAL_AGENT_POD_MACHINE";
  private static final int GENERATED_CHARS_MAX = 63;
  private static final String RANDOM = "[b-df-hj-np-tv-xz24-9]{5}$";

  private PodIdentity() {}

  /** Fills in the group, name, machine, zone and address. */
  static void complete(
      Map<AgentOption, String> texts, Map<String, String> environment, List<String> problems) {
    String annotation = environment.get("POD_WRONG_ANNOTATION");
    if (annotation != null) {
      problems.add("the annotation " + annotation + " is unknown, or its value is invalid");
    }
    String pod = texts.getOrDefault(AgentOption.NAME, "");
    String workload = environment.getOrDefault("PHIAL_AGENT_WORKLOAD", "").strip();
    if (!workload.matches("[\\w.-]+")) {
      if (!workload.isEmpty()) {
        problems.add("workload must consist of A-Z, a-z, 0-9 and . _ -, was " + workload);
      }
      workload =
          workload(
              pod,
              environment.getOrDefault("POD_TEMPLATE_HASH", ""),
              environment.getOrDefault("KUBERNETES_JOB_NAME", ""));
    }
    String namespace = environment.getOrDefault("POD_NAMESPACE", "");
    String machine = environment.getOrDefault(MACHINE, "");
    fill(texts, AgentOption.GROUP, PodIds.group(namespace, workload));
    fill(texts, AgentOption.MACHINE, PodIds.shortened(machine, ClientTraits.ZONE_CHARS_MAX));
    fill(texts, AgentOption.ZONE, environment.getOrDefault("POD_ZONE", ""));
    String host = environment.getOrDefault("POD_IP", "");
    String port = environment.getOrDefault("PHIAL_AGENT_PEER_PORT", "").strip();
    port = port.isEmpty() ? environment.getOrDefault("POD_PORT", "") : port;
    if (port.isEmpty()) {
      String check = texts.get(AgentOption.HTTP) + "/" + texts.get(AgentOption.TCP);
      port = check.replaceFirst("(?s)^/?(\\d*).*", "$1");
    }
    if (!host.isEmpty() && !port.isEmpty()) {
      fill(texts, AgentOption.ADDRESS, (host.contains(":") ? "[" + host + "]" : host) + ":" + port);
    }
    texts.put(AgentOption.NAME, PodIds.name(texts.getOrDefault(AgentOption.GROUP, ""), pod));
  }

  private static void fill(Map<AgentOption, String> texts, AgentOption option, String value) {
    texts.replace(option, "", value);
  }

  private static String workload(String pod, String templateHash, String job) {
    if (!job.isEmpty()) {
      // A CronJob appends the minutes since 1970.
      return job.replaceFirst("-\\d{8}$", "");
    }
    // Kubernetes cuts a long prefix anywhere, to make room for the random end.
    String dash = pod.length() == GENERATED_CHARS_MAX ? "-?" : "-";
    String owner = pod.replaceFirst(dash + RANDOM, "");
    if (owner.equals(pod)) {
      return pod.replaceFirst("-\\d+$", "");
    }
    int last = owner.lastIndexOf('-');
    return last > 0 && templateHash.startsWith(owner.substring(last + 1))
        ? owner.substring(0, last)
        : owner;
  }
}
