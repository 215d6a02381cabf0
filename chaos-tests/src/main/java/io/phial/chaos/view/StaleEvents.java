package io.phial.chaos.view;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.demo.DemoNode;
import io.phial.demo.VerdictEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds client events that a node logs under an outdated view after being declared DEAD. Poll
 * often, because the log keeps only recent events.
 */
final class StaleEvents {
  private final DemoNode witness;
  private final String judge;
  private final long epoch;
  private final List<JsonNode> found = new ArrayList<>();
  private String last;

  /** Starts at the end of the log. Events from {@code judge} up to {@code epoch} are stale. */
  StaleEvents(DemoNode witness, String judge, long epoch) throws IOException, InterruptedException {
    this.witness = witness;
    this.judge = judge;
    this.epoch = epoch;
    this.last = EventFeed.lastId(witness);
  }

  void read() throws IOException, InterruptedException {
    for (JsonNode event : EventFeed.after(witness, last)) {
      last = event.path("place").asText();
      if (event.path("kind").asText().equals(VerdictEvent.CLIENT)
          && event.path("judge").asText().equals(judge)
          && event.path("epoch").asLong() <= epoch) {
        found.add(event);
      }
    }
  }

  List<JsonNode> found() {
    return found;
  }
}
