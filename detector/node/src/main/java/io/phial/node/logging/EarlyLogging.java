package io.phial.node.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.status.NopStatusListener;
import io.phial.common.Secret;

/**
 * Sends warnings to stderr until {@link Logging} has read the settings. Logback finds this class as
 * a service. A {@code logback.xml} would load hundreds of classes more at every start.
 */
public final class EarlyLogging extends ContextAwareBase implements Configurator {
  @Override
  public ExecutionStatus configure(LoggerContext loggers) {
    // Without a listener, Logback prints its own warnings to stdout.
    loggers.getStatusManager().add(new NopStatusListener());
    AppenderBase<ILoggingEvent> stderr =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            System.err.print(Secret.hideIn(new TextLine().of(event)));
          }
        };
    stderr.setContext(loggers);
    stderr.start();
    Logger root = loggers.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.WARN);
    root.addAppender(stderr);
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }
}
