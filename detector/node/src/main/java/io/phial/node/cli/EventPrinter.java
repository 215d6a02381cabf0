package io.phial.node.cli;

import io.phial.node.events.EventJournal;
import io.phial.node.events.EventJson;
import java.io.PrintWriter;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prints one line per event since the node started. Uses a dedicated thread because stdout may
 * block, and event loops must not.
 */
final class EventPrinter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EventPrinter.class);
  private static final int BATCH_EVENTS = 256;
  private static final long CLOSE_MILLIS_MAX = 500;

  private final EventJournal journal;
  private final PrintWriter out;
  private final Thread thread = new Thread(this::run, "phial-events");
  private volatile boolean isClosed;

  EventPrinter(EventJournal journal, PrintWriter out) {
    this.journal = journal;
    this.out = out;
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  private void run() {
    EventJournal.Subscription subscription = journal.subscribe(() -> LockSupport.unpark(thread));
    long position = EventJournal.FIRST;
    try {
      while (true) {
        // Read the flag first so that all events published before close() are printed.
        boolean isLast = isClosed;
        position = print(position);
        if (isLast || out.checkError()) {
          return;
        }
        // Returns immediately if an event was published after the batch was read.
        LockSupport.park(this);
      }
    } finally {
      subscription.close();
    }
  }

  private long print(long from) {
    EventJournal.Page page = journal.read(from, BATCH_EVENTS);
    while (page.missed() > 0 || !page.items().isEmpty()) {
      long missed = page.missed();
      for (EventJournal.Item item : page.items()) {
        // Programs parse these lines, so use the same line ending on every platform.
        out.print(EventJson.encode(item.event()) + '\n');
      }
      if (missed > 0) {
        LOG.warn("{} events were not printed: stdout is too slow", missed);
      }
      out.flush();
      page = journal.read(page.next(), BATCH_EVENTS);
    }
    return page.next();
  }

  /** Waits up to half a second for the remaining events to be printed. */
  @Override
  public void close() {
    isClosed = true;
    LockSupport.unpark(thread);
    try {
      thread.join(CLOSE_MILLIS_MAX);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
