package io.phial.demo;

import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Signals and restarts one process. The executor does the work and must keep its order. */
final class BreakableProcess implements Breakable {
  private static final Duration EXIT_LIMIT = Duration.ofSeconds(10);

  /** Starts the process anew. */
  @FunctionalInterface
  interface Starter {
    ChildProcess start() throws IOException;
  }

  private final Executor executor;
  private final String id;
  private final Starter starter;
  private @Nullable ChildProcess process;

  BreakableProcess(Executor executor, String id, @Nullable ChildProcess running, Starter starter) {
    this.executor = executor;
    this.id = id;
    this.process = running;
    this.starter = starter;
  }

  @Override
  public void become(State wanted) {
    executor.execute(
        () -> {
          try {
            apply(wanted);
          } catch (IOException | UncheckedIOException e) {
            System.err.println("phial-demo: " + id + " is not " + wanted + ": " + e.getMessage());
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  private void apply(State wanted) throws IOException, InterruptedException {
    ChildProcess child = process;
    if (child == null || !child.isRunning()) {
      if (wanted == State.RUNNING) {
        process = starter.start();
      }
    } else if (wanted == State.KILLED) {
      child.kill();
      child.end(EXIT_LIMIT);
    } else if (wanted == State.FROZEN) {
      child.pause();
    } else if (child.isPaused()) {
      child.resume();
    }
  }
}
