package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.Verdict;
import io.phial.core.owner.ReportPrecedence.Priority;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.report.Sender;
import io.phial.core.routing.StallDetector;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Profiles;

/** Applies goodbyes, failures and announced silences. Each holds until a later report. */
final class DurableReportHandler extends ReportHandler {

  private final Profiles profiles;

  DurableReportHandler(SenderTracker senders, Profiles profiles) {
    super(senders);
    this.profiles = profiles;
  }

  /** Handles a goodbye, or the failure of a service. */
  Reply onEnd(Delivery delivery, Report report, int row, long nowNanos) {
    Verdict end = report instanceof Report.Goodbye ? Verdict.LEFT : Verdict.DEAD;
    Priority priority = end == Verdict.DEAD ? Priority.FAILURE : Priority.CHANGE;
    if (senders.isFromReplaced(delivery, row)) {
      // After a stall, the other connection may be an earlier attempt of the same client.
      return delivery.waitedNanos() > StallDetector.STALL_NANOS ? Status.OUTDATED : Status.REPLACED;
    }
    // No run refutes an operator who has retired the job.
    boolean isOutdated =
        !Owner.isRetirement(report) && senders.isOutdated(delivery, priority, row, nowNanos);
    if (senders.isFromHolder(delivery, row)) {
      shard.attach(row, null);
    }
    if (isOutdated) {
      return shard.verdict(row) == end ? Reply.APPLIED : Status.OUTDATED;
    }
    int sequence = SenderTracker.sequence(delivery);
    if (report instanceof Report.Failure failure) {
      if (failure.from() instanceof Sender.Named
          && (shard.verdict(row) == Verdict.LEFT || shard.hasNeverCome(row))) {
        // A new incarnation has failed before its first beat. Other protocols would have registered
        // it.
        shard.onBeat(row, -1, nowNanos);
      }
      shard.onGone(row, sequence, failure.reason(), nowNanos);
    } else if (sequence >= 0) {
      shard.onGoodbye(row, sequence, nowNanos);
    } else {
      shard.onGoodbye(row, ((Report.Goodbye) report).reason(), nowNanos);
    }
    if (!shard.verdict(row).isOver()) {
      // A later datagram has refuted it.
      return Status.OUTDATED;
    }
    precedence.onDurableReport(shard.id(row), delivery, priority);
    return Reply.APPLIED;
  }

  /** A service has no runs, but no failure may get lost. */
  Reply onRunOfService(Delivery delivery, Report.Run run, int row, long nowNanos) {
    if (run.step() != Step.FAILURE) {
      return Reply.Refused.IS_SERVICE;
    }
    Reply reply =
        onEnd(
            delivery,
            new Report.Failure(run.from(), JobReportHandler.failureOf(run)),
            row,
            nowNanos);
    if (reply instanceof Reply.Applied && run.payload().length > 0) {
      actions.onPayload(shard.id(row), "", run.payload(), nowNanos);
    }
    return reply;
  }

  Reply onQuiet(Delivery delivery, Report.Quiet quiet, int row, long nowNanos) {
    if (senders.isFromReplaced(delivery, row)) {
      return Status.REPLACED;
    }
    if (senders.isOutdated(delivery, Priority.CHANGE, row, nowNanos)
        || senders.isSpentSilence(delivery, quiet.millis(), row, nowNanos)) {
      return Status.OUTDATED;
    }
    int sequence = SenderTracker.sequence(delivery);
    if (sequence < 0 && shard.verdict(row) == Verdict.LEFT) {
      shard.onBeat(row, -1, nowNanos);
    }
    boolean isNew = announce(delivery, row, quiet.millis(), nowNanos);
    // A client that has registered at another owner counts anew, so its numbers only seem old.
    boolean mayCountAnew =
        shard.isOvertaken(row, sequence)
            && !shard.isQuiet(row)
            && shard.silenceNanos(row, nowNanos) > nowNanos - delivery.readNanos() + SECOND;
    if (!isNew && sequence >= 0 && (shard.isLost(row, sequence) || mayCountAnew)) {
      return Status.UNKNOWN;
    } else if (!isNew && sequence >= 0 && !shard.isOvertaken(row, sequence)) {
      // No beat has followed the announcement, so it can take the later date of this repeat.
      precedence.onDurableReport(shard.id(row), delivery, Priority.CHANGE);
    }
    return Reply.APPLIED;
  }

  boolean announce(Delivery delivery, int row, int millis, long nowNanos) {
    ClientSpec spec = shard.spec(row);
    // A datagram cannot be refused with a reason, so its silence is shortened.
    long nanos = Math.min(millis * MILLI, profiles.of(spec.profile()).silenceNanosMax());
    boolean isNew =
        shard.onQuiet(
            row, SenderTracker.sequence(delivery), delivery.readNanos() + nanos, nowNanos);
    if (isNew) {
      precedence.onDurableReport(spec.id(), delivery, Priority.CHANGE);
      actions.onQuiet(spec.id());
    }
    return isNew;
  }
}
