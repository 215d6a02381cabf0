package io.phial.node.events;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.vertx.core.Future;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Tells this node's readers that a client is ALIVE when their last event wrongly says otherwise.
 *
 * <p>In a partition, each side declares the other side's clients DEAD and marks that as partial.
 * The node that heard such a client all along never changes its verdict, so no event would follow.
 * Once the cluster is whole again, this class looks those clients up. Runs on one event loop.
 */
final class StaleVerdictRepair {
  /** Slots and records need a few seconds to return to their owners. */
  private static final int SETTLE_TICKS = 5;

  /** The node that did not hear the client may answer for it a while longer, so ask repeatedly. */
  private static final int CONFIRMATIONS = 6;

  private static final int RETRY_TICKS = 10;
  private static final int LOOKUPS_PER_TICK = 500;
  private static final int PAGE = 1_024;
  private static final String ALIVE = "ALIVE";

  private record Lookup(VerdictEvent last, long dueTick, int confirmations) {}

  private final EventJournal journal;
  private final int clientsMax;
  private final Function<String, Future<StatusFeed.Present>> lookup;
  private final Consumer<VerdictEvent> readers;
  private final Counter overflows;
  private final Map<String, Lookup> unconfirmed = new LinkedHashMap<>();
  private long position;
  private boolean isDoubting;
  private long ticks;
  private int wholeTicks;
  private Future<Void> round = Future.succeededFuture();

  /**
   * Creates the repair task.
   *
   * @param clientsMax how many clients may wait to be looked up
   * @param lookup the present verdict of a client; completes on this class's event loop
   * @param readers receives the corrections
   */
  StaleVerdictRepair(
      EventJournal journal,
      int clientsMax,
      Function<String, Future<StatusFeed.Present>> lookup,
      Consumer<VerdictEvent> readers,
      MeterRegistry meters) {
    this.journal = journal;
    this.clientsMax = clientsMax;
    this.lookup = lookup;
    this.readers = readers;
    this.overflows = meters.counter("phial.events.unchecked");
  }

  /**
   * Call once a second.
   *
   * @param isWhole whether this node reaches all nodes of the shared view
   */
  void tick(boolean isWhole) {
    ticks++;
    readJournal();
    wholeTicks = isWhole ? Math.min(SETTLE_TICKS, wholeTicks + 1) : 0;
    if (unconfirmed.isEmpty() || wholeTicks < SETTLE_TICKS || !round.isComplete()) {
      return;
    }
    List<Lookup> due =
        unconfirmed.values().stream()
            .takeWhile(next -> next.dueTick() <= ticks)
            .limit(LOOKUPS_PER_TICK)
            .toList();
    // Look clients up sequentially to leave bus capacity for API queries.
    for (Lookup next : due) {
      round = round.transform(before -> check(next));
    }
  }

  /**
   * Doubts the suspicions in the journal, because this node was declared dead. It may have raised
   * some before it noticed the partition, and their owners never learn of them.
   */
  void onOwnDeath() {
    isDoubting = true;
    position = 0;
    readJournal();
    isDoubting = false;
  }

  private Future<Void> check(Lookup asked) {
    return lookup
        .apply(asked.last().id())
        .otherwise(new StatusFeed.Present(List.of(), false))
        .andThen(answer -> onAnswer(asked, answer.result()))
        .mapEmpty();
  }

  private void onAnswer(Lookup asked, StatusFeed.Present answer) {
    VerdictEvent last = asked.last();
    readJournal();
    if (!unconfirmed.remove(last.id(), asked)) {
      return; // a newer event came meanwhile
    }
    String verdict = answer.statuses().isEmpty() ? "" : answer.statuses().get(0).verdict();
    if (verdict.equals(ALIVE)) {
      readers.accept(
          new VerdictEvent(
              System.currentTimeMillis(),
              VerdictEvent.Kind.CLIENT,
              last.id(),
              last.to(),
              ALIVE,
              "beats are arriving; the previous verdict came from a node that missed them",
              answer.statuses().get(0).phi(),
              last.incarnation()));
      return;
    }
    boolean isSure = answer.isWhole() && !verdict.equals(VerdictEvent.UNKNOWN);
    int confirmations = asked.confirmations() + (isSure ? 1 : 0);
    if (confirmations < CONFIRMATIONS) {
      unconfirmed.put(last.id(), new Lookup(last, ticks + RETRY_TICKS, confirmations));
    }
  }

  private void readJournal() {
    EventJournal.Page page;
    do {
      page = journal.read(position, PAGE);
      page.items().forEach(this::track);
      position = page.next();
    } while (page.items().size() == PAGE);
  }

  private void track(EventJournal.Item item) {
    VerdictEvent event = item.event();
    if (event == null || event.kind() != VerdictEvent.Kind.CLIENT) {
      return;
    }
    unconfirmed.remove(event.id());
    boolean isUnsure =
        item.late()
            || (event.origin() != null && event.origin().partial())
            || (isDoubting && event.to().equals("SUSPECT"));
    if (!isUnsure || event.to().equals(ALIVE)) {
      return;
    }
    if (unconfirmed.size() < clientsMax) {
      unconfirmed.put(event.id(), new Lookup(event, ticks, 0));
    } else {
      overflows.increment();
    }
  }
}
