package io.phial.node.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.phial.node.config.LogFormat;
import io.phial.node.config.LogLevel;
import io.phial.node.config.NodeConfig;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Configures logging for the process. Logs go to stderr, because stdout is reserved for data. */
public final class Logging implements AutoCloseable {
  /** The logger for the actions of administrators. No log level hides them. */
  public static final String AUDIT = "io.phial.audit";

  private static final String OWN = "io.phial";
  private static final String HAZELCAST = "com.hazelcast";
  private static final String HAZELCAST_SYSTEM = "com.hazelcast.system";
  // Hazelcast logs under the name of our subclass.
  private static final String HAZELCAST_JOINER = "io.phial.node.cluster.PeerJoiner";
  private static final String CONNECTIONS = "io.vertx.core.net.impl.ConnectionBase";
  private static final String APPENDER = "phial";
  private static final Duration FLUSH_MAX = Duration.ofSeconds(1);

  private final QueueAppender appender;

  private Logging(QueueAppender appender) {
    this.appender = appender;
  }

  /**
   * Replaces the current logging configuration.
   *
   * @param settings format and levels
   * @param out the destination, which this class never closes
   */
  public static Logging configure(NodeConfig.Log settings, OutputStream out) {
    // Hazelcast would log to java.util.logging.
    if (System.getProperty("hazelcast.logging.type") == null) {
      System.setProperty("hazelcast.logging.type", "slf4j");
    }
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.reset();
    QueueAppender appender =
        new QueueAppender(
            settings.format() == LogFormat.JSON ? new JsonLine() : new TextLine(), out);
    appender.setContext(context);
    appender.setName(APPENDER);
    appender.start();
    Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.setLevel(level(settings.librariesLevel()));
    root.addAppender(appender);
    if (settings.librariesLevel() == LogLevel.WARN) {
      // At WARN, Hazelcast logs a stack trace for every lost or invalid connection. A dying node,
      // or anyone who can reach the port, would flood the log.
      context.getLogger(HAZELCAST).setLevel(Level.ERROR);
      // Vert.x logs malformed input as an error if it arrives before a handler is set.
      context.getLogger(CONNECTIONS).setLevel(Level.OFF);
      // It prints a stack trace for each attempt. A problem names the port that is out of reach.
      context.getLogger("io.vertx.core.eventbus.impl.clustered").setLevel(Level.ERROR);
      // Without a network card, Netty names its channels with random bytes, which does no harm.
      context.getLogger("io.netty.util.internal.MacAddressUtil").setLevel(Level.ERROR);
      // The broker connector reports failed attempts itself, at a bounded rate.
      context.getLogger("io.vertx.mqtt").setLevel(Level.OFF);
      // It prints stack traces for a directory that the node then replaces by another.
      context.getLogger("org.sqlite.SQLiteJDBCLoader").setLevel(Level.OFF);
    }
    context.getLogger(HAZELCAST_JOINER).setLevel(context.getLogger(HAZELCAST).getEffectiveLevel());
    // At INFO, this logger prints the Hazelcast cluster name, which would let anyone join.
    context.getLogger(HAZELCAST_SYSTEM).setLevel(Level.WARN);
    context.getLogger(AUDIT).setLevel(Level.INFO);
    context.getLogger(OWN).setLevel(level(settings.level()));
    return new Logging(appender);
  }

  /** Changes the level of Phial's own loggers. Libraries keep theirs, as they may log secrets. */
  public static void setLevel(LogLevel level) {
    ((Logger) LoggerFactory.getLogger(OWN)).setLevel(level(level));
  }

  /** Returns a sentence while log lines cannot be written. */
  public static List<String> problems() {
    String failure =
        LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME) instanceof Logger root
                && root.getAppender(APPENDER) instanceof QueueAppender appender
            ? appender.failure()
            : "";
    return failure.isEmpty() ? List.of() : List.of("this node cannot write its log: " + failure);
  }

  /** Waits up to one second for queued lines to be written. */
  public void flush() {
    appender.flush(FLUSH_MAX);
  }

  /** Returns the number of lines dropped because the queue was full. */
  public long droppedLines() {
    return appender.dropped();
  }

  /** Flushes for up to one second, then stops logging. */
  @Override
  public void close() {
    flush();
    appender.stop();
  }

  private static Level level(LogLevel level) {
    return Level.toLevel(level.name());
  }
}
