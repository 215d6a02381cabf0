package io.phial.node.api;

import io.phial.node.events.EventJournal;
import io.phial.node.events.EventLine;
import io.phial.node.events.VerdictEvent;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * One reader of the event stream. It pulls from the journal as fast as its own connection drains,
 * so what is buffered for it is one small write queue; everything else waits in the journal or is
 * told as missed.
 *
 * <p>All but {@link #wake} runs on the connection's context.
 */
final class EventSubscriber {
  private static final int WRITE_QUEUE_BYTES_MAX = 32 * 1024;
  private static final int BATCH_EVENTS = 64;
  private static final String RETRY_MILLIS = "2000";
  private static final String LOADING = ": the log is still being read\n\n";

  private final Context context;
  private final HttpServerResponse response;
  private final EventJournal journal;
  private final LongConsumer onMissed;
  private final AtomicBoolean isWoken = new AtomicBoolean();
  private final EventJournal.Subscription subscription;
  private final Supplier<EventJournal.Start> start;
  private long position;
  private boolean hasBegun;
  private boolean isClosed;

  /**
   * Creates a reader; {@link #start} begins to write.
   *
   * @param start finds where to begin; asked once the journal is loaded
   * @param onMissed told how many events were skipped
   */
  EventSubscriber(
      Context context,
      HttpServerResponse response,
      EventJournal journal,
      Supplier<EventJournal.Start> start,
      LongConsumer onMissed) {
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
      // A browser gives up for good when it is refused, but waits on a stream that is open.
      write(LOADING);
    }
    pump();
  }

  // Written before the first event, so that the reader knows from when on it misses nothing.
  private void begin() {
    hasBegun = true;
    EventJournal.Start from = start.get();
    position = from.position();
    write("retry: " + RETRY_MILLIS + "\n\n");
    if (from.missed() != 0) {
      write(gap(from.missed()));
    }
  }

  /** There may be something new. Any thread; costs one task at most, however many events. */
  private void wake() {
    if (isWoken.compareAndSet(false, true)) {
      context.runOnContext(
          nothing -> {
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
        return;
      }
      write(text(page));
      position = page.next();
    }
  }

  private String text(EventJournal.Page page) {
    StringBuilder text = new StringBuilder();
    if (page.missed() > 0) {
      text.append(gap(page.missed()));
    }
    for (EventJournal.Item item : page.items()) {
      VerdictEvent event = item.event();
      if (event == null) {
        text.append(gap(item.missed()));
      } else {
        text.append("event: verdict\nid: ").append(item.id());
        text.append("\ndata: ").append(EventLine.encode(event)).append("\n\n");
      }
    }
    return text.toString();
  }

  /** What the reader will never see; null when nobody can tell how many. */
  private String gap(long missed) {
    boolean known = missed != EventJournal.Start.UNKNOWN;
    if (known) {
      onMissed.accept(missed);
    }
    return "event: missed\ndata: {\"missed\":" + (known ? missed : "null") + "}\n\n";
  }

  /** A comment line, unless the connection is busy or stuck: then it needs none. */
  void keepAlive() {
    if (!isClosed && !response.writeQueueFull()) {
      write(hasBegun ? ": keep-alive\n\n" : LOADING);
    }
  }

  private void write(String text) {
    response.write(Buffer.buffer(text)).onFailure(cause -> close());
  }

  /** Stops; the connection itself is the caller's. */
  void close() {
    isClosed = true;
    subscription.close();
  }

  /** Ends the response as well: the node stops. */
  void end() {
    close();
    response.end().onFailure(cause -> response.reset());
  }
}
