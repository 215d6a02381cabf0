package io.phial.agent;

import io.phial.protocol.BeatCodec;
import io.phial.protocol.ProtocolTimes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How a check calls the program. A check that comes from a probe of the pod calls it as the kubelet
 * does, or the two could disagree about a healthy program.
 *
 * @param host a numeric address; empty for a check that the user has given, which calls loopback
 * @param headers lines such as {@code Host: shop}
 * @param delay the initial delay of the readiness probe that the agent replaces
 */
record PodProbe(String host, boolean isTls, List<String> headers, Duration delay) {
  static final PodProbe NONE = new PodProbe("", false, List.of(), Duration.ZERO);

  /** The chart's admission policy writes the probe like this, or "none". */
  private static final Pattern FORM =
      Pattern.compile("(?s)(HTTPS?|TCP) (\\S*) (\\d+) (\\d+) ?(\\S*)\\s*(.*)");

  /** A failed check can announce no longer wait. */
  private static final long START_SECONDS_MAX = BeatCodec.SILENCE_MILLIS_MAX / 1_000;

  /** The longest timeout of any check. */
  static final int TIMEOUT_SECONDS_MAX = 30;

  /** Returns the host that the check calls. */
  String calledHost() {
    return host.isEmpty() ? "localhost" : host;
  }

  /** Fills in the check, its timeout and the start limit, unless annotations have given them. */
  static PodProbe complete(
      Map<AgentOption, String> texts, Map<String, String> environment, List<String> problems) {
    String start = environment.getOrDefault("POD_START_SECONDS", "");
    if (start.matches("[1-9]\\d{0,17}")) {
      long seconds =
          Math.min(START_SECONDS_MAX, ProtocolTimes.START_MILLIS / 1_000 + Long.parseLong(start));
      texts.replace(AgentOption.START_LIMIT, "", seconds + "s");
    }
    String initial = environment.getOrDefault("POD_READY_SECONDS", "");
    Duration delay = Duration.ofSeconds(initial.matches("\\d{1,9}") ? Long.parseLong(initial) : 0);
    String text = environment.getOrDefault("POD_PROBE", "");
    Matcher probe = FORM.matcher(text);
    if (!probe.matches()) {
      if (!text.isEmpty()) {
        problems.add("the pod has no httpGet or tcpSocket probe to use; set phial.io/http");
      }
      return new PodProbe("", false, List.of(), delay);
    }
    String path = probe.group(5).replaceFirst("^/?", "/");
    boolean isTcp = probe.group(1).equals("TCP");
    texts.put(isTcp ? AgentOption.TCP : AgentOption.HTTP, probe.group(3) + (isTcp ? "" : path));
    long seconds = Math.min(TIMEOUT_SECONDS_MAX, Long.parseLong(probe.group(4)));
    texts.replace(AgentOption.TIMEOUT, "", seconds + "s");
    String host = probe.group(2).isEmpty() ? environment.getOrDefault("POD_IP", "") : "127.0.0.1";
    return new PodProbe(
        host, probe.group(1).equals("HTTPS"), probe.group(6).lines().toList(), delay);
  }
}
