package io.phial.chaos.load;

import io.phial.Endpoint;
import io.phial.node.cli.StopSignals;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Runs many clients of one protocol. Prints a JSON status line every second and a final summary.
 * The help text lists the commands accepted on standard input.
 */
@Command(
    name = "bench",
    mixinStandardHelpOptions = true,
    description = {
      "Runs many clients in one process to load-test nodes, and reports statistics.",
      "Commands on standard input: 'abandon FROM UNTIL' stops these clients without a"
          + " goodbye; 'rejoin N' re-registers all clients simultaneously, avoiding node N"
          + " (counted from 0; -1 for none); 'reset' clears the latency statistics; 'stop'"
          + " exits."
    })
public final class BenchCommand implements Callable<Integer> {
  private final StopSignals signals = StopSignals.ofProcess();
  private final VerdictCounts verdicts = new VerdictCounts();
  private volatile boolean stopAsked;

  @Mixin private FleetOptions options = new FleetOptions();

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      converter = FleetOptions.Time.class,
      description = "Length of the run (default: 60s).")
  private Duration duration = Duration.ofMinutes(1);

  @Option(
      names = "--api",
      paramLabel = "HOST:PORT",
      converter = FleetOptions.Address.class,
      description = "API address of a node, used to count false verdicts.")
  private @Nullable Endpoint api;

  @Option(names = "--abandon", description = "End without goodbyes, so the clients become DEAD.")
  private boolean abandon;

  @Spec private CommandSpec spec;

  BenchCommand() {}

  @Override
  public Integer call() throws InterruptedException {
    // By default Netty runs tasks for up to a second before it reads the answers.
    System.getProperties().putIfAbsent("io.netty.eventLoop.maxTaskProcessingQuantumMs", "100");
    signals.install(TimeUnit.SECONDS.toMillis(10));
    try (Fleet fleet = new Fleet(options)) {
      if (api != null) {
        verdicts.follow(api, fleet);
      }
      run(fleet.start());
      return fleet.totals.acknowledged > 0 ? ExitCode.OK : ExitCode.SOFTWARE;
    } catch (IllegalArgumentException | IOException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage(), e);
    } finally {
      signals.finished();
    }
  }

  private void run(Fleet fleet) throws InterruptedException {
    readLines(System.in, line -> steer(line.strip(), fleet));
    long begun = System.nanoTime();
    long reports = 0;
    while (!stopAsked
        && !signals.isRequested()
        && System.nanoTime() - begun <= duration.toNanos()) {
      Thread.sleep(50);
      if (TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun) > reports) {
        reports++;
        report("status", fleet, begun);
      }
    }
    // Wait for the last update of the totals.
    Thread.sleep(200);
    report("summary", fleet, begun);
    if (!abandon) {
      fleet.leave();
    }
  }

  /** Reads on a daemon thread, because reading cannot be interrupted. */
  static Thread readLines(InputStream in, Consumer<String> onLine) {
    var lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).lines();
    Thread reader =
        new Thread(() -> {
          try {
            lines.forEach(onLine);
          } catch (UncheckedIOException e) {
            // A broken stream is like one that has ended: callers see that the thread is gone.
          }
        });
    reader.setDaemon(true);
    reader.start();
    return reader;
  }

  private void steer(String command, Fleet fleet) {
    String[] words = command.split(" ", -1);
    if (command.equals("stop")) {
      stopAsked = true;
    } else if (command.equals("reset")) {
      fleet.statistics.reset();
    } else if (command.matches("abandon \\d{1,7} \\d{1,7}")) {
      int from = Integer.parseInt(words[1]);
      int until = Integer.parseInt(words[2]);
      verdicts.expect(from, until);
      fleet.abandon(from, until);
      long now = System.currentTimeMillis();
      print(JsonObject.of("line", "abandoned", "at", now, "from", from, "until", until));
    } else if (command.matches("rejoin -?\\d{1,3}")) {
      fleet.rejoin(Integer.parseInt(words[1]));
      print(JsonObject.of("line", "rejoined", "at", System.currentTimeMillis()));
    } else if (!command.isEmpty()) {
      System.err.println("command must be abandon FROM UNTIL, rejoin N, reset or stop");
    }
  }

  private void report(String kind, Fleet fleet, long begun) {
    double seconds = Math.round((System.nanoTime() - begun) / 1e8) / 1e1;
    JsonObject line = JsonObject.of("line", kind, "seconds", seconds);
    fleet.statistics.addTo(line.mergeIn(JsonObject.mapFrom(fleet.totals)));
    if (api != null) {
      verdicts.addTo(line);
    }
    print(line);
  }

  private void print(JsonObject line) {
    spec.commandLine().getOut().println(line);
    spec.commandLine().getOut().flush();
  }
}
