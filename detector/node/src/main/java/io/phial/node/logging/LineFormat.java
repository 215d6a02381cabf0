package io.phial.node.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import java.util.List;
import java.util.Objects;
import org.slf4j.event.KeyValuePair;

/** Formats log events. */
interface LineFormat {
  /** Returns the formatted event, including the trailing newline. */
  String of(ILoggingEvent event);

  /** The part of a logger's name after its last dot. */
  static String shortName(String logger) {
    return logger.substring(logger.lastIndexOf('.') + 1);
  }

  /** The keys and values of an event; may be empty. */
  static List<KeyValuePair> pairs(ILoggingEvent event) {
    return Objects.requireNonNullElse(event.getKeyValuePairs(), List.of());
  }
}
