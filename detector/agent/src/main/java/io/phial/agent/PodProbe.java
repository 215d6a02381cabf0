package io.phial.agent;

import io.phial.protocol.BeatCodec;
import io.phial.protocol.ProtocolTimes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How a check calls the program. A check that comes from a probe of the pod calls it as the kubelet
 * does, or the two could disagree about a healthy program.
 *
 * @param host a numeric address; empty for a check that the user has given, which calls loopback
 * @param headers lines such as {@code Host: shop}
 */
record PodProbe(String host, boolean isTls, List<String> headers) {
  static final PodProbe NONE = new PodProbe("", false, List.of());

  /**
   * A probe of the pod.
   *
   * @param path null for a plain connection
   */
  record Call(int port, @Nullable String path, Duration timeout, PodProbe way) {
    private static final Pattern FORM =
        Pattern.compile("(?s)(HTTPS?|TCP) (\\S*) (\\d{1,5}) (\\d{1,10}) ?(\\S*)\\s*(.*)");

    /** Reads a probe as the chart writes it, or returns null. */
    static @Nullable Call parse(String text, Map<String, String> environment) {
      Matcher probe = FORM.matcher(text);
      if (!probe.matches()) {
        return null;
      }
      String host = probe.group(2).isEmpty() ? environment.getOrDefault("POD_IP", "") : "127.0.0.1";
      return new Call(
          Integer.parseInt(probe.group(3)),
          probe.group(1).equals("TCP") ? null : probe.group(5).replaceFirst("^/?", "/"),
          Duration.ofSeconds(Long.parseLong(probe.group(4))),
          new PodProbe(host, probe.group(1).equals("HTTPS"), probe.group(6).lines().toList()));
    }
  }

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
    String text = environment.getOrDefault("POD_PROBE", "");
    Call call = Call.parse(text, environment);
    if (call == null) {
      if (!text.isEmpty()) {
        problems.add("the pod has no httpGet or tcpSocket probe to use; set phial.io/http");
      }
      return NONE;
    }
    texts.put(
        call.path == null ? AgentOption.TCP : AgentOption.HTTP,
        call.port + Objects.requireNonNullElse(call.path, ""));
    long seconds = Math.min(TIMEOUT_SECONDS_MAX, call.timeout.toSeconds());
    texts.replace(AgentOption.TIMEOUT, "", seconds + "s");
    return call.way;
  }
}
