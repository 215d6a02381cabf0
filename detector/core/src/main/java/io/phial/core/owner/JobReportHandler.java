package io.phial.core.owner;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.owner.ReportPrecedence.Priority;
import io.phial.core.owner.SenderTracker.ActiveConnection;
import io.phial.core.report.Caller;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.FailedCheck;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies the reports of jobs. Each step of a run counts once, and only a success ends a failure.
 */
final class JobReportHandler extends ReportHandler {
  /** What each job has reported since it was last saved. */
  private final Map<String, List<JobReport>> jobReports = new HashMap<>();

  JobReportHandler(SenderTracker senders) {
    super(senders);
  }

  Reply onRun(
      Delivery delivery, Report.Run run, int registeredRow, boolean mayBeKnown, long nowNanos) {
    ClientSpec spec = run.spec();
    boolean isEnd = run.step() == Step.SUCCESS || run.step() == Step.FAILURE;
    ClientSpec known = registeredRow == Shard.NONE ? null : shard.spec(registeredRow);
    if ((known == null || !known.isJob()) && mayBeKnown && (!isEnd || spec.intervalNanos() == 0)) {
      // The job's record may have a result that a start must not undo, or its schedule.
      return Status.NOT_NOW;
    } else if (known != null && known.isJob() && isRepeat(run, known, registeredRow, nowNanos)) {
      // This run has started already or has just ended, so the report is a copy or was overtaken.
      return Reply.APPLIED;
    } else if (senders.isOutdated(delivery, Priority.of(run.step()), registeredRow, nowNanos)) {
      return Status.OUTDATED;
    }
    ActiveConnection holder = senders.holder(registeredRow);
    Reply.Refused refusal = known == null && !mayBeKnown ? actions.admit(spec.id()) : null;
    if (refusal == null) {
      Runnable list = () -> shard.declareJob(spec, nowNanos);
      refusal = actions.withinQuotas(spec, run.caller(), mayBeKnown, list, nowNanos);
    }
    if (refusal != null) {
      return refusal;
    }
    senders.replace(holder, known, run.caller(), spec, nowNanos);
    actions.onPayload(
        spec.id(), spec.transport() == Transport.TCP ? "tcp" : "http", run.payload(), nowNanos);
    int row = shard.rowOf(spec.id());
    if (isEnd) {
      precedence.onRunEnded(spec.id(), spec.incarnation(), nowNanos);
      endRun(delivery, row, run.step() == Step.FAILURE ? failureOf(run) : null, nowNanos);
      return Reply.APPLIED;
    } else if (run.step() == Step.START) {
      startRun(delivery, row, nowNanos);
    }
    precedence.onDurableReport(spec.id(), delivery, Priority.of(run.step()));
    changed.add(spec.id());
    return Reply.APPLIED;
  }

  private boolean isRepeat(Report.Run run, ClientSpec known, int row, long nowNanos) {
    long incarnation = run.spec().incarnation();
    // A job that is expected again has no run, although its last one may not have ended.
    boolean isNew = shard.verdict(row) == Verdict.UNKNOWN && !shard.runs().isRunning(row);
    if (incarnation != known.incarnation() || isNew) {
      return precedence.hasRunEnded(known.id(), incarnation, nowNanos)
          || (run.step() == Step.START
              && precedence.hasRunEnded(
                  known.id(), incarnation + Report.Run.FAILURE_OFFSET, nowNanos));
    }
    return incarnation != 0
        && (shard.runs().isRunning(row)
            ? run.step() == Step.START
            : hasJustReported(row, nowNanos));
  }

  /**
   * Whether a copy of a job's last report may still be under way, even if the job is DEAD by now.
   */
  private boolean hasJustReported(int row, long nowNanos) {
    long silenceNanos = shard.silenceNanos(row, nowNanos);
    return precedence.durableReportAgeNanos(shard.id(row), nowNanos) >= 0
        || (silenceNanos != Shard.SILENCE_UNKNOWN && silenceNanos < Report.AGE_NANOS_MAX);
  }

