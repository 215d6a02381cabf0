package io.phial.node.cli;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.ConnectionStatus;
import io.phial.client.ConnectionStatusListener;
import io.phial.client.JobRun;
import io.phial.client.Phial;
import io.phial.client.access.AccessErrorText;
import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.protocol.ProtocolTimes;
import java.io.PrintWriter;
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
import picocli.CommandLine.Spec;

/** Runs a client, for experiments and scripts. */
@Command(name = "beat", description = "Send heartbeats until Ctrl-C, then shut down gracefully.")
final class BeatCommand implements Callable<Integer> {
  private static final long POLL_MILLIS = 20;

  /** Outlasts the repeats of the goodbye. */
  private static final long STOP_MILLIS_MAX =
      ProtocolTimes.DURABLE_REPORT_NANOS / Nanos.MILLI + 5_000;

  private static final Duration SLACK = Duration.ofSeconds(10);

  private final StopSignals signals;
  private volatile @Nullable Phial running;

  @Option(names = "--id", required = true, paramLabel = "ID", description = "The client's name.")
  private String id = "";

  @Option(
      names = "--transport",
      paramLabel = "udp|tcp",
      description =
          "Transport for heartbeats (default: udp, or tcp with --once, --fail, TLS or a token; HTTP for a URL).")
  private @Nullable Transport transport;

  @Option(
      names = "--session-urls",
      paramLabel = "URL,…",
      split = ",",
      description = "The nodes' HTTPS APIs. With these, a client that has a token uses udp.")
  private List<String> sessionUrls = List.of();

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      description =
          "Time between heartbeats (default: 1s). With --once, the time between runs (default: the job keeps its schedule).")
  private @Nullable String interval;

  @Option(
      names = "--count",
      paramLabel = "N",
      description =
          "Stop after N confirmed heartbeats; 0 for no limit (default: ${DEFAULT-VALUE}).")
  private long count;

  @Option(
      names = "--once",
      description =
          "Report one successful run of a job, over tcp. The next is due after --interval.")
  private boolean isOnce;

  @Option(
      names = "--fail",
      paramLabel = "REASON",
      description = "Report a failure and exit: the client is DEAD. For a job, add --once.")
  private @Nullable String failure;

  @Mixin private ClientOptions options;

  @Mixin private OutputOptions output = new OutputOptions();
  @Spec private CommandSpec spec;

  BeatCommand(Map<String, String> environment, StopSignals signals) {
    this.options = new ClientOptions(environment);
    this.signals = signals;
  }

  @Override
  public Integer call() throws InterruptedException {
    Duration every = options.duration("--interval", interval == null ? "1s" : interval);
    if (count < 0) {
      throw new ParameterException(spec.commandLine(), "--count must be 0 or more, was " + count);
    }
    if (isOnce || failure != null) {
      return once(every);
    }
    signals.install(STOP_MILLIS_MAX);
    Phial client = connect(every);
    running = client;
    try {
      boolean isDone = await(client, every);
      ConnectionStatus status = client.status();
      output.print(
          JsonFields.empty()
              .with("beats", status.beats())
              .with("acknowledged", status.acknowledged()),
          terminal -> "beats " + status.beats() + " acknowledged " + status.acknowledged() + "\n");
      return client.left("") && isDone ? Main.OK : Main.FAILED;
    } finally {
      client.close();
      signals.finished();
    }
  }

  private int once(Duration every) {
    if (count > 0) {
      throw new ParameterException(
          spec.commandLine(), "--count must not be used with " + (isOnce ? "--once" : "--fail"));
    }
    if (!isOnce && failure != null) {
      return connect(every).gone(failure) ? Main.OK : Main.FAILED;
    }
    if (transport == Transport.UDP || !sessionUrls.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(), "--once must not be used with --transport udp or --session-urls");
    }
    Phial.Builder job = Phial.builder().id(id);
    JobRun run =
        options.start(interval == null ? job : job.interval(every), Phial.Builder::startRun);
    return (failure == null ? run.end(0) : run.fail(failure)) ? Main.OK : Main.FAILED;
  }

  private Phial connect(Duration every) {
    Phial.Builder builder = Phial.builder().id(id);
    options.read(
        "--session-urls",
        "https://host:port",
        String.join(",", sessionUrls),
        text -> builder.sessionUrls(sessionUrls));
    boolean isSingle = failure != null;
    if (transport != null) {
      builder.transport(transport);
    } else if (isSingle && sessionUrls.isEmpty()) {
      builder.transport(Transport.TCP);
    }
    // Cron mails all output, so a single report prints only failures.
    builder.listener(isSingle ? new ConnectionStatusListener() {} : new StatusPrinter());
    return options.start(builder.interval(every), Phial.Builder::connect);
  }

  /**
   * Waits for a stop signal, or until a node has confirmed the last beat. Returns false on timeout.
   */
  private boolean await(Phial client, Duration every) throws InterruptedException {
    long begun = System.nanoTime();
    // Use a double because the product can overflow a long.
    double nanosMax = SLACK.toNanos() + 2.0 * count * every.toNanos();
    while (!signals.isRequested() && (count == 0 || client.status().acknowledged() < count)) {
      if (count > 0 && System.nanoTime() - begun > nanosMax) {
        spec.commandLine()
            .getErr()
            .println("heartbeats took too long: " + ClientOptions.problem(client.status()));
        return false;
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    return true;
  }

  /** Prints connection status changes to stderr. */
  private final class StatusPrinter implements ConnectionStatusListener {
    private final PrintWriter err = spec.commandLine().getErr();
    private String last = "";

    /** A client tries several times a second, mostly with the same result. */
    private void note(String text) {
      if (!text.equals(last)) {
        err.println(text);
      }
      last = text;
    }

    @Override
    public void onRegistered(Endpoint node, Duration interval) {
      note("registered at " + node + ", heartbeats every " + DurationText.exact(interval));
    }

    @Override
    public void onSilent(Endpoint node, int unacknowledged) {
      Phial client = running;
      if (client == null) {
        return; // The next attempt tells why.
      }
      if (client.status().registered()) {
        note(node + " left " + unacknowledged + " heartbeats unanswered");
      } else if (!AccessErrorText.isRefusal(client.status().problem())) {
        note(ClientOptions.problem(client.status()));
      }
    }

    @Override
    public void onRedirected(Endpoint from, Endpoint to) {
      note("heartbeats go to " + to + " instead of " + from);
    }

    @Override
    public void onRefused(Endpoint node, String reason, Duration retryAfter) {
      note(
          node + " refused: " + Terminal.escape(AccessErrorText.withAdvice(reason)) + "; retrying");
    }
  }
}
