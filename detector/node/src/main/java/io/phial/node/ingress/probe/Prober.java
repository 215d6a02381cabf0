package io.phial.node.ingress.probe;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Transport;
import io.phial.common.Nanos;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.node.config.ProbeTarget;
import io.phial.node.memory.Loop;
import io.phial.protocol.CallResult;
import io.phial.protocol.CallResult.Outcome;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the targets that this node owns, and reports each result. It reaches the world only
 * through its {@link Port}, so the simulator runs it too. Thread-safe; it works on its own loop.
 *
 * <p>A bad answer always counts. A call without an answer is repeated by up to two other nodes, the
 * <i>witnesses</i>, and counts only if none of them gets one, or if {@link LostCalls} shows that
 * the target loses the calls of all nodes.
 */
public final class Prober {
  private static final Logger LOG = LoggerFactory.getLogger(Prober.class);

  /** New targets start this far apart, so that a long list causes no burst. */
  private static final long START_GAP_NANOS = 2 * MILLI;

  /** A later end counts once this many probes in a row have seen it. Replicas may differ. */
  private static final int RENEWED_PROBES = 5;

  private static final int WITNESSES = 2;

  /** A witness may answer this much later than its call times out. */
  private static final long WITNESS_MILLIS = 1_500;

  /** A call that could not be made is tried again this soon, however long its interval is. */
  private static final long RETRY_NANOS = 10 * SECOND;

  /** The timer of a removed target holds it for no longer. */
  private static final long SLEEP_MILLIS_MAX = 60_000;

  private static final long LATE_SHOWN_NANOS = 60 * SECOND;

  private static final CallResult NO_ROOM =
      new CallResult(Outcome.NOT_MADE, "too many other targets are slow at once");
  private static final CallResult ALONE =
      new CallResult(Outcome.NOT_MADE, "this node reaches neither any target nor another node");

  /** The targets, the other nodes and the owner. No method may block. */
  public interface Port {
    /** Calls a target, and passes on the end of each certificate in Unix milliseconds. */
    Future<CallResult> call(ProbeTarget target, LongConsumer onCertificate);

    /** Returns the other nodes that are likely to answer. */
    List<String> peers();

    /** Returns whether this node reaches most nodes. */
    boolean hasMajority();

    /** Calls {@link Prober#witness} on another node, which must have the same target for the id. */
    Future<CallResult> ask(String node, String id, ProbeTarget target, long timeoutMillis);

    /** Returns whether this node owns an id at present. */
    boolean isOwner(String id);

    /** Takes a result to its owner. */
    Future<Reply> report(Report.Probed result);

    /** Takes the end of a target's certificate after each probe, in Unix milliseconds. */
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
  private volatile boolean isStopped;

  // The fields below are confined to the loop.
  private final Map<String, Turn> turns = new HashMap<>();
  private final Set<Turn> waitingQuick = new LinkedHashSet<>();
  private final Set<Turn> waitingSlow = new LinkedHashSet<>();
  private int running;
  private long answeredNanos;

  /** Creates a prober without targets, which makes at most so many calls at once. */
  public Prober(String selfId, Loop loop, Port port, int concurrencyMax, MeterRegistry meters) {
    this.selfId = selfId;
    this.loop = loop;
    this.port = port;
    this.concurrencyMax = concurrencyMax;
    this.succeeded = meters.counter("phial_probes", "outcome", "succeeded");
    this.failed = meters.counter("phial_probes", "outcome", "failed");
    this.postponed = meters.counter("phial_probes", "outcome", "postponed");
    lateUntilNanos = loop.nowNanos();
    answeredNanos = loop.nowNanos();
  }

