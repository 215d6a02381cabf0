package io.phial.node.probe;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Transport;
import io.phial.common.LruMap;
import io.phial.common.Nanos;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.node.config.DerivedLimits;
import io.phial.node.config.ProbeTarget;
import io.phial.node.eventloop.Loop;
import io.phial.node.limits.FairQueue;
import io.phial.node.replication.StorageQuota;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ProbeResult;
import io.phial.protocol.ProbeResult.Outcome;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules the probes of the targets that this node owns, and reports each result. It does I/O
 * only through its {@link Port}, so the simulator runs it too. Thread-safe; it works on its own
 * loop.
 *
 * <p>A call without an answer is repeated by up to two other nodes, the <i>witnesses</i>. {@link
 * ProbingNodeSelector} decides what counts then.
 */
public final class ProbeScheduler {
  private static final Logger LOG = LoggerFactory.getLogger(ProbeScheduler.class);

  /** New targets start this far apart, so that a long list causes no burst. */
  private static final long START_GAP_NANOS = 2 * MILLI;

  /** A later expiry counts once this many probes in a row have seen it. Replicas may differ. */
  private static final int RENEWED_PROBES = 5;

  private static final int CERTIFICATES_MAX = DerivedLimits.tableSize(16_384);

  /** More than a node has targets. Replaced ones keep waiting until their turn. */
  private static final int WAITING_MAX = 32_768;

  /** A witness may answer this much later than its call times out. */
  private static final long WITNESS_MILLIS = 1_500;

  /** A call that could not be made is tried again this soon, however long its interval is. */
  private static final long RETRY_NANOS = 10 * SECOND;

  /** The timer of a removed target holds it for no longer. */
  private static final long SLEEP_MILLIS_MAX = 60_000;

  private static final long LATE_SHOWN_NANOS = 60 * SECOND;

  private static final ProbeResult STOOD_STILL =
      new ProbeResult(Outcome.NOT_MADE, "this node stood still during the call");
  private static final ProbeResult NO_REPLY = new ProbeResult(Outcome.NOT_MADE, "no reply");
  private static final ProbeResult NO_ROOM =
      new ProbeResult(Outcome.NOT_MADE, "too many other targets are slow at once");
  private static final ProbeResult ALONE =
      new ProbeResult(Outcome.NOT_MADE, "this node reaches neither any target nor another node");

  /** The targets, the other nodes and the owner. No method may block. */
  public interface Port {
    /** Calls an id's target, and passes on the expiry of each certificate in Unix milliseconds. */
    Future<ProbeResult> call(String id, ProbeTarget target, LongConsumer onCertificate);

    /** Returns the other nodes that are likely to answer. */
    List<String> peers();

    /** Returns whether this node reaches most nodes. */
    boolean hasMajority();

    /**
     * Calls {@link ProbeScheduler#witness} on another node, which must have the same target for the
     * id.
     */
    Future<ProbeResult> ask(String node, String id, ProbeTarget target, long timeoutMillis);

    /** Returns whether this node owns an id at present. */
    boolean isOwner(String id);

    /** Takes a result to its owner. */
    Future<Reply> report(Report.Probed result);

    /** Takes the expiry of a target's certificate after each probe, in Unix milliseconds. */
    void onCertificate(String id, ProbeTarget target, long endMillis);
  }

  private final String selfId;
  private final Loop loop;
  private final Port port;
  private final int concurrencyMax;
  private final Counter succeeded;
  private final Counter failed;
  private final Counter postponed;
  private final Set<String> jobs = ConcurrentHashMap.newKeySet();

  /** For each target that only other nodes reach, the nodes that get no answer from it. */
  private final Map<String, List<String>> cutOffNodes = new ConcurrentHashMap<>();

  private volatile long lateUntilNanos;
  private volatile String lateTenant = "";
  private volatile boolean isStopped;

