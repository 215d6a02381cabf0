package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.owner.Precedence.Weight;
import io.phial.core.report.Caller;
import io.phial.core.report.ConnectionDetails;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Run.Step;
import io.phial.core.report.Sender;
import io.phial.core.routing.Router;
import io.phial.core.routing.StallWatch;
import io.phial.core.shard.SessionAllocator;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Profiles;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.Tickets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Says what each kind of report does to a shard that owns its slot. Not thread-safe. */
final class ReportHandler {
  private static final Reply.Refused SLOT_FULL = new Reply.Refused("slot full", 500);
  private static final Reply.Refused STALE = new Reply.Refused("node was paused", 100);

  /** How recent a connection's last beat must be to count, if the client declared no interval. */
  private static final long UNDECLARED_NANOS = 30 * SECOND;

  /**
   * The connection that speaks for a client. Attached to the client's row.
   *
   * @param isRun whether it is one run of an expected job. Its beats then count for nothing.
   */
  private record Holder(
      String node, int number, long openedNanos, ConnectionDetails details, boolean isRun) {}

  /** Attached instead if a datagram client has also beaten outside its session. */
  private static final Object OUTSIDE_SESSION = new Object();

  private final Shard shard;
  private final Profiles profiles;
  private final SessionAllocator sessions;
  private final Precedence precedence;
  private final Owner.Actions actions;

  /** The ids whose records must be saved, although their verdicts may not have changed. */
  private final Set<String> changed;

  /** What each job has reported since it was last saved. */
  private final Map<String, List<JobReport>> jobReports = new HashMap<>();

  ReportHandler(
      Shard shard,
      Profiles profiles,
      RandomGenerator random,
      Precedence precedence,
      Set<String> changed,
      Owner.Actions actions) {
    this.shard = shard;
    this.profiles = profiles;
    this.sessions = new SessionAllocator(random);
    this.precedence = precedence;
    this.changed = changed;
    this.actions = actions;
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
        ticket != Tickets.NONE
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
    if (report instanceof Report.Open open) {
      return isJob && !isOneRun(open)
          ? Reply.Refused.IS_JOB
          : onOpen(delivery, open, row, isJob, mayBeKnown, nowNanos);
    } else if (nowNanos - delivery.earliestNanos() > Router.AGE_NANOS_MAX) {
      return Status.OUTDATED;
    } else if (report instanceof Report.Run run) {
      return isJob || isKindOpen(row)
          ? onRun(delivery, run, row, mayBeKnown, nowNanos)
          : onRunOfService(delivery, run, row, nowNanos);
    } else if (isJob) {
      return applyToJob(delivery, row, nowNanos);
    } else if (report instanceof Report.DeclaredBeat beat) {
      return onDeclaredBeat(delivery, beat, row, mayBeKnown, nowNanos);
    } else if (report instanceof Report.Register register) {
      return onRegister(delivery, register, row, mayBeKnown, nowNanos);
    } else if (report instanceof Report.BrokerMessage message) {
      return onBrokerMessage(delivery, message, row, mayBeKnown, nowNanos);
    } else if (report instanceof Report.ProbeFailed probe) {
      return onProbeFailed(probe, row, mayBeKnown, nowNanos);
    } else if (row == Shard.NONE) {
      // Without the record, "no such client" might be wrong, and the statement would be lost.
      return mayBeKnown && Owner.isStatement(report) ? Status.NOT_NOW : Status.UNKNOWN;
    } else if (report instanceof Report.Will will) {
      return onWill(will, row, nowNanos);
    } else if (report instanceof Report.Closed closed) {
      return onClosed(delivery, closed, row, nowNanos);
    } else if (report instanceof Report.Goodbye goodbye) {
      boolean isIgnored = goodbye.isRetirement() && shard.verdict(row) != Verdict.DEAD;
      return isIgnored ? Status.OUTDATED : onEnd(delivery, report, row, nowNanos);
    } else if (shard.jobs().contains(row)) {
      // The job was retired. Its sender must register, which makes it a service.
      shard.attach(row, null);
      return Status.UNKNOWN;
    } else if (report instanceof Report.Failure) {
      return onEnd(delivery, report, row, nowNanos);
    } else if (report instanceof Report.Quiet quiet) {
      return onQuiet(delivery, quiet, row, nowNanos);
    }
    return onSignOfLife(delivery, row, nowNanos);
  }