  /** Replaces the targets, and completes once it reports on no others. New ones start at once. */
  public Future<Void> follow(Map<String, ProbeTarget> targets) {
    return loop.call(
        () -> {
          turns.values().removeIf(turn -> !turn.target.equals(targets.get(turn.id)));
          waitingQuick.removeIf(Turn::isOver);
          waitingSlow.removeIf(Turn::isOver);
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

  /** Repeats the call of another node. That may take only half of the room. */
  public Future<CallResult> witness(ProbeTarget target) {
    return loop.call(
        () ->
            running >= concurrencyMax / 2
                ? Future.succeededFuture(NO_ROOM)
                : call(target, end -> {}));
  }

  /** Stops probing. Running probes report nothing. */
  public void stop() {
    isStopped = true;
  }

  /** Returns what is wrong, one sentence each. Anybody can read them, so they name no id. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    if (loop.nowNanos() - lateUntilNanos < 0) {
      problems.add(
          "probes run late, because "
              + concurrencyMax
              + " targets are slow at once; shorten their timeouts or add nodes");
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

  /** Takes a place for a call. The result comes on the loop, and never fails. */
  private Future<CallResult> call(ProbeTarget target, LongConsumer onCertificate) {
    running++;
    return onLoop(Future.succeededFuture().compose(start -> port.call(target, onCertificate)))
        .otherwise(defect -> new CallResult(Outcome.NOT_MADE, "internal error: " + defect))
        .andThen(
            done -> {
              running--;
              loop.later(0, this::startWaiting);
            });
  }

  private <T> Future<T> onLoop(Future<T> work) {
    return work.transform(done -> loop.call(() -> Future.future(result -> result.handle(done))));
  }

  /** Targets that hang must leave room for the healthy ones. */
  private void startWaiting() {
    while (!waitingQuick.isEmpty() && running < concurrencyMax) {
      waitingQuick.iterator().next().probe();
    }
    while (!waitingSlow.isEmpty() && running < Math.max(1, concurrencyMax * 3 / 4)) {
      waitingSlow.iterator().next().probe();
    }
  }

  /** One target's calls, one at a time. */
  private final class Turn {
    final String id;
    final ProbeTarget target;
    private final long intervalNanos;
    private final ArrayDeque<Long> certificateEnds = new ArrayDeque<>();
    private final LostCalls lost = new LostCalls();
    private long dueNanos;
    private long alarms;

    /** How many of this node's calls in a row have got no answer, and when the first began. */
    private int unanswered;

    private long unansweredSinceNanos;

    /** The last witness that got an answer. */
    private String reacher = "";

    Turn(String id, ProbeTarget target) {
      this.id = id;
      this.target = target;
      this.intervalNanos = target.interval().toNanos();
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
      Set<Turn> queue = unanswered == 0 ? waitingQuick : waitingSlow;
      if (!queue.add(this)) {
        lateUntilNanos = loop.nowNanos() + LATE_SHOWN_NANOS;
        report(NO_ROOM, loop.nowNanos());
      }
      startWaiting();
      if (queue.contains(this)) {
        sleepUntil(loop.nowNanos() + intervalNanos);
      }
    }

    void probe() {
      waitingQuick.remove(this);
      waitingSlow.remove(this);
      alarms++;
      long beganNanos = loop.nowNanos();
      // Keep the rhythm, but do not catch up after a pause or a wait for room.
      long lateNanos = beganNanos - dueNanos;
      long nextNanos =
          (lateNanos >= 0 && lateNanos < intervalNanos / 2 ? dueNanos : beganNanos) + intervalNanos;
      if (isOver() || !port.isOwner(id)) {
        sleepUntil(Nanos.earlier(nextNanos, beganNanos + SECOND));
        return;
      }
      List<Long> ends = Collections.synchronizedList(new ArrayList<>());
      Future<CallResult> own = call(target, ends::add);
      // Witnesses that always waited for this node's timeout would double the time to a DEAD.
      var asked = unanswered > 0 ? askWitnesses() : null;
      own.compose(it -> it.outcome().isAnswer() ? nobody() : asked == null ? askWitnesses() : asked)
          .compose(others -> own.map(it -> weigh(it, others)))
          .onSuccess(
              result -> {
                onCertificates(ends);
                report(result, beganNanos);
                boolean isMade = result.outcome() != Outcome.NOT_MADE;
                sleepUntil(isMade ? nextNanos : Nanos.earlier(nextNanos, beganNanos + RETRY_NANOS));
              });
    }

    private Future<Map<String, Future<CallResult>>> nobody() {
      return Future.succeededFuture(Map.of());
    }

    /** Asks other nodes than last time, but always one that alone reaches the target. */
    private Future<Map<String, Future<CallResult>>> askWitnesses() {
      List<String> peers = port.peers();
      long timeoutMillis = target.timeout().toMillis() + WITNESS_MILLIS;
      long first = (long) id.hashCode() + (long) unanswered * WITNESSES;
      Map<String, Future<CallResult>> asked = new TreeMap<>();
      Stream<String> inTurn =
          IntStream.range(0, peers.size())
              .mapToObj(i -> peers.get(Math.floorMod(first + i, peers.size())));
      Stream.concat(peers.stream().filter(it -> lost.isCutOff() && it.equals(reacher)), inTurn)
          .distinct()
          .limit(WITNESSES)
          .forEach(node -> asked.put(node, port.ask(node, id, target, timeoutMillis)));
      return onLoop(Future.join(List.copyOf(asked.values())).otherwiseEmpty().map(asked));
    }

    private CallResult weigh(CallResult own, Map<String, Future<CallResult>> asked) {
      if (own.outcome().isAnswer()) {
        unanswered = 0;
        lost.onAnswer();
        answeredNanos = loop.nowNanos();
        cutOffNodes.remove(id);
        return own;
      }
      unansweredSinceNanos = unanswered++ == 0 ? loop.nowNanos() : unansweredSinceNanos;
      List<CallResult> others =
          asked.values().stream().filter(Future::succeeded).map(Future::result).toList();
      CallResult result = own.with(others);
      if (lost.isCutOff() && !result.outcome().isAnswer() && !hasCalled(asked.get(reacher))) {
        return new CallResult(Outcome.NOT_MADE, reacher + ", the node that reaches it, is away");
      }
      asked.forEach(
          (node, it) ->
              reacher = it.succeeded() && it.result().outcome().isAnswer() ? node : reacher);
      lost.onNoAnswer(others);
      noteCutOffNodes(asked);
      if (lost.isTargetAtFault()
          && result.outcome() == Outcome.PASSED
          && own.outcome() != Outcome.NOT_MADE) {
        return new CallResult(Outcome.LOST, own.cause());
      }
      boolean isAlone = asked.isEmpty() ? !port.hasMajority() : others.isEmpty();
      boolean hearsNothing = answeredNanos - unansweredSinceNanos <= 0;
      return isAlone && hearsNothing && result.outcome() == Outcome.NO_ANSWER ? ALONE : result;
    }

    private static boolean hasCalled(@Nullable Future<CallResult> witness) {
      return witness != null
          && witness.succeeded()
          && witness.result().outcome() != Outcome.NOT_MADE;
    }

    private void noteCutOffNodes(Map<String, Future<CallResult>> asked) {
      if (!lost.isCutOff() || isOver()) {
        cutOffNodes.remove(id);
      } else {
        List<String> nodes = new ArrayList<>(List.of(selfId));
        asked.forEach(
            (node, it) -> {
              if (it.succeeded()
                  && !it.result().outcome().isAnswer()
                  && !it.result().equals(NO_ROOM)) {
                nodes.add(node);
              }
            });
        if (cutOffNodes.put(id, nodes) == null) {
          LOG.warn("{} answers other nodes, but not {}", id, nodes);
        }
      }
    }

    private void onCertificates(List<Long> endsMillis) {
      if (!endsMillis.isEmpty() && !isOver()) {
        certificateEnds.add(Collections.min(endsMillis));
        if (certificateEnds.size() > RENEWED_PROBES) {
          certificateEnds.remove();
        }
        port.onCertificate(id, target, Collections.min(certificateEnds));
      }
    }

    private void report(CallResult result, long beganNanos) {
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
