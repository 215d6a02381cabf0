package io.phial.node.ingress.probe;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Transport;
import io.phial.core.report.Caller;
import io.phial.core.report.ProbeResult;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.node.config.ProbeTarget;
import io.phial.node.ingress.ConnectionTimingWheel;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.DedicatedEventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes targets that do not send beats. A success counts as a beat, and a failure as silence with
 * a cause. Thread-safe; it runs on an event loop of its own.
 */
public final class Prober {
  private static final Logger LOG = LoggerFactory.getLogger(Prober.class);

  /** New targets start this far apart, so that a long list causes no burst. */
  private static final long START_GAP_NANOS = 2 * MILLI;

  /** A later end counts once this many probes in a row have seen it. Replicas may differ. */
  private static final int RENEWED_PROBES = 5;

  private static final long LATE_SHOWN_NANOS = 60 * SECOND;
  private static final byte[] NOTHING = {};

  /** Gets the end of a target's certificate after each probe, in Unix milliseconds. */
  @FunctionalInterface
  public interface CertificateListener {
    /** Must not block. */
    void onSeen(String id, ProbeTarget target, long endMillis);
  }

  private final Vertx vertx;
  private final Context context;
  private final int concurrencyMax;
  private final ProbeCalls calls;
  private final ReportSink sink;
  private final CertificateListener certificates;
  private final Counter succeeded;
  private final Counter failed;
  private final Counter postponed;
  private final Set<String> jobs = ConcurrentHashMap.newKeySet();
  private volatile long lateUntilNanos = System.nanoTime();
  private volatile boolean isStopped;

  // The fields below are confined to the event loop.
  private final Map<String, Turn> turns = new HashMap<>();
  private final ConnectionTimingWheel<Turn> wheel = new ConnectionTimingWheel<>(System.nanoTime());

  private boolean isTurning;
  private int running;

  /** Creates a prober without targets. */
  public Prober(
      Vertx vertx,
      int concurrencyMax,
      boolean allowsLinkLocal,
      ReportSink sink,
      CertificateListener certificates,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.context = DedicatedEventLoop.of(vertx);
    this.concurrencyMax = concurrencyMax;
    this.calls = new ProbeCalls(vertx, allowsLinkLocal);
    this.sink = sink;
    this.certificates = certificates;
    this.succeeded = meters.counter("phial_probes", "outcome", "succeeded");
    this.failed = meters.counter("phial_probes", "outcome", "failed");
    this.postponed = meters.counter("phial_probes", "outcome", "postponed");
  }

  /** Replaces the targets, and completes once it reports on no others. New ones start at once. */
  public Future<Void> follow(Map<String, ProbeTarget> targets) {
    return DedicatedEventLoop.call(
        context,
        () -> {
          turns.values().removeIf(turn -> !turn.target.equals(targets.get(turn.id)));
          jobs.retainAll(targets.keySet());
          long dueNanos = System.nanoTime();
          wheel.resume(dueNanos);
          for (var target : targets.entrySet()) {
            if (!turns.containsKey(target.getKey())) {
              Turn turn = new Turn(target.getKey(), target.getValue(), dueNanos);
              turns.put(turn.id, turn);
              wheel.add(turn);
              dueNanos += START_GAP_NANOS;
            }
          }
          if (!isTurning) {
            turnWheel();
          }
          return Future.succeededFuture();
        });
  }

  private void turnWheel() {
    isTurning = !isStopped && wheel.turn(System.nanoTime());
    if (isTurning) {
      vertx.setTimer(ConnectionTimingWheel.TICK_MILLIS, timer -> turnWheel());
    }
  }

  /** Stops probing. Running probes report nothing. */
  public void stop() {
    isStopped = true;
  }

  /** Returns what is wrong, one sentence each. Anybody can read them, so they name no id. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    if (System.nanoTime() - lateUntilNanos < 0) {
      problems.add(
          "probes run late, because "
              + concurrencyMax
              + " targets are slow at once; shorten their timeouts or add nodes");
    }
    if (!jobs.isEmpty()) {
      problems.add(
          "some probes count for nothing, because their ids are those of jobs; the log names them");
    }
    return problems;
  }

  private final class Turn implements ConnectionTimingWheel.Item {
    final String id;
    final ProbeTarget target;
    private final ArrayDeque<Long> certificateEnds = new ArrayDeque<>();
    private long dueNanos;
    private boolean isRunning;
    private boolean hasFailed;
    private boolean isWaiting;

    Turn(String id, ProbeTarget target, long dueNanos) {
      this.id = id;
      this.target = target;
      this.dueNanos = dueNanos;
    }

    @Override
    public long dueNanos() {
      return dueNanos;
    }

    @Override
    public boolean isOver() {
      return isStopped || !equals(turns.get(id));
    }

    @Override
    public void onDue(long nowNanos) {
      long intervalNanos = target.interval().toNanos();
      if (isRunning) {
        return;
      }
      // Targets that hang must leave room for the healthy ones, which would be DEAD otherwise.
      if (running >= (hasFailed ? concurrencyMax * 3 / 4 : concurrencyMax)) {
        postponed.increment(isWaiting ? 0 : 1);
        isWaiting = true;
        if (nowNanos - dueNanos > intervalNanos) {
          lateUntilNanos = nowNanos + LATE_SHOWN_NANOS;
        }
        return;
      }
      isWaiting = false;
      // After a pause, do not catch up on the missed probes.
      dueNanos = (nowNanos - dueNanos >= intervalNanos ? nowNanos : dueNanos) + intervalNanos;
      if (sink.isOwner(id)) {
        probe();
      }
    }

    private void probe() {
      running++;
      isRunning = true;
      AtomicLong endMillis = new AtomicLong(Long.MAX_VALUE);
      calls
          .call(target, end -> endMillis.accumulateAndGet(end, Math::min))
          .onSuccess(result -> onAnswer(result, endMillis.get()));
    }

    private void onAnswer(ProbeResult result, long certificateEndMillis) {
      running--;
      isRunning = false;
      hasFailed = !result.equals(ProbeResult.PASSED);
      (hasFailed ? failed : succeeded).increment();
      if (isOver()) {
        return;
      }
      if (certificateEndMillis != Long.MAX_VALUE) {
        certificateEnds.add(certificateEndMillis);
        if (certificateEnds.size() > RENEWED_PROBES) {
          certificateEnds.remove();
        }
        certificates.onSeen(id, target, Collections.min(certificateEnds));
      }
      var spec = new ClientSpec(id, 0, 0, Transport.UDP, target.interval().toNanos(), false);
      Report report =
          !hasFailed
              ? new Report.DeclaredBeat(spec, Caller.UNKNOWN, Report.DeclaredBeat.PROBE, NOTHING, 0)
              : new Report.ProbeFailed(
                  spec,
                  result.cause() + " (" + target.address() + ")",
                  result.outcome() == ProbeResult.Outcome.PORT_CLOSED);
      sink.request(report).onSuccess(this::onReply);
    }

    private void onReply(Reply reply) {
      if (!reply.equals(Reply.Refused.IS_JOB)) {
        jobs.remove(id);
      } else if (jobs.add(id)) {
        LOG.warn(
            "the probes of {} count for nothing, because that id is a job; give the probe another id",
            id);
      }
    }
  }
}
