package io.phial.controller.inject;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * A probe that the agent can repeat.
 *
 * @param container the index of its container
 * @param kind such as {@code readinessProbe}
 * @param port a number, even if the probe has a name for it
 * @param text {@code SCHEME HOST PORT TIMEOUT PATH}, and a line for each header
 */
record ContainerProbe(int container, String kind, String port, String text, JsonNode probe) {
  private static final String READINESS = "readinessProbe";
  private static final Set<String> OWN_HOSTS = Set.of("", "localhost", "127.0.0.1");

  /** A container cannot start with a huge variable. */
  private static final int TEXT_CHARS_MAX = 4_000;

  /** Returns those of a pod. Readiness probes come first, because they decide on its traffic. */
  static List<ContainerProbe> of(JsonNode pod) {
    List<ContainerProbe> all = new ArrayList<>();
    JsonNode containers = pod.at("/spec/containers");
    for (int i = 0; i < containers.size(); i++) {
      for (String kind : List.of(READINESS, "livenessProbe", "startupProbe")) {
        read(i, containers.path(i), kind).ifPresent(all::add);
      }
    }
    all.sort(Comparator.comparing(one -> !one.isReadiness()));
    return all;
  }

  private static Optional<ContainerProbe> read(int index, JsonNode container, String kind) {
    JsonNode probe = container.path(kind);
    boolean isHttp = probe.hasNonNull("httpGet");
    JsonNode call = probe.path(isHttp ? "httpGet" : "tcpSocket");
    String given = call.path("port").asString("");
    String port =
        container
            .path("ports")
            .valueStream()
            .filter(one -> !given.isEmpty() && one.path("name").asString("").equals(given))
            .map(one -> one.path("containerPort").asString(""))
            .findFirst()
            .orElse(given);
    String host = call.path("host").asString("");
    List<String> lines = new ArrayList<>();
    lines.add(
        String.join(
            " ",
            isHttp ? call.path("scheme").asString("HTTP") : "TCP",
            host,
            port,
            probe.path("timeoutSeconds").asString("1"),
            call.path("path").asString("").replace(" ", "%20")));
    for (JsonNode header : call.path("httpHeaders")) {
      lines.add(header.path("name").asString("") + ": " + header.path("value").asString(""));
    }
    String text = String.join("\n", lines);
    boolean isUsable =
        OWN_HOSTS.contains(host)
            && port.matches("[0-9]+")
            && text.length() < TEXT_CHARS_MAX
            && lines.stream().allMatch(line -> line.matches("[ -~]*"));
    return isUsable
        ? Optional.of(new ContainerProbe(index, kind, port, text, probe))
        : Optional.empty();
  }

  boolean isReadiness() {
    return kind.equals(READINESS);
  }

  /** Returns its text, after the numbers of failures and of passes that change its result. */
  String textWithThresholds() {
    return probe.path("failureThreshold").asInt(3)
        + " "
        + probe.path("successThreshold").asInt(1)
        + " "
        + text;
  }
}
