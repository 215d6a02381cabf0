package io.phial.node.events;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One log line for each transition, always with the same keys in the same order: id, from, to,
 * reason, phi, incarnation.
 */
public final class TransitionLogger {
  private static final Logger LOG = LoggerFactory.getLogger(TransitionLogger.class);

  private TransitionLogger() {}

  /** Logs a transition at INFO. */
  public static void log(VerdictEvent event) {
    LOG.atInfo()
        .addKeyValue("id", event.id())
        .addKeyValue("from", event.from())
        .addKeyValue("to", event.to())
        .addKeyValue("reason", event.reason())
        .addKeyValue("phi", event.roundedPhi())
        .addKeyValue("incarnation", event.incarnation())
        .log("{} verdict", event.kind().word());
  }
}
