package io.phial.chaos.check.real;

import io.phial.chaos.check.Backend;
import io.phial.chaos.check.BrokerFault;
import io.phial.chaos.check.Checker;
import io.phial.chaos.check.History;
import io.phial.chaos.check.NodeFault.Kind;
import io.phial.chaos.check.Result;
import io.phial.chaos.check.Run;
import io.phial.chaos.sim.SimCheck;
import io.phial.chaos.sim.SimChecks;
import io.phial.demo.JavaCommand;
import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import io.phial.node.config.Durations;
import io.phial.node.config.LogLevel;
import io.phial.node.logging.Logging;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code phial-chaos check}: random stories and faults on real or simulated nodes. */
@Command(
    name = "check",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Plays clients whose true story is known against three nodes, with one fault at a time.",
      "Then compares the events, the API and the alerts with that truth."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:all rules held",
      "1:a rule was broken",
      "2:bad usage",
      "3:nothing was found, but not everything could be checked"
    })
public final class CheckCommand implements Callable<Integer> {
  static final int INCOMPLETE = 3;
  private static final int HEAP_MEGABYTES = 256;

  /** A longer run would have more clients than one list of the API holds. */
  private static final Duration DURATION_MAX = Duration.ofMinutes(30);

  private static final Duration GAP_MIN = Duration.ofMillis(250);

