package io.phial.node.api;

import io.phial.node.events.EventJournal;
import io.phial.node.events.EventJson;
import io.phial.node.events.VerdictEvent;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * One reader of the event stream. It pulls from the journal only as fast as its connection drains,
 * so it needs just a small write queue. Other events stay in the journal or are reported as missed.
 *
 * <p>All methods except {@link #wake} run on the connection's context.
 */
final class EventSubscriber {
  private static final int WRITE_QUEUE_BYTES_MAX = 32 * 1024;
  private static final int BATCH_EVENTS = 64;
  private static final String RETRY_MILLIS = "2000";
  private static final String LOADING = ": the history is still being read\n\n";

  private final Context context;
  private final HttpServerResponse response;
  private final EventJournal journal;
  private final LongConsumer onMissed;
  private final AtomicBoolean isWoken = new AtomicBoolean();
  private final EventJournal.Subscription subscription;
  private final Supplier<EventJournal.Start> start;
  private final EventFilter eventFilter;
  private long position;
  private long idPosition;
  private boolean hasBegun;
  private String lastId = "";
  private boolean isClosed;

  /** Keeps filtered events from causing a write, which would show their time. */
  private boolean isIdDue = true;

  /**
   * Creates a reader. Call {@link #start} to begin writing.
   *
   * @param start supplies the start position once the journal is loaded
   * @param onMissed receives the number of skipped events
   */
  EventSubscriber(
      Context context,
      HttpServerResponse response,
      EventJournal journal,
      Supplier<EventJournal.Start> start,
      EventFilter eventFilter,
      LongConsumer onMissed) {
    this.eventFilter = eventFilter;
    this.context = context;
    this.response = response;
    this.journal = journal;
    this.start = start;
    this.onMissed = onMissed;
    this.subscription = journal.subscribe(this::wake);
  }

  void start() {
    response.setWriteQueueMaxSize(WRITE_QUEUE_BYTES_MAX);
    response.drainHandler(nothing -> pump());
    if (!journal.isLoaded()) {
      // A browser never retries a rejected request, but it waits on an open stream.
      write(LOADING);
    }
    pump();
  }

  // The retry line precedes the first event and shows the reader that its subscription is active.
  private void begin() {
    hasBegun = true;
    long nowMillis = System.currentTimeMillis();
    EventJournal.Start from = start.get();
    position = from.position();
    write("retry: " + RETRY_MILLIS + "\n: now " + nowMillis + "\n\n");
    if (from.missed() != 0) {
      write(gap(from.missed()));
    }
  }

  /** Signals new events. Thread-safe; queues at most one task at a time. */
  private void wake() {
    if (isWoken.compareAndSet(false, true)) {
      context.runOnContext(nothing -> {
        isWoken.set(false);
        pump();
      });
    }
  }

  private void pump() {
    if (!hasBegun && !isClosed && journal.isLoaded()) {
      begin();
    }
    while (hasBegun && !isClosed && !response.writeQueueFull()) {
      EventJournal.Page page = journal.read(position, BATCH_EVENTS);
      if (page.missed() == 0 && page.items().isEmpty()) {
        writeIdIfChanged();
        return;
      }
      String text = text(page);
      position = page.next();
      if (text.isEmpty()) {
        // Filtered events never fill the write queue, so give other work a turn.
        wake();
        return;
      }
      write(text);
      isIdDue = true;
    }
  }

  // Without an id, a reader that reconnects before its first event would lose events unnoticed.
  // After a gap, it would be told of the same gap again. After a burst, the last event's id has a
  // clock from before the burst, which another node would replay or report as missed. A reader must
  // also learn that it has passed filtered events before the journal drops them, or it would be
  // told of a gap when it resumes.
  private void writeIdIfChanged() {
    String id = journal.idAtEnd(position);
    if (id == null || (!isIdDue && position - idPosition <= journal.capacity() / 4)) {
      return;
    }
    isIdDue = eventFilter.showsAll();
    idPosition = position;
    if (!id.equals(lastId)) {
      lastId = id;
      write("id: " + id + "\n\n");
    }
  }

  private String text(EventJournal.Page page) {
    StringBuilder text = new StringBuilder();
    if (page.missed() > 0) {
      text.append(gap(page.missed()));
    }
    for (EventJournal.Item item : page.items()) {
      VerdictEvent event = item.event();
      if (!eventFilter.shows(event)) {
        continue;
      }
      lastId = item.id();
      text.append("event: verdict\nid: ").append(item.id());
      text.append("\ndata: ").append(EventJson.encode(event)).append("\n\n");
    }
    return text.toString();
  }

  /**
   * Formats a "missed" event. Its count is null if it is unknown or may include forbidden events.
   */
  private String gap(long missed) {
    boolean known = missed != EventJournal.Start.UNKNOWN;
    if (known) {
      onMissed.accept(missed);
    }
    return "event: missed\ndata: {\"missed\":"
        + (known && eventFilter.rights().mayReadAll() ? missed : "null")
        + "}\n\n";
  }

  /** Sends a comment line, unless the write queue is full. */
  void keepAlive() {
    if (!isClosed && !response.writeQueueFull()) {
      write(hasBegun ? ": keep-alive\n\n" : LOADING);
      isIdDue = true;
      pump();
    }
  }

  private void write(String text) {
    response.write(Buffer.buffer(text)).onFailure(cause -> close());
  }

  /** Stops reading the journal but leaves the connection open. */
  void close() {
    isClosed = true;
    subscription.close();
  }

  /** Stops reading and ends the response. */
  void end() {
    close();
    response.end().onFailure(cause -> response.reset());
  }
}
