package io.phial.node.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.phial.common.Secret;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes log lines on a background thread, so that a full stderr pipe cannot block an event loop.
 * The queue holds {@value #LINES_MAX} lines. Further lines are dropped, and their count is logged
 * once the queue has drained.
 */
final class QueueAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  static final int LINES_MAX = 8192;

  private final BlockingQueue<ILoggingEvent> queue = new ArrayBlockingQueue<>(LINES_MAX);
  private final AtomicLong accepted = new AtomicLong();
  private final AtomicLong written = new AtomicLong();
  private final AtomicLong dropped = new AtomicLong();
  private final LineFormat line;
  private final OutputStream out;
  private final Thread writer = new Thread(this::write, "phial-log");
  private long droppedTold;

  QueueAppender(LineFormat line, OutputStream out) {
    this.line = line;
    this.out = out;
  }

  @Override
  public void start() {
    super.start();
    writer.setDaemon(true);
    writer.start();
  }

  @Override
  protected void append(ILoggingEvent event) {
    // The arguments may change after this call.
    event.prepareForDeferredProcessing();
    if (queue.offer(event)) {
      accepted.incrementAndGet();
    } else {
      dropped.incrementAndGet();
    }
  }

  @Override
  public void stop() {
    super.stop();
    writer.interrupt();
  }

  long dropped() {
    return dropped.get();
  }

  /** Waits until all previously queued lines are written or the timeout expires. */
  void flush(Duration max) {
    long end = System.nanoTime() + max.toNanos();
    long target = accepted.get();
    try {
      while (written.get() - target < 0 && System.nanoTime() - end < 0) {
        TimeUnit.MILLISECONDS.sleep(1);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void write() {
    try {
      while (isStarted()) {
        write(text(queue.take()));
        if (queue.isEmpty()) {
          tellDropped();
          out.flush();
        }
        written.incrementAndGet();
      }
    } catch (InterruptedException e) {
      // Stopped. Callers that need the remaining lines flush first.
    } catch (IOException e) {
      addError("log lines cannot be written", e);
    }
  }

  private void tellDropped() throws IOException {
    long now = dropped.get();
    if (now != droppedTold) {
      LoggingEvent event = new LoggingEvent();
      event.setLevel(Level.WARN);
      event.setLoggerName(QueueAppender.class.getName());
      event.setThreadName(Thread.currentThread().getName());
      event.setInstant(Instant.now());
      event.setMessage("log lines dropped: " + (now - droppedTold));
      write(line.of(event));
      droppedTold = now;
    }
  }

  /**
   * Formats an event and masks secrets, whoever logged them. A formatting error must not kill the
   * writer thread.
   */
  private String text(ILoggingEvent event) {
    try {
      return Secret.hideIn(line.of(event));
    } catch (RuntimeException e) {
      return "log line lost: " + e.getClass().getName() + "\n";
    }
  }

  private void write(String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.UTF_8));
  }
}
