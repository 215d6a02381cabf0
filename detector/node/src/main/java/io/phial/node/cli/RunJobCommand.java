package io.phial.node.cli;

import io.phial.Endpoint;
import io.phial.client.ConnectionStatusListener;
import io.phial.client.JobRun;
import io.phial.client.Phial;
import io.phial.common.Secret;
import io.phial.core.spec.Schedule;
import io.phial.node.config.Settings;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Runs a command as one run of a job. The command runs even if it cannot be watched. */
@Command(
    name = "run",
    description = {
      "Run a command, and report how it ends. Exits with the command's exit code.",
      "NAME is a job: a failed run makes it DEAD until a run succeeds. Without --every or --cron, it keeps the schedule that it has."
    })
final class RunJobCommand implements Callable<Integer> {

  private static final int NOT_STARTED = 127;
  private static final int SIGTERM = 15;

  private final StopSignals signals;
  private final OutputTail output = new OutputTail();
  private @Nullable Process process;
  private volatile String refusal = "";

  @Parameters(index = "0", paramLabel = "NAME", description = "The job's name.")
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

  @Option(
      names = "--cron",
      paramLabel = "EXPRESSION",
      description =
          "The times of the runs as in a crontab, such as '0 3 * * 1-5', or as in a systemd timer, such as 'OnCalendar=Mon..Fri 03:00'. Replaces --every.")
  private @Nullable String cron;

  @Option(
      names = "--tz",
      paramLabel = "ZONE",
      description = "The time zone of --cron, such as Europe/Berlin (default: this machine's).")
  private @Nullable String timeZone;

  @Option(
      names = "--max-run",
      paramLabel = "DURATION",
      description =
          "Be DEAD when a run takes longer; the command goes on (default: half the time between runs, or the grace if that is longer, but at most 1h).")
  private @Nullable String runMax;

  @Option(
      names = "--send-output",
      description =
          "If the command fails, send the last 1,024 bytes of its output, which alerts then show. Uses the HTTP API.")
  private boolean sendsOutput;

  @Mixin private ClientOptions options;

  @Spec private CommandSpec spec;

  RunJobCommand(Map<String, String> environment, StopSignals signals) {
    this.options = new ClientOptions(environment);
    this.signals = signals;
  }

  @Override
  public Integer call() throws InterruptedException {
    List<String> marked = markedCommand(spec.commandLine().getParseResult().originalArgs());
    if (marked.size() > command.size()) {
      return runUnwatched(marked, "the job's NAME is missing before --");
    }
    boolean isPiped = sendsOutput && options.useHttp();
    if (sendsOutput && !isPiped) {
      spec.commandLine()
          .getErr()
          .println("phial: sends no output, because --node names only a TCP port; give a URL");
    }
    JobRun run;
    try {
      run =
          options.start(
              Phial.builder().id(id),
              builder -> scheduled(builder).listener(new Refusals()).startRun());
    } catch (RuntimeException e) {
      // The rest of a schedule without quotes would pass for the command.
      return runUnwatched(
          marked.isEmpty() ? command : marked,
          Objects.requireNonNullElse(e.getMessage(), e.toString()));
    }
    return watch(run, isPiped);
  }

  /** Returns the words after {@code --}, if any. */
  static List<String> markedCommand(List<String> args) {
    return args.stream().dropWhile(word -> !word.equals("--")).skip(1).toList();
  }

  /** Runs a command without reporting it. A mistyped option must not cost a backup. */
  int runUnwatched(List<String> words, String problem) throws InterruptedException {
    command = words;
    spec.commandLine().getErr().println("phial: NOT WATCHED: " + Secret.quote(problem));
    try {
      return start(false).waitFor();
    } catch (IOException e) {
      notStarted(e);
      return NOT_STARTED;
    }
  }

  private int watch(JobRun run, boolean isPiped) throws InterruptedException {
    try {
      int exitCode = start(isPiped).waitFor();
      output.settle();
      boolean hasLostOutput = exitCode == 0 && !output.failure().isEmpty();
      // Only Windows has other exit codes.
      boolean isConfirmed =
          hasLostOutput
              ? run.fail(output.failure())
              : run.end(exitCode >>> 8 == 0 ? exitCode : 255, exitCode == 0 ? "" : output.text());
      output.awaitEnd();
      if (!output.failure().isEmpty()) {
        spec.commandLine().getErr().println("phial: " + id + ": " + output.failure());
        exitCode = exitCode == 0 ? Main.FAILED : exitCode;
      }
      return finish(isConfirmed, exitCode);
    } catch (IOException e) {
      return finish(run.fail(notStarted(e)), NOT_STARTED);
    }
  }

  private Phial.Builder scheduled(Phial.Builder builder) {
    if (cron != null && every != null) {
      throw new IllegalArgumentException("cron must not be used with --every");
    } else if (cron == null && timeZone != null) {
      throw new IllegalArgumentException("tz needs --cron");
    } else if (cron != null) {
      String zone = timeZone == null ? ZoneId.systemDefault().getId() : timeZone;
      Schedule checked = new Schedule(cron, zone, 0, 0, 0);
      if (!checked.cron().isEmpty()) {
        builder.cron(checked.cron(), ZoneId.of(checked.zone()));
      } else if (checked.intervalNanos() > 0) {
        builder.interval(Duration.ofNanos(checked.intervalNanos()));
      }
    } else if (every != null) {
      builder.interval(options.duration("--every", every));
    }
    return runMax == null ? builder : builder.maxRun(options.duration("--max-run", runMax));
  }

  /** Leaves out the rest of a shell command that was given as one word: it may hold a password. */
  private String notStarted(IOException e) {
    String given = command.get(0);
    String shown = given.replaceFirst("(?s)(?<=[=\\s]).+", Secret.MASK);
    String advice = shown.equals(given) ? "" : "; put a shell command after 'sh -c'";
    String message = String.valueOf(e.getMessage()).replace(given, shown);
    spec.commandLine().getErr().println("phial: " + message + advice);
    return "cannot start " + shown;
  }

  // The lock makes a signal that arrives during the start wait for the process.
  private synchronized Process start(boolean isPiped) throws IOException, InterruptedException {
    signals.forwardTo(this::forward);
    ProcessBuilder builder = new ProcessBuilder(RawArguments.exact(command)).inheritIO();
    Settings.removeSecrets(builder.environment());
    process = isPiped ? output.start(builder) : builder.start();
    return process;
  }

  private synchronized void forward(int signal) {
    Process running = process;
    if (running == null || !running.isAlive()) {
      return;
    }
    try {
      if (signal == SIGTERM) {
        // Process.destroy would also close the pipes of the output.
        running.toHandle().destroy();
      } else {
        new ProcessBuilder("/bin/sh", "-c", "kill -" + signal + " " + running.pid()).start();
      }
    } catch (IOException e) {
      // Without a shell, Java can only send SIGTERM.
      running.toHandle().destroy();
    }
  }

  // Another exit code could make a scheduler repeat a successful command. The SDK has said why.
  private int finish(boolean isConfirmed, int exitCode) {
    if (!isConfirmed) {
      spec.commandLine()
          .getErr()
          .println(
              "phial: NOT WATCHED: no node has confirmed this run of "
                  + id
                  + (refusal.isEmpty() ? "" : ": " + Terminal.escape(refusal)));
    }
    return exitCode;
  }

  private final class Refusals implements ConnectionStatusListener {
    @Override
    public void onRefused(Endpoint node, String reason, Duration retryAfter) {
      refusal = reason;
    }
  }
}
