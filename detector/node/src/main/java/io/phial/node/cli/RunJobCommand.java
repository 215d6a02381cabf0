package io.phial.node.cli;

import io.phial.Endpoint;
import io.phial.client.ConnectionStatusListener;
import io.phial.client.JobRun;
import io.phial.client.Phial;
import io.phial.common.Secret;
import io.phial.core.spec.Schedule;
import io.phial.node.cli.SchedulerZone.Choice;
import io.phial.node.config.Settings;
import io.phial.node.ingress.Payloads;
import io.phial.node.process.NotStartedException;
import io.phial.node.process.OutputTail;
import io.phial.node.process.WaitStatus;
import io.phial.node.process.Wrapper;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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

  private static final Set<String> SHELL_WORDS = Set.of("cd", ".", "source", "export", "exec");

  private final Wrapper wrapper;
  private final SchedulerZone zones;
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
      description =
          "The time zone of --cron, such as Europe/Berlin (default: the one that cron uses).")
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

  RunJobCommand(Map<String, String> environment, Wrapper wrapper) {
    this.options = new ClientOptions(environment);
    this.zones = new SchedulerZone(environment);
    this.wrapper = wrapper;
  }

  @Override
  public Integer call() throws InterruptedException {
    List<String> marked = markedCommand(spec.commandLine().getParseResult().originalArgs());
    if (marked.size() > command.size()) {
      return runUnwatched(marked, "the job's NAME is missing before --");
    }
    boolean isPiped = sendsOutput && options.useHttp();
    if (sendsOutput && !isPiped) {
      say("sends no output, because --node names only a TCP port; give a URL");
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
    return watch(run, isPiped ? new OutputTail(Payloads.LOG_BYTES) : null);
  }

  /** Returns the words after {@code --}, if any. */
  static List<String> markedCommand(List<String> args) {
    return args.stream().dropWhile(word -> !word.equals("--")).skip(1).toList();
  }

  /** Runs a command without reporting it. A mistyped option must not cost a backup. */
  int runUnwatched(List<String> words, String problem) throws InterruptedException {
    command = words;
    say("NOT WATCHED: " + Secret.quote(problem));
    try {
      return wrapper.endLike(wrapper.run(command, Settings::removeSecrets, null));
    } catch (NotStartedException e) {
      notStarted(e);
      return e.exitCode();
    }
  }

  private int watch(JobRun run, @Nullable OutputTail output) throws InterruptedException {
    WaitStatus status;
    try {
      status = wrapper.run(command, Settings::removeSecrets, output);
    } catch (NotStartedException e) {
      return finish(run.fail(notStarted(e)), WaitStatus.exited(e.exitCode()));
    }
    if (output != null && !output.failure().isEmpty()) {
      say(id + ": " + output.failure());
      if (status.code() == 0) {
        return finish(run.fail(output.failure()), WaitStatus.exited(Main.FAILED));
      }
    }
    // Only Windows has other exit codes.
    int code = status.code() >>> 8 == 0 ? status.code() : 255;
    return finish(run.end(code, code == 0 || output == null ? "" : output.text()), status);
  }

  private Phial.Builder scheduled(Phial.Builder builder) {
    if (cron != null && every != null) {
      throw new IllegalArgumentException("cron must not be used with --every");
    } else if (cron == null && timeZone != null) {
      throw new IllegalArgumentException("tz needs --cron");
    } else if (cron != null) {
      Choice choice = timeZone == null ? zones.ofThisRun() : new Choice(timeZone, "");
      Schedule checked = new Schedule(cron, choice.zone(), 0, 0, 0).unambiguous();
      if (!checked.cron().isEmpty()) {
        zones.dialect().requireSameReading(cron);
        if (!choice.doubt().isEmpty() && checked.zone().equals(choice.zone())) {
          say(
              Terminal.escape(choice.doubt())
                  + "; the schedule is read in the zone "
                  + choice.zone()
                  + ". Give --tz to settle this");
        }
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
  private String notStarted(NotStartedException e) {
    String given = command.getFirst();
    String shown = given.replaceFirst("(?s)(?<=[=\\s]).+", Secret.MASK);
    boolean isForShell = !shown.equals(given) || SHELL_WORDS.contains(given);
    String reason = "cannot start " + shown + ": " + e.getMessage();
    say(reason + (isForShell ? "; put a shell's whole line in quotes after 'sh -c'" : ""));
    return reason;
  }

  // Another exit code could make a scheduler repeat a successful command. The SDK has said why.
  private int finish(boolean isConfirmed, WaitStatus status) {
    if (!isConfirmed) {
      say(
          "NOT WATCHED: no node has confirmed this run of "
              + id
              + (refusal.isEmpty() ? "" : ": " + Terminal.escape(refusal)));
    }
    return wrapper.endLike(status);
  }

  private void say(String message) {
    spec.commandLine().getErr().println("phial: " + message);
  }

  private final class Refusals implements ConnectionStatusListener {
    @Override
    public void onRefused(Endpoint node, String reason, Duration retryAfter) {
      refusal = reason;
    }
  }
}
