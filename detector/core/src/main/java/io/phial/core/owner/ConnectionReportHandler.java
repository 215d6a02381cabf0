package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.owner.ReportPrecedence.Priority;
import io.phial.core.owner.SenderTracker.ActiveConnection;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.routing.StallDetector;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.spec.ClientSpec;

/** Applies the openings and ends of connections. The youngest connection speaks for its client. */
final class ConnectionReportHandler extends ReportHandler {
  private final JobReportHandler runs;

  ConnectionReportHandler(SenderTracker senders, JobReportHandler runs) {
    super(senders);
    this.runs = runs;
  }

  /** Handles a connection of a service, or one that is a run of a job. */
  Reply onOpen(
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
    ActiveConnection holder =
        new ActiveConnection(
            delivery.origin(),
            open.from().number(),
            openedNanos,
            open.details(),
            isRun,
            open.isRepeat());
    ActiveConnection rival = senders.isFromHolder(delivery, row) ? null : senders.holder(row);
    ClientSpec known = row == Shard.NONE ? null : shard.spec(row);
    long intervalNanos = known != null ? known.intervalNanos() : spec.intervalNanos();
    long recentNanos =
        Math.min(
            Report.AGE_NANOS_MAX,
            SECOND + (intervalNanos > 0 ? intervalNanos : ShardOptions.UNDECLARED_INTERVAL_NANOS));
    // One node reads its connections in the order of their age, even after a stall. But it may
    // send an opening again after a later one.
    boolean isNextAtSameNode =
        rival != null
            && !open.isRepeat()
            && open.openNanos() < StallDetector.STALL_NANOS
            && delivery.readNanos() - rival.openedNanos() >= 0
            && rival.node().equals(delivery.origin());
    if (rival != null && !isNextAtSameNode && rival.openedNanos() - openedNanos > 0) {
      long silenceNanos = shard.silenceNanos(row, delivery.readNanos());
      boolean hasOutlived =
          spec.incarnation() == shard.spec(row).incarnation()
              && silenceNanos > recentNanos
              && silenceNanos != Shard.SILENCE_UNKNOWN;
      if (hasOutlived || (!open.isRepeat() && delivery.waitedNanos() > StallDetector.STALL_NANOS)) {
        // A stall has dated it, so it may be the younger one. Its client then connects again.
        return SenderTracker.STALE;
      }
      actions.onIgnoredSender(
          spec,
          holder.details().caller(),
          rival.details().caller(),
          shard.spec(row).incarnation(),
          nowNanos);
      return Status.REPLACED;
    }
    boolean wasConnected = known != null && known.transport() == Transport.TCP;
    // The last owner may have failed before it saved a new client or a restart. Nobody else would
    // report that incarnation.
    boolean isNextIncarnation = known != null && spec.incarnation() > known.incarnation();
    boolean isUnsaved = known == null ? !mayBeKnown : isNextIncarnation && known.incarnation() != 0;
    boolean mustBeRecent = open.isRepeat() && !isUnsaved;
    Priority priority = !wasConnected || isRun ? Priority.CHANGE : Priority.BEAT;
    boolean isNews =
        nowNanos - delivery.earliestNanos() <= (mustBeRecent ? recentNanos : Report.AGE_NANOS_MAX)
            && !senders.isOutdated(delivery, priority, row, nowNanos);
    // A connection that the client has not left speaks for it, however long it has been silent.
    boolean isStillInUse =
        open.isRepeat()
            && wasConnected
            && (senders.holder(row) != null
                || !ReportPrecedence.mayPredateBeat(
                    delivery, shard.silenceNanos(row, nowNanos), nowNanos));

    if (open.isRepeat() && row != Shard.NONE) {
      // A node that has stalled cannot date its connections, so this one may follow the last close.
      shard.onStillConnected(row, nowNanos);
    }
    Reply reply = Reply.APPLIED;
    if (!isNews && !isStillInUse) {
      return open.isRepeat() ? Status.OUTDATED : SenderTracker.STALE;
    } else if (isRun) {
      boolean wasService = senders.isFromHolder(delivery, row) && !senders.isInRun(row);
      if (wasService || spec.incarnation() != shard.spec(row).incarnation()) {
        runs.startRun(delivery, shard.declareJob(spec, nowNanos), nowNanos);
        changed.add(spec.id());
      }
    } else if (known != null && known.isJob()) {
      // The job was retired, so its id is free.
      reply = registerConnection(open, mayBeKnown, nowNanos);
    } else if ((wasConnected || (known != null && shard.verdict(row) == Verdict.DEAD))
        && isEndOfSameIncarnation(row, spec, nowNanos)) {
      // It may only be back to repeat its goodbye or failure. If it lives, its next beat says so.
      reply = Reply.APPLIED;
    } else if (!open.isRepeat() || !wasConnected || isUnsaved || (isNextIncarnation && isNews)) {
      reply = registerConnection(open, mayBeKnown, nowNanos);
    } else if (isNews) {
      shard.onLateBeat(row, -1, Math.max(0, nowNanos - delivery.readNanos()), nowNanos);
    }
    if (reply instanceof Reply.Applied) {
      senders.replace(rival, known, holder.details().caller(), spec, nowNanos);
      shard.attach(shard.rowOf(spec.id()), holder);
    }
    return reply;
  }

