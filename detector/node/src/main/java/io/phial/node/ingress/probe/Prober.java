package io.phial.node.ingress.probe;

import static io.phial.common.Nanos.MILLI;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.ConnectTimeoutException;
import io.netty.resolver.dns.DnsNameResolver;
import io.phial.Transport;
import io.phial.common.DurationText;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.net.ConnectFailures;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.config.ProbeTarget;
import io.phial.node.ingress.ConnectionTimingWheel;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.sockets.UnpooledRequest;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes targets that do not send beats. A success counts as a beat and a failure as silence. Every
 * node has the full list and probes the targets it owns, so a target moves with its slot when a
 * node dies. Runs on one event loop.
 *
 * <p>Probes beyond the concurrency limit are skipped and counted.
 */
public final class Prober {
  private static final long STAY_OPEN_MILLIS_MAX = 250;
  private static final int CAUSE_CHARACTERS_MAX = 100;
  private static final byte[] NOTHING = {};
  private static final Logger LOG = LoggerFactory.getLogger(Prober.class);

  private final Vertx vertx;
  private final ClientProtocolSettings.Probes config;
  private final ReportSink sink;
  private final HttpClientAgent http;
  private final NetClient tcp;
  private final HealthClient grpc;
  private final Counter succeeded;
  private final Counter failed;
  private final Counter leftOut;

  /** The targets about which the log has warned. */
  private final Set<String> jobs = ConcurrentHashMap.newKeySet();

  // The fields below are confined to the event loop.
  private final ConnectionTimingWheel<Turn> rounds = new ConnectionTimingWheel<>(System.nanoTime());
  private @Nullable Context context;
  private long timer;
  private int running;
  private boolean stopped;

  /** Creates a prober without starting it. */
  public Prober(
      Vertx vertx, ClientProtocolSettings.Probes config, ReportSink sink, MeterRegistry meters) {
    this.vertx = vertx;
    this.config = config;
    this.sink = sink;
    int longestMillis =
        config.targets().stream().mapToInt(t -> (int) t.timeout().toMillis()).max().orElse(0);
    // Each probe opens a new connection, to verify that the target still accepts connections.
    this.http =
        vertx.createHttpClient(
            new HttpClientOptions().setKeepAlive(false).setConnectTimeout(longestMillis));
    this.tcp = vertx.createNetClient(new NetClientOptions());
    this.grpc = new HealthClient(vertx, longestMillis);
    this.succeeded = meters.counter("phial_probes", "outcome", "succeeded");
    this.failed = meters.counter("phial_probes", "outcome", "failed");
    this.leftOut = meters.counter("phial_probes", "outcome", "left_out");
  }

  /** Starts probing on a dedicated event loop. Call once. */
  public Future<Void> start() {
    context = DedicatedEventLoop.of(vertx);
    return DedicatedEventLoop.call(context, this::schedule);
  }

  private Future<Void> schedule() {
    long nowNanos = System.nanoTime();
    config.targets().forEach(target -> rounds.add(new Turn(target, nowNanos)));
    timer =
        vertx.setPeriodic(ConnectionTimingWheel.TICK_MILLIS, id -> rounds.turn(System.nanoTime()));
    return Future.succeededFuture();
  }

  /** Stops probing. Running probes finish or time out. */
  public Future<Void> stop() {
    return DedicatedEventLoop.callIfStarted(context, this::cancel);
  }

  private Future<Void> cancel() {
    stopped = true;
    vertx.cancelTimer(timer);
    return Future.succeededFuture();
  }

  private void probe(ProbeTarget target) {
    if (!sink.isOwner(target.id())) {
      return;
    }
    if (running >= config.concurrencyMax()) {
      leftOut.increment();
      return;
    }
    running++;
    Context own = Vertx.currentContext();
    ask(target)
        .timeout(target.timeout().toMillis() + stayOpenMillis(target), TimeUnit.MILLISECONDS)
        .onComplete(
            answer ->
                own.runOnContext(
                    nothing -> {
                      running--;
                      report(target, answer.cause());
                    }));
  }

  private void report(ProbeTarget target, @Nullable Throwable failure) {
    (failure == null ? succeeded : failed).increment();
    ClientSpec spec =
        new ClientSpec(target.id(), 0, 0, Transport.UDP, target.interval().toNanos(), false);
    if (stopped) {
      return;
    }
    Report report =
        failure == null
            ? new Report.DeclaredBeat(spec, Caller.UNKNOWN, Report.DeclaredBeat.PROBE, NOTHING, 0)
            : new Report.ProbeFailed(
                spec,
                target.host() + ":" + target.port() + ": " + cause(target, failure),
                ConnectFailures.isRefused(failure));
    sink.request(report).onSuccess(reply -> warnIfJob(target, reply));
  }

