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
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes log lines on a background thread, so that a full stderr pipe cannot block an event loop.
 * The queue holds {@value #LINES_MAX} lines. Further lines are dropped, as are those that cannot be
 * written. Their count is logged as soon as that works.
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
  private volatile String failure = "";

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
        writeOrDrop(queue.take());
        written.incrementAndGet();
      }
    } catch (InterruptedException e) {
      // Stopped. Callers that need the remaining lines flush first.
    }
  }

  /** A disk may be full for only a moment. */
  private void writeOrDrop(ILoggingEvent event) {
    try {
      write(text(event));
      if (queue.isEmpty()) {
        tellDropped();
        out.flush();
      }
      failure = "";
    } catch (IOException e) {
      dropped.incrementAndGet();
      failure = String.valueOf(e.getMessage());
    }
  }

  /** Returns why the last line could not be written, or nothing if it was. Thread-safe. */
  String failure() {
    if (!failure.isEmpty() && queue.isEmpty()) {
      // A quiet node would otherwise never find out that it can write again.
      append(warning("the log could not be written: " + failure));
    }
    return failure;
  }

  private void tellDropped() throws IOException {
    long now = dropped.get();
    if (now != droppedTold) {
      write(line.of(warning("log lines dropped: " + (now - droppedTold))));
      droppedTold = now;
    }
  }

  private static LoggingEvent warning(String text) {
    LoggingEvent event = new LoggingEvent();
    event.setLevel(Level.WARN);
    event.setLoggerName(QueueAppender.class.getName());
    event.setThreadName(Thread.currentThread().getName());
    event.setInstant(Instant.now());
    event.setMDCPropertyMap(Map.of());
    event.setMessage(text);
    return event;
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
