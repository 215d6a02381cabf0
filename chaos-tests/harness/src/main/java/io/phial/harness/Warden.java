package io.phial.harness;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.util.concurrent.TimeUnit;

/**
 * A helper shell that tracks child pids and sends the signals that Java cannot. If this process
 * dies, even by kill -9, the shell kills the children. That includes those paused by SIGSTOP, which
 * could not exit by themselves. Thread-safe.
 */
public final class Warden implements AutoCloseable {
  /**
   * Reads one command per line: {@code add PID}, {@code drop PID}, {@code exit COMMAND}, or a
   * signal name and pid, which gets a reply. At end of input, remaining children get SIGTERM, then
   * SIGKILL after five seconds. Their own children are then found by their mark and killed, and the
   * exit commands run. Ignores terminal signals, because Ctrl-C reaches the whole process group.
   */
  private static final String SCRIPT =
      """
      trap '' INT TERM HUP
      pids=
      cleanup=
      while read -r verb pid; do
        case $verb in
          add) pids="$pids $pid" ;;
          exit) cleanup="$pid; $cleanup" ;;
          drop) kept=; for p in $pids; do [ "$p" = "$pid" ] || kept="$kept $p"; done; pids=$kept ;;
          *) if kill -"$verb" "$pid" 2>/dev/null; then echo done; else echo failed; fi ;;
        esac
      done
      for p in $pids; do kill -TERM "$p"; kill -CONT "$p"; done 2>/dev/null
      n=0
      while [ -n "$pids" ] && [ "$n" -lt 50 ]; do
        kept=; for p in $pids; do if kill -0 "$p" 2>/dev/null; then kept="$kept $p"; fi; done
        pids=$kept
        if [ -n "$pids" ]; then sleep 0.1; fi
        n=$((n + 1))
      done
      for p in $pids; do kill -KILL "$p"; done 2>/dev/null
      for f in $(grep -lszx "CHAOS_HARNESS=$PPID[.]$$" /proc/[0-9]*/environ); do
        p=${f%/environ}; kill -KILL "${p#/proc/}"
      done
      eval "$cleanup" >/dev/null
      exit 0
      """;

  /** The environment variable that marks all processes that a harness has started. */
  static final String MARK_VARIABLE = "CHAOS_HARNESS";

  private static final int CLOSE_SECONDS_MAX = 2;

  private final Process shell;
  private final Writer commands;
  private final BufferedReader answers;

  private Warden(Process shell) {
    this.shell = shell;
    this.commands = shell.outputWriter();
    this.answers = shell.inputReader();
  }

  /** Starts the shell. */
  public static Warden start() throws IOException {
    ProcessBuilder builder = new ProcessBuilder("sh", "-c", SCRIPT);
    // If another harness has started this JVM, its warden must let this one finish.
    builder.environment().remove(MARK_VARIABLE);
    return new Warden(builder.redirectError(ProcessBuilder.Redirect.DISCARD).start());
  }

  /** The shell's own pid. */
  long pid() {
    return shell.pid();
  }

  /** Registers a child to be killed when this process exits. */
  synchronized void add(long pid) {
    tell("add", pid);
  }

  /** Returns the process ids of this JVM and the shell, as the value of {@link #MARK_VARIABLE}. */
  String mark() {
    return ProcessHandle.current().pid() + "." + pid();
  }

  /** Registers a line of shell to run after the children have ended. The latest runs first. */
  synchronized void atExit(String command) {
    tell("exit", command);
  }

  /** Unregisters an exited child, whose pid may be reused. */
  synchronized void drop(long pid) {
    if (shell.isAlive()) {
      tell("drop", pid);
    }
  }

  /**
   * Sends a signal; returns when it was sent.
   *
   * @param name without SIG
   * @throws UncheckedIOException when there is no such process, or the shell is gone
   */
  synchronized void signal(String name, long pid) {
    tell(name, pid);
    try {
      String answer = answers.readLine();
      if (!"done".equals(answer)) {
        throw new IOException("signal=" + name + " pid=" + pid + " answer=" + answer);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void tell(String verb, Object argument) {
    try {
      commands.write(verb + " " + argument + "\n");
      commands.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("the helper shell is gone", e);
    }
  }

  /** Closes the shell, which then stops any remaining children. */
  @Override
  public synchronized void close() {
    try {
      commands.close();
      // If children remain, the shell finishes the cleanup in the background.
      boolean ended = shell.waitFor(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
      if (ended) {
        answers.close();
      }
    } catch (IOException e) {
      shell.destroy();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
