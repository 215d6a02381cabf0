package io.phial.node.alerts;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.Nanos;
import io.phial.core.alert.Findings;
import io.phial.core.alert.Findings.Explanation;
import io.phial.core.alert.Findings.State;
import io.phial.core.alert.Tally;
import io.phial.core.registry.ClientSnapshot;
import io.phial.core.registry.Evidence;
import io.phial.core.registry.PastVerdict;
import io.phial.core.registry.Shard;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.PodIds;
import io.phial.node.api.ClientRow;
import io.phial.node.expect.Expectations;
import io.phial.node.owner.FailedRuns;
import io.phial.node.owner.LatestPayloads;
import io.phial.node.owner.ShardLoop;
import io.phial.node.query.PayloadText;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the failing clients of one shard for the alerts. It looks up the watched clients for each
 * answer. To find others, it scans the rows in short chunks in the background, while any client is
 * DEAD and for at most a tenth of the time.
 */
public final class FailureScan {
  private static final int ROWS_PER_CHUNK = 2_048;
  private static final int CHUNKS_PER_TURN_MAX = 4;
  private static final int REST_FACTOR = 10;
  private static final long REST_NANOS_MAX = 10 * Nanos.SECOND;

  /** A program that exits this soon after it was first listed has failed to start. */
  private static final long START_MILLIS_MAX = 120_000;

  /**
   * A machine's agent is DEAD after 2 s, only to start the probes. A dark machine alerts at once.
   */
  private static final long MACHINE_NANOS_MIN = 30 * Nanos.SECOND;

  /** The size of the tallies of all shards together. */
  private static final int TALLY_SIZE = 2_048;

  private final ShardLoop loop;
  private final Expectations expectations;
  private final long leftMillisMax;
  private final int tallySize;

  // Shard thread only.
  private Set<String> watched = Set.of();
  private List<Tally.Count> scanned = List.of();
  private boolean isScanning;
  private boolean hasScanned;
  private long restUntilNanos = System.nanoTime();
  private int deadSeen;

  /**
   * Creates the scan of one of several shards.
   *
   * @param leftMax how long an expected client may stay away after its goodbye
   */
  public FailureScan(ShardLoop loop, int shards, Expectations expectations, Duration leftMax) {
    this.loop = loop;
    this.expectations = expectations;
    this.leftMillisMax = leftMax.toMillis();
    this.tallySize = Math.max(128, TALLY_SIZE / shards);
  }

  /** What a shard finds, and how many slots of its node that covers. */
  public record Result(Findings findings, int slots) {}

  /** Asks the shard. Thread-safe. The sets must not change. */
  public Future<Result> find(Set<String> watchedIds, Set<String> toExplain) {
    return loop.ask(
        (own, nowNanos) -> {
          watched = watchedIds;
          Map<String, State> states = new HashMap<>();
          Map<String, Explanation> explanations = new HashMap<>();
          for (String id : watched) {
            int row = loop.shard().rowOf(id);
            if (row != Shard.NONE) {
              State state = state(id, row);
              states.put(id, state);
              if (toExplain.contains(id)) {
                explain(id, row, state, explanations, nowNanos);
              }
            }
          }
          var findings = new Findings(unwatched(nowNanos), states, explanations);
          return new Result(findings, hasScanned ? loop.owner().loadedSlots() : 0);
        });
  }

  private State state(String id, int row) {
    Verdict verdict = loop.shard().verdict(row);
    if (verdict == Verdict.DEAD
        && id.startsWith(ClientIds.MACHINES)
        && loop.shard().silenceNanos(row, System.nanoTime()) < MACHINE_NANOS_MIN) {
      return State.UNSURE;
    }
    if (verdict == Verdict.DEAD
        || loop.crashLoops().isLooping(id)
        || loop.failedRuns().ids().contains(id)
        || (verdict == Verdict.LEFT && staysAway(id))) {
      return State.FAILING;
    }
    return verdict == Verdict.ALIVE || verdict == Verdict.LEFT ? State.WELL : State.UNSURE;
  }

  private boolean staysAway(String id) {
    long beforeMillis = System.currentTimeMillis() - leftMillisMax;
    return expectations.isExpectedClient(id)
        && loop.histories().of(id).stream().allMatch(past -> past.atEpochMillis() < beforeMillis);
  }

