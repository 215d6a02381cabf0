package io.phial.client;

import static io.phial.client.access.NodeApi.encoded;
import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.client.DurableReport.Kind;
import io.phial.common.Bounds;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.LineParser;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Sends beats and durable reports as HTTP requests, one at a time. That passes any reverse proxy,
 * but no closed connection tells the cluster of a crash. Not thread-safe.
 */
final class HttpProtocol extends ClientProtocol {
  private static final long PAUSE_NANOS_MIN = 100 * MILLI;
  private static final long PAUSE_NANOS_MAX = 5 * SECOND;

  /** A durable report waits for the cluster's disks. */
  private static final int ANSWER_MILLIS_MAX = 5_000;

  private static final int ANSWER_MILLIS_MIN = 1_000;
  private static final Pattern CHECK = Pattern.compile("state=(\\w+)(?: wait=(\\S+))? reason=(.*)");

  /** A request to the client's beat URL at one of the nodes. */
  record Request(int node, String method, String target, String body, int timeoutMillis) {}

  /**
   * How a request has ended.
   *
   * @param status 0 if no node has answered
   * @param problem empty after a success
   * @param intervalMillis what the node asks for, or 0
   */
  record Answer(int status, String problem, long intervalMillis) {}

  private final Consumer<Request> network;
  private boolean isWaiting;
  private boolean isWaitingForResults;
  private @Nullable DurableReport sent;

  /** The latest failure whose results were sent. */
  private @Nullable DurableReport explained;

  private long sentNanos;
  private boolean isBeatDue;
  private long beatNanos;
  private long notBeforeNanos;
  private int failures;
  private int refusals;
  private boolean isBackground;

  /** A node has refused the last beat, because this id is that of a job. */
  private boolean isJob;

  /** The network must call {@link #onAnswer} once for each request. */
  HttpProtocol(
      ProtocolOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      Consumer<Request> network) {
    super(options, listener, random);
    this.network = network;
  }

  @Override
  void start(long nowNanos) {
    schedule.start(nowNanos);
    notBeforeNanos = nowNanos;
    onWake(nowNanos);
  }

  /** Starts in place of a state machine whose nodes do not answer, and sends what that one owes. */
  void takeOverFrom(ClientProtocol old, long nowNanos) {
    payload = old.payload;
    HealthCheckState health = old.durableReports.health();
    DurableReport pending = old.durableReports.pending();
    notBeforeNanos = nowNanos;
    // The health comes first, because it may forbid beats. It also renews a report of its own.
    onHealth(health, nowNanos);
    if (pending != null && pending.kind() != Kind.UNHEALTHY) {
      state(pending, nowNanos);
    } else if (old.hasRecentBeat(nowNanos)) {
      beat("", nowNanos);
    }
    start(nowNanos);
  }

  @Override
  void onWake(long nowNanos) {
    durableReports.onWake(nowNanos);
    if (nowNanos - schedule.nextNanos() >= 0) {
      schedule.advance(nowNanos);
      if (!options.manual()) {
        beat("", nowNanos);
      }
    }
    sendIfDue(nowNanos);
  }

  @Override
  void beat(String text, long nowNanos) {
    payload = text.isEmpty() ? payload : text;
    isBeatDue = true;
    beatNanos = nowNanos;
    sendIfDue(nowNanos);
  }

  @Override
  void onDurableReport(long nowNanos) {
    notBeforeNanos = nowNanos;
    beat("", nowNanos);
  }

  @Override
  void background(boolean value, long nowNanos) {
    isBackground = value;
  }

  @Override
  long wakeAtNanos() {
    boolean isPausing = !isWaiting && (isBeatDue || durableReports.isPending());
    long nextNanos = schedule.nextNanos();
    return durableReports.wakeAtNanos(
        isPausing && notBeforeNanos - nextNanos < 0 ? notBeforeNanos : nextNanos);
  }

