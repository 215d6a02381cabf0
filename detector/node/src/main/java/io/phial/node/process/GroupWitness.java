package io.phial.node.process;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An idle shell beside the command, which tells the signals that it gets.
 *
 * <p>A terminal, {@code timeout} and systemd signal a whole process group or control group. The
 * command then has the signal already. Nothing in a signal says how it was addressed, but one that
 * also reaches this shell was not for the wrapper alone.
 *
 * <p>The shell also passes on SIGKILL: it kills the command if its input ends.
 */
final class GroupWitness implements AutoCloseable {
  // It answers each line, which is the command's pid, with 0. A trap makes `read` fail.
  private static final String SCRIPT =
      """
      for signal do trap "echo $signal; trapped=yes" "$signal"; done
      echo 0
      while trapped=; read -r line || [ -n "$trapped" ]; do
        [ -z "$line" ] || { pid=$line; echo 0; }
      done
      kill -KILL "$pid"
      """;

  private static final long ANSWER_SECONDS_MAX = 2;

  /** A signal that reached only the shell must not hide a later one. */
  private static final long SIGHTING_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private record Sighting(int signal, long atNanos) {}

  private final Deque<Sighting> sightings = new ArrayDeque<>();
  private final Semaphore answers = new Semaphore(0);
  private @Nullable Process shell;

  /** Without a shell, as in a small container, no signal counts as seen. */
  void start() throws InterruptedException {
    var builder = new ProcessBuilder("/bin/sh", "-c", SCRIPT, "phial-signals");
    CaughtSignals.ALL.forEach(signal -> builder.command().add(signal.toString()));
    builder.environment().clear();
    try {
      Process started = builder.directory(new File("/")).redirectError(Redirect.DISCARD).start();
      shell = started;
      Thread.ofPlatform().daemon().name("phial-run-witness").start(() -> listen(started));
      var _ = answers.tryAcquire(ANSWER_SECONDS_MAX, TimeUnit.SECONDS);
    } catch (IOException e) {
      shell = null;
    }
  }

  private void listen(Process source) {
    try {
      source.inputReader().lines().mapToInt(Integer::parseInt).forEach(this::onLine);
    } catch (UncheckedIOException e) {
      // It was closed.
    }
  }

  private synchronized void onLine(int signal) {
    if (signal == 0) {
      answers.release();
    } else {
      forgetOld();
      sightings.add(new Sighting(signal, System.nanoTime()));
    }
  }

  /** Names the command, and waits until the shell has told all that it has seen so far. */
  void catchUp(int commandPid) throws InterruptedException {
    if (shell == null || !shell.isAlive()) {
      return;
    }
    answers.drainPermits();
    try {
      shell.outputWriter().append(commandPid + "\n").flush();
      var _ = answers.tryAcquire(ANSWER_SECONDS_MAX, TimeUnit.SECONDS);
    } catch (IOException e) {
      // Somebody has killed it.
    }
  }

  /** Returns whether the shell has just got this signal. Each sighting counts once. */
  synchronized boolean takeSighting(int signal) {
    forgetOld();
    return sightings.stream()
        .filter(sighting -> sighting.signal() == signal)
        .findFirst()
        .map(sightings::remove)
        .isPresent();
  }

  private void forgetOld() {
    long now = System.nanoTime();
    sightings.removeIf(sighting -> now - sighting.atNanos() > SIGHTING_NANOS_MAX);
  }

  @Override
  public void close() {
    if (shell != null) {
      // Process.destroyForcibly would also close its input.
      shell.toHandle().destroyForcibly();
    }
  }
}
