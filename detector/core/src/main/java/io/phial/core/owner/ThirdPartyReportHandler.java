package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;

import io.phial.Verdict;
import io.phial.core.check.CheckWindow;
import io.phial.core.owner.ReportPrecedence.Priority;
import io.phial.core.report.Caller;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.ProbeResult;

/**
 * Applies what probes, agents and the MQTT broker have seen. The broker yields to any other sender.
 */
final class ThirdPartyReportHandler extends ReportHandler {

  ThirdPartyReportHandler(SenderTracker senders) {
    super(senders);
  }

  /** The operator chose the targets of probes, so no quota applies. */
  Reply onProbed(Delivery delivery, Report.Probed probed, int row, long nowNanos) {
    ClientSpec spec = probed.spec();
    if (row != Shard.NONE) {
      // A client that has beaten until now must register again, and is then refused.
      senders.replace(senders.holder(row), shard.spec(row), Caller.UNKNOWN, spec, nowNanos);
      if (probed.result().outcome() == ProbeResult.Outcome.PORT_CLOSED) {
        actions.onPortClosed(spec.id(), shard.snapshot(row, nowNanos).beats(), nowNanos);
      }
    }
    long beganNanos = delivery.readNanos() - probed.ageMillis() * MILLI;
    if (shard.probed().onResult(spec, probed.result(), probed.failures(), beganNanos, nowNanos)) {
      changed.add(spec.id());
    }
    actions.onPayload(spec.id(), Report.Probed.PROTOCOL, new byte[0], nowNanos);
    return Reply.APPLIED;
  }

  /** Results count only from the sender that speaks for the client. Its next ones repeat them. */
  Reply onChecks(Delivery delivery, Report.Checks checks, int row, long nowNanos) {
    boolean mayBeReplayed = shard.isOvertaken(row, SenderTracker.sequence(delivery));
    if (mayBeReplayed
        || senders.isFromReplaced(delivery, row)
        || shard.verdict(row) == Verdict.LEFT) {
      return Status.OUTDATED;
    }
    CheckWindow window = shard.checks().of(row);
    boolean wasDown = shard.verdict(row) == Verdict.DEAD && window != null && window.isFailing();
    shard.onChecks(row, checks.results(), delivery.readNanos(), delivery.waitedNanos(), nowNanos);
    if (wasDown && window != null && !window.isFailing()) {
      // The first beat on a new connection may only precede a repeated failure. A pass does not.
      shard.onLateBeat(row, -1, Math.max(0, nowNanos - delivery.readNanos()), nowNanos);
    }
    return Reply.APPLIED;
  }

  Reply onProbeFailed(Report.ProbeFailed probe, int row, boolean mayBeKnown, long nowNanos) {
    ClientSpec spec = probe.spec();
    Runnable list = () -> shard.onProbeFailed(spec, probe.check(), nowNanos);
    if (senders.isViaBroker(row)) {
      changed.add(spec.id());
    }
    if (precedence.durableReportAgeNanos(spec.id(), nowNanos) >= 0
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

  /**
   * Whether the broker may speak for a client: one that it has registered, or one that nothing
   * watches. Phial cannot tell who published a message, so any other sender takes an id from the
   * broker, and the broker takes none.
   */
  private boolean isOpenToBroker(int row) {
    return row == Shard.NONE || senders.isViaBroker(row) || senders.isStandIn(row);
  }

  Reply onBrokerMessage(
      Delivery delivery, Report.BrokerMessage message, int row, boolean mayBeKnown, long nowNanos) {
    ClientSpec spec = message.spec();
    if (!isOpenToBroker(row)) {
      return Status.REPLACED;
    } else if (row == Shard.NONE && mayBeKnown) {
      // The unread record may be another sender's. It gives a device time for its next message,
      // but a fixed timeout may not last that long.
      return spec.hasTimeout() ? Status.NOT_NOW : Status.OUTDATED;
    } else if (senders.isViaBroker(row)
        && senders.isOutdated(delivery, Priority.BEAT, row, nowNanos)) {
      return Status.OUTDATED;
    } else if (message.mayRegister()
        && (!senders.isViaBroker(row) || needsRegistration(row, spec))) {
      Reply.Refused full = senders.register(spec, Caller.BROKER, false, nowNanos);
      return full != null ? full : Reply.APPLIED;
    } else if (senders.isViaBroker(row)) {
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

  Reply onWill(Delivery delivery, Report.Will will, int row, long nowNanos) {
    if (!isOpenToBroker(row)) {
      return Status.REPLACED;
    } else if (senders.isViaBroker(row) && will.isRetained()) {
      shard.broker().onRetainedWill(row);
    } else if (senders.isViaBroker(row)) {
      shard.onLateClose(row, delivery.earliestNanos(), nowNanos);
    }
    return Reply.APPLIED;
  }
}