  private void sendIfDue(long nowNanos) {
    // A beat that could not be sent in time no longer shows that the program is alive.
    isBeatDue &=
        !durableReports.forbidsBeats()
            && !durableReports.isIdle()
            && nowNanos - beatNanos <= schedule.intervalNanos();
    if (isWaiting || isDone() || nowNanos - notBeforeNanos < 0) {
      return;
    }
    if (isFailureOfChecks() && !Objects.equals(explained, durableReports.pending())) {
      explained = durableReports.pending();
      sendResults(nowNanos);
      return;
    }
    if (!isBeatDue && !durableReports.isPending()) {
      sendResultsIfDue(nowNanos);
      return;
    }
    sent = durableReports.pending();
    if (durableReports.is(Kind.GOODBYE) && isJob) {
      durableReports.fail(tracker.problem(), nowNanos); // It would retire that job.
      return;
    }
    isWaiting = true;
    sentNanos = nowNanos;
    if (sent == null) {
      isBeatDue = false;
      tracker.beat();
      results.onBeat();
      long millis =
          Math.max(
              ANSWER_MILLIS_MIN, Math.min(schedule.intervalNanos() / MILLI, ANSWER_MILLIS_MAX));
      network.accept(new Request(tracker.node(), "PUT", target(service()), payload, (int) millis));
    } else {
      network.accept(request(sent));
    }
  }

  @Override
  void sendResultsIfDue(long nowNanos) {
    boolean isFree = !isWaiting && tracker.isRegistered();
    if (isFree && durableReports.permitsResults() && results.isDue(nowNanos)) {
      sendResults(nowNanos);
    }
  }

  private void sendResults(long nowNanos) {
    sentNanos = nowNanos;
    isWaiting = true;
    isWaitingForResults = true;
    CheckResults latest = takeResults();
    String target =
        String.format(
            Locale.ROOT,
            "/v1/checks/%s?count=%d&failed=%x&period=%dms&reason=%s",
            encoded(options.id()),
            latest.count(),
            latest.failed(),
            latest.periodMillis(),
            encoded(LineParser.reason(latest.cause())));
    network.accept(new Request(tracker.node(), "PUT", target, "", ANSWER_MILLIS_MIN));
  }

  private Request request(DurableReport durableReport) {
    String how = durableReport.how();
    boolean isFailedRun = durableReports.isRun() && ("&" + how).contains("&failure=");
    String query =
        switch (durableReport.kind()) {
          case QUIET, HANDOVER ->
              service() + "&quiet=" + Math.max(10, durableReport.silenceMillis()) + "ms";
          case GOODBYE -> "";
          case FAILURE, UNHEALTHY ->
              service()
                  + (durableReports.isFailedCheck() ? "&check=failed" : "")
                  + failure(how.isEmpty() ? "failed" : how);
          case FAILED_CHECK -> service() + failedCheck(how);
          // A failure needs DELETE, and only an exit code makes that the end of a run.
          case RUN_START, RUN_END -> "&" + how + (isFailedRun ? "&exit=0" : "");
        };
    boolean isPut =
        (durableReports.isRun() && !isFailedRun)
            || durableReports.is(Kind.QUIET)
            || durableReports.is(Kind.HANDOVER);
    return new Request(
        tracker.node(),
        isPut ? "PUT" : "DELETE",
        target(query),
        durableReport.log(),
        ANSWER_MILLIS_MAX);
  }

  private static String failedCheck(String encoded) {
    Matcher parts = CHECK.matcher(encoded);
    Bounds.check(parts.matches(), "check", "as FailedCheck writes it", encoded);
    String wait = parts.group(2) == null ? "" : "&wait=" + parts.group(2);
    return "&check=" + parts.group(1) + wait + failure(parts.group(3));
  }

  private static String failure(String how) {
    return "&failure=" + encoded(LineParser.reason(how));
  }

  private String target(String query) {
    return "/v1/clients/"
        + encoded(options.id())
        + "/beat?incarnation="
        + options.incarnation()
        + query;
  }

