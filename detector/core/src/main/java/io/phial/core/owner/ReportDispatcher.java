package io.phial.core.owner;

import io.phial.Verdict;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.shard.SessionAllocator;
import io.phial.core.shard.Shard;
import io.phial.core.spec.Profiles;
import io.phial.protocol.SessionTickets;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Passes each report to the handler for its kind, and for the kind of its client. Not thread-safe.
 */
final class ReportDispatcher {

  final SenderTracker senders;
  final JobReportHandler runs;
  final DurableReportHandler durableReports;
  final BeatReportHandler beats;
  final ConnectionReportHandler connections;
  final ThirdPartyReportHandler thirdParties;
  private final Shard shard;
  private final Owner.Actions actions;

  /** Adds to a set the ids that must be saved, although their verdicts may not have changed. */
  ReportDispatcher(
      Shard shard,
      Profiles profiles,
      RandomGenerator random,
      ReportPrecedence precedence,
      Set<String> changed,
      Owner.Actions actions) {
    this.shard = shard;
    this.actions = actions;
    senders = new SenderTracker(shard, precedence, changed, actions);
    runs = new JobReportHandler(senders);
    durableReports = new DurableReportHandler(senders, profiles);
    beats = new BeatReportHandler(senders, profiles, new SessionAllocator(random), durableReports);
    connections = new ConnectionReportHandler(senders, runs);
    thirdParties = new ThirdPartyReportHandler(senders);
  }

  /** Returns the row of a report's client, or {@link Shard#NONE}. */
  int rowOf(Sender from) {
    if (from instanceof Sender.Datagram datagram) {
      return rowOf(datagram.session(), datagram.ticket());
    }
    return shard.rowOf(from instanceof Sender.Connected by ? by.id() : ((Sender.Named) from).id());
  }

  /**
   * Under access control, a session counts as unknown if it now belongs to another client. So does
   * that of a DEAD client without a counter here, because its datagram may be a recording.
   */
  int rowOf(int session, long ticket) {
    if (SessionAllocator.isForeign(shard, session, ticket, actions.secret())) {
      return Shard.NONE;
    }
    int row = SessionAllocator.rowOf(shard, session);
    boolean mayBeReplayed =
        ticket != SessionTickets.NONE
            && row != Shard.NONE
            && SessionAllocator.isDeadWithoutCounter(shard, row);
    return mayBeReplayed ? Shard.NONE : row;
  }

  /**
   * Applies a report.
   *
   * @param row its client's row, or {@link Shard#NONE}
   * @param mayBeKnown true if an unknown client may have a record that could not be read
   */
  Reply apply(Delivery delivery, int row, boolean mayBeKnown, long nowNanos) {
    Report report = delivery.report();
    boolean isJob = isJob(report.from(), row);
    if (!isJob && isReservedForProbe(report, row)) {
      return report instanceof Report.BrokerMessage || report instanceof Report.Will
          ? Status.REPLACED
          : Reply.Refused.IS_PROBED;
    } else if (report instanceof Report.Open open) {
      return isJob && !isOneRun(open)
          ? Reply.Refused.IS_JOB
          : connections.onOpen(delivery, open, row, isJob, mayBeKnown, nowNanos);
    } else if (nowNanos - delivery.earliestNanos() > Report.AGE_NANOS_MAX
        // However old its end is, a connection does not come back.
        && !(report instanceof Report.Closed && senders.isFromHolder(delivery, row))) {
      return Status.OUTDATED;
    } else if (report instanceof Report.Run run) {
      return isJob || isKindOpen(row)
          ? runs.onRun(delivery, run, row, mayBeKnown, nowNanos)
          : durableReports.onRunOfService(delivery, run, row, nowNanos);
    } else if (isJob) {
      return applyToJob(delivery, row, nowNanos);
    } else if (report instanceof Report.DeclaredBeat beat) {
      return beats.onDeclaredBeat(delivery, beat, row, mayBeKnown, nowNanos);
    } else if (report instanceof Report.Register register) {
      return beats.onRegister(delivery, register, row, mayBeKnown, nowNanos);
    } else if (report instanceof Report.BrokerMessage message) {
      return thirdParties.onBrokerMessage(delivery, message, row, mayBeKnown, nowNanos);
    } else if (report instanceof Report.Probed probed) {
      return thirdParties.onProbed(delivery, probed, row, nowNanos);
    } else if (report instanceof Report.ProbeFailed probe) {
      return thirdParties.onProbeFailed(probe, row, mayBeKnown, nowNanos);
    } else if (row == Shard.NONE) {
      // Without the record, "no such client" might be wrong, and the durable report would be lost.
      return mayBeKnown && Owner.isDurable(report) ? Status.NOT_NOW : Status.UNKNOWN;
    } else if (report instanceof Report.Will will) {
      return thirdParties.onWill(delivery, will, row, nowNanos);
    } else if (report instanceof Report.Closed closed) {
      return connections.onClosed(delivery, closed, row, nowNanos);
    } else if (report instanceof Report.Goodbye goodbye) {
      boolean isIgnored = goodbye.isRetirement() && shard.verdict(row) != Verdict.DEAD;
      return isIgnored ? Status.OUTDATED : durableReports.onEnd(delivery, report, row, nowNanos);
    } else if (shard.jobs().contains(row)) {
      // The job was retired. Its sender must register, which makes it a service.
      shard.attach(row, null);
      return Status.UNKNOWN;
    } else if (report instanceof Report.Failure) {
      return durableReports.onEnd(delivery, report, row, nowNanos);
    } else if (report instanceof Report.Checks checks) {
      return thirdParties.onChecks(delivery, checks, row, nowNanos);
    } else if (report instanceof Report.Quiet quiet) {
      return durableReports.onQuiet(delivery, quiet, row, nowNanos);
    }
    return beats.onSignOfLife(delivery, row, nowNanos);
  }

