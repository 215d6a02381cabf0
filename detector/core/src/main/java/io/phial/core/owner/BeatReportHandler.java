package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.owner.ReportPrecedence.Priority;
import io.phial.core.owner.SenderTracker.ActiveConnection;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.Router;
import io.phial.core.routing.StallDetector;
import io.phial.core.shard.SessionAllocator;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Profiles;
import java.util.Objects;

/** Applies beats and registrations. A beat that declares nothing new changes only the timing. */
final class BeatReportHandler extends ReportHandler {
  private static final Reply.Refused SLOT_FULL = new Reply.Refused("slot full", 500);

  /** The answer to an older registration might come after its access node has given up. */
  private static final long REGISTRATION_NANOS_MAX = Router.ANSWER_NANOS * 3 / 4;

  private final Profiles profiles;
  private final SessionAllocator sessions;
  private final DurableReportHandler durableReports;

  BeatReportHandler(
      SenderTracker senders,
      Profiles profiles,
      SessionAllocator sessions,
      DurableReportHandler durableReports) {
    super(senders);
    this.profiles = profiles;
    this.sessions = sessions;
    this.durableReports = durableReports;
  }

  /**
   * Handles the reports of a registered client that are neither durable reports nor registrations.
   */
  Reply onSignOfLife(Delivery delivery, int row, long nowNanos) {
    Report report = delivery.report();
    if (report.from() instanceof Sender.Connected && !senders.isFromHolder(delivery, row)) {
      // The access node then describes the connection, with the time of this beat.
      return Status.UNKNOWN;
    }
    if (senders.isOutdated(delivery, Priority.BEAT, row, nowNanos)) {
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

  private static boolean isLate(Delivery delivery, long nowNanos) {
    return nowNanos - delivery.readNanos() > ReportPrecedence.LATE_NANOS
        || delivery.waitedNanos() > StallDetector.STALL_NANOS;
  }

  /** Counts a beat, and returns false if it is a duplicate. */
  private boolean countBeat(Delivery delivery, int row, long nowNanos) {
    if (isLate(delivery, nowNanos)) {
      long ageNanos = Math.max(0, nowNanos - delivery.readNanos());
      return shard.onLateBeat(row, SenderTracker.sequence(delivery), ageNanos, nowNanos);
    }
    if (senders.isFromHolder(delivery, row)) {
      countBeatOfHolder(row, nowNanos);
      return true;
    }
    return shard.onBeat(row, SenderTracker.sequence(delivery), nowNanos);
  }

  void countBeatOfHolder(int row, long nowNanos) {
    if (shard.jobs().contains(row)) {
      return;
    }
    if (Objects.requireNonNull(senders.holder(row)).details().isKeepAlive()) {
      shard.onKeepAlive(row, nowNanos);
    } else {
      shard.onBeat(row, -1, nowNanos);
    }
  }

  /** Returns the reply to a beat. Allocates only if the client must change its interval. */
  Reply afterBeat(int row) {
    if (shard.jobs().contains(row)) {
      // Otherwise an operator has made this service a job.
      return senders.isInRun(row) ? Reply.APPLIED : Status.UNKNOWN;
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

  Reply onRegister(
      Delivery delivery, Report.Register register, int row, boolean mayBeKnown, long nowNanos) {
    if (nowNanos - delivery.readNanos() > REGISTRATION_NANOS_MAX) {
      return Status.OUTDATED;
    } else if (senders.isOutdated(delivery, Priority.CHANGE, row, nowNanos)) {
      return SenderTracker.STALE;
    }
    ClientSpec declared = register.spec();
    actions.onConnectionlessSender(declared, register.caller(), nowNanos);
    ActiveConnection holder = senders.holder(row);
    ClientSpec known = holder == null ? null : shard.spec(row);
    ClientSpec spec = shard.pacing().underLoad(declared);
    SessionAllocator.Allocation given = sessions.give(shard, spec);
    ClientSpec named = spec.withSession(given.current(), spec.intervalNanos());
    boolean isSame = row != Shard.NONE && named.equals(shard.spec(row));
    boolean isSaved = isSame && !changed.contains(spec.id());
    // A hello has no counter, and its copy must not end the announced silence that has overtaken
    // it. After a failure or a goodbye, a hello is how a client comes back.
    long statedNanos = precedence.durableReportAgeNanos(spec.id(), nowNanos);
    boolean isCopy =
        isSame
            && !shard.verdict(row).isOver()
            && statedNanos >= 0
            && statedNanos < REGISTRATION_NANOS_MAX;
    Reply.Refused full =
        given.session() == 0
            ? SLOT_FULL
            : isCopy ? null : senders.register(named, register.caller(), mayBeKnown, nowNanos);
    if (full != null) {
      return full;
    } else if (isSaved) {
      // A whole fleet may register again after it has missed some acks. That is only a beat.
      changed.remove(spec.id());
    }
    senders.replace(holder, known, register.caller(), spec, nowNanos);
    boolean asDeclared = spec.intervalNanos() == declared.intervalNanos();
    return new Reply.Applied(
        given.session(), asDeclared ? 0 : (int) (spec.intervalNanos() / MILLI));
  }

  Reply onDeclaredBeat(
      Delivery delivery,
      Report.DeclaredBeat beat,
      int registeredRow,
      boolean mayBeKnown,
      long nowNanos) {
    ClientSpec spec = beat.spec();
    boolean isRegistered = registeredRow != Shard.NONE && isRegisteredAs(registeredRow, spec);
    boolean changesMore =
        !isRegistered || beat.quietMillis() > 0 || senders.holder(registeredRow) != null;
    if (senders.isOutdated(
            delivery, changesMore ? Priority.CHANGE : Priority.BEAT, registeredRow, nowNanos)
        || (isRegistered
            && senders.isSpentSilence(delivery, beat.quietMillis(), registeredRow, nowNanos))) {
      return Status.OUTDATED;
    }
    // The address alone proves nothing, because one client's requests may pass several proxies.
    if (spec.incarnation() != 0) {
      actions.onConnectionlessSender(spec, beat.caller(), nowNanos);
    }
    int row = registeredRow;
    Reply reply = Reply.APPLIED;
    if (isRegistered) {
      // The client may have left its connection. If not, the next beat there attaches it again.
      shard.attach(row, shard.spec(row).session() == 0 ? null : SenderTracker.OUTSIDE_SESSION);
      countBeat(delivery, row, nowNanos);
      reply = afterBeat(row);
    } else {
      ActiveConnection holder = senders.holder(row);
      ClientSpec known = holder == null ? null : shard.spec(row);
      boolean isNew = row == Shard.NONE ? !mayBeKnown : shard.verdict(row) == Verdict.LEFT;
      Reply.Refused refusal = isNew ? actions.admit(spec.id()) : null;
      refusal =
          refusal != null
              ? refusal
              : senders.register(
                  shard.pacing().underLoad(withKnownLabels(spec, row)),
                  beat.caller(),
                  mayBeKnown,
                  nowNanos);
      if (refusal != null) {
        return refusal;
      }
      senders.replace(holder, known, beat.caller(), spec, nowNanos);
      row = shard.rowOf(spec.id());
    }
    actions.onPayload(spec.id(), beat.shownProtocol(), beat.payload(), nowNanos);
    if (beat.quietMillis() > 0) {
      durableReports.announce(delivery, row, beat.quietMillis(), nowNanos);
    }
    if (!reply.equals(Reply.APPLIED) || !spec.preferences().chosen()) {
      return reply;
    }
    // If the client ignores its assigned interval, do not recommend its observed one.
    long nanos =
        shard.isIntervalOverridden(row) ? spec.intervalNanos() : shard.spec(row).intervalNanos();
    return new Reply.Applied(0, (int) (nanos / MILLI));
  }

  /** Whether a beat declares nothing that the row does not have. */
  private boolean isRegisteredAs(int row, ClientSpec spec) {
    ClientSpec known = shard.spec(row);
    // Do not register a client again just because it repeats an interval that it does not keep, or
    // the preferences from which its interval was chosen.
    boolean sameInterval =
        spec.preferences().chosen()
            ? spec.preferences().equals(known.preferences())
            : spec.intervalNanos() == 0
                || spec.intervalNanos() == known.intervalNanos()
                || spec.intervalNanos() == shard.overruledIntervalNanos(row);
    boolean sameGrace =
        spec.graceNanos() == known.graceNanos()
            || (!spec.hasTimeout() && spec.intervalNanos() == 0);
    return shard.verdict(row) != Verdict.LEFT
        && !shard.hasNeverCome(row)
        && !known.preferences().viaBroker()
        && (senders.holder(row) != null || known.transport() == Transport.UDP)
        && sameGrace
        && sameInterval
        && isSameOrUnsaid(spec.machine(), known.machine())
        && isSameOrUnsaid(spec.zone(), known.zone())
        && isSameOrUnsaid(spec.address(), known.address())
        && profiles.of(spec.profile()).equals(profiles.of(known.profile()))
        && spec.incarnation() <= known.incarnation();
  }

  /** A beat that omits a label keeps it, also if it changes something else. A restart drops it. */
  private ClientSpec withKnownLabels(ClientSpec spec, int row) {
    ClientSpec known =
        (row == Shard.NONE || shard.verdict(row) == Verdict.LEFT) ? null : shard.spec(row);
    if (known == null || known.incarnation() != spec.incarnation()) {
      return spec;
    }
    return spec.withZone(spec.zone().isEmpty() ? known.zone() : spec.zone())
        .withMachine(spec.machine().isEmpty() ? known.machine() : spec.machine())
        .withAddress(spec.address().isEmpty() ? known.address() : spec.address());
  }

  private static boolean isSameOrUnsaid(String declared, String known) {
    return declared.isEmpty() || declared.equals(known);
  }
}
