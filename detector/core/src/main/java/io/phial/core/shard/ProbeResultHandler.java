package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.check.AgentCheckFailures;
import io.phial.core.check.CheckWindow;
import io.phial.core.clock.ShardClock;
import io.phial.core.record.Evidence;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.SpecValidator;
import io.phial.phi.model.PhiModel;
import io.phial.protocol.ProbeResult;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/**
 * Applies probe results to the services that Phial probes. Only their results count: a pass makes
 * one ALIVE, and enough failures in a row make it DEAD. Phial keeps their interval itself, so phi
 * learns nothing from them, and their silence is blind time. Use it only on the shard's thread.
 */
public final class ProbeResultHandler {
  /** An owner drops its running calls with its slots, so results stop before a takeover begins. */
  private static final long LOST_RESULTS_NANOS_MAX = 10 * Nanos.SECOND;

  private final ShardClock clock;
  private final ClientTable clients;
  private final ClientJudge judge;
  private final BeatHandler beats;
  private final RegistrationHandler registrations;
  private Set<String> expected = Set.of();

  /** A result may come before its expectation, or after the end of that. */
  private final Set<String> marked = new HashSet<>();

  ProbeResultHandler(
      ShardClock clock,
      ClientTable clients,
      ClientJudge judge,
      BeatHandler beats,
      RegistrationHandler registrations) {
    this.clock = clock;
    this.clients = clients;
    this.judge = judge;
    this.beats = beats;
    this.registrations = registrations;
  }

  /** Sets the ids that have a probe, on whichever node. Call about once a second. */
  public void expect(Set<String> ids) {
    expected = ids;
    marked.addAll(ids);
    marked.forEach(id -> mark(clients.rowOf(id), ids.contains(id)));
    marked.retainAll(ids);
  }

  /** Returns whether an operator has given this id a probe. */
  public boolean isExpected(String id) {
    return expected.contains(id);
  }

  /** Returns whether results alone judge a registered client. */
  public boolean contains(int row) {
    return clients.isProbed(row);
  }

  void mark(int row, boolean isProbed) {
    if (row != ClientTable.NONE && clients.isProbed(row) != (isProbed && !judge.isJob(row))) {
      clients.probe(row, clients.isProbed(row) ? null : new ProbeState());
      if (!judge.verdict(row).isOver()) {
        judge.arm(row);
      }
    }
  }

  /**
   * Applies the result of a probe, and registers its client if that is new and the shard has room.
   *
   * @param failures how many failures in a row make the client DEAD
   * @param beganNanos when the call began
   * @return whether the client is new, or has been declared anew
   * @throws IllegalArgumentException when id or interval are out of bounds; nothing changed
   */
  public boolean onResult(
      ClientSpec spec, ProbeResult result, int failures, long beganNanos, long nowNanos) {
    SpecValidator.check(spec);
    clock.input(nowNanos);
    int known = clients.rowOf(spec.id());
    boolean isNew = known == ClientTable.NONE || judge.verdict(known) == Verdict.LEFT;
    boolean isChanged = isNew || !spec.equals(clients.spec(known, clients.intervalNanos(known)));
    int row = isChanged ? registrations.declare(spec) : known;
    if (row == ClientTable.NONE) {
      return false;
    }
    if (isNew) {
      // The failures of a forgotten probe say nothing about the next one.
      judge.checks().remove(row);
    }
    marked.add(spec.id());
    mark(row, true);
    boolean isUnproven = isNew || judge.agentChecks().neverAnswered(row);
    boolean isMade = result.outcome() != ProbeResult.Outcome.NOT_MADE;
    if (isMade) {
      long gapNanos = gapNanos(row, beganNanos);
      ProbeState probe = Objects.requireNonNull(clients.probe(row));
      probe.gapNanos = gapNanos;
      probe.callDurationNanos = Math.max(0, nowNanos - beganNanos);
      judge.checks().add(row, result.cause(), beganNanos, gapNanos);
      judge.clearSilenceState(row);
      if (result.outcome() == ProbeResult.Outcome.PASSED) {
        beats.observe(row, false);
        beats.count(row);
      }
      PhiModel.onQueued(clients.storage().page(row), clients.storage().at(row), nowNanos);
    }
    if (result.outcome() == ProbeResult.Outcome.PASSED) {
      judge.agentChecks().remove(row);
      onPassed(row, isUnproven);
      return isChanged;
    } else if (isUnproven) {
      judge.agentChecks().put(row, AgentCheckFailures.RESTORED, true);
    }
    if (judge.verdict(row) == Verdict.LEFT) {
      judge.change(row, Verdict.UNKNOWN, Evidence.REGISTERED, "it is probed again");
    }
    if (isMade) {
      // A target that has just answered another node is not DEAD.
      onFailed(row, result.outcome() == ProbeResult.Outcome.LOST ? Integer.MAX_VALUE : failures);
    } else {
      judge.onUnprobed(row, result.cause());
    }
    return isChanged;
  }

  /** A result that differs from the last one may have been true ever since the calls stopped. */
  private long gapNanos(int row, long beganNanos) {
    // A record may be much older than the last call of the previous owner, above all a DEAD one.
    // But that owner may also have made no calls for up to a minute, without an alert.
    boolean wasUp = clients.is(row, RowFlags.UNHEARD) && !judge.verdict(row).isOver();
    long lostNanos = wasUp ? BlindPeriods.ALERT_PROMISE_NANOS : LOST_RESULTS_NANOS_MAX;
    long fromNanos =
        Nanos.later(
            clients.lastArrivalNanos(row) + clients.intervalNanos(row),
            judge.blind().startBefore(beganNanos) - lostNanos);
    return Math.max(0, beganNanos - fromNanos);
  }

  private void onPassed(int row, boolean isFirst) {
    if (judge.verdict(row) != Verdict.ALIVE) {
      boolean isNew = isFirst || judge.isUnproven(row);
      judge.change(
          row,
          Verdict.ALIVE,
          isNew ? Evidence.REGISTERED : Evidence.BEAT,
          isNew ? "passed its first check" : "passed a check (was " + judge.verdict(row) + ")");
    }
    Objects.requireNonNull(clients.probe(row)).trouble = "";
    judge.arm(row);
  }

  private void onFailed(int row, int failures) {
    Objects.requireNonNull(clients.probe(row)).trouble = "";
    CheckWindow window = Objects.requireNonNull(judge.checks().of(row));
    if (judge.verdict(row) == Verdict.DEAD) {
      return;
    } else if (window.results().failuresInARow() >= failures) {
      judge.change(row, Verdict.DEAD, Evidence.REPORTED, window.results().describe());
    } else {
      judge.arm(row);
    }
  }
}
