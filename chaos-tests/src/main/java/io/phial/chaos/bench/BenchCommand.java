package io.phial.chaos.bench;

import io.phial.client.ConnectionStatusListener;
import io.phial.core.wire.AddressCharacterException;
import io.phial.core.wire.Endpoint;
import io.phial.node.cli.StopSignals;
import io.phial.node.config.Durations;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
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
  private static final long LATENCY_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);
  private static final long TURN_MILLIS = 50;
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final StopSignals signals = StopSignals.ofProcess();
  private final Histogram roundTrips = new ConcurrentHistogram(1_000, LATENCY_NANOS_MAX, 3);
  private final Histogram lateness = new ConcurrentHistogram(1_000, LATENCY_NANOS_MAX, 3);
  private final RefusalCounts refused = new RefusalCounts();
  private final AtomicLong redirected = new AtomicLong();
  private volatile boolean stopAsked;
  private volatile @Nullable VerdictCounts verdicts;

  @Option(
      names = "--protocol",
      paramLabel = "NAME",
      defaultValue = "udp",
      description = "Protocol: udp, tcp, websocket, mqtt or http (default: ${DEFAULT-VALUE}).")
  private String protocol = "";

  @Option(
      names = "--nodes",
      paramLabel = "HOST:PORT,…",
      split = ",",
      defaultValue = "127.0.0.1:7070",
      description = "Nodes, assigned to clients round-robin (default: ${DEFAULT-VALUE}).")
  private List<String> nodes = List.of();

  @Option(
      names = "--clients",
      paramLabel = "N",
      defaultValue = "1000",
      description = "Number of clients, 1 to 1000000 (default: ${DEFAULT-VALUE}).")
  private int clients;

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      defaultValue = "10s",
      description = "Declared heartbeat interval (default: ${DEFAULT-VALUE}).")
  private String interval = "";

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      defaultValue = "60s",
      description = "Length of the run (default: ${DEFAULT-VALUE}).")
  private String duration = "";

  @Option(
      names = "--jitter",
      paramLabel = "DURATION",
      defaultValue = "0s",
      description = "Maximum random delay per beat (default: ${DEFAULT-VALUE}).")
  private String jitter = "";

  @Option(
      names = "--loss",
      paramLabel = "PERCENT",
      defaultValue = "0",
      description =
          "Percentage of beats to drop. With udp, applies to all datagrams in both"
              + " directions (default: ${DEFAULT-VALUE}).")
  private double lossPercent;

  @Option(
      names = "--churn",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Clients per second that say goodbye and come back (default: ${DEFAULT-VALUE}).")
  private double churnPerSecond;

  @Option(
      names = "--payload",
      paramLabel = "BYTES",
      defaultValue = "0",
      description = "Payload of each beat, 0 to 64 (default: ${DEFAULT-VALUE}).")
  private int payloadBytes;

  @Option(
      names = "--api",
      paramLabel = "HOST:PORT",
      description = "API address of a node, used to count false verdicts.")
  private @Nullable String api;

  @Option(names = "--progress", description = "Show a progress bar on standard error.")
  private boolean progress;

  @Option(names = "--abandon", description = "End without goodbyes, so the clients become DEAD.")
  private boolean abandon;

  @Option(
      names = "--id-prefix",
      paramLabel = "TEXT",
      defaultValue = "bench-",
      description = "Client id prefix, followed by a number from 0 (default: ${DEFAULT-VALUE}).")
  private String idPrefix = "";

  @Option(
      names = "--sockets",
      paramLabel = "N",
      defaultValue = "4",
      description = "Shared sockets per node address, 1 to 256 (default: ${DEFAULT-VALUE}).")
  private int sockets;

  @Option(
      names = "--starts-per-second",
      paramLabel = "N",
      defaultValue = "5000",
      description = "Clients started, and stopped, per second (default: ${DEFAULT-VALUE}).")
  private int startsPerSecond;

  @Option(
      names = "--seed",
      paramLabel = "N",
      defaultValue = "1",
      description = "Random seed for phases and jitter (default: ${DEFAULT-VALUE}).")
  private long seed;

  @Option(
      names = "--sessions-url",
      paramLabel = "URL,…",
      split = ",",
      description = "API URLs at which udp clients get their keys under access control.")
  private List<String> sessionsUrls = List.of();

  @Mixin private Credentials credentials = new Credentials();

  @Spec private CommandSpec spec;

  BenchCommand() {}

  @Override
  public Integer call() throws InterruptedException {
    Duration lasts = duration("--duration", duration);
    // By default Netty runs tasks for up to a second before it reads the answers.
    System.getProperties().putIfAbsent("io.netty.eventLoop.maxTaskProcessingQuantumMs", "100");
    // Fail now if the token file is unreadable.
    credentials.token();
    Fleet fleet = fleet();
    signals.install(TimeUnit.SECONDS.toMillis(10));
    try (VerdictCounts heard = api == null ? null : verdicts(api)) {
      verdicts = heard;
      fleet.start();
      startSteering(fleet);
      long begun = System.nanoTime();
      long reported = begun;
      while (!isOver(begun, lasts)) {
        TimeUnit.MILLISECONDS.sleep(TURN_MILLIS);
        if (System.nanoTime() - reported >= REPORT_NANOS) {
          reported += REPORT_NANOS;
          report("status", fleet.totals(), begun);
          showProgress(begun, lasts);
        }
      }
      // Wait for the last update of the totals.
      TimeUnit.MILLISECONDS.sleep(4 * TURN_MILLIS);
      report("summary", fleet.totals(), begun);
      if (!abandon) {
        fleet.leave();
      }
      return fleet.totals().acknowledged() > 0 ? ExitCode.OK : ExitCode.SOFTWARE;
    } finally {
      fleet.close();
      signals.finished();
    }
  }

  private boolean isOver(long begun, Duration lasts) {
    return stopAsked || signals.isRequested() || System.nanoTime() - begun > lasts.toNanos();
  }

  private Fleet fleet() {
    if (protocol.equals("udp")) {
      return udpFleet();
    }
    ConnectionProtocol spoken =
        ConnectionProtocol.named(protocol)
            .orElseThrow(
                () ->
                    new ParameterException(
                        spec.commandLine(),
                        "--protocol must be udp, tcp, websocket, mqtt or http, was " + protocol));
    return new ConnectionFleet(
        loadOptions(spoken), this::roundTrip, this::late, InetAddress::getAllByName, credentials);
  }

  private UdpFleet udpFleet() {
    if (sessionsUrls.isEmpty() != (credentials.tokenFile() == null)) {
      throw new ParameterException(
          spec.commandLine(), "with udp, --token-file and --sessions-url must be given together");
    }
    List<URI> urls =
        sessionsUrls.stream()
            .map(url -> read("--sessions-url", "https://host:port", url, SessionFetcher::url))
            .toList();
    UdpFleet fleet = new UdpFleet(options(), faultOptions(), new Listener(), this::late);
    if (!urls.isEmpty()) {
      try {
        fleet.fetchSessionsWith(new SessionFetcher(urls, credentials::token, credentials.caFile()));
      } catch (IOException e) {
        throw new ParameterException(spec.commandLine(), "--ca-file: " + e.getMessage(), e);
      }
    }
    return fleet;
  }

  private ConnectionFleetOptions loadOptions(ConnectionProtocol spoken) {
    try {
      return new ConnectionFleetOptions(
          spoken,
          endpoints(),
          clients,
          idPrefix,
          duration("--interval", interval),
          duration("--jitter", jitter).toNanos(),
          lossPercent / 100,
          churnPerSecond,
          payloadBytes,
          startsPerSecond,
          System.currentTimeMillis(),
          seed);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), "--" + e.getMessage(), e);
    }
  }

  private VerdictCounts verdicts(String address) {
    return new VerdictCounts(
        read("--api", "host:port", address, Endpoint::parse), idPrefix, credentials.token());
  }

  private List<Endpoint> endpoints() {
    return nodes.stream()
        .map(node -> read("--nodes", "host:port", node.strip(), Endpoint::parse))
        .toList();
  }

  // Redraws a 40-character bar on the same line.
  private void showProgress(long begun, Duration lasts) {
    if (progress) {
      double done = Math.min(1, (System.nanoTime() - begun) / (double) lasts.toNanos());
      int filled = (int) (40 * done);
      PrintWriter err = spec.commandLine().getErr();
      err.printf(
          Locale.ROOT,
          "\r[%s%s] %3.0f %%",
          "#".repeat(filled),
          "-".repeat(40 - filled),
          100 * done);
      err.flush();
    }
  }

  private UdpFleetOptions options() {
    List<Endpoint> endpoints = endpoints();
    try {
      return new UdpFleetOptions(
          endpoints,
          clients,
          idPrefix,
          duration("--interval", interval),
          duration("--jitter", jitter).toNanos(),
          sockets,
          startsPerSecond,
          System.currentTimeMillis(),
          seed);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), "--" + e.getMessage(), e);
    }
  }

  private UdpFaultOptions faultOptions() {
    try {
      return new UdpFaultOptions(lossPercent / 100, churnPerSecond, payloadBytes);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), "--" + e.getMessage(), e);
    }
  }

  private Duration duration(String option, String text) {
    return read(option, "a duration such as 500ms", text, Durations::parse);
  }

  private void roundTrip(long nanos) {
    roundTrips.recordValue(Math.max(0, Math.min(nanos, LATENCY_NANOS_MAX)));
  }

  private void late(long nanos) {
    lateness.recordValue(Math.max(0, Math.min(nanos, LATENCY_NANOS_MAX)));
  }

  /** Reads commands on a daemon thread, because reading standard input cannot be interrupted. */
  private void startSteering(Fleet fleet) {
    Thread reader =
        new Thread(
            () -> {
              try (BufferedReader in =
                  new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
                for (String line = in.readLine(); line != null; line = in.readLine()) {
                  steer(fleet, line.strip());
                }
              } catch (IOException e) {
                // No more commands.
              }
            },
            "phial-bench-stdin");
    reader.setDaemon(true);
    reader.start();
  }

  private void steer(Fleet fleet, String line) {
    if (line.equals("stop")) {
      stopAsked = true;
    } else if (line.equals("reset")) {
      roundTrips.reset();
      lateness.reset();
    } else if (line.matches("abandon \\d{1,7} \\d{1,7}")) {
      String[] words = line.split(" ", -1);
      int from = Integer.parseInt(words[1]);
      int until = Integer.parseInt(words[2]);
      VerdictCounts heard = verdicts;
      if (heard != null) {
        heard.expect(from, until);
      }
      fleet.abandon(from, until);
      out(
          "{\"line\":\"abandoned\",\"at\":%d,\"from\":%s,\"until\":%s}",
          System.currentTimeMillis(), words[1], words[2]);
    } else if (line.matches("rejoin -?\\d{1,3}")) {
      fleet.rejoin(Integer.parseInt(line.substring("rejoin ".length())));
      out("{\"line\":\"rejoined\",\"at\":%d}", System.currentTimeMillis());
    } else if (!line.isEmpty()) {
      spec.commandLine()
          .getErr()
          .println("command must be abandon FROM UNTIL, rejoin N, reset or stop");
    }
  }

  private void report(String kind, Fleet.Totals totals, long begun) {
    Histogram trips = roundTrips.copy();
    Histogram late = lateness.copy();
    out(
        "{\"line\":\"%s\",\"seconds\":%.1f,\"started\":%d,\"registered\":%d,\"beats\":%d,"
            + "\"acknowledged\":%d,\"registrations\":%d,\"refused\":%d,\"refusals\":%s,"
            + "\"redirected\":%d,"
            + "\"sendsFailed\":%d,\"roundTripMs\":%s,\"lateMs\":%s%s}",
        kind,
        (System.nanoTime() - begun) / 1e9,
        totals.started(),
        totals.registered(),
        totals.beats(),
        totals.acknowledged(),
        totals.registrations(),
        refused.sum(),
        refused.json(),
        redirected.get(),
        totals.sendsFailed(),
        percentiles(trips),
        percentiles(late),
        verdicts == null ? "" : verdicts.json());
  }

  private static String percentiles(Histogram nanos) {
    return String.format(
        Locale.ROOT,
        "{\"p50\":%.3f,\"p99\":%.3f,\"p999\":%.3f,\"max\":%.3f}",
        nanos.getValueAtPercentile(50) / 1e6,
        nanos.getValueAtPercentile(99) / 1e6,
        nanos.getValueAtPercentile(99.9) / 1e6,
        nanos.getMaxValue() / 1e6);
  }

  private void out(String format, Object... values) {
    PrintWriter out = spec.commandLine().getOut();
    synchronized (out) {
      out.println(String.format(Locale.ROOT, format, values));
      out.flush();
    }
  }

  private <T> T read(String option, String bound, String text, Function<String, T> reader) {
    try {
      return reader.apply(text);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(
          spec.commandLine(),
          option + " must be " + bound + ", was " + text + AddressCharacterException.hint(e),
          e);
    }
  }

  /** Receives the callbacks of all clients. */
  private final class Listener implements ConnectionStatusListener {
    @Override
    public void onAcknowledged(Endpoint node, Duration roundTrip) {
      roundTrip(roundTrip.toNanos());
    }

    @Override
    public void onRefused(Endpoint node, String reason, Duration retryAfter) {
      refused.add(reason);
    }

    @Override
    public void onRedirected(Endpoint from, Endpoint to) {
      redirected.incrementAndGet();
    }
  }
}