  // The fields below are confined to the loop.
  private final Map<String, Turn> turns = new HashMap<>();
  private final FairQueue calls;
  private final FairQueue witnessCalls;

  /** Targets that hang must leave room for the healthy ones, so they pass this queue first. */
  private final FairQueue slowCalls;

  /** The last expiries that this node has seen of the certificates of an id's target. */
  private final Map<List<Object>, ArrayDeque<Long>> certificateEnds =
      new LruMap<>(CERTIFICATES_MAX);

  private long answeredNanos;

  /** Creates a scheduler without targets, which makes at most so many calls at once. */
  public ProbeScheduler(
      String selfId, Loop loop, Port port, int concurrencyMax, MeterRegistry meters) {
    this.selfId = selfId;
    this.loop = loop;
    this.port = port;
    this.concurrencyMax = concurrencyMax;
    calls = new FairQueue("probes", concurrencyMax, WAITING_MAX);
    slowCalls = new FairQueue("slow probes", Math.max(1, concurrencyMax * 3 / 4), WAITING_MAX);
    witnessCalls = new FairQueue("repeated probes", concurrencyMax / 2, 0);
    this.succeeded = meters.counter("phial_probes", "outcome", "succeeded");
    this.failed = meters.counter("phial_probes", "outcome", "failed");
    this.postponed = meters.counter("phial_probes", "outcome", "postponed");
    lateUntilNanos = loop.nowNanos();
    answeredNanos = loop.nowNanos();
  }

  /** Replaces the targets, and completes once it reports on no others. New ones start at once. */
  public Future<Void> follow(Map<String, ProbeTarget> targets) {
    return loop.call(() -> {
      turns.values().removeIf(turn -> !turn.target.equals(targets.get(turn.id)));
      jobs.retainAll(turns.keySet());
      cutOffNodes.keySet().retainAll(turns.keySet());
      long dueNanos = loop.nowNanos();
      for (var target : new TreeMap<>(targets).entrySet()) {
        if (!turns.containsKey(target.getKey())) {
          Turn turn = new Turn(target.getKey(), target.getValue());
          turns.put(turn.id, turn);
          turn.sleepUntil(dueNanos);
          dueNanos += START_GAP_NANOS;
        }
      }
      return Future.succeededFuture();
    });
  }

  /** Repeats the call of another node, if the tenant of the id has room for that now. */
  public Future<ProbeResult> witness(String id, ProbeTarget target) {
    return loop.call(
        () -> witnessCalls.run(ClientIds.tenant(id), () -> call(id, target)).otherwise(NO_ROOM));
  }

  /** Stops probing. Running probes report nothing. */
  public void stop() {
    isStopped = true;
  }

  /** Returns what is wrong, one sentence each. Anybody can read them, so they name only tenants. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    if (loop.nowNanos() - lateUntilNanos < 0) {
      problems.add(
          "probes of "
              + StorageQuota.nameOf(lateTenant)
              + " run late, because its share of "
              + concurrencyMax
              + " calls at once is in use; shorten their timeouts or add nodes");
    }
    if (!jobs.isEmpty()) {
      problems.add(
          "some probes count for nothing, because their ids are those of jobs; the log names them");
    }
    Set<String> nodes = new TreeSet<>();
    cutOffNodes.values().forEach(nodes::addAll);
    if (!nodes.isEmpty()) {
      problems.add(
          "some probed targets answer other nodes, but not "
              + String.join(" and ", nodes)
              + "; check the routes and firewalls there; the log names the targets");
    }
    return problems;
  }

  /** The result comes on the loop, and never fails. */
  private Future<ProbeResult> call(String id, ProbeTarget target) {
    List<Long> ends = Collections.synchronizedList(new ArrayList<>());
    var stalls = new StallWatch(target.timeout().toMillis());
    return onLoop(Future.succeededFuture().compose(start -> port.call(id, target, ends::add)))
        .otherwise(defect -> new ProbeResult(Outcome.NOT_MADE, "internal error: " + defect))
        .map(result -> {
          boolean hasStalled = stalls.end() > target.timeout().toNanos() / 4;
          onCertificates(id, target, ends);
          return hasStalled && result.outcome() == Outcome.NO_ANSWER ? STOOD_STILL : result;
        });
  }