  private void explain(String id, int row, State state, Map<String, Explanation> to, long now) {
    if (state != State.FAILING) {
      return;
    }
    ClientSnapshot client = loop.shard().snapshot(row, now);
    FailedRuns.Failure run = loop.failedRuns().see(id, now);
    LatestPayloads.Payload payload = loop.payloads().of(id);
    String warning = loop.crashLoops().warning(id);
    String reason;
    if (client.verdict() == Verdict.DEAD) {
      reason = ClientRow.of(client, "", 0, loop.histories().of(id), warning).reason();
    } else if (run != null) {
      reason = run.reason();
      payload = run.payload();
    } else {
      reason = warning.isEmpty() ? "is expected, but has left" : warning.replaceFirst("; $", "");
    }
    String details = payload == null ? "" : PayloadText.readable(payload.bytes());
    // In JSON, a control character takes six bytes, and the alerts must fit into one message.
    details = details.replaceAll("[\\p{Cntrl}&&[^\\t\\n\\r]]", " ");
    reason = reason.substring(0, Math.min(reason.length(), PastVerdict.REASON_CHARS_MAX));
    to.put(id, new Explanation(reason, details, client.spec().zone(), client.spec().machine()));
  }

  /** Returns the last scan, without the clients that have since recovered or are now watched. */
  private List<Tally.Count> unwatched(long nowNanos) {
    if (!isScanning && nowNanos - restUntilNanos >= 0) {
      isScanning = true;
      Tally tally = new Tally(tallySize);
      loop.crashLoops().looping().forEach(id -> addUnlessDead(tally, id, false));
      loop.failedRuns().ids().forEach(id -> addUnlessDead(tally, id, true));
      expectations.all().keySet().stream()
          .filter(expectations::isExpectedClient)
          .forEach(id -> addUnlessDead(tally, id, true));
      scan(tally, loop.shard().count(Verdict.DEAD) == 0 ? 0 : Integer.MAX_VALUE, nowNanos);
    }
    List<Tally.Count> counts = new ArrayList<>();
    for (Tally.Count count : scanned) {
      List<String> ids = count.ids().stream().filter(this::isNews).toList();
      if (!ids.isEmpty() || count.unnamed() > 0) {
        counts.add(
            new Tally.Count(
                count.subject(),
                count.isGroup(),
                ids,
                count.unnamed(),
                count.machine(),
                count.hasFailedStart()));
      }
    }
    return counts;
  }

  private boolean isNews(String id) {
    int row = loop.shard().rowOf(id);
    return row != Shard.NONE && !watched.contains(id) && state(id, row) == State.FAILING;
  }

  private void addUnlessDead(Tally tally, String id, boolean isApart) {
    if (isNews(id) && loop.shard().verdict(loop.shard().rowOf(id)) != Verdict.DEAD) {
      add(tally, id, isApart);
    }
  }

  private void scan(Tally tally, int from, long startNanos) {
    int bound = from;
    deadSeen = 0;
    for (int i = 0; i < CHUNKS_PER_TURN_MAX && bound > 0 && deadSeen < ROWS_PER_CHUNK / 2; i++) {
      bound = loop.shard().forEachRowBelow(bound, ROWS_PER_CHUNK, row -> addIfDead(tally, row));
    }
    int next = bound;
    if (next > 0) {
      loop.later(1, (own, now) -> scan(tally, next, startNanos));
      return;
    }
    long nowNanos = System.nanoTime();
    restUntilNanos = nowNanos + Math.min(REST_NANOS_MAX, REST_FACTOR * (nowNanos - startNanos));
    scanned = tally.counts();
    isScanning = false;
    hasScanned = true;
  }

  private void addIfDead(Tally tally, int row) {
    Shard shard = loop.shard();
    if (shard.verdict(row) != Verdict.DEAD) {
      return;
    }
    deadSeen++;
    String id = shard.id(row);
    boolean isApart =
        expectations.isExpectedClient(id) || (shard.jobs().contains(row) && hasReported(id));
    if (!watched.contains(id)
        && state(id, row) == State.FAILING
        && (isApart
            || shard.jobs().contains(row) // No other member does its work.
            || shard.hasNeverAnswered(row)
            || loop.crashLoops().isLooping(id)
            || !expectations.hasMinimum(id))) {
      add(tally, id, isApart);
    }
  }

  private boolean hasReported(String id) {
    List<PastVerdict> past = loop.histories().of(id);
    return !past.isEmpty() && past.get(past.size() - 1).evidence() == Evidence.REPORTED;
  }

  private void add(Tally tally, String id, boolean isApart) {
    int row = loop.shard().rowOf(id);
    String machine = loop.shard().machine(row);
    boolean isPod =
        !machine.isEmpty()
            && PodIds.hasWorkload(id)
            && loop.shard().spec(row).transport() == Transport.TCP;
    if (!isApart && isPod && failsToStart(id, row)) {
      tally.addFailedStart(id, machine);
    } else if (!id.startsWith(ClientIds.ANONYMOUS_PREFIX)) {
      tally.add(id, machine, isApart);
    }
  }

  private boolean failsToStart(String id, int row) {
    List<PastVerdict> past = loop.histories().of(id);
    return loop.shard().hasNeverAnswered(row)
        || loop.crashLoops().isLooping(id)
        || (hasReported(id)
            && past.size() > 1
            && past.get(past.size() - 1).atEpochMillis() - past.get(0).atEpochMillis()
                < START_MILLIS_MAX);
  }
}
