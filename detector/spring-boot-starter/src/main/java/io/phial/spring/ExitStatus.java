package io.phial.spring;

import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Filter;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The status that was passed to {@link System#exit}. Java tells it to no shutdown hook, but {@link
 * Runtime#exit} logs it before the hooks run. Thread-safe.
 */
final class ExitStatus {
  /** A logger that nobody holds loses its level. */
  private static final Logger RUNTIME = Logger.getLogger("java.lang.Runtime");

  private static final Pattern STATUS = Pattern.compile("status: (-?\\d+)$");

  /** The first call ends the JVM, and later ones block. */
  private static final AtomicReference<@Nullable Integer> FIRST = new AtomicReference<>();

  private static @Nullable Filter ownFilter;

  private ExitStatus() {}

  /**
   * Call after Spring has set the levels of the loggers. The application's log gets no new line.
   */
  static synchronized void listen() {
    if (ownFilter != null && ownFilter.equals(RUNTIME.getFilter())) {
      // Spring resets the levels for each application in this JVM.
      RUNTIME.setLevel(Level.FINE);
      return;
    }
    boolean isLogged = RUNTIME.isLoggable(Level.FINE);
    Filter next = RUNTIME.getFilter();
    ownFilter =
        record -> {
          Matcher status = STATUS.matcher(String.valueOf(record.getMessage()));
          if (status.find()) {
            FIRST.compareAndSet(null, Integer.valueOf(status.group(1)));
          }
          return isLogged && (next == null || next.isLoggable(record));
        };
    RUNTIME.setFilter(ownFilter);
    if (!isLogged) {
      RUNTIME.setLevel(Level.FINE);
    }
  }

  /** A signal has a status too. Null before an exit, or if another library gets the JDK's log. */
  static @Nullable Integer get() {
    return FIRST.get();
  }
}