  /** Returns the parameters that declare this client. */
  private String service() {
    ClientTraits traits = options.traits();
    return "&service=true"
        + (options.leavesInterval() && follows()
            ? ""
            : "&interval=" + options.intervalNanos() / MILLI + "ms")
        + (follows() ? "" : "&follow=false")
        + (traits.graceMillis() == 0 ? "" : "&grace=" + traits.graceMillis() + "ms")
        + (traits.profile().isEmpty() ? "" : "&profile=" + traits.profile())
        + (traits.zone().isEmpty() ? "" : "&zone=" + traits.zone())
        + (traits.machine().isEmpty() ? "" : "&machine=" + traits.machine())
        + (traits.address().isEmpty() ? "" : "&address=" + encoded(traits.address()))
        + (follows() ? "&mode=" + (isBackground ? "background" : "foreground") : "");
  }

  private boolean follows() {
    return !options.manual() && !options.keepsInterval() && !options.traits().profile().isEmpty();
  }

  void onAnswer(Answer answer, long nowNanos) {
    isWaiting = false;
    // After a timeout, a proxy may still have other nodes behind the same address.
    boolean isRefused = answer.status == 0 && nowNanos - sentNanos < ANSWER_MILLIS_MIN * MILLI;
    refusals = isRefused ? refusals + 1 : 0;
    if (isWaitingForResults) {
      isWaitingForResults = false;
      if (answer.status == 0) {
        // The next beat must not wait for this node too.
        onFailed(answer, false, nowNanos);
      }
      sendIfDue(nowNanos);
      return;
    }
    isJob = answer.status == 409 || (isJob && answer.status != 200);
    boolean isCurrent = sent != null && sent.equals(durableReports.pending());
    // A client that was never registered needs no goodbye.
    if (answer.status == 200 || (answer.status == 404 && answer.problem.startsWith("no client "))) {
      failures = 0;
      if (isCurrent) {
        // The check may have passed while its failure was on the way.
        isBeatDue |= durableReports.is(Kind.UNHEALTHY);
        durableReports.confirm();
      } else if (sent == null) {
        onAcknowledged(answer, nowNanos);
        // Even if the next beat is due, or a slow network would hide all results.
        sendResultsIfDue(nowNanos);
      }
    } else {
      isBeatDue |= sent == null;
      onFailed(answer, isCurrent, nowNanos);
    }
    sendIfDue(nowNanos);
  }

  private void onAcknowledged(Answer answer, long nowNanos) {
    if (follows() && answer.intervalMillis > 0) {
      schedule.interval(answer.intervalMillis * MILLI, nowNanos);
    }
    if (!tracker.isRegistered()) {
      tracker.registered(tracker.node(), schedule.intervalNanos());
    }
    tracker.acknowledged(tracker.node(), nowNanos - sentNanos);
  }

  /** Tries each node at once, and then pauses for longer after each round. */
  private void onFailed(Answer answer, boolean isCurrent, long nowNanos) {
    failures++;
    int rounds = failures / tracker.size();
    long pauseNanos =
        failures % tracker.size() == 0
            ? Math.min(PAUSE_NANOS_MAX, PAUSE_NANOS_MIN << Math.min(rounds, 8))
            : 0;
    // A longer pause would keep a program silent after the cluster is back.
    pauseNanos =
        Math.min(pauseNanos, durableReports.isPending() ? SECOND : schedule.intervalNanos());
    notBeforeNanos = nowNanos + pauseNanos;
    tracker.unregistered();
    if (answer.status / 100 == 4) {
      tracker.refused(tracker.node(), answer.problem, pauseNanos);
    } else {
      tracker.unreachable(tracker.node(), failures, answer.problem);
    }
    durableReports.unreachable(refusals >= tracker.size());
    // Another attempt would get the same answer. A token may be renewed, though.
    if (isCurrent && (answer.status == 400 || answer.status == 403 || answer.status == 409)) {
      durableReports.fail(tracker.problem(), nowNanos);
    }
    tracker.redirect(tracker.after(tracker.node()));
  }
}