  /** Adds up how long the loop stalls during one call, which needs several of its turns. */
  private final class StallWatch {
    private final long stepMillis;
    private long lookedNanos = loop.nowNanos();
    private long stalledNanos;
    private boolean isOver;

    StallWatch(long timeoutMillis) {
      stepMillis = Math.max(10, timeoutMillis / 10);
      loop.later(stepMillis, this::look);
    }

    private void look() {
      long nowNanos = loop.nowNanos();
      long lateNanos = nowNanos - lookedNanos - stepMillis * MILLI;
      stalledNanos += lateNanos > stepMillis * MILLI ? lateNanos : 0;
      lookedNanos = nowNanos;
      if (!isOver) {
        loop.later(stepMillis, this::look);
      }
    }

    /** Returns the sum, in nanoseconds. */
    long end() {
      isOver = true;
      look();
      return stalledNanos;
    }
  }

  private void onCertificates(String id, ProbeTarget target, List<Long> endsMillis) {
    if (!endsMillis.isEmpty() && !isStopped) {
      ArrayDeque<Long> last =
          certificateEnds.computeIfAbsent(
              List.of(id, target.address()), first -> new ArrayDeque<>(RENEWED_PROBES + 1));
      last.add(Collections.min(endsMillis));
      if (last.size() > RENEWED_PROBES) {
        last.remove();
      }
      port.onCertificate(id, target, Collections.min(last));
    }
  }

  private <T> Future<T> onLoop(Future<T> work) {
    return work.transform(done -> loop.call(() -> Future.future(result -> result.handle(done))));
  }

  /** One target's calls, one at a time. */
  private final class Turn {
    final String id;
    final ProbeTarget target;
    private final long intervalNanos;
    private final ProbingNodeSelector selector;
    private long dueNanos;
    private long alarms;
    private boolean isWaiting;

    /** When the first of this node's present calls without an answer ended. */
    private long unansweredSinceNanos;

    Turn(String id, ProbeTarget target) {
      this.id = id;
      this.target = target;
      this.intervalNanos = target.interval().toNanos();
      this.selector = new ProbingNodeSelector(selfId, id);
    }

    boolean isOver() {
      return isStopped || !equals(turns.get(id));
    }

    void sleepUntil(long nanos) {
      dueNanos = nanos;
      long alarm = ++alarms;
      long millis = Math.max(0, (nanos - loop.nowNanos() + MILLI - 1) / MILLI);
      loop.later(
          Math.min(millis, SLEEP_MILLIS_MAX),
          () -> {
            if (alarm != alarms || isOver()) {
              return;
            } else if (millis > SLEEP_MILLIS_MAX) {
              sleepUntil(nanos);
            } else {
              onDue();
            }
          });
    }

    private void onDue() {
      long alarm = alarms;
      if (isWaiting) {
        onNoRoom();
      } else {
        isWaiting = true;
        String tenant = ClientIds.tenant(id);
        (!selector.isUnanswered()
                ? calls.run(tenant, this::probe)
                : slowCalls.run(tenant, () -> calls.run(tenant + "/slow", this::probe)))
            .onFailure(full -> {
              isWaiting = false;
              onNoRoom();
            });
      }
      if (alarms == alarm) {
        // Its call has not begun.
        sleepUntil(loop.nowNanos() + intervalNanos);
      }
    }

    private void onNoRoom() {
      lateUntilNanos = loop.nowNanos() + LATE_SHOWN_NANOS;
      lateTenant = ClientIds.tenant(id);
      report(NO_ROOM, loop.nowNanos());
    }

