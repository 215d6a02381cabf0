package io.phial.core.owner;

import io.phial.core.shard.Shard;
import java.util.Set;

/** The base of the handlers for each kind of report. {@link ReportDispatcher} picks the handler. */
abstract class ReportHandler {
  final Shard shard;
  final ReportPrecedence precedence;
  final Owner.Actions actions;
  final SenderTracker senders;

  /** The ids that must be saved, although their verdicts may not have changed. */
  final Set<String> changed;

  ReportHandler(SenderTracker senders) {
    this.shard = senders.shard;
    this.precedence = senders.precedence;
    this.actions = senders.actions;
    this.senders = senders;
    this.changed = senders.changed;
  }
}
