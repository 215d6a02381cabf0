package io.phial.chaos.bench;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.phial.core.wire.Endpoint;
import io.phial.node.cli.StopSignals;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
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
  private static final long TURN_MILLIS = 50;
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final StopSignals signals = StopSignals.ofProcess();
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
    // Fail now if the token file is unreadable.
    String token = options.credentials.token();
    signals.install(TimeUnit.SECONDS.toMillis(10));
    try (VerdictCounts verdicts =
            api == null ? null : new VerdictCounts(api, options.idPrefix, token);
        Fleet<?> fleet = startFleet()) {
      startSteering(fleet, verdicts);
      long begun = System.nanoTime();
      long reported = begun;
      while (!stopAsked
          && !signals.isRequested()
          && System.nanoTime() - begun <= duration.toNanos()) {
        TimeUnit.MILLISECONDS.sleep(TURN_MILLIS);
        if (System.nanoTime() - reported >= REPORT_NANOS) {
          reported += REPORT_NANOS;
          report("status", fleet, verdicts, begun);
        }
      }
      // Wait for the last update of the totals.
      TimeUnit.MILLISECONDS.sleep(4 * TURN_MILLIS);
      report("summary", fleet, verdicts, begun);
      if (!abandon) {
        fleet.leave();
      }
      return fleet.totals.acknowledged() > 0 ? ExitCode.OK : ExitCode.SOFTWARE;
    } finally {
      signals.finished();
    }
  }

  private Fleet<?> startFleet() {
    try {
      return Fleet.start(options);
    } catch (IllegalArgumentException | IOException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  /** Reads commands on a daemon thread, because reading standard input cannot be interrupted. */
  private void startSteering(Fleet<?> fleet, @Nullable VerdictCounts verdicts) {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    Thread reader =
        new Thread(() -> in.lines().forEach(line -> steer(line.strip(), fleet, verdicts)));
    reader.setDaemon(true);
    reader.start();
  }

  private void steer(String command, Fleet<?> fleet, @Nullable VerdictCounts verdicts) {
    String[] words = command.split(" ", -1);
    if (command.equals("stop")) {
      stopAsked = true;
    } else if (command.equals("reset")) {
      fleet.statistics.reset();
    } else if (command.matches("abandon \\d{1,7} \\d{1,7}")) {
      int from = Integer.parseInt(words[1]);
      int until = Integer.parseInt(words[2]);
      if (verdicts != null) {
        verdicts.expect(from, until);
      }
      fleet.abandon(from, until);
      long now = System.currentTimeMillis();
      print(line("abandoned").put("at", now).put("from", from).put("until", until));
    } else if (command.matches("rejoin -?\\d{1,3}")) {
      fleet.rejoin(Integer.parseInt(words[1]));
      print(line("rejoined").put("at", System.currentTimeMillis()));
    } else if (!command.isEmpty()) {
      spec.commandLine()
          .getErr()
          .println("command must be abandon FROM UNTIL, rejoin N, reset or stop");
    }
  }

  private void report(String kind, Fleet<?> fleet, @Nullable VerdictCounts verdicts, long begun) {
    ObjectNode line =
        line(kind).put("seconds", Math.round((System.nanoTime() - begun) / 1e8) / 1e1);
    line.setAll(JSON.<ObjectNode>valueToTree(fleet.totals));
    fleet.statistics.addTo(line);
    if (verdicts != null) {
      verdicts.addTo(line);
    }
    print(line);
  }

  private static ObjectNode line(String kind) {
    return JSON.createObjectNode().put("line", kind);
  }

  private void print(ObjectNode line) {
    spec.commandLine().getOut().println(line);
    spec.commandLine().getOut().flush();
  }
}
