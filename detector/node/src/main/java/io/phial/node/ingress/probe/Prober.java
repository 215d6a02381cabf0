package io.phial.node.ingress.probe;

import static io.phial.common.Nanos.MILLI;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Transport;
import io.phial.common.DurationText;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.net.ConnectFailures;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.config.ProbeTarget;
import io.phial.node.config.Url;
import io.phial.node.ingress.ConnectionTimingWheel;
import io.phial.node.outbound.Outbound;
import io.phial.node.outbound.OutboundHttp;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.DedicatedEventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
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
  private static final int REDIRECTS_MAX = 10;
  private static final byte[] NOTHING = {};
  private static final Logger LOG = LoggerFactory.getLogger(Prober.class);

  private final Vertx vertx;
  private final ClientProtocolSettings.Probes config;
  private final ReportSink sink;
  private final OutboundHttp http;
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
        new OutboundHttp(
            vertx, new HttpClientOptions().setKeepAlive(false).setConnectTimeout(longestMillis));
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
    return Outbound.isTimeout(failure)
        ? "timed out after " + DurationText.exact(target.timeout())
        : Outbound.describe(failure);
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
          Outbound.of(vertx)
              .connect(
                  target.host(),
                  millis,
                  address ->
                      tcp.connect(
                          new ConnectOptions()
                              .setHost(address.getHostAddress())
                              .setPort(target.port())
                              // Otherwise the attempt would run for a minute, outside the
                              // concurrency
                              // limit.
                              .setTimeout((int) millis)))
              .compose(socket -> staysOpen(socket, stayOpenMillis(target)));
      case HTTP ->
          get(
              target,
              Url.parse("http://" + target.host() + ":" + target.port() + target.path()),
              REDIRECTS_MAX);
      case GRPC ->
          grpc.isServing(target.host(), target.port(), target.path(), millis)
              .compose(serving -> require(serving, "not SERVING"));
    };
  }

  /** As the kubelet does, this follows a redirect only on the same host. */
  private Future<Void> get(ProbeTarget target, Url url, int redirectsLeft) {
    RequestOptions options =
        new RequestOptions()
            .putHeader("user-agent", "phial-probe")
            .putHeader("connection", "close");
    var route = target.usesProxy() ? OutboundHttp.Route.BY_SETTINGS : OutboundHttp.Route.DIRECT;
    // Only the head matters, so skip the body.
    return http.send(
            url,
            route,
            options,
            Math.max(1, target.timeout().toMillis()),
            request -> request.send().map(response -> response.exceptionHandler(bodyCutOff -> {})))
        .compose(
            response -> {
              int status = response.statusCode();
              Url next = status == target.expect() ? null : redirect(url, response);
              if (next == null) {
                return require(
                    status == target.expect(),
                    "status " + status + " instead of " + target.expect());
              }
              return redirectsLeft == 1
                  ? Future.failedFuture(REDIRECTS_MAX + " redirects in a row")
                  : get(target, next, redirectsLeft - 1);
            });
  }

  private static @Nullable Url redirect(Url from, HttpClientResponse response) {
    String location = response.getHeader("location");
    if (response.statusCode() / 100 != 3 || location == null) {
      return null;
    }
    try {
      Url to = Url.parse(from.uri().resolve(location).toString());
      return to.isHttp() && to.host().equalsIgnoreCase(from.host()) ? to : null;
    } catch (IllegalArgumentException malformed) {
      return null;
    }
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
