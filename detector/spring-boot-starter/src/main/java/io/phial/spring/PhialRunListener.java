package io.phial.spring;

import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ExitCodeEvent;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringApplicationRunListener;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;

/**
 * Follows one run of an application. It is no bean, because a start can fail before there are any.
 */
final class PhialRunListener implements SpringApplicationRunListener {
  private final SpringApplication application;
  private final boolean isTest = isCalledFrom("org.springframework.boot.test.");
  private volatile @Nullable Reporter reporter;
  private volatile @Nullable Throwable failureOfMain;
  private volatile @Nullable ConfigurableApplicationContext context;

  PhialRunListener(SpringApplication application) {
    this.application = application;
    // The parameters of environmentPrepared differ between Boot 3 and 4; the event does not.
    application.addListeners(new FirstListener());
  }

  @Override
  public void contextPrepared(ConfigurableApplicationContext prepared) {
    context = prepared;
    ExitStatus.listen();
  }

  @Override
  public void started(ConfigurableApplicationContext started, Duration timeTaken) {
    // A worker often stays in its runner, so Spring never calls it ready.
    if (reporter != null && !isWeb()) {
      reporter.start(started);
    }
  }

  @Override
  public void ready(ConfigurableApplicationContext ready, Duration timeTaken) {
    var next = Thread.currentThread().getUncaughtExceptionHandler();
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failure) -> {
          failureOfMain = failure;
          next.uncaughtException(thread, failure);
        });
    if (reporter != null && isWeb()) {
      reporter.start(ready);
    }
  }

  @Override
  public void failed(@Nullable ConfigurableApplicationContext failed, Throwable failure) {
    if (reporter != null) {
      reporter.fail(failure);
    }
  }

  private boolean isWeb() {
    return application.getWebApplicationType() != WebApplicationType.NONE;
  }

  private static boolean isSystemExit() {
    // Java lists no virtual threads. A signal and the end of main shut down on a listed one.
    return isAnyThreadIn("java.lang.Runtime.exit(")
        || (isShuttingDown() && !isAnyThreadIn("java.lang.Shutdown."));
  }

  private static boolean isShuttingDown() {
    try {
      Runtime.getRuntime().removeShutdownHook(new Thread(() -> {}));
      return false;
    } catch (IllegalStateException shutdownInProgress) {
      return true;
    }
  }

  private static boolean isAnyThreadIn(String method) {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.toString().contains(method));
  }

  private static boolean isCalledFrom(String prefix) {
    return StackWalker.getInstance()
        .walk(frames ->
            frames.anyMatch(f -> (f.getClassName() + "." + f.getMethodName()).startsWith(prefix)));
  }

  /** Runs before the listeners that may fail the start or delay the shutdown. */
  private final class FirstListener implements ApplicationListener<ApplicationEvent>, Ordered {
    @Override
    public void onApplicationEvent(ApplicationEvent event) {
      if (reporter == null) {
        if (event instanceof ApplicationEnvironmentPreparedEvent prepared) {
          var environment = prepared.getEnvironment();
          // Spring Cloud runs small applications of its own inside the real one.
          boolean isNested =
              isCalledFrom("org.springframework.cloud.bootstrap.")
                  || isCalledFrom("org.springframework.cloud.context.");
          reporter = isNested ? null : new Reporter(environment, !isTest, application);
        }
      } else if (event instanceof ExitCodeEvent exit && exit.getExitCode() != 0) {
        reporter.fail(new IllegalStateException("exit code " + exit.getExitCode()));
      } else if (event instanceof ContextClosedEvent && event.getSource().equals(context)) {
        Integer status = ExitStatus.get();
        // Boot tells no listener of this failure; it only closes the context.
        if (isCalledFrom(SpringApplication.class.getName() + ".handleRunFailure")) {
          reporter.fail(new IllegalStateException("a listener of ApplicationReadyEvent failed"));
        } else if (isSystemExit() && (status == null || status != 0)) {
          String code =
              status == null ? ", with a code that Java does not tell" : "(" + status + ")";
          reporter.fail(new IllegalStateException("System.exit" + code));
        } else if (failureOfMain != null && isAnyThreadIn("java.lang.Shutdown.shutdown(")) {
          reporter.fail(failureOfMain);
        } else {
          reporter.leave();
        }
      }
    }

    @Override
    public boolean supportsAsyncExecution() {
      return false;
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }
  }
}
