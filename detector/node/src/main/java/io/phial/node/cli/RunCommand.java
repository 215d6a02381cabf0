package io.phial.node.cli;

import io.phial.client.Phial;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Runs a command as a client. The command runs whether or not a node can be reached. */
@Command(
    name = "run",
    description = {
      "Run a command and send heartbeats over TCP until it ends.",
      "Exit code 0 is LEFT and any other is DEAD. Exits with the command's exit code."
    })
final class RunCommand implements Callable<Integer> {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final long BEAT_MILLIS_MAX = 10_000;
  private static final int NOT_STARTED = 127;
  private static final int SIGTERM = 15;
  private static final int REPLACEMENT_CHARACTER = 0xFFFD;

  private final StopSignals signals;
  private @Nullable Process process;

  @Parameters(index = "0", paramLabel = "NAME", description = "The client's name.")
  private String id = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "The command and its arguments. Put -- before them.")
  private List<String> command = List.of();

  @Option(
      names = "--every",
      paramLabel = "DURATION",
      description =
          "Time between runs, up to 31d. The job stays ALIVE after exit code 0, and is DEAD if it misses its next run.")
  private @Nullable String every;

  @Mixin private ClientOptions options;

  @Spec private CommandSpec spec;

  RunCommand(Map<String, String> environment, StopSignals signals) {
    this.options = new ClientOptions(environment);
    this.signals = signals;
  }

  @Override
  public Integer call() throws InterruptedException {
    // Java has already lost these bytes, so the command would get other arguments than it was
    // given.
    if (command.stream().anyMatch(word -> word.indexOf(REPLACEMENT_CHARACTER) >= 0)) {
      throw new ParameterException(
          spec.commandLine(), "COMMAND has characters that this locale lacks; set LC_ALL=C.UTF-8");
    }
    Duration interval = every == null ? INTERVAL : options.duration("--every", every);
    Phial client = options.connect(Phial.builder().id(id).manual(), interval, every != null);
    try {
      Process started = start();
      do {
        client.beat();
      } while (!started.waitFor(
          Math.min(BEAT_MILLIS_MAX, interval.toMillis()), TimeUnit.MILLISECONDS));
      return report(client, started.exitValue(), "exit code " + started.exitValue());
    } catch (IOException e) {
      spec.commandLine().getErr().println("phial: " + e.getMessage());
      return report(client, NOT_STARTED, "cannot start " + command.get(0));
    } finally {
      client.abandon();
    }
  }

  // The lock makes a signal that arrives during the start wait for the process.
  private synchronized Process start() throws IOException {
    signals.forwardTo(this::forward);
    process = new ProcessBuilder(command).inheritIO().start();
    return process;
  }

  private synchronized void forward(int signal) {
    Process running = process;
    if (running == null || !running.isAlive()) {
      return;
    }
    try {
      if (signal == SIGTERM) {
        running.destroy();
      } else {
        new ProcessBuilder("/bin/sh", "-c", "kill -" + signal + " " + running.pid()).start();
      }
    } catch (IOException e) {
      // Without a shell, Java can only send SIGTERM.
      running.destroy();
    }
  }

  // The SDK warns of an unconfirmed report. It must not make a scheduler repeat a successful
  // command.
  private int report(Phial client, int exitCode, String how) {
    if (exitCode != 0) {
      client.gone(how);
    } else if (every == null) {
      client.close();
    } else {
      client.confirmBeat();
    }
    return exitCode;
  }
}
