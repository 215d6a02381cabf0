package io.phial.core.owner;

import io.phial.core.shard.Shard;
import java.util.Set;

/** What the rules for each kind of report work on. {@link ReportHandler} picks the rule. */
abstract class ReportRules {
  final Shard shard;
  final Precedence precedence;
  final Owner.Actions actions;
  final Senders senders;

  /** The ids that must be saved, although their verdicts may not have changed. */
  final Set<String> changed;

  ReportRules(Senders senders) {
    this.shard = senders.shard;
    this.precedence = senders.precedence;
    this.actions = senders.actions;
    this.senders = senders;
    this.changed = senders.changed;
  }
}