  /** Whether this incarnation has just said goodbye or reported its failure. */
  boolean isEndOfSameIncarnation(int row, ClientSpec spec, long nowNanos) {
    return shard.verdict(row).isOver()
        && spec.incarnation() != 0
        && spec.incarnation() == shard.spec(row).incarnation()
        && precedence.durableReportAgeNanos(spec.id(), nowNanos) >= 0;
  }

  private Reply registerConnection(Report.Open open, boolean mayBeKnown, long nowNanos) {
    ClientSpec spec = open.spec();
    ClientSpec paced = shard.pacing().underLoad(spec);
    boolean isNew = shard.rowOf(spec.id()) == Shard.NONE && !mayBeKnown && !open.isRepeat();
    Reply.Refused later = isNew && !spec.anonymous() ? actions.admit(spec.id()) : null;
    Reply.Refused full =
        later != null
            ? later
            : senders.register(paced, open.details().caller(), mayBeKnown, nowNanos);
    // A client that was registered before may still follow an interval from that time.
    boolean mayDiffer =
        open.isRepeat() && spec.preferences().chosen() && spec.preferences().follows();
    boolean isChosen = mayDiffer || paced.intervalNanos() != spec.intervalNanos();
    return full != null
        ? full
        : new Reply.Applied(0, isChosen ? (int) (paced.intervalNanos() / MILLI) : 0);
  }

  Reply onClosed(Delivery delivery, Report.Closed closed, int row, long nowNanos) {
    if (shard.verdict(row) == Verdict.LEFT
        && !shard.jobs().contains(row)
        && !senders.isFromHolder(delivery, row)) {
      // The client may have come back on this connection. Its access node then describes that.
      return Status.UNKNOWN;
    }
    // After a takeover or a stall the connection is unknown, but nothing newer has been heard.
    boolean isUnheard =
        senders.holder(row) == null
            && (shard.silenceNanos(row, nowNanos) == Shard.SILENCE_UNKNOWN
                || shard.isStillConnected(row))
            && shard.spec(row).transport() == Transport.TCP;
    // The beat that ended a silence may have come before its connection was known here. If there
    // was one, the access node now describes it.
    Reply reply = shard.isQuiet(row) ? Status.UNKNOWN : Reply.APPLIED;
    if (!senders.isFromHolder(delivery, row) && !isUnheard) {
      ActiveConnection holder = senders.holder(row);
      // A stall can give two connections of one node the same age, so the closed one would win.
      boolean mayBeYounger =
          holder != null && holder.isRepeat() && !holder.node().equals(delivery.origin());
      return mayBeYounger ? Status.UNKNOWN : reply;
    }
    shard.attach(row, null);
    shard.onDisconnected(row);
    if (closed.cause() == Report.Closed.Cause.LOST) {
      shard.blind().onClose(delivery.waitedNanos(), shard.spec(row).intervalNanos(), nowNanos);
      shard.onLateClose(row, delivery.earliestNanos(), nowNanos);
    } else if (shard.spec(row).anonymous()) {
      shard.drop(row);
    } else if (closed.cause() == Report.Closed.Cause.RELEASED) {
      shard.onAccessNodeLost(row, delivery.origin(), nowNanos);
    }
    return reply;
  }

  void onAccessNodeLost(String node, long nowNanos) {
    shard.forEachRow(row -> {
      ActiveConnection holder = senders.holder(row);
      if (holder != null && holder.node().equals(node)) {
        shard.attach(row, null);
        shard.onAccessNodeLost(row, node, nowNanos);
      }
    });
  }
}
