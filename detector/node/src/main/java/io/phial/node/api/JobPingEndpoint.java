package io.phial.node.api;

import io.phial.common.Xxh64;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.net.SourceAddress;
import io.phial.node.admin.Expectations;
import io.phial.node.config.Expectation;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.http.HttpIngress;
import io.phial.node.limits.FairQueue;
import io.phial.protocol.ClientIds;
import io.phial.protocol.LineParser;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Serves the ping URLs of expected jobs, by the convention of healthchecks.io. Unlike the
 * operations of {@code openapi.yaml}, they ignore credentials and unknown parameters. No answer or
 * log line may quote the path.
 */
record JobPingEndpoint(
    Expectations table, HttpIngress ingress, HttpRoutes routes, FairQueue unknown) {
  private static final int EXIT_CODE_MAX = 255;
  private static final Pattern STEP = Pattern.compile("(?:^|&)(?:exit|run)=([^&]+)?");
  private static final Pattern STATUS = Pattern.compile("(?:^|&)status=([^&]*)");
  private static final Pattern RUN_ID = Pattern.compile("(?:^|&)rid=([^&]+)");
  private static final Pattern SUCCESS = Pattern.compile("(?i)success|ok|up|0");

  /** As in systemd's {@code $EXIT_STATUS}; see signal(7). */
  private static final Pattern SIGNAL =
      Pattern.compile(
          "(?i)(?:SIG)?(HUP|INT|QUIT|ILL|TRAP|ABRT|BUS|FPE|KILL|USR[12]|SEGV|PIPE|ALRM|TERM|STKFLT"
              + "|XCPU|XFSZ|VTALRM|PROF|IO|POLL|PWR|SYS|RTM(?:IN|AX)(?:(?:[+-]|%2B)\\d\\d?)?)");

  /** systemd calls these a success for most types of service, although they cut the run short. */
  private static final Set<String> STOP_SIGNALS = Set.of("HUP", "INT", "TERM", "PIPE");

  /** Answers and returns true if the request is for a ping URL. */
  boolean take(HttpServerRequest request) {
    String path = Objects.requireNonNullElse(request.path(), "");
    if (!path.startsWith(Expectation.PING_PATH)) {
      return false;
    }
    String[] parts = path.substring(Expectation.PING_PATH.length()).split("/", 2);
    if (!RequestGuard.isRead(request) && !request.method().equals(HttpMethod.POST)) {
      routes.notAllowed(request, List.of("GET", "HEAD", "POST"));
    } else if (table.jobOf(parts[0]) != null) {
      answer(request, parts, true);
    } else {
      // Another node may have created the URL a moment ago, or while this one was away.
      Context own = Vertx.currentContext();
      request.pause();
      unknown
          .run(SourceAddress.of(request.remoteAddress().hostAddress()), table::whenSure)
          .onComplete(sure ->
              own.runOnContext(onLoop -> {
                answer(request, parts, sure.succeeded());
                request.resume();
              }));
    }
    return true;
  }

  private void answer(HttpServerRequest request, String[] parts, boolean isSure) {
    ClientSpec job = table.jobOf(parts[0]);
    boolean isRead = RequestGuard.isRead(request);
    if (job != null && isRead && PingViewers.isViewer(request::getHeader)) {
      // Not 200, so that a job that is taken for a viewer does not believe that it was heard.
      routes.pageInstead(request, "POST", PingViewers.PAGE);
    } else if (job != null && isRead && table.isPostOnly(job.id())) {
      routes.notAllowed(request, List.of("POST"));
    } else if (job != null) {
      // Only now may the connection send a long log. More jobs give a tenant no higher rate.
      routes.trust(request, "pings of " + ClientIds.tenant(job.id()));
      ping(request, job, parts[0], suffix(parts.length == 1 ? "" : parts[1], request));
    } else if (isSure) {
      routes.refuse(request, 404, "no job has this ping URL");
    } else {
      request.response().putHeader("retry-after", "1");
      routes.refuse(request, 503, "this node may not know the ping URL yet, try again");
    }
  }

  /**
   * People mix these up with the URLs of beats, and {@code ?exit=3} must not be a success. Steps
   * that contradict each other make a suffix that is refused.
   */
  private static String suffix(String ofPath, HttpServerRequest request) {
    Stream<String> ofQuery =
        STEP.matcher(Objects.requireNonNullElse(request.query(), ""))
            .results()
            .map(step -> Objects.requireNonNullElse(step.group(1), "no value"));
    return Stream.concat(Stream.of(ofPath).filter(step -> !step.isEmpty()), ofQuery)
        .map(step -> ofPath.equals("fail") && step.matches("[1-9][0-9]*") ? ofPath : step)
        .distinct()
        .collect(Collectors.joining("/"));
  }

  private void ping(HttpServerRequest request, ClientSpec job, String secret, String given) {
    List<String> statuses =
        STATUS
            .matcher(Objects.requireNonNullElse(request.query(), ""))
            .results()
            .map(status -> status.group(1))
            .toList();
    if (statuses.equals(List.of("exec-condition"))) {
      // ExecCondition has skipped the run, so it has neither failed nor taken place.
      ClientSpec skipped = job.withIncarnation(incarnation(request, Step.LOG));
      ingress.ping(request, skipped, Step.LOG, 0, "", secret);
      return;
    }
    String suffix = statuses.equals(List.of("success")) && maySucceed(given) ? "" : given;
    int code = isExitCode(suffix) ? Integer.parseInt(suffix) : -1;
    String failure = failure(suffix, statuses);
    Step step =
        !failure.isEmpty()
            ? Step.FAILURE
            : switch (suffix) {
              case "" -> Step.SUCCESS;
              case "start" -> Step.START;
              case "fail" -> Step.FAILURE;
              case "log" -> Step.LOG;
              default -> code < 0 ? null : code == 0 ? Step.SUCCESS : Step.FAILURE;
            };
    if (step == null) {
      String suffixes = "/start, /fail, /log, an exit code or a signal such as /KILL";
      routes.refuse(request, 400, "the ping URL of " + job.id() + " takes only one of " + suffixes);
    } else {
      ClientSpec run = job.withIncarnation(incarnation(request, step));
      ingress.ping(request, run, step, Math.max(0, code), failure, secret);
    }
  }

  /**
   * Turns the id of a run into the number by which the owner knows a repeated report, or 0. The
   * numbers are lower than any time in milliseconds, so they never outdate an agent's reports.
   */
  private static long incarnation(HttpServerRequest request, Step step) {
    Matcher id = RUN_ID.matcher(Objects.requireNonNullElse(request.query(), ""));
    long offset = step == Step.FAILURE ? Report.Run.FAILURE_OFFSET : 0;
    return id.find() ? offset + 1 + (Xxh64.hash(id.group(1), 0) >>> 25) : 0;
  }

  /** Whether systemd's result wins over an exit status; see SuccessExitStatus in its manual. */
  private static boolean maySucceed(String suffix) {
    Matcher signal = SIGNAL.matcher(suffix);
    return signal.matches()
        ? !STOP_SIGNALS.contains(signal.group(1).toUpperCase(Locale.ROOT))
        : isExitCode(suffix);
  }

  private static boolean isExitCode(String suffix) {
    return suffix.matches("[0-9]{1,3}") && Integer.parseInt(suffix) <= EXIT_CODE_MAX;
  }

  /**
   * Returns the reason if a signal, an unusual exit code or a status says that the run has failed,
   * or else nothing.
   */
  private static String failure(String suffix, List<String> statuses) {
    Matcher signal = SIGNAL.matcher(suffix);
    if (signal.matches()) {
      return "killed by SIG" + signal.group(1).toUpperCase(Locale.ROOT).replace("%2B", "+");
    } else if (suffix.matches("-?[1-9]\\d{0,9}") && !isExitCode(suffix)) {
      return "exit code " + suffix; // Python has negative ones, and Windows large ones.
    }
    return statuses.stream()
        .filter(status -> !SUCCESS.matcher(status).matches())
        .map(status -> LineParser.reason("status=" + BeatUrlParameters.freeText(status)))
        .findFirst()
        .orElse("");
  }
}
