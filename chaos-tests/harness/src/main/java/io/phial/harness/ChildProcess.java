package io.phial.harness;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A process started by the harness. Fault methods return the time just before the signal, so
 * measured delays are never too short. Thread-safe.
 */
public final class ChildProcess {
  private static final Duration KILL_LIMIT = Duration.ofSeconds(10);

  private final String name;
  private final Process process;
  private final Warden warden;
  private final Writer stdin;
  private volatile boolean paused;

  private ChildProcess(String name, Process process, Warden warden) {
    this.name = name;
    this.process = process;
    this.warden = warden;
    this.stdin = process.outputWriter();
  }

  /**
   * Starts a process.
   *
   * @param name for threads and messages
   * @param command the program and its arguments
   * @param environment added to this process's own
   * @param stderr a file that its standard error is appended to
   * @param lines gets each line of its standard output, on a thread of its own
   */
  public static ChildProcess start(
      String name,
      List<String> command,
      Map<String, String> environment,
      Path stderr,
      Consumer<String> lines,
      Warden warden)
      throws IOException {
    File log = stderr.toFile();
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.appendTo(log));
    // The user's own Phial settings must not affect the run.
    builder.environment().keySet().removeIf(variable -> variable.startsWith("PHIAL_"));
    // The demo recognises a port clash by the untranslated message of the operating system.
    builder.environment().put("LANGUAGE", "C");
    builder.environment().put(Warden.MARK_VARIABLE, warden.mark());
    builder.environment().putAll(environment);
    ChildProcess child = new ChildProcess(name, builder.start(), warden);
    child.watch(lines);
    return child;
  }

  private void watch(Consumer<String> lines) {
    long pid = process.pid();
    try {
      warden.add(pid);
    } catch (UncheckedIOException e) {
      // The harness is closing, so kill the child rather than orphan it.
      process.destroyForcibly();
      throw e;
    }
    Thread reader = new Thread(() -> read(lines), name + "-stdout");
    reader.setDaemon(true);
    reader.start();
  }

  private void read(Consumer<String> lines) {
    try (BufferedReader reader = process.inputReader()) {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        lines.accept(line);
      }
    } catch (IOException e) {
      // Expected when the process is killed in the middle of a line.
    }
    forget();
  }

  /** Unregisters the pid after exit, so the warden cannot kill a process that reuses it. */
  private void forget() {
    try {
      process.waitFor();
      warden.drop(pid());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (UncheckedIOException e) {
      // The helper shell has already exited.
    }
  }

  /** Returns the name given at start. */
  public String name() {
    return name;
  }

  /** Returns the process id. */
  public long pid() {
    return process.pid();
  }

  /** Returns the process and all that it has started, or nothing if it has exited. */
  List<ProcessHandle> withDescendants() {
    return process.isAlive()
        ? Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList()
        : List.of();
  }

  /** True while it runs or is paused. */
  public boolean isRunning() {
    return process.isAlive();
  }

  /** True between {@link #pause()} and {@link #resume()}. */
  public boolean isPaused() {
    return paused;
  }

  /** Returns the exit code, or null while the process is running. */
  public @Nullable Integer exitCode() {
    return process.isAlive() ? null : process.exitValue();
  }

  /** SIGKILL. */
  public long kill() {
    long at = System.currentTimeMillis();
    process.destroyForcibly();
    return at;
  }

  /** SIGSTOP. */
  public long pause() {
    long at = System.currentTimeMillis();
    paused = true;
    warden.signal("STOP", pid());
    return at;
  }

  /** SIGCONT. */
  public long resume() {
    long at = System.currentTimeMillis();
    warden.signal("CONT", pid());
    paused = false;
    return at;
  }

  /** SIGTERM. */
  public long terminate() {
    long at = System.currentTimeMillis();
    process.destroy();
    return at;
  }

  /** Writes a line to standard input. Does nothing if the process has exited. */
  public void tell(String line) {
    try {
      stdin.write(line + "\n");
      stdin.flush();
    } catch (IOException e) {
      // The process has exited. A caller waiting for a reply will notice.
    }
  }

  /** Waits for the process to exit. Returns false on timeout. */
  public boolean awaitExit(Duration limit) throws InterruptedException {
    return process.waitFor(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Waits for the process to exit, and kills it on timeout. */
  public void end(Duration graceful) throws InterruptedException {
    if (!awaitExit(graceful)) {
      kill();
      if (!awaitExit(KILL_LIMIT)) {
        throw new IllegalStateException("name=" + name + " pid=" + pid() + " survived SIGKILL");
      }
    }
  }

  @Override
  public String toString() {
    return name + " (pid " + pid() + ")";
  }
}
