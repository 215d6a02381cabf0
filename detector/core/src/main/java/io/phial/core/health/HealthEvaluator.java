package io.phial.core.health;

import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.check.CheckWindow;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.shard.ClientSnapshot;
import io.phial.core.shard.Shard;
import io.phial.core.shard.VerdictChange;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ProtocolTimes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides the {@link Health} of one shard's clients. The node passes on what the owner tells it,
 * through the methods that begin with {@code on}. Shard thread only, except for {@link
 * #restarting}.
 */
public final class HealthEvaluator {
  /** The most ids that a shard or a node lists as restarting. */
  public static final int RESTARTING_MAX = 100;

  /** A machine's agent is DEAD after 2 s, only to start the probes. */
  private static final long MACHINE_NANOS_MIN = 30 * Nanos.SECOND;

  /**
   * A program is still there if its agent has repeated failed checks for this long, without such a
   * pause. Two repeats in a row may be lost. The agent of a pod that is being deleted stops sooner.
   */
  private static final long CHECKS_NANOS = ProtocolTimes.FAILED_CHECK_REPEAT_NANOS * 7 / 2;

  private record FailedChecks(long firstNanos, long lastNanos) {}

  private final Shard shard;
  private final Function<String, @Nullable LastVerdict> lastVerdicts;
  private final Function<String, byte[]> payloads;
  private final CrashLoopDetector crashLoops;

  // Each has at most one entry for a registered client.
  private final Map<String, FailedChecks> failedChecks = new HashMap<>();
  private final Map<String, Long> awaySinceNanos = new HashMap<>();

  private final Set<String> diedAsMembers = new HashSet<>();
  private ExpectedSet expected = ExpectedSet.NOTHING;

  /**
   * Creates the health of a shard's clients.
   *
   * @param lastVerdicts returns a client's last published verdict, or null
   * @param payloads returns a client's latest payload, which may be empty
   * @param onCrashesDropped is told how many clients a full table of crashes has forgotten
   */
  public HealthEvaluator(
      Shard shard,
      Function<String, @Nullable LastVerdict> lastVerdicts,
      Function<String, byte[]> payloads,
      IntConsumer onCrashesDropped) {
    this.shard = shard;
    this.lastVerdicts = lastVerdicts;
    this.payloads = payloads;
    this.crashLoops = new CrashLoopDetector(onCrashesDropped);
  }

  /** Returns the health of the client with this row and id. */
  public Health of(int row, String id, long nowNanos) {
    Verdict verdict = shard.verdict(row);
    boolean isLooping = crashLoops.isLooping(id);
    if (verdict == Verdict.DEAD) {
      return ofDead(row, id, isLooping, nowNanos);
    } else if (verdict == Verdict.LEFT) {
      return expected.clients().contains(id) ? ofAway(id, nowNanos) : Health.LEFT;
    } else if (verdict != Verdict.ALIVE && shard.hasNeverAnswered(row)) {
      return isLooping ? Health.CRASHED_AGAIN : Health.STARTING;
    } else if (isLooping) {
      return Health.RESTARTING;
    }
    CheckWindow window = shard.checks().of(row);
    if (window != null && window.keepsFailing()) {
      return Health.KEEPS_FAILING;
    } else if (window != null && window.isUnsteady()) {
      return Health.UNSTEADY;
    }
    boolean isWell = verdict == Verdict.ALIVE && !shard.isPastDeadline(row, nowNanos);
    return isWell ? Health.WELL : Health.UNCERTAIN;
  }

  private Health ofDead(int row, String id, boolean isLooping, long nowNanos) {
    if (isJob(row)) {
      return hasReportedFailure(id) ? Health.RUN_FAILED : Health.RUN_MISSED;
    } else if (id.startsWith(ClientIds.MACHINES)
        && shard.silenceNanos(row, nowNanos) < MACHINE_NANOS_MIN) {
      return Health.MACHINE_SILENT;
    } else if (isLooping) {
      return Health.CRASHED_AGAIN;
    } else if (shard.hasNeverAnswered(row)) {
      return Health.NEVER_STARTED;
    }
    FailedChecks checks = failedChecks.get(id);
    boolean isStillThere = checks != null && checks.lastNanos - checks.firstNanos >= CHECKS_NANOS;
    CheckWindow window = shard.checks().of(row);
    return isStillThere || (window != null && window.keepsFailing())
        ? Health.CHECKS_FAIL
        : Health.DEAD;
  }

  private Health ofAway(String id, long nowNanos) {
    long sinceNanos = awaySinceNanos.getOrDefault(id, nowNanos);
    return nowNanos - shard.blind().endOfWaitNanos(sinceNanos, expected.withinNanos()) < 0
        ? Health.AWAY
        : Health.STAYS_AWAY;
  }

  /** Returns whether a client counts towards a minimum. Only a live service does. */
  public boolean isLiveMember(int row, String id, long nowNanos) {
    return !isJob(row) && of(row, id, nowNanos).isLive();
  }

  /** Returns whether a client is a job. */
  public boolean isJob(int row) {
    return shard.jobs().contains(row);
  }

  /** Returns whether a client's last verdict is a failure that it has reported itself. */
  public boolean hasReportedFailure(String id) {
    LastVerdict last = lastVerdict(id);
    return last != null && last.verdict() == Verdict.DEAD && last.evidence() == Evidence.REPORTED;
  }

  /** Returns a client's last published verdict. A full table may have dropped it. */
  public @Nullable LastVerdict lastVerdict(String id) {
    return lastVerdicts.apply(id);
  }

  /** Returns a client's latest payload, which may be empty. */
  public byte[] payload(String id) {
    return payloads.apply(id);
  }

  /** Explains a health. A DEAD or LEFT client keeps the reason that decided its verdict. */
  public String reason(ClientSnapshot client, Health health) {
    String id = client.spec().id();
    LastVerdict last = lastVerdict(id);
    boolean isDecided =
        client.verdict().isOver()
            && last != null
            && last.verdict() == client.verdict()
            // About an expected client that never came, a failed check may have said more since.
            && last.evidence() != Evidence.REGISTERED;
    long missed = client.runsMissedWhileDead();
    String cause =
        switch (health) {
          case RESTARTING, CRASHED_AGAIN -> crashLoops.describe(id) + "; ";
          case STAYS_AWAY -> "is expected, but has left; ";
          default -> "";
        };
    return cause
        + (isDecided ? Objects.requireNonNull(last).reason() : client.reason())
        + (missed == 0 ? "" : "; runs missed since then: " + missed);
  }

  /** Describes the crash loop of a client in words that change only with its next crash. */
  public String describeCrashLoop(String id) {
    return crashLoops.describe(id);
  }

  /** Returns the ids of all clients that may be failing without being DEAD. */
  public Stream<String> failingCandidates() {
    return Stream.of(
            crashLoops.looping(), awaySinceNanos.keySet().stream(), shard.checks().keepFailing())
        .flatMap(ids -> ids)
        .distinct();
  }

  /** Returns some clients that kept restarting at the last {@link #sweep}. Thread-safe. */
  public List<String> restarting() {
    return crashLoops.ids();
  }

  /** Returns what the operator expects. */
  public ExpectedSet expected() {
    return expected;
  }

  /**
   * Returns whether a minimum covers a client, or did when it died. Its end then needs no alert.
   */
  public boolean isOrDiedAsMember(String id) {
    return expected.hasMinimum(id) || diedAsMembers.contains(id);
  }

  /** Replaces the expectations. */
  public void expect(ExpectedSet all) {
    if (!all.equals(expected) && !all.groups().containsAll(expected.groups())) {
      shard.forEachRow(row -> {
        if (shard.verdict(row) == Verdict.DEAD && expected.hasMinimum(shard.id(row))) {
          diedAsMembers.add(shard.id(row));
        }
      });
    }
    expected = all;
  }

  /** Notes a published verdict, once it is the client's last and its payload is set. */
  public void onVerdict(VerdictChange change, long incarnation, long nowNanos) {
    String id = change.id();
    awaySinceNanos.remove(id);
    diedAsMembers.remove(id);
    if (change.to() == Verdict.ALIVE) {
      failedChecks.remove(id);
    } else if (change.to() == Verdict.LEFT) {
      crashLoops.forget(id);
    } else if (incarnation == 0
        && change.to() == Verdict.SUSPECT
        && change.evidence() == Evidence.CONNECTION_CLOSED
        && !shard.blind().mayHaveCausedClose(change.atNanos())) {
      crashLoops.onConnectionLost(id, change.atNanos(), nowNanos);
    }
  }

  /** Notes a client from a record. The wait for one that has left goes on. */
  public void onRestored(ClientRecord record, long epochMillis, long nowNanos) {
    String id = record.spec().id();
    LastVerdict last = record.last();
    if (record.verdict() == Verdict.LEFT && last != null && expected.clients().contains(id)) {
      // No node may have been there to come back to, so some of the wait is left in any case.
      long nanosMax = Math.max(0, expected.withinNanos() - shard.blind().failoverNanos(0));
      awaySinceNanos.put(
          id,
          nowNanos
              - Math.min(nanosMax, ClientRecord.nanosSince(last.atEpochMillis(), epochMillis)));
    }
  }

  /** Notes a registration, before the shard has it. */
  public void onRegistering(ClientSpec spec, long nowNanos) {
    int row = shard.rowOf(spec.id());
    // A job starts anew for each run.
    if (row != Shard.NONE && !isJob(row) && shard.verdict(row) != Verdict.LEFT) {
      long known = shard.spec(row).incarnation();
      if (known != 0 && spec.incarnation() > known && !shard.isQuiet(row)) {
        crashLoops.onCrash(spec.id(), known, nowNanos);
      }
    }
  }

  /** Notes that a probed client has closed its port after this many beats. */
  public void onPortClosed(String id, long beats, long nowNanos) {
    crashLoops.onCrash(id, beats, nowNanos);
  }

  /** Notes that a client has announced a silence, and so has stopped cleanly. */
  public void onQuiet(String id) {
    crashLoops.forget(id);
  }

  /** Notes that the agent of a registered client has reported a failed check. */
  public void onFailedCheck(String id, long nowNanos) {
    FailedChecks before = failedChecks.get(id);
    failedChecks.put(id, new FailedChecks(before == null ? nowNanos : before.firstNanos, nowNanos));
  }

  /** Forgets what is over, and starts the wait for expected clients. Call once a second. */
  public void sweep(long nowNanos) {
    crashLoops.sweep(id -> shard.rowOf(id) != Shard.NONE, nowNanos);
    diedAsMembers.removeIf(id -> shard.rowOf(id) == Shard.NONE);
    failedChecks.values().removeIf(checks -> nowNanos - checks.lastNanos > CHECKS_NANOS);
    awaySinceNanos.keySet().removeIf(id -> !expected.clients().contains(id) || !hasLeft(id));
    for (String id : expected.clients()) {
      if (hasLeft(id)) {
        awaySinceNanos.putIfAbsent(id, nowNanos);
      }
    }
  }

  private boolean hasLeft(String id) {
    int row = shard.rowOf(id);
    return row != Shard.NONE && shard.verdict(row) == Verdict.LEFT;
  }
}
