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

  private static final int LOOKUPS_PER_TICK = 500;
  private static final int PAGE = 1_024;
  private static final String ALIVE = "ALIVE";

  private final EventJournal journal;
  private final int clientsMax;
  private final Function<String, Future<StatusFeed.Present>> lookup;
  private final Consumer<VerdictEvent> readers;
  private final Counter overflows;
  private final Map<String, VerdictEvent> unconfirmed = new LinkedHashMap<>();
  private long position;
  private int wholeTicks;
  private Future<Void> round = Future.succeededFuture();

  /**
   * Creates it.
   *
   * @param clientsMax how many clients may wait to be looked up
   * @param lookup the present verdict of a client; completes on this class's event loop
   * @param readers takes the corrections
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
    readJournal();
    wholeTicks = isWhole ? Math.min(SETTLE_TICKS, wholeTicks + 1) : 0;
    if (unconfirmed.isEmpty() || wholeTicks < SETTLE_TICKS || !round.isComplete()) {
      return;
    }
    // One after the other, so that the API's questions still find room on the bus.
    for (VerdictEvent last : unconfirmed.values().stream().limit(LOOKUPS_PER_TICK).toList()) {
      round = round.transform(before -> check(last));
    }
  }

  private Future<Void> check(VerdictEvent last) {
    return lookup
        .apply(last.id())
        .otherwise(new StatusFeed.Present(List.of(), false))
        .andThen(answer -> onAnswer(last, answer.result()))
        .mapEmpty();
  }

  private void onAnswer(VerdictEvent last, StatusFeed.Present answer) {
    readJournal();
    if (!unconfirmed.remove(last.id(), last)) {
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
              "its beats arrive; the last verdict came from a node that did not get them",
              answer.statuses().get(0).phi(),
              last.incarnation()));
    } else if (!answer.isWhole() || verdict.equals(VerdictEvent.UNKNOWN)) {
      unconfirmed.put(last.id(), last);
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
    boolean isUnsure = item.late() || (event.origin() != null && event.origin().partial());
    if (!isUnsure || event.to().equals(ALIVE)) {
      return;
    }
    if (unconfirmed.size() < clientsMax) {
      unconfirmed.put(event.id(), event);
    } else {
      overflows.increment();
    }
  }
}