  /** A plain beat is a successful run, and declares nothing. */
  Reply onBeatOfJob(Delivery delivery, Report.DeclaredBeat beat, int row, long nowNanos) {
    if (senders.isOutdated(delivery, Priority.SUCCESS, row, nowNanos)) {
      return Status.OUTDATED;
    }
    actions.onPayload(shard.id(row), beat.protocol(), beat.payload(), nowNanos);
    endRun(delivery, row, null, nowNanos);
    return Reply.APPLIED;
  }

  /** An agent's conclusion ends its run once, even if the program never came up to start it. */
  Reply onCheckOfJob(Delivery delivery, Report.ProbeFailed probe, int row, long nowNanos) {
    long later = probe.spec().incarnation() - shard.spec(row).incarnation();
    boolean isOpen = later > 0 || (later == 0 && shard.runs().isRunning(row));
    if (isOpen && probe.check().state() == FailedCheck.State.FAILED) {
      endRun(delivery, shard.declareJob(probe.spec(), nowNanos), probe.check().cause(), nowNanos);
    }
    return Reply.APPLIED;
  }

  Reply onFailureOfJob(Delivery delivery, Report.Failure failure, int row, long nowNanos) {
    if (senders.isFromReplaced(delivery, row)) {
      return Status.REPLACED;
    }
    boolean isOutdated = senders.isOutdated(delivery, Priority.FAILURE, row, nowNanos);
    if (senders.isFromHolder(delivery, row)) {
      shard.attach(row, null);
    }
    boolean isDead = shard.verdict(row) == Verdict.DEAD;
    boolean isCopy =
        isDead
            && !shard.runs().isRunning(row)
            && precedence.durableReportAgeNanos(shard.id(row), nowNanos) >= 0;
    if (!isOutdated && !isCopy) {
      endRun(delivery, row, failure.reason(), nowNanos);
    }
    return isOutdated && !isDead ? Status.OUTDATED : Reply.APPLIED;
  }

  void startRun(Delivery delivery, int row, long nowNanos) {
    shard.runs().onStart(row, delivery.readNanos(), nowNanos);
    note(shard.id(row), JobReport.START);
  }

  /** Ends a run with this reason of its failure, or well if that is null. */
  void endRun(Delivery delivery, int row, @Nullable String failure, long nowNanos) {
    String id = shard.id(row);
    actions.onRunEnded(id);
    Report report = delivery.report();
    Step step = failure == null ? Step.SUCCESS : Step.FAILURE;
    note(
        id,
        new JobReport(
            step,
            report instanceof Report.Run run ? run.spec().incarnation() : 0,
            shard.runs().runningNanos(row, delivery.readNanos()),
            report instanceof Report.Run run ? run.exitCode() : 0,
            failure == null ? "" : failure,
            callerOf(report).address(),
            actions.payloadOf(id)));
    if (failure == null) {
      shard.runs().onSuccess(row, delivery.readNanos(), nowNanos);
    } else {
      shard.runs().onFailure(row, failure, delivery.readNanos(), nowNanos);
    }
    precedence.onDurableReport(id, delivery, Priority.of(step));
    changed.add(id);
  }

  private static Caller callerOf(Report report) {
    if (report instanceof Report.Run run) {
      return run.caller();
    }
    return report instanceof Report.DeclaredBeat beat ? beat.caller() : Caller.UNKNOWN;
  }

  static String failureOf(Report.Run run) {
    return run.reason().isEmpty() && run.exitCode() != 0
        ? "exit code " + run.exitCode()
        : run.reason();
  }

  private void note(String id, JobReport report) {
    jobReports.computeIfAbsent(id, first -> new ArrayList<>()).add(report);
  }

  /** Returns, once, what a job has reported. */
  List<JobReport> takeJobReports(String id) {
    return Objects.requireNonNullElse(jobReports.remove(id), List.of());
  }

  /** Returns whether a job has reported something that is not saved yet. */
  boolean hasJobReports(String id) {
    return jobReports.containsKey(id);
  }
}
