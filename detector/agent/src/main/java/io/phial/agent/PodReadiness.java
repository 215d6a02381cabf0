package io.phial.agent;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The readiness probe that a pod would have without the agent.
 *
 * @param call what the probe calls, if the kubelet runs it through the agent. Otherwise null, and
 *     the agent runs its own check as a probe.
 * @param failures so many failures in a row make the pod unready
 * @param successes so many successes in a row make it ready
 * @param minReady how long a pod must be ready before a rollout counts it as available
 */
record PodReadiness(PodProbe.@Nullable Call call, int failures, int successes, Duration minReady) {
  /** That of Kubernetes' default probe. */
  static final Duration PERIOD = Duration.ofSeconds(10);

  private static final int FAILURES = 3;

  /** The chart writes the two thresholds before the probe. */
  private static final Pattern FORM = Pattern.compile("(?s)([1-9]\\d{0,8}) ([1-9]\\d{0,8}) (.*)");

  /** Reads the chart's variables. Without them, the pod counts as one with a default probe. */
  static PodReadiness of(Map<String, String> environment, List<String> problems) {
    String seconds = environment.getOrDefault("POD_MIN_READY_SECONDS", "");
    Duration minReady =
        Duration.ofSeconds(seconds.matches("\\d{1,9}") ? Long.parseLong(seconds) : 0);
    String text = environment.getOrDefault("POD_READINESS", "");
    Matcher form = FORM.matcher(text);
    PodProbe.Call call = form.matches() ? PodProbe.Call.parse(form.group(3), environment) : null;
    if (call != null) {
      return new PodReadiness(
          call, Integer.parseInt(form.group(1)), Integer.parseInt(form.group(2)), minReady);
    } else if (text.equals("none")) {
      // Failed checks would not have cost this pod its traffic.
      return new PodReadiness(null, Integer.MAX_VALUE, 1, minReady);
    } else if (!text.isEmpty()) {
      problems.add("POD_READINESS is not a probe as the chart writes it");
    }
    return new PodReadiness(null, FAILURES, 1, minReady);
  }
}
