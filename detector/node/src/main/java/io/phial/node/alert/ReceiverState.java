package io.phial.node.alert;

import io.phial.core.alert.NotificationScheduler;
import io.phial.node.config.AlertReceiver;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** What the {@link AlertSender} keeps about one receiver, under its own lock. */
final class ReceiverState {
  final AlertReceiver receiver;
  final RecentEnds ends = new RecentEnds();
  NotificationScheduler scheduler;
  Future<?> lastRequest = Future.succeededFuture();
  Future<?> lastRepeatOfEnds = Future.succeededFuture();

  /** The last answer that was no success, until all that it concerned has been accepted. */
  @Nullable String error;

  long failingSinceMillis;

  /** When the last request failed, or null if it did not. */
  @Nullable Long failedAtMillis;

  ReceiverState(AlertReceiver receiver, NotificationScheduler scheduler) {
    this.receiver = receiver;
    this.scheduler = scheduler;
  }
}