  static final Set<Kind> NETWORK_FAULTS =
      Set.of(Kind.CUT, Kind.LOSS, Kind.STORE_AWAY, Kind.PARTITION);

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Selects stories and faults (default 1).")
  private long seed = 1;

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      converter = Time.class,
      description = "How long stories and faults begin (default 5m). A run takes a minute more.")
  private Duration duration = Duration.ofMinutes(5);

  @Option(
      names = "--gap",
      paramLabel = "DURATION",
      converter = Time.class,
      description = "Time between the starts of two stories (default and minimum 250ms).")
  private Duration gap = GAP_MIN;

  @Option(
      names = "--faults",
      paramLabel = "KIND",
      split = ",",
      description =
          "Some of kill, freeze, pauses, stop, join, shrink, stop-all, kill-all, one-by-one,"
              + " empty-disk, old-disk, full-disk, clock, wrong-clock, cut, loss, store-away and"
              + " partition, or none. The last four need Linux and root, full-disk needs prlimit,"
              + " and the clocks need libfaketime. broker-away, broker-down and broker-flaps need"
              + " Mosquitto (default: all that can run).")
  private @Nullable List<String> faults;

  @Option(
      names = "--loss",
      paramLabel = "PERCENT",
      description = "Drop this share of the packets between nodes throughout (default 0).")
  private int lossPercent;

  @Option(
      names = "--node-jar",
      paramLabel = "FILE",
      description = "The phial.jar to check (default: the node in this program).")
  private @Nullable Path nodeJar;

  @Option(names = "--set", paramLabel = "NAME=VALUE", description = "A setting for all nodes.")
  private List<String> settings = new ArrayList<>();

  @Option(
      names = "--logs",
      paramLabel = "DIR",
      description = "Where to create the run's directory (default: the temporary directory).")
  private Path logs = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(names = "--sim", description = "Play in the simulator, where a seed decides everything.")
  private boolean isSimulated;

  @Option(
      names = "--seeds",
      paramLabel = "N",
      description = "With --sim: play this many seeds, from --seed on (default 1).")
  private int seeds = 1;

  @Option(
      names = "--trace",
      paramLabel = "ID",
      description = "With --sim: print what the nodes do, and the way of this client's reports.")
  private @Nullable String traced;

  @Option(names = "--in-own-network", hidden = true)
  private boolean isInOwnNetwork;

  @Override
  public Integer call() throws InterruptedException {
    check(
        duration.toSeconds() >= 10 && duration.compareTo(DURATION_MAX) <= 0,
        "--duration must be 10s to 30m, was " + duration.toSeconds() + "s");
    check(gap.compareTo(GAP_MIN) >= 0, "--gap must be 250ms or more, was " + gap.toMillis() + "ms");
    check(lossPercent >= 0 && lossPercent < 100, "--loss must be 0 to 99, was " + lossPercent);
    check(nodeJar == null || Files.isRegularFile(nodeJar), "--node-jar is no file: " + nodeJar);
    Set<Kind> kinds = kinds();
    PrintWriter out = new PrintWriter(spec().commandLine().getOut(), true);
    if (isSimulated) {
      return simulate(plan(kinds), out);
    }
    check(seeds == 1 && traced == null, "--seeds and --trace need --sim");
    try {
      if (!isInOwnNetwork
          && (lossPercent > 0 || kinds.stream().anyMatch(NETWORK_FAULTS::contains))) {
        Optional<String> obstacle = Isolation.NAMESPACES.obstacle();
        if (obstacle.isEmpty()) {
          return restartInOwnNetwork(spec());
        }
        if (faults != null || lossPercent > 0) {
          throw new IOException(obstacle.get());
        }
        out.println("Leaving out cut, loss, store-away and partition, because " + obstacle.get());
        kinds.removeAll(NETWORK_FAULTS);
      }
      return run(kinds, out);
    } catch (IOException e) {
      out.println("not checked: " + e.getMessage());
      return INCOMPLETE;
    }
  }

  private int simulate(Run.Plan plan, PrintWriter out) {
    check(nodeJar == null && settings.isEmpty(), "--node-jar and --set need real nodes");
    check(seeds >= 1, "--seeds must be 1 or more, was " + seeds);
    check(seeds == 1 || traced == null, "--trace needs a single seed");
    // The simulated nodes would log with the wall clock, and without their names.
    Logging.setLevel(LogLevel.ERROR);
    if (seeds > 1) {
      return SimChecks.play(plan, seeds, lossPercent / 1e2, out) ? 0 : 1;
    }
    SimCheck run = new SimCheck(plan, lossPercent / 1e2);
    if (traced != null) {
      run.trace(traced, out::println);
    }
    Result result = run.play();
    out.println((traced == null ? "" : result.messages()) + result.details() + result.summary());
    return exitCode(result);
  }

  private static int exitCode(Result result) {
    return result.hasPassed() ? 0 : result.findings().isEmpty() ? INCOMPLETE : 1;
  }

  private Run.Plan plan(Set<Kind> kinds) {
    return new Run.Plan(
        seed, duration.toMillis(), gap.toMillis(), kinds, chosen(BrokerFault.class));
  }

  private Set<Kind> kinds() {
    List<String> names =
        Stream.of(Kind.values(), BrokerFault.values())
            .flatMap(Arrays::stream)
            .map(Object::toString)
            .toList();
    for (String name : Objects.requireNonNullElse(faults, names)) {
      check(
          names.contains(name) || name.equals("none"),
          "--faults must be some of " + names + " or none, was " + name);
    }
    return chosen(Kind.class);
  }

  private <T extends Enum<T>> Set<T> chosen(Class<T> type) {
    Set<T> all = EnumSet.allOf(type);
    all.removeIf(kind -> faults != null && !faults.contains(kind.toString()));
    return all;
  }

  /** All runs use the same addresses, so the clients of each need a network namespace too. */
  static int restartInOwnNetwork(CommandSpec spec) throws IOException, InterruptedException {
    List<String> args = new ArrayList<>(spec.root().commandLine().getParseResult().originalArgs());
    args.add("--in-own-network");
    String main = spec.root().userObject().getClass().getName();
    String script = "ip link set lo up && exec \"$@\"";
    List<String> command = new ArrayList<>(List.of("unshare", "--net", "sh", "-c", script, "sh"));
    command.addAll(JavaCommand.of(main, HEAP_MEGABYTES, args));
    Process child = new ProcessBuilder(command).inheritIO().start();
    Runtime.getRuntime().addShutdownHook(new Thread(child::destroy));
    return child.waitFor();
  }

  private int run(Set<Kind> kinds, PrintWriter out) throws IOException, InterruptedException {
    boolean hasBroker = Files.isExecutable(Mosquitto.PROGRAM);
    if (!hasBroker) {
      String why = "there is no " + Mosquitto.PROGRAM;
      if (faults != null && !chosen(BrokerFault.class).isEmpty()) {
        throw new IOException(why);
      }
      out.println("Leaving out the broker, its faults and its devices, because " + why);
    }
    if (kinds.contains(Kind.FULL_DISK) && !Files.isExecutable(Nodes.PRLIMIT)) {
      String why = "there is no " + Nodes.PRLIMIT;
      if (faults != null) {
        throw new IOException(why);
      }
      out.println("Leaving out full-disk, because " + why);
      kinds.remove(Kind.FULL_DISK);
    }
    Path directory =
        Files.createTempDirectory(Files.createDirectories(logs), "phial-check-" + seed + "-");
    out.println("seed " + seed + ", faults " + kinds + ", loss " + lossPercent + " %");
    out.println("logs in " + directory);
    History history = new History(lossPercent > 0);
    Isolation isolation = isInOwnNetwork ? Isolation.NAMESPACES : Isolation.PROCESSES;
    try (Cluster cluster = Cluster.open(Backend.NODES, "n", isolation, directory)) {
      allowClockSteps(cluster, kinds, out);
      String host = ownAddress(cluster);
      try (ReceiverServer receivers = new ReceiverServer(host, history);
          Mosquitto broker =
              hasBroker ? new Mosquitto(cluster, host, directory, history::couldNotCheck) : null;
          ProcessBackend backend =
              new ProcessBackend(
                  nodes(cluster, directory, receivers, broker), broker, history, out)) {
        receivers.time(backend::nowMillis);
        backend.play(plan(kinds), lossPercent / 1e2);
        // Closing the clients' sockets causes verdicts, which must not reach the checker.
        Result result = Checker.check(history);
        String report = result.details() + result.summary();
        out.println("\n" + report);
        Files.writeString(directory.resolve("report.txt"), report + "\n");
        Files.writeString(directory.resolve("clients.txt"), result.traces());
        Files.writeString(directory.resolve("messages.txt"), result.messages());
        return exitCode(result);
      }
    }
  }

  private Nodes nodes(
      Cluster cluster, Path directory, ReceiverServer receivers, @Nullable Mosquitto broker)
      throws IOException {
    List<String> all = new ArrayList<>(receivers.nodeSettings(directory));
    all.addAll(broker == null ? List.of() : broker.nodeSettings());
    all.addAll(settings);
    return new Nodes(cluster, directory, nodeJar, all);
  }

  /** Returns the address at which the nodes reach this process. No packet is sent. */
  static String ownAddress(Cluster cluster) throws IOException {
    Member node = cluster.members().get(0);
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(node.address(), node.port()));
      return socket.getLocalAddress().getHostAddress();
    }
  }

  /** The library slows the nodes down, so they get it only if a clock is going to step. */
  private void allowClockSteps(Cluster cluster, Set<Kind> kinds, PrintWriter out)
      throws IOException {
    try {
      if (kinds.stream().anyMatch(Kind::isOfClock)) {
        for (Member node : cluster.members()) {
          node.allowClockJumps();
        }
      }
    } catch (IOException e) {
      if (faults != null) {
        throw e;
      }
      out.println("Leaving out clock and wrong-clock, because " + e.getMessage());
      kinds.removeIf(Kind::isOfClock);
    }
  }

  /** Reads a duration. */
  static final class Time implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return Durations.parse(text);
    }
  }

  private CommandSpec spec() {
    return Objects.requireNonNull(spec);
  }

  private void check(boolean holds, String message) {
    if (!holds) {
      throw new ParameterException(spec().commandLine(), message);
    }
  }
}
