package io.phial.controller.inject;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.node.ObjectNode;

/** The annotations that set the sidecar's requests and limits. None can make its pod invalid. */
final class AgentResources {
  static final Set<String> NAMES =
      Set.of("agent-cpu-request", "agent-cpu-limit", "agent-memory-request", "agent-memory-limit");

  private AgentResources() {}

  /** Under a smaller limit the agent may never start, and the pod would wait for it. */
  static boolean isValid(String name, String text) {
    boolean isCpu = name.contains("cpu");
    String form =
        isCpu
            ? "\\d{1,6}m|\\d{1,3}(\\.\\d{1,3})?"
            : "\\d{1,12}|\\d{1,6}(\\.\\d{1,3})?(k|Ki|[MG]i?)";
    return text.matches(form)
        && (name.endsWith("request") || !isLess(text, isCpu ? "50m" : "64Mi"));
  }

  /** Takes valid annotations. Kubernetes refuses a request above its limit. */
  static void apply(Map<String, String> annotations, ObjectNode resources) {
    for (String kind : List.of("cpu", "memory")) {
      String request = annotations.get("agent-" + kind + "-request");
      String limit = annotations.get("agent-" + kind + "-limit");
      if (request != null) {
        resources.withObjectProperty("requests").put(kind, request);
      }
      if (limit != null) {
        resources.withObjectProperty("limits").put(kind, limit);
      }
      String low = resources.path("requests").path(kind).asString("");
      String high = resources.path("limits").path(kind).asString("");
      if (!low.isEmpty() && !high.isEmpty() && isLess(high, low)) {
        resources.withObjectProperty("requests").put(kind, limit == null ? low : high);
        resources.withObjectProperty("limits").put(kind, limit == null ? low : high);
      }
    }
  }

  private static boolean isLess(String one, String other) {
    return amount(one).compareTo(amount(other)) < 0;
  }

  /** Reads a quantity as Kubernetes writes it, such as 0.5, 100m, 1e9 or 64Mi. */
  private static BigDecimal amount(String text) {
    String number = text.replaceFirst("[a-zA-Z]+$", "");
    String unit = text.substring(number.length());
    var amount = new BigDecimal(number);
    return unit.endsWith("i")
        ? amount.multiply(BigDecimal.valueOf(1_024).pow("KMGTPE".indexOf(unit.charAt(0)) + 1))
        : amount.scaleByPowerOfTen(3 * ("num kMGTPE".indexOf(unit.isEmpty() ? " " : unit) - 3));
  }
}