  /** Whether a report is about a job. An expected one may not be listed yet. */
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
        || isViaBroker(row)
        || isStandIn(row);
  }

  /** Whether a row only stands for an expected client of which nothing was ever heard. */
  private boolean isStandIn(int row) {
    return shard.hasNeverCome(row) && !shard.hasNeverAnswered(row);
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
      // The owner is about to list the expected job.
      return Status.NOT_NOW;
    } else if (report instanceof Report.DeclaredBeat beat) {
      return onBeatOfJob(delivery, beat, row, nowNanos);
    } else if (report instanceof Report.ProbeFailed probe) {
      return onCheckOfJob(delivery, probe, row, nowNanos);
    } else if (report instanceof Report.Closed closed) {
      return onClosed(delivery, closed, row, nowNanos);
    } else if (report instanceof Report.Failure failure) {
      return onFailureOfJob(delivery, failure, row, nowNanos);
    } else if (report instanceof Report.Goodbye goodbye && goodbye.from() instanceof Sender.Named) {
      boolean isKept = !goodbye.isRetirement() && shard.runs().isExpected(row);
      return isKept ? Reply.Refused.IS_EXPECTED_JOB : onEnd(delivery, report, row, nowNanos);
    } else if (!isFromHolder(delivery, row) || !isInRun(row)) {
      // The sender then registers again, and is refused unless it is one run.
      return Status.UNKNOWN;
    } else if (report instanceof Report.Goodbye) {
      shard.attach(row, null);
      // If the run is over, this is a copy, or follows the run's failure.
      if (shard.runs().isRunning(row)) {
        endRun(delivery, row, null, nowNanos);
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
      return beat.quietMillis() > 0
          || beat.protocol().equals(Report.DeclaredBeat.PROBE)
          || beat.protocol().equals(Report.DeclaredBeat.HTTP_SERVICE);
    } else if (report instanceof Report.ProbeFailed probe) {
      // The agent of one run may report that its program is starting, or has failed.
      return probe.spec().incarnation() == 0 || !shard.runs().isExpected(probe.spec().id());
    }
    return report instanceof Report.Register || report instanceof Report.Quiet;
  }

  /** A plain beat is a successful run, and declares nothing. */
  private Reply onBeatOfJob(Delivery delivery, Report.DeclaredBeat beat, int row, long nowNanos) {
    if (isOutdated(delivery, Step.SUCCESS, Weight.RUN, row, nowNanos)) {
      return Status.OUTDATED;
    }
    actions.onPayload(shard.id(row), beat.protocol(), beat.payload(), nowNanos);
    endRun(delivery, row, null, nowNanos);
    return Reply.APPLIED;
  }

  /** An agent's conclusion ends its run once, even if the program never came up to start it. */
  private Reply onCheckOfJob(Delivery delivery, Report.ProbeFailed probe, int row, long nowNanos) {
    long later = probe.spec().incarnation() - shard.spec(row).incarnation();
    boolean isOpen = later > 0 || (later == 0 && shard.runs().isRunning(row));
    if (isOpen && probe.check().state() == FailedCheck.State.FAILED) {
      endRun(delivery, shard.declareJob(probe.spec(), nowNanos), probe.check().cause(), nowNanos);
    }
    return Reply.APPLIED;
  }

  private Reply onFailureOfJob(Delivery delivery, Report.Failure failure, int row, long nowNanos) {
    if (isFromReplaced(delivery, row)) {
      return Status.REPLACED;
    }
    boolean isOutdated = isOutdated(delivery, Step.FAILURE, Weight.STATEMENT, row, nowNanos);
    if (isFromHolder(delivery, row)) {
      shard.attach(row, null);
    }
    boolean isDead = shard.verdict(row) == Verdict.DEAD;
    boolean isCopy =
        isDead
            && !shard.runs().isRunning(row)
            && precedence.statementAgeNanos(shard.id(row), nowNanos) >= 0;
    if (!isOutdated && !isCopy) {
      endRun(delivery, row, failure.reason(), nowNanos);
    }
    return isOutdated && !isDead ? Status.OUTDATED : Reply.APPLIED;
  }

  /** Ends a run with this reason of its failure, or well if that is null. */
  private void endRun(Delivery delivery, int row, @Nullable String failure, long nowNanos) {
    String id = shard.id(row);
    actions.onRunEnded(id);
    Report report = delivery.report();
    Step step = failure == null ? Step.SUCCESS : Step.FAILURE;
    note(
        id,
        new JobReport(
            step,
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
    precedence.onStatement(id, delivery, step);
    changed.add(id);
  }

  private static Caller callerOf(Report report) {
    if (report instanceof Report.Run run) {
      return run.caller();
    }
    return report instanceof Report.DeclaredBeat beat ? beat.caller() : Caller.UNKNOWN;
  }

  private void startRun(Delivery delivery, int row, long nowNanos) {
    shard.runs().onStart(row, delivery.readNanos(), nowNanos);
    note(shard.id(row), JobReport.START);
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

  /** A service has no runs, but no failure may get lost. */
  private Reply onRunOfService(Delivery delivery, Report.Run run, int row, long nowNanos) {
    if (run.step() != Step.FAILURE) {
      return Reply.Refused.IS_SERVICE;
    }
    Reply reply = onEnd(delivery, new Report.Failure(run.from(), failureOf(run)), row, nowNanos);
    if (reply instanceof Reply.Applied && run.payload().length > 0) {
      actions.onPayload(shard.id(row), "", run.payload(), nowNanos);
    }
    return reply;
  }

  private static String failureOf(Report.Run run) {
    return run.reason().isEmpty() && run.exitCode() != 0
        ? "exit code " + run.exitCode()
        : run.reason();
  }

  private @Nullable Holder holder(int row) {
    return row != Shard.NONE && shard.attachment(row) instanceof Holder holder ? holder : null;
  }

  @Nullable ConnectionDetails connection(int row) {
    Holder holder = holder(row);
    return holder == null ? null : holder.details;
  }

  boolean isHeldBy(int row, String node, int number) {
    Holder holder = holder(row);
    return holder != null && holder.number == number && holder.node.equals(node);
  }

  private boolean isFromHolder(Delivery delivery, int row) {
    return delivery.report().from() instanceof Sender.Connected from
        && isHeldBy(row, delivery.origin(), from.number());
  }

  /** Whether the report comes from a connection, and another one speaks for the client. */
  private boolean isFromReplaced(Delivery delivery, int row) {
    return delivery.report().from() instanceof Sender.Connected
        && holder(row) != null
        && !isFromHolder(delivery, row);
  }

  private boolean isOutdated(Delivery delivery, Step step, Weight weight, int row, long nowNanos) {
    if (row != Shard.NONE && precedence.isOvertaken(shard.id(row), delivery)) {
      return true;
    }
    return isOutdated(delivery, weight, row, nowNanos)
        && !precedence.outranksLastStep(shard.id(row), delivery, step);
  }

  /** The one place that decides whether a report is old news. */
  private boolean isOutdated(Delivery delivery, Weight weight, int row, long nowNanos) {
    if (row == Shard.NONE) {
      return false;
    }
    long silenceNanos = shard.silenceNanos(row, nowNanos);
    boolean isBeating = silenceNanos != Shard.SILENCE_UNKNOWN && !shard.verdict(row).isOver();
    if (!isBeating && precedence.mayPredateStatement(shard.id(row), delivery, weight)) {
      return true;
    }
    boolean isInOrder =
        delivery.report().from() instanceof Sender.Datagram
            ? shard.attachment(row) != OUTSIDE_SESSION
            : isFromHolder(delivery, row);
    return weight != Weight.BEAT
        && !isInOrder
        && Precedence.mayPredateBeat(delivery, silenceNanos, nowNanos);
  }

  /** Whether an announced silence is already over, and is old news as a plain beat too. */
  private boolean isSpentSilence(Delivery delivery, int millis, int row, long nowNanos) {
    return nowNanos - delivery.readNanos() >= millis * MILLI
        && isOutdated(delivery, Weight.BEAT, row, nowNanos);
  }

  private static int sequence(Delivery delivery) {
    return delivery.report().from() instanceof Sender.Datagram from ? from.sequence() : -1;
  }

  private static boolean isLate(Delivery delivery, long nowNanos) {
    return nowNanos - delivery.readNanos() > Precedence.LATE_NANOS
        || delivery.waitedNanos() > StallWatch.STALL_NANOS;
  }

  /** Counts a beat, and returns false if it is a duplicate. */
  private boolean countBeat(Delivery delivery, int row, long nowNanos) {
    if (isLate(delivery, nowNanos)) {
      long ageNanos = Math.max(0, nowNanos - delivery.readNanos());
      return shard.onLateBeat(row, sequence(delivery), ageNanos, nowNanos);
    }
    if (isFromHolder(delivery, row)) {
      countBeatOfHolder(row, nowNanos);
      return true;
    }
    return shard.onBeat(row, sequence(delivery), nowNanos);
  }

  void countBeatOfHolder(int row, long nowNanos) {
    if (shard.jobs().contains(row)) {
      return;
    }
    if (Objects.requireNonNull(holder(row)).details.isKeepAlive()) {
      shard.onKeepAlive(row, nowNanos);
    } else {
      shard.onBeat(row, -1, nowNanos);
    }
  }

  private boolean isInRun(int row) {
    Holder holder = holder(row);
    return holder != null && holder.isRun;
  }

  /** Returns the reply to a beat. Allocates only if the client must change its interval. */
  Reply afterBeat(int row) {
    if (shard.jobs().contains(row)) {
      // Otherwise an operator has made this service a job.
      return isInRun(row) ? Reply.APPLIED : Status.UNKNOWN;
    }
    long before = shard.pacing().changes();
    int millis = shard.pacing().toTellMillis(row);
    if (shard.pacing().changes() != before) {
      // The next owner must expect the new interval.
      changed.add(shard.id(row));
    }
    return millis == 0 ? Reply.APPLIED : new Reply.Applied(0, millis);
  }

  Reply afterDatagram(int row, int session, int sequence) {
    boolean isSpent = SessionAllocator.isToRenew(session, sequence) || shard.isLost(row, sequence);
    return isSpent ? Status.UNKNOWN : afterBeat(row);
  }

  /** Handles the reports of a listed client that are neither statements nor registrations. */
  private Reply onSignOfLife(Delivery delivery, int row, long nowNanos) {
    Report report = delivery.report();
    if (report.from() instanceof Sender.Connected && !isFromHolder(delivery, row)) {
      // The access node then describes the connection, with the time of this beat.
      return Status.UNKNOWN;
    }
    if (isOutdated(delivery, Weight.BEAT, row, nowNanos)) {
      return Status.OUTDATED;
    }
    if (report instanceof Report.Payload payload) {
      actions.onPayload(shard.id(row), "", payload.payload(), nowNanos);
    } else if (report instanceof Report.Interval interval) {
      if (shard.verdict(row) == Verdict.LEFT) {
        shard.onBeat(row, -1, nowNanos);
      }
      shard.onInterval(row, -1, interval.millis() * MILLI, nowNanos);
      changed.add(shard.id(row));
    } else if (report instanceof Report.Deferred deferred) {
      shard.onQuiet(row, -1, delivery.readNanos() + deferred.millis() * MILLI, nowNanos);
    } else if (report instanceof Report.Beat beat) {
      if (countBeat(delivery, row, nowNanos) && beat.payload().length > 0) {
        actions.onPayload(shard.id(row), "", beat.payload(), nowNanos);
      }
      return beat.from() instanceof Sender.Datagram from
          ? afterDatagram(row, from.session(), from.sequence())
          : afterBeat(row);
    }
    return Reply.APPLIED;
  }

  private Reply onQuiet(Delivery delivery, Report.Quiet quiet, int row, long nowNanos) {
    if (isFromReplaced(delivery, row)) {
      return Status.REPLACED;
    }
    if (isOutdated(delivery, Weight.STATEMENT, row, nowNanos)
        || isSpentSilence(delivery, quiet.millis(), row, nowNanos)) {
      return Status.OUTDATED;
    }
    int sequence = sequence(delivery);
    if (sequence < 0 && shard.verdict(row) == Verdict.LEFT) {
      shard.onBeat(row, -1, nowNanos);
    }
    boolean isNew = announce(delivery, row, quiet.millis(), nowNanos);
    return !isNew && sequence >= 0 && shard.isLost(row, sequence) ? Status.UNKNOWN : Reply.APPLIED;
  }

  private boolean announce(Delivery delivery, int row, int millis, long nowNanos) {
    ClientSpec spec = shard.spec(row);
    // A datagram cannot be refused with a reason, so its silence is shortened.
    long nanos = Math.min(millis * MILLI, profiles.of(spec.profile()).silenceNanosMax());
    boolean isNew = shard.onQuiet(row, sequence(delivery), delivery.readNanos() + nanos, nowNanos);
    if (isNew) {
      precedence.onStatement(spec.id(), delivery);
      actions.onQuiet(spec.id());
    }
    return isNew;
  }

  /** Handles a goodbye, or the failure of a service. */
  private Reply onEnd(Delivery delivery, Report report, int row, long nowNanos) {
    Verdict end = report instanceof Report.Goodbye ? Verdict.LEFT : Verdict.DEAD;
    if (isFromReplaced(delivery, row)) {
      return Status.REPLACED;
    }
    // No run refutes an operator who has retired the job.
    boolean isOutdated =
        !Owner.isRetirement(report) && isOutdated(delivery, Weight.STATEMENT, row, nowNanos);
    if (isFromHolder(delivery, row)) {
      shard.attach(row, null);
    }
    if (isOutdated) {
      return shard.verdict(row) == end ? Reply.APPLIED : Status.OUTDATED;
    }
    int sequence = sequence(delivery);
    if (report instanceof Report.Failure failure) {
      if (failure.from() instanceof Sender.Named
          && (shard.verdict(row) == Verdict.LEFT || shard.hasNeverCome(row))) {
        // A new run has failed before its first beat. Other protocols would have registered it.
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
    precedence.onStatement(shard.id(row), delivery);
    return Reply.APPLIED;
  }

  private Reply onRun(
      Delivery delivery, Report.Run run, int listedRow, boolean mayBeKnown, long nowNanos) {
    ClientSpec spec = run.spec();
    boolean isEnd = run.step() == Step.SUCCESS || run.step() == Step.FAILURE;
    ClientSpec known = listedRow == Shard.NONE ? null : shard.spec(listedRow);
    if (known == null && mayBeKnown && (!isEnd || spec.intervalNanos() == 0)) {
      // The record may have a failure that a start must not end, or the job's schedule.
      return Status.NOT_NOW;
    } else if (known != null && known.isJob() && isRepeat(run, known, listedRow, nowNanos)) {
      // This run has started already or has just ended, so the report is a copy or was overtaken.
      return Reply.APPLIED;
    } else if (isOutdated(delivery, run.step(), Weight.RUN, listedRow, nowNanos)) {
      return Status.OUTDATED;
    }
    Holder holder = holder(listedRow);
    Reply.Refused refusal = known == null && !mayBeKnown ? actions.admit(spec.id()) : null;
    if (refusal == null) {
      Runnable list = () -> shard.declareJob(spec, nowNanos);
      refusal = actions.withinQuotas(spec, run.caller(), mayBeKnown, list, nowNanos);
    }
    if (refusal != null) {
      return refusal;
    }
    replace(holder, known, run.caller(), spec, nowNanos);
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
    precedence.onStatement(spec.id(), delivery, run.step());
    changed.add(spec.id());
    return Reply.APPLIED;
  }

  private boolean isRepeat(Report.Run run, ClientSpec known, int row, long nowNanos) {
    long incarnation = run.spec().incarnation();
    if (incarnation != known.incarnation()) {
      return precedence.hasRunEnded(known.id(), incarnation);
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
    return precedence.statementAgeNanos(shard.id(row), nowNanos) >= 0
        || (silenceNanos != Shard.SILENCE_UNKNOWN && silenceNanos < Router.AGE_NANOS_MAX);
  }

  private Reply onClosed(Delivery delivery, Report.Closed closed, int row, long nowNanos) {
    // After a takeover or a stall the connection is unknown, but nothing newer has been heard.
    boolean isUnheard =
        holder(row) == null
            && (shard.silenceNanos(row, nowNanos) == Shard.SILENCE_UNKNOWN
                || shard.isStillConnected(row))
            && shard.spec(row).transport() == Transport.TCP;
    if (!isFromHolder(delivery, row) && !isUnheard) {
      return Reply.APPLIED;
    }
    shard.attach(row, null);
    if (closed.cause() == Report.Closed.Cause.LOST) {
      shard.blind().onClose(delivery.waitedNanos(), nowNanos);
      shard.onClosed(row, nowNanos);
    } else if (shard.spec(row).anonymous()) {
      shard.drop(row);
    } else if (closed.cause() == Report.Closed.Cause.RELEASED) {
      shard.onAccessNodeLost(row, delivery.origin(), nowNanos);
    }
    return Reply.APPLIED;
  }

  void onAccessNodeLost(String node, long nowNanos) {
    shard.forEachRow(
        row -> {
          Holder holder = holder(row);
          if (holder != null && holder.node.equals(node)) {
            shard.attach(row, null);
            shard.onAccessNodeLost(row, node, nowNanos);
          }
        });
  }

  /** Handles a connection of a service, or one that is a run of a job. */
  private Reply onOpen(
      Delivery delivery,
      Report.Open open,
      int row,
      boolean isRun,
      boolean mayBeKnown,
      long nowNanos) {
    if (isRun && (row == Shard.NONE || !shard.jobs().contains(row))) {
      return Status.NOT_NOW;
    }
    ClientSpec spec = open.spec();
    long openedNanos = delivery.earliestNanos() - open.openNanos();
    Holder holder =
        new Holder(delivery.origin(), open.from().number(), openedNanos, open.details(), isRun);
    Holder rival = isFromHolder(delivery, row) ? null : holder(row);
    // One node reads its connections in the order of their age, even after a stall.
    boolean isNextAtSameNode =
        rival != null
            && !open.isRepeat()
            && open.openNanos() < StallWatch.STALL_NANOS
            && rival.node.equals(delivery.origin());
    if (rival != null && !isNextAtSameNode && rival.openedNanos - openedNanos > 0) {
      if (!open.isRepeat() && delivery.waitedNanos() > StallWatch.STALL_NANOS) {
        // It may be the younger one. If its client still waits, it connects again.
        return STALE;
      }
      actions.onIgnoredSender(
          spec,
          holder.details.caller(),
          rival.details.caller(),
          shard.spec(row).incarnation(),
          nowNanos);
      return Status.REPLACED;
    }
    ClientSpec known = row == Shard.NONE ? null : shard.spec(row);
    boolean wasConnected = known != null && known.transport() == Transport.TCP;
    long intervalNanos = known != null ? known.intervalNanos() : spec.intervalNanos();
    long recentNanos =
        Math.min(
            Router.AGE_NANOS_MAX, SECOND + (intervalNanos > 0 ? intervalNanos : UNDECLARED_NANOS));
    // The last owner may have failed before it saved a new client or a restart. Nobody else would
    // report that run.
    boolean isNextRun = known != null && spec.incarnation() > known.incarnation();
    boolean isUnsaved = known == null ? !mayBeKnown : isNextRun && known.incarnation() != 0;
    boolean mustBeRecent = open.isRepeat() && !isUnsaved;
    Weight weight = !wasConnected ? Weight.STATEMENT : isRun ? Weight.RUN : Weight.BEAT;
    boolean isNews =
        nowNanos - delivery.earliestNanos() <= (mustBeRecent ? recentNanos : Router.AGE_NANOS_MAX)
            && !isOutdated(delivery, weight, row, nowNanos);
    // A connection that the client has not left speaks for it, however long it has been silent.
    boolean isKept =
        open.isRepeat()
            && wasConnected
            && (holder(row) != null
                || !Precedence.mayPredateBeat(
                    delivery, shard.silenceNanos(row, nowNanos), nowNanos));

    if (open.isRepeat() && row != Shard.NONE) {
      // A node that has stalled cannot date its connections, so this one may follow the last close.
      shard.onStillConnected(row, nowNanos);
    }
    Reply reply = Reply.APPLIED;
    if (!isNews && !isKept) {
      return open.isRepeat() ? Status.OUTDATED : STALE;
    } else if (isRun) {
      boolean wasService = isFromHolder(delivery, row) && !isInRun(row);
      if (wasService || spec.incarnation() != shard.spec(row).incarnation()) {
        startRun(delivery, shard.declareJob(spec, nowNanos), nowNanos);
        changed.add(spec.id());
      }
    } else if (known != null && known.isJob()) {
      // The job was retired, so its id is free.
      reply = register(open, mayBeKnown, nowNanos);
    } else if ((wasConnected || (known != null && shard.verdict(row) == Verdict.DEAD))
        && isEndOfSameRun(row, spec, nowNanos)) {
      // It may only be back to repeat its goodbye or failure. If it lives, its next beat says so.
      reply = Reply.APPLIED;
    } else if (!open.isRepeat() || !wasConnected || isUnsaved || (isNextRun && isNews)) {
      reply = register(open, mayBeKnown, nowNanos);
    } else if (isNews) {
      shard.onLateBeat(row, -1, Math.max(0, nowNanos - delivery.readNanos()), nowNanos);
    }
    if (reply instanceof Reply.Applied) {
      replace(rival, known, holder.details.caller(), spec, nowNanos);
      shard.attach(shard.rowOf(spec.id()), holder);
    }
    return reply;
  }

  /** Whether this incarnation has just said goodbye or reported its failure. */
  private boolean isEndOfSameRun(int row, ClientSpec spec, long nowNanos) {
    return shard.verdict(row).isOver()
        && spec.incarnation() != 0
        && spec.incarnation() == shard.spec(row).incarnation()
        && precedence.statementAgeNanos(spec.id(), nowNanos) >= 0;
  }

  private Reply register(Report.Open open, boolean mayBeKnown, long nowNanos) {
    ClientSpec spec = open.spec();
    ClientSpec paced = shard.pacing().underLoad(spec);
    Reply.Refused full = register(paced, open.details().caller(), mayBeKnown, nowNanos);
    // A client that was listed before may still follow an interval from that time.
    boolean mayDiffer = open.isRepeat() && spec.terms().chosen() && spec.terms().follows();
    boolean isChosen = mayDiffer || paced.intervalNanos() != spec.intervalNanos();
    return full != null
        ? full
        : new Reply.Applied(0, isChosen ? (int) (paced.intervalNanos() / MILLI) : 0);
  }

  private Reply.@Nullable Refused register(
      ClientSpec spec, Caller caller, boolean mayBeKnown, long nowNanos) {
    Reply.Refused full = actions.register(spec, caller, mayBeKnown, nowNanos);
    if (full == null) {
      changed.add(spec.id());
    }
    return full;
  }

  /** Tells a connection that another sender has taken its id. */
  private void replace(
      @Nullable Holder before,
      @Nullable ClientSpec known,
      Caller by,
      ClientSpec spec,
      long nowNanos) {
    if (before != null && known != null) {
      actions.onReplacedSender(spec, by, before.details.caller(), known.incarnation(), nowNanos);
      Sender to = new Sender.Connected(spec.id(), before.number);
      actions.send(before.node, new Message.Notice(to, Status.REPLACED));
    }
    shard.attach(shard.rowOf(spec.id()), null);
  }

  private Reply onRegister(
      Delivery delivery, Report.Register register, int row, boolean mayBeKnown, long nowNanos) {
    if (isOutdated(delivery, Weight.STATEMENT, row, nowNanos)) {
      return STALE;
    }
    ClientSpec declared = register.spec();
    actions.onConnectionlessSender(declared, register.caller(), nowNanos);
    Holder holder = holder(row);
    ClientSpec known = holder == null ? null : shard.spec(row);
    ClientSpec spec = shard.pacing().underLoad(declared);
    SessionAllocator.Given given = sessions.give(shard, spec);
    ClientSpec named = spec.withSession(given.current(), spec.intervalNanos());
    Reply.Refused full =
        given.session() == 0 ? SLOT_FULL : register(named, register.caller(), mayBeKnown, nowNanos);
    if (full != null) {
      return full;
    }
    replace(holder, known, register.caller(), spec, nowNanos);
    boolean asDeclared = spec.intervalNanos() == declared.intervalNanos();
    return new Reply.Applied(
        given.session(), asDeclared ? 0 : (int) (spec.intervalNanos() / MILLI));
  }

  private Reply onDeclaredBeat(
      Delivery delivery,
      Report.DeclaredBeat beat,
      int listedRow,
      boolean mayBeKnown,
      long nowNanos) {
    ClientSpec spec = beat.spec();
    boolean isListed = listedRow != Shard.NONE && isListedAs(listedRow, spec);
    boolean changesMore = !isListed || beat.quietMillis() > 0 || holder(listedRow) != null;
    if (isOutdated(delivery, changesMore ? Weight.STATEMENT : Weight.BEAT, listedRow, nowNanos)
        || (isListed && isSpentSilence(delivery, beat.quietMillis(), listedRow, nowNanos))) {
      return Status.OUTDATED;
    }
    // The address alone proves nothing, because one client's requests may pass several proxies.
    if (spec.incarnation() != 0) {
      actions.onConnectionlessSender(spec, beat.caller(), nowNanos);
    }
    int row = listedRow;
    Reply reply = Reply.APPLIED;
    if (isListed) {
      // The client may have left its connection. If not, the next beat there attaches it again.
      shard.attach(row, shard.spec(row).session() == 0 ? null : OUTSIDE_SESSION);
      countBeat(delivery, row, nowNanos);
      reply = afterBeat(row);
    } else {
      Holder holder = holder(row);
      ClientSpec known = holder == null ? null : shard.spec(row);
      boolean isNew = row == Shard.NONE ? !mayBeKnown : shard.verdict(row) == Verdict.LEFT;
      Reply.Refused refusal = isNew ? actions.admit(spec.id()) : null;
      refusal =
          refusal != null
              ? refusal
              : register(shard.pacing().underLoad(spec), beat.caller(), mayBeKnown, nowNanos);
      if (refusal != null) {
        return refusal;
      }
      replace(holder, known, beat.caller(), spec, nowNanos);
      row = shard.rowOf(spec.id());
    }
    actions.onPayload(spec.id(), beat.shownProtocol(), beat.payload(), nowNanos);
    if (beat.quietMillis() > 0) {
      announce(delivery, row, beat.quietMillis(), nowNanos);
    }
    if (!reply.equals(Reply.APPLIED) || !spec.terms().chosen()) {
      return reply;
    }
    // If the client ignores its assigned interval, do not recommend its observed one.
    long nanos = shard.isFoundOut(row) ? spec.intervalNanos() : shard.spec(row).intervalNanos();
    return new Reply.Applied(0, (int) (nanos / MILLI));
  }

  /** Whether a beat declares nothing that the row does not have. */
  private boolean isListedAs(int row, ClientSpec spec) {
    ClientSpec known = shard.spec(row);
    // Do not register a client again just because it repeats an interval that it does not keep, or
    // the preferences from which its interval was chosen.
    boolean sameInterval =
        spec.terms().chosen()
            ? spec.terms().equals(known.terms())
            : spec.intervalNanos() == 0
                || spec.intervalNanos() == known.intervalNanos()
                || spec.intervalNanos() == shard.overruledIntervalNanos(row);
    boolean sameGrace =
        spec.graceNanos() == known.graceNanos()
            || (!spec.hasTimeout() && spec.intervalNanos() == 0);
    return shard.verdict(row) != Verdict.LEFT
        && !shard.hasNeverCome(row)
        && !known.terms().viaBroker()
        && (holder(row) != null || known.transport() == Transport.UDP)
        && sameGrace
        && sameInterval
        && profiles.of(spec.profile()).equals(profiles.of(known.profile()))
        && spec.incarnation() <= known.incarnation();
  }

  private Reply onProbeFailed(
      Report.ProbeFailed probe, int row, boolean mayBeKnown, long nowNanos) {
    ClientSpec spec = probe.spec();
    Runnable list = () -> shard.onProbeFailed(spec, probe.check(), nowNanos);
    if (isViaBroker(row)) {
      changed.add(spec.id());
    }
    if (probe.check().state() == FailedCheck.State.PROBED) {
      if (row != Shard.NONE && probe.isPortClosed()) {
        actions.onPortClosed(spec.id(), shard.snapshot(row, nowNanos).beats(), nowNanos);
      }
      // The operator chose the targets of probes, so no quota applies.
      list.run();
      actions.onPayload(spec.id(), Report.DeclaredBeat.PROBE, new byte[0], nowNanos);
      return Reply.APPLIED;
    }
    if (precedence.statementAgeNanos(spec.id(), nowNanos) >= 0
        && row != Shard.NONE
        && spec.incarnation() < shard.spec(row).incarnation()) {
      // The check is from before the run that has just ended.
      return Reply.APPLIED;
    }
    Reply.Refused full = actions.withinQuotas(spec, probe.caller(), mayBeKnown, list, nowNanos);
    if (full == null) {
      actions.onFailedCheck(spec.id(), nowNanos);
    }
    if (full == null && row == Shard.NONE) {
      // The next owner must judge the client even if its agent dies first.
      changed.add(spec.id());
    }
    return full != null ? full : Reply.APPLIED;
  }

  boolean isViaBroker(int row) {
    return row != Shard.NONE && shard.spec(row).terms().viaBroker();
  }

  /**
   * Whether the broker may speak for a client: one that it has listed, or one that nothing watches.
   * Phial cannot tell who published a message, so any other sender takes an id from the broker, and
   * the broker takes none.
   */
  private boolean isOpenToBroker(int row) {
    return row == Shard.NONE || isViaBroker(row) || isStandIn(row);
  }

  private Reply onBrokerMessage(
      Delivery delivery, Report.BrokerMessage message, int row, boolean mayBeKnown, long nowNanos) {
    ClientSpec spec = message.spec();
    if (!isOpenToBroker(row)) {
      return Status.REPLACED;
    } else if (row == Shard.NONE && mayBeKnown) {
      // The unread record may be another sender's. It gives a device time for its next message,
      // but a fixed timeout may not last that long.
      return spec.hasTimeout() ? Status.NOT_NOW : Status.OUTDATED;
    } else if (isViaBroker(row) && isOutdated(delivery, Weight.BEAT, row, nowNanos)) {
      return Status.OUTDATED;
    } else if (message.mayRegister() && (!isViaBroker(row) || needsRegistration(row, spec))) {
      Reply.Refused full = register(spec, Caller.BROKER, false, nowNanos);
      return full != null ? full : Reply.APPLIED;
    } else if (isViaBroker(row)) {
      shard.broker().onMessage(row, nowNanos);
    }
    return Reply.APPLIED;
  }

  /** The longest interval of a client's patterns wins. Changed settings apply after a restart. */
  private boolean needsRegistration(int row, ClientSpec spec) {
    return spec.intervalNanos() > 0
        && (shard.verdict(row) != Verdict.ALIVE
            || !shard.broker().isDeclared(row)
            || spec.intervalNanos() > shard.spec(row).intervalNanos());
  }

  private Reply onWill(Report.Will will, int row, long nowNanos) {
    if (!isOpenToBroker(row)) {
      return Status.REPLACED;
    } else if (isViaBroker(row) && will.isRetained()) {
      shard.broker().onRetainedWill(row);
    } else if (isViaBroker(row)) {
      shard.broker().onWill(row, nowNanos);
    }
    return Reply.APPLIED;
  }
}