  /** Whether a client is saying something about an id of which only its probe may speak. */
  private boolean isReservedForProbe(Report report, int row) {
    boolean isProbed =
        report.from() instanceof Sender.Named named
            ? shard.probed().isExpected(named.id())
            : report.from() instanceof Sender.Connected by
                ? shard.probed().isExpected(by.id())
                : row != Shard.NONE && shard.probed().contains(row);
    return isProbed && !(report instanceof Report.Probed) && !Owner.isRetirement(report);
  }

  /** Whether a report is about a job. An expected one may not be registered yet. */
  private boolean isJob(Sender from, int row) {
    if (row != Shard.NONE && shard.jobs().contains(row) && shard.verdict(row) != Verdict.LEFT) {
      return true;
    }
    return from instanceof Sender.Named named
        ? shard.runs().isExpected(named.id())
        : from instanceof Sender.Connected by && shard.runs().isExpected(by.id());
  }

  /**
   * Whether a run may make this client a job: it has left, or has never declared a kind. The broker
   * gives way too, because anybody may have published under the job's id.
   */
  private boolean isKindOpen(int row) {
    return row == Shard.NONE
        || shard.verdict(row) == Verdict.LEFT
        || senders.isViaBroker(row)
        || senders.isStandIn(row);
  }

  /** Whether a connection is one run of its job, as is that of the agent in a CronJob's pod. */
  private boolean isOneRun(Report.Open open) {
    return open.spec().incarnation() != 0 && shard.runs().isExpected(open.spec().id());
  }

  /** Says what a report means for a job, unless it is a run or opens a connection. */
  private Reply applyToJob(Delivery delivery, int row, long nowNanos) {
    Report report = delivery.report();
    if (report instanceof Report.BrokerMessage || report instanceof Report.Will) {
      return Status.REPLACED;
    } else if (isOnlyForServices(report)) {
      return Reply.Refused.IS_JOB;
    } else if (row == Shard.NONE || !shard.jobs().contains(row)) {
      // The owner is about to register the expected job.
      return Status.NOT_NOW;
    } else if (report instanceof Report.DeclaredBeat beat) {
      return runs.onBeatOfJob(delivery, beat, row, nowNanos);
    } else if (report instanceof Report.ProbeFailed probe) {
      return runs.onCheckOfJob(delivery, probe, row, nowNanos);
    } else if (report instanceof Report.Closed closed) {
      return connections.onClosed(delivery, closed, row, nowNanos);
    } else if (report instanceof Report.Failure failure) {
      return runs.onFailureOfJob(delivery, failure, row, nowNanos);
    } else if (report instanceof Report.Goodbye goodbye && goodbye.from() instanceof Sender.Named) {
      boolean isRefused = !goodbye.isRetirement() && shard.runs().isExpected(row);
      return isRefused
          ? Reply.Refused.IS_EXPECTED_JOB
          : durableReports.onEnd(delivery, report, row, nowNanos);
    } else if (!senders.isFromHolder(delivery, row) || !senders.isInRun(row)) {
      // The sender then registers again, and is refused unless it is one run.
      return Status.UNKNOWN;
    } else if (report instanceof Report.Goodbye) {
      shard.attach(row, null);
      // If the run is over, this is a copy, or follows the run's failure.
      if (shard.runs().isRunning(row)) {
        runs.endRun(delivery, row, null, nowNanos);
      }
    } else if (report instanceof Report.Payload payload) {
      actions.onPayload(shard.id(row), "", payload.payload(), nowNanos);
    } else if (report instanceof Report.Beat beat && beat.payload().length > 0) {
      actions.onPayload(shard.id(row), "", beat.payload(), nowNanos);
    }
    return Reply.APPLIED;
  }

  private boolean isOnlyForServices(Report report) {
    if (report instanceof Report.DeclaredBeat beat) {
      return beat.quietMillis() > 0 || beat.protocol().equals(Report.DeclaredBeat.HTTP_SERVICE);

    } else if (report instanceof Report.ProbeFailed probe) {
      // The agent of one run may report that its program is starting, or has failed.
      return probe.spec().incarnation() == 0 || !shard.runs().isExpected(probe.spec().id());
    }
    return report instanceof Report.Probed
        || report instanceof Report.Register
        || report instanceof Report.Quiet;
  }
}
