package io.phial.node.logging;

import io.phial.common.Nanos;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;

/** Limits warnings that clients can trigger to ten per minute. Thread-safe. */
public final class RateLimitedLog {
  private static final int LINES_MAX = 10;

  private final Logger log;
  private final Set<String> subjects = new HashSet<>();
  private long sinceNanos;
  private long skipped;

  /** Wraps a logger. */
  public RateLimitedLog(Logger log) {
    this.log = log;
  }

  /**
   * Logs a warning, or counts it for the next line.
   *
   * @param subject gets one line per minute, so that one client does not hide the others
   */
  public synchronized void warn(String subject, String message, long nowNanos) {
    if (subjects.isEmpty() || nowNanos - sinceNanos >= Nanos.MINUTE) {
      subjects.clear();
      sinceNanos = nowNanos;
    }
    if (subjects.size() < LINES_MAX && subjects.add(subject)) {
      log.warn("{}{}", message, skipped == 0 ? "" : " (similar warnings skipped: " + skipped + ")");
      skipped = 0;
    } else {
      skipped++;
    }
  }
}
