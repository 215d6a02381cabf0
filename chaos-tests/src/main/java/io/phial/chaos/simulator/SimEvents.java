package io.phial.chaos.simulator;

import io.phial.chaos.checker.History;
import io.phial.node.events.EventJournal;
import io.phial.node.events.EventOrigin;
import io.phial.node.events.EventService;
import io.phial.node.events.VerdictEvent;
import io.phial.node.view.SlotOwners;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Runs the real {@link EventService} of one node, and reads its journal as a subscriber does. */
final class SimEvents {
  /** More than any run has. */
  private static final int CAPACITY = 50_000;

  final EventService service;

  private final SimProcess process;
  private final List<History.Event> read = new ArrayList<>();
  private long next = -1;

  SimEvents(SimProcess process, SlotOwners slots) {
    this.process = process;
    service = new EventService(process.replicatedStore, process::gossip, slots, CAPACITY);
    var _ = service.journal().subscribe(this::readOn);
  }

  /** Returns the events about clients, in the order in which this node serves them. */
  List<History.Event> journal() {
    return List.copyOf(read);
  }

  private void readOn() {
    EventJournal journal = service.journal();
    if (!journal.isLoaded()) {
      return;
    }
    EventJournal.Page page =
        journal.read(next < 0 ? journal.after("0").position() : next, CAPACITY);
    next = page.next();
    for (EventJournal.Item item : page.items()) {
      if (item.event().kind() == VerdictEvent.Kind.CLIENT) {
        History.Event event = asSeen(item.event());
        read.add(event);
        process.run.history.add(event);
      }
    }
  }

  private History.Event asSeen(VerdictEvent event) {
    EventOrigin origin = Objects.requireNonNull(event.origin());
    return new History.Event(
        origin.judge() + "/" + origin.life() + "/" + origin.number(),
        event.id(),
        event.to(),
        origin.partial(),
        event.reason(),
        process.run.trueMillis(event.atEpochMillis()),
        process.run.nowMillis());
  }
}
