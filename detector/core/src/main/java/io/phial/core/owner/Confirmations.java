package io.phial.core.owner;

import static io.phial.common.Nanos.SECOND;

import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;

/** The statements that an owner has applied and not yet confirmed. Not thread-safe. */
final class Confirmations {
  /**
   * The store counts as away once it has saved no waiting statement for this long. A store that is
   * only slow must not count, or a confirmed statement could be lost with its owner. The access
   * node waits 8 s for the answer.
   */
  private static final long STORE_NANOS_MAX = 6 * SECOND;

  private static final int WAITING_MAX = 1 << 15;

  private static final class Waiting {
    final Delivery delivery;
    final Reply reply;
    boolean isSaved;

    Waiting(Delivery delivery, Reply reply) {
      this.delivery = delivery;
      this.reply = reply;
    }
  }

  private final Map<Long, Waiting> waiting = new LinkedHashMap<>();
  private final BiConsumer<Delivery, Reply> answer;
  private long lastNumber;

  /** Since when a statement has waited without any being saved. */
  private long sinceNanos;

  private boolean isStoreAway;

  Confirmations(BiConsumer<Delivery, Reply> answer) {
    this.answer = answer;
  }

  boolean isFull() {
    return waiting.size() >= WAITING_MAX;
  }

  boolean isStoreAway() {
    return isStoreAway;
  }

  /** Returns the number under which the store must report the statement's record as saved. */
  long add(Delivery delivery, Reply reply, long nowNanos) {
    sinceNanos = waiting.isEmpty() ? nowNanos : sinceNanos;
    waiting.put(++lastNumber, new Waiting(delivery, reply));
    return lastNumber;
  }

  void onSaved(long number, long nowNanos) {
    sinceNanos += Math.max(0, nowNanos - sinceNanos);
    isStoreAway = false;
    Waiting statement = waiting.get(number);
    if (statement != null) {
      statement.isSaved = true;
    }
  }

  /** Confirms, in order, what the store has. While it is away, the owner suffices. */
  void confirm(long nowNanos) {
    for (Iterator<Waiting> all = waiting.values().iterator(); all.hasNext(); ) {
      Waiting next = all.next();
      isStoreAway |= !next.isSaved && nowNanos - sinceNanos >= STORE_NANOS_MAX;
      if (!next.isSaved && !isStoreAway) {
        return;
      }
      all.remove();
      answer.accept(next.delivery, next.reply);
    }
  }

  /** Keeps a stall of this node from looking like an absence of the store. */
  void onStall(long nowNanos) {
    sinceNanos = nowNanos;
  }

  /** Returns the statements of these slots to their access nodes, for the next owner. */
  void giveBack(IntPredicate slots) {
    // The records of these slots are never saved, so nothing else might end the absence.
    isStoreAway = false;
    for (Iterator<Waiting> all = waiting.values().iterator(); all.hasNext(); ) {
      Delivery delivery = all.next().delivery;
      if (slots.test(delivery.report().slot())) {
        all.remove();
        answer.accept(delivery, Reply.Status.NOT_NOW);
      }
    }
  }
}
