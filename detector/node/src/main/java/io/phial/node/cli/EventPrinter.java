package io.phial.node.cli;

import io.phial.node.events.EventJournal;
import io.phial.node.events.EventLine;
import io.phial.node.events.VerdictEvent;
import java.io.PrintWriter;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prints every event since the node's start as a line, on a thread of its own: stdout may be a full
 * pipe, and no event loop may wait for it.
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
        // Read before the drain of the batch, so that what was published before it is printed.
        boolean isLast = isClosed;
        position = print(position);
        if (isLast || out.checkError()) {
          return;
        }
        // Returns at once when something was published since the batch was read.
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
        VerdictEvent event = item.event();
        missed += item.missed();
        if (event != null) {
          // One newline on every system: these lines are for programs.
          out.print(EventLine.encode(event) + '\n');
        }
      }
      if (missed > 0) {
        LOG.warn("{} events were not printed: stdout is too slow, or the log lost them", missed);
      }
      out.flush();
      page = journal.read(page.next(), BATCH_EVENTS);
    }
    return page.next();
  }

  /** Prints what is left, for half a second at most. */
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