    /** Completes when this node's own call has ended. */
    private Future<ProbeResult> probe() {
      isWaiting = false;
      alarms++;
      long beganNanos = loop.nowNanos();
      // Keep the schedule, but do not catch up after a pause or a wait for room.
      long lateNanos = beganNanos - dueNanos;
      long nextNanos =
          (lateNanos >= 0 && lateNanos < intervalNanos / 2 ? dueNanos : beganNanos) + intervalNanos;
      if (isOver() || !port.isOwner(id)) {
        sleepUntil(Nanos.earlier(nextNanos, beganNanos + SECOND));
        return Future.succeededFuture(NO_ROOM);
      }
      List<String> nodes = selector.next(port.peers());
      boolean isAlone = !selector.isInDoubt();
      Map<String, Future<ProbeResult>> round = new LinkedHashMap<>();
      nodes.forEach(node -> round.put(node, callFrom(node)));
      Future<ProbeResult> reference = Objects.requireNonNull(round.get(nodes.get(0)));
      Future<ProbeResult> weighed =
          reference
              .compose(first -> {
                if (isAlone && !first.outcome().isAnswer()) {
                  selector.witnesses(port.peers()).forEach(it -> round.put(it, callFrom(it)));
                }
                return Future.all(List.copyOf(round.values()));
              })
              .map(all -> weigh(round));
      reference
          .compose(first -> first.outcome().isAnswer() ? reference : weighed)
          .onSuccess(result -> {
            report(result, beganNanos);
            boolean isMade = result.outcome() != Outcome.NOT_MADE;
            sleepUntil(isMade ? nextNanos : Nanos.earlier(nextNanos, beganNanos + RETRY_NANOS));
          });
      return round.getOrDefault(selfId, Future.succeededFuture(NO_REPLY));
    }

    private Future<ProbeResult> callFrom(String node) {
      long timeoutMillis = target.timeout().toMillis() + WITNESS_MILLIS;
      return node.equals(selfId)
          ? call(id, target)
          : onLoop(port.ask(node, id, target, timeoutMillis).otherwise(NO_REPLY));
    }

    private ProbeResult weigh(Map<String, Future<ProbeResult>> round) {
      Map<String, ProbeResult> results = new LinkedHashMap<>();
      round.forEach((node, call) -> results.put(node, call.result()));
      unansweredSinceNanos = selector.isUnanswered() ? unansweredSinceNanos : loop.nowNanos();
      ProbeResult result = selector.weigh(results);
      answeredNanos = selector.isUnanswered() ? answeredNanos : loop.nowNanos();
      List<String> cutOff = isOver() ? List.of() : selector.cutOffNodes();
      if (cutOff.isEmpty()) {
        cutOffNodes.remove(id);
      } else if (cutOffNodes.put(id, cutOff) == null) {
        LOG.warn("{} answers other nodes, but not {}", id, cutOff);
      }
      results.remove(selfId);
      boolean isAlone =
          results.isEmpty()
              ? !port.hasMajority()
              : results.values().stream().allMatch(NO_REPLY::equals);
      boolean hearsNothing = answeredNanos - unansweredSinceNanos <= 0;
      return isAlone && hearsNothing && result.outcome() == Outcome.NO_ANSWER ? ALONE : result;
    }

    private void report(ProbeResult result, long beganNanos) {
      Outcome outcome = result.outcome();
      (outcome == Outcome.PASSED ? succeeded : outcome == Outcome.NOT_MADE ? postponed : failed)
          .increment();
      if (isOver() || !port.isOwner(id)) {
        return;
      }
      var spec = new ClientSpec(id, 0, 0, Transport.UDP, intervalNanos, false);
      int ageMillis = (int) Math.min((loop.nowNanos() - beganNanos) / MILLI, Integer.MAX_VALUE);
      port.report(
              new Report.Probed(spec, result.at(target.address()), target.failures(), ageMillis))
          .onSuccess(this::onReply);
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
