package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;

import io.phial.core.owner.ReportPrecedence.Priority;
import io.phial.core.report.Caller;
import io.phial.core.report.ConnectionDetails;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Sender;
import io.phial.core.routing.StallDetector;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which sender speaks for each client, and so whether a report is current. Not thread-safe.
 */
final class SenderTracker {
  /**
   * The connection that speaks for a client. Attached to the client's row.
   *
   * @param isRun whether it is one run of an expected job. Its beats then count for nothing.
   * @param isRepeat whether its node has only described it again, so that a younger one may exist
   */
  record ActiveConnection(
      String node,
      int number,
      long openedNanos,
      ConnectionDetails details,
      boolean isRun,
      boolean isRepeat) {}

  /** Attached instead if a datagram client has also beaten outside its session. */
  static final Object OUTSIDE_SESSION = new Object();

  static final Reply.Refused STALE = new Reply.Refused("node was paused", 100);

  final Shard shard;
  final ReportPrecedence precedence;
  final Set<String> changed;
  final Owner.Actions actions;

  SenderTracker(
      Shard shard, ReportPrecedence precedence, Set<String> changed, Owner.Actions actions) {
    this.shard = shard;
    this.precedence = precedence;
    this.changed = changed;
    this.actions = actions;
  }

  @Nullable ActiveConnection holder(int row) {
    return row != Shard.NONE && shard.attachment(row) instanceof ActiveConnection holder
        ? holder
        : null;
  }

  @Nullable ConnectionDetails connection(int row) {
    ActiveConnection holder = holder(row);
    return holder == null ? null : holder.details;
  }

  boolean isHeldBy(int row, String node, int number) {
    ActiveConnection holder = holder(row);
    return holder != null && holder.number == number && holder.node.equals(node);
  }

  boolean isFromHolder(Delivery delivery, int row) {
    return delivery.report().from() instanceof Sender.Connected from
        && isHeldBy(row, delivery.origin(), from.number());
  }

  /** Whether a report's connection is clearly older than the stall in which it has waited. */
  boolean hasStayedConnected(Delivery delivery, int row) {
    ActiveConnection holder = holder(row);
    return holder != null
        && isFromHolder(delivery, row)
        && delivery.earliestNanos() - holder.openedNanos > StallDetector.STALL_NANOS;
  }

  /** Whether the report comes from a connection, and another one speaks for the client. */
  boolean isFromReplaced(Delivery delivery, int row) {
    return delivery.report().from() instanceof Sender.Connected
        && holder(row) != null
        && !isFromHolder(delivery, row);
  }

  boolean isInRun(int row) {
    ActiveConnection holder = holder(row);
    return holder != null && holder.isRun;
  }

  boolean isViaBroker(int row) {
    return row != Shard.NONE && shard.spec(row).preferences().viaBroker();
  }

  /** Whether a row only stands for an expected client of which nothing was ever heard. */
  boolean isStandIn(int row) {
    return shard.hasNeverCome(row) && !shard.hasNeverAnswered(row);
  }

  /** See {@link ReportPrecedence#isOutdated}. */
  boolean isOutdated(Delivery delivery, Priority priority, int row, long nowNanos) {
    if (row == Shard.NONE) {
      return false;
    }
    long silenceNanos = shard.silenceNanos(row, nowNanos);
    boolean isBeating = silenceNanos != Shard.SILENCE_UNKNOWN && !shard.verdict(row).isOver();
    boolean followsBeats =
        delivery.report().from() instanceof Sender.Datagram
            ? shard.attachment(row) != OUTSIDE_SESSION
            : isFromHolder(delivery, row);
    return precedence.isOutdated(
        shard.id(row), delivery, priority, silenceNanos, isBeating, followsBeats, nowNanos);
  }

  /** Whether an announced silence is already over, and is outdated as a plain beat too. */
  boolean isSpentSilence(Delivery delivery, int millis, int row, long nowNanos) {
    return nowNanos - delivery.readNanos() >= millis * MILLI
        && isOutdated(delivery, Priority.BEAT, row, nowNanos);
  }

  static int sequence(Delivery delivery) {
    return delivery.report().from() instanceof Sender.Datagram from ? from.sequence() : -1;
  }

  Reply.@Nullable Refused register(
      ClientSpec spec, Caller caller, boolean mayBeKnown, long nowNanos) {
    Reply.Refused full = actions.register(spec, caller, mayBeKnown, nowNanos);
    if (full == null) {
      changed.add(spec.id());
    }
    return full;
  }

  /** Tells a connection that another sender has taken its id. */
  void replace(
      @Nullable ActiveConnection before,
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
}