  private void warnIfJob(ProbeTarget target, Reply reply) {
    if (reply.equals(Reply.Refused.IS_JOB) && jobs.add(target.id())) {
      LOG.warn(
          "the probes of {} count for nothing, because that id is a job; give the probe another id",
          target.id());
    }
  }

  static String cause(ProbeTarget target, Throwable failure) {
    if (failure instanceof UnknownHostException) {
      return DnsNameResolver.isTransportOrTimeoutError(failure)
          ? "no answer from the name server"
          : "no such host";
    }
    if (failure instanceof TimeoutException || failure instanceof ConnectTimeoutException) {
      return "timed out after " + DurationText.exact(target.timeout());
    }
    String text = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    if (ConnectFailures.isRefused(failure)) {
      return "connection refused";
    }
    if (failure instanceof IllegalArgumentException) {
      // The parser quotes a malformed answer, and that may echo a secret in the request.
      return "the answer is not HTTP";
    }
    // The message may quote what the target sent.
    return text.substring(0, Math.min(text.length(), CAUSE_CHARACTERS_MAX))
        .replaceAll("[^ -~]", "?");
  }

  // A tenth of the interval keeps healthy targets well below the concurrency limit.
  private static long stayOpenMillis(ProbeTarget target) {
    return target.kind() == ProbeTarget.Kind.TCP
        ? Math.min(STAY_OPEN_MILLIS_MAX, target.interval().toMillis() / 10)
        : 0;
  }

  /** A proxy without a backend accepts a connection, then closes it without sending anything. */
  private Future<Void> staysOpen(NetSocket socket, long millis) {
    Promise<Void> open = Promise.promise();
    long wait = vertx.setTimer(millis, id -> open.tryComplete());
    socket.handler(greeting -> open.tryComplete());
    socket.exceptionHandler(open::tryFail);
    socket.endHandler(end -> open.tryFail("connection accepted but closed at once"));
    return open.future()
        .andThen(
            done -> {
              vertx.cancelTimer(wait);
              socket.close().otherwiseEmpty();
            });
  }

  private static Future<Void> require(boolean holds, String otherwise) {
    return holds ? Future.succeededFuture() : Future.failedFuture(otherwise);
  }

  private Future<Void> ask(ProbeTarget target) {
    long millis = Math.max(1, target.timeout().toMillis());
    return switch (target.kind()) {
      case TCP ->
          tcp.connect(
                  new ConnectOptions()
                      .setHost(target.host())
                      .setPort(target.port())
                      // Otherwise the attempt would run for a minute, outside the concurrency
                      // limit.
                      .setTimeout((int) millis))
              .compose(socket -> staysOpen(socket, stayOpenMillis(target)));
      case HTTP -> get(target, millis);
      case GRPC ->
          grpc.isServing(target.host(), target.port(), target.path(), millis)
              .compose(serving -> require(serving, "not SERVING"));
    };
  }

  private Future<Void> get(ProbeTarget target, long millis) {
    RequestOptions options =
        new RequestOptions()
            .setMethod(HttpMethod.GET)
            .setHost(target.host())
            .setPort(target.port())
            .setURI(target.path())
            .putHeader("user-agent", "phial-probe")
            .putHeader("connection", "close");
    return UnpooledRequest.send(
        http,
        options,
        millis,
        request -> request.send().compose(response -> hasStatus(response, target.expect())));
  }

  // Only the status matters, so skip the body.
  private static Future<Void> hasStatus(HttpClientResponse response, int expected) {
    int status = response.statusCode();
    response.exceptionHandler(bodyCutOff -> {});
    return require(status == expected, "status " + status + " instead of " + expected);
  }

  private final class Turn implements ConnectionTimingWheel.Item {
    private final ProbeTarget target;
    private long dueNanos;

    // Spread the first probes over one interval by id, to avoid bursts.
    Turn(ProbeTarget target, long nowNanos) {
      this.target = target;
      long spread = Math.floorMod(target.id().hashCode() * 0x9E3779B97F4A7C15L, 1_000_000);
      this.dueNanos = nowNanos + target.interval().toNanos() / 1_000_000 * spread;
    }

    @Override
    public long dueNanos() {
      return dueNanos;
    }

    @Override
    public void onDue(long nowNanos) {
      long interval = target.interval().toNanos();
      dueNanos += interval;
      if (nowNanos - dueNanos >= 0) {
        // This node was paused. Do not catch up on the missed probes.
        dueNanos = nowNanos + Math.max(MILLI, interval);
      }
      probe(target);
    }

    @Override
    public boolean isOver() {
      return stopped;
    }
  }
}
