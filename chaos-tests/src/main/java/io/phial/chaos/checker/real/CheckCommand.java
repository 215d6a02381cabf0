package io.phial.chaos.checker.real;

import io.phial.chaos.checker.BrokerFault;
import io.phial.chaos.checker.Checker;
import io.phial.chaos.checker.ClientKind;
import io.phial.chaos.checker.FailingRules;
import io.phial.chaos.checker.FailingSeed;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.NodeFault;
import io.phial.chaos.checker.NodeFault.Kind;
import io.phial.chaos.checker.Plan;
import io.phial.chaos.checker.Result;
import io.phial.chaos.checker.Script;
import io.phial.chaos.simulator.SeedRunner;
import io.phial.chaos.simulator.SimCheck;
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
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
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
      "Plays clients whose true story is known against nodes that suffer overlapping faults.",
      "Then compares the events, the API and the alerts with that truth.",
      "The seed picks the mix of nodes, faults and clients, unless options set it."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:all rules held, apart from those in --failing-rules or --replay",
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

  private static final int NODES_MAX = 7;

  private static final List<String> PLAN_OPTIONS =
      List.of("--duration", "--gap", "--nodes", "--faults", "--overlap", "--clients", "--loss");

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
      description =
          "How long stories and faults begin (default 5m). The run ends 1 to 4 minutes later.")
  private Duration duration = Duration.ofMinutes(5);

  @Option(
      names = "--gap",
      paramLabel = "DURATION",
      converter = Time.class,
      description = "Time between the starts of two stories, at least 250ms (default: by seed).")
  private @Nullable Duration gap;

  @Option(
      names = "--faults",
      paramLabel = "KIND",
      split = ",",
      description =
          "Some of kill, freeze, pauses, stop, join, shrink, stop-all, kill-all, one-by-one,"
              + " empty-disk, old-disk, full-disk, clock, wrong-clock, cut, loss, store-away and"
              + " partition, or all, or none. Network faults need Linux and root, full-disk needs prlimit,"
              + " and the clocks need libfaketime. broker-away, broker-down and broker-flaps need"
              + " Mosquitto (default: by seed).")
  private @Nullable List<String> faults;

  @Option(
      names = "--overlap",
      paramLabel = "N",
      description =
          "How many faults overlap, 1 to 4. With 1, they come one at a time (default: by seed).")
  private @Nullable Integer overlap;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "How many nodes, 1 to 7 (default: 1, 2, 3 or 5, by seed).")
  private @Nullable Integer nodes;

  @Option(
      names = "--clients",
      paramLabel = "KIND",
      split = ",",
      description =
          "Some of steady, services, crash-loops, expected, jobs, fleets, groups, devices, operators and sites, or all (default: by seed).")
  private @Nullable List<String> clients;

  @Option(
      names = "--only",
      paramLabel = "NAME",
      split = ",",
      description =
          "Play only these faults and clients of the seed, such as f1,f3,c17. A shrunk run prints them.")
  private @Nullable List<String> only;

  @Option(
      names = "--failing-rules",
      paramLabel = "FILE",
      description = "Lists rules whose findings are printed, but do not decide the exit code.")
  private @Nullable Path failingRules;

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
      description = "With --sim: play this many seeds on all cores, from --seed on (default 1).")
  private int seeds = 1;

  @Option(
      names = "--shrink",
      paramLabel = "RULE",
      split = ",",
      description =
          "With --sim: shrink the first finding of these rules, such as 'accuracy for services', or none (default: each rule that fails the run).")
  private @Nullable List<String> shrunkRules;

  @Option(
      names = "--trace",
      paramLabel = "ID",
      description = "With --sim: print what the nodes do, and the way of this client's reports.")
  private @Nullable String traced;

  @Option(
      names = "--replay",
      paramLabel = "FILE",
      description =
          "Play the seeds of a file such as chaos-tests/failing-seeds.txt in the simulator, and say"
              + " which still fail, which now pass and which fail differently.")
  private @Nullable Path failingSeeds;

  @Option(names = "--in-own-network", hidden = true)
  private boolean isInOwnNetwork;

  private FailingRules known = FailingRules.NONE;

  /** The faults that this machine cannot inject. */
  private final Set<Enum<?>> leftOut = new HashSet<>();

  @Override
  public Integer call() throws InterruptedException {
    PrintWriter out = new PrintWriter(spec().commandLine().getOut(), true);
    if (failingSeeds != null) {
      return replayAll(failingSeeds, out);
    }
    checkOptions();
    readFailingRules();
    if (isSimulated) {
      return simulate(out);
    }
    check(
        seeds == 1 && traced == null && shrunkRules == null,
        "--seeds, --shrink and --trace need --sim");
    try {
      if (!isInOwnNetwork && (lossPercent > 0 || !planned(Kind::isOfNetwork).isEmpty())) {
        Optional<String> obstacle = Isolation.NAMESPACES.obstacle();
        if (obstacle.isEmpty()) {
          return restartInOwnNetwork(spec());
        } else if (lossPercent > 0) {
          throw new IOException(obstacle.get());
        }
        leaveOut(planned(Kind::isOfNetwork), obstacle.get(), out);
      }
      return run(out);
    } catch (IOException e) {
      out.println("not checked: " + e.getMessage());
      return INCOMPLETE;
    }
  }

  private void checkOptions() {
    check(
        duration.toSeconds() >= 10 && duration.compareTo(DURATION_MAX) <= 0,
        "--duration must be 10s to 30m, was " + duration.toSeconds() + "s");
    if (gap != null) {
      check(
          gap.compareTo(GAP_MIN) >= 0, "--gap must be 250ms or more, was " + gap.toMillis() + "ms");
    }
    check(lossPercent >= 0 && lossPercent < 100, "--loss must be 0 to 99, was " + lossPercent);
    check(nodeJar == null || Files.isRegularFile(nodeJar), "--node-jar is no file: " + nodeJar);
    check(
        nodes == null || (nodes >= 1 && nodes <= NODES_MAX),
        "--nodes must be 1 to " + NODES_MAX + ", was " + nodes);
    check(
        overlap == null || (overlap >= 1 && overlap <= Plan.OVERLAP_MAX),
        "--overlap must be 1 to " + Plan.OVERLAP_MAX + ", was " + overlap);
    checkNames("--faults", faults, Kind.values(), BrokerFault.values());
    checkNames("--clients", clients, ClientKind.values());
    settings.forEach(it -> check(it.contains("="), "--set must be NAME=VALUE, was " + it));
  }

  private int replayAll(Path file, PrintWriter out) {
    check(
        spec().commandLine().getParseResult().matchedOptions().stream()
            .allMatch(it -> List.of("--replay", "--sim").contains(it.longestName())),
        "--replay takes the options of each seed from its file, and no others");
    SeedReplay replay;
    try {
      replay = new SeedReplay(FailingSeed.read(file));
    } catch (IOException e) {
      throw new ParameterException(spec().commandLine(), "--replay cannot be read: " + file, e);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec().commandLine(), file + ", " + e.getMessage(), e);
    }
    Logging.setLevel(LogLevel.ERROR);
    return replay.play(out);
  }

  /**
   * Returns what {@code check --sim} would play with this seed and these options.
   *
   * @throws ParameterException if an option is wrong, or does not describe the run
   */
  static Supplier<Result> simulation(long seed, List<String> options) {
    CheckCommand command = new CheckCommand();
    command.seed = seed;
    for (var option :
        new CommandLine(command).parseArgs(options.toArray(String[]::new)).matchedOptions()) {
      command.check(
          PLAN_OPTIONS.contains(option.longestName()) || option.longestName().equals("--only"),
          "the options must be --only or among " + PLAN_OPTIONS + ", was " + option.longestName());
    }
    command.checkOptions();
    Script script = command.script(seed);
    return () -> new SimCheck(script, command.lossPercent / 1e2).play();
  }

  private void readFailingRules() {
    try {
      known = failingRules == null ? known : FailingRules.read(failingRules);
    } catch (IOException e) {
      check(false, "--failing-rules cannot be read: " + failingRules);
    } catch (IllegalArgumentException e) {
      check(false, "--failing-rules " + e.getMessage());
    }
  }

  private int simulate(PrintWriter out) {
    check(nodeJar == null && settings.isEmpty(), "--node-jar and --set need real nodes");
    check(seeds >= 1, "--seeds must be 1 or more, was " + seeds);
    check(seeds == 1 || (traced == null && only == null), "--trace and --only need a single seed");
    for (String name : Objects.requireNonNullElse(shrunkRules, List.<String>of())) {
      check(
          Result.isName(name) || name.equals("none"),
          "--shrink must name rules such as 'accuracy for services', was '" + name + "'");
    }
    // The simulated nodes would log with the wall clock, and without their names.
    Logging.setLevel(LogLevel.ERROR);
    SeedRunner checks = new SeedRunner();
    Set<String> unlisted = new TreeSet<>();
    List<String> gaps = new ArrayList<>();
    BiConsumer<Script, Result> onResult =
        (script, result) -> {
          checks.add(script, result).stream().filter(line -> seeds > 1).forEach(out::println);
          unlisted.addAll(known.unlisted(result));
          gaps.addAll(result.gaps());
        };
    if (seeds == 1) {
      onResult.accept(script(seed), simulateOne(out));
    } else {
      SeedRunner.play(
          LongStream.range(0, seeds).mapToObj(i -> script(seed + i)), lossPercent / 1e2, onResult);
      out.println(checks.summary(known));
    }
    Collection<String> byDefault = only == null && traced == null ? unlisted : List.of();
    checks.shrink(
        Objects.requireNonNullElse(shrunkRules, byDefault)::contains,
        lossPercent / 1e2,
        this::replay,
        out);
    return exitCode(unlisted, gaps, out);
  }

  private Result simulateOne(PrintWriter out) {
    SimCheck run = new SimCheck(script(seed), lossPercent / 1e2);
    out.println(plan(seed));
    if (traced != null) {
      check(
          script(seed).clientNames().contains(traced),
          "--trace needs the whole id of a client, and this seed has no client " + traced);
      run.trace(traced, out::println);
    }
    Result result = run.play().demanding(namedFaults());
    out.println((traced == null ? "" : result.messages()) + result.details() + result.summary());
    return result;
  }

  /** Returns the command that plays a script of this command's plan. */
  private String replay(Script script) {
    StringBuilder command =
        new StringBuilder("phial-chaos check --sim --seed " + script.plan().seed());
    for (String name : PLAN_OPTIONS) {
      List<String> values = spec().findOption(name).originalStringValues();
      command.append(values.isEmpty() ? "" : " " + name + " " + String.join(",", values));
    }
    return command
        + " --only "
        + (script.names().isEmpty() ? "none" : String.join(",", script.names()));
  }

  private int exitCode(Collection<String> unlisted, List<String> gaps, PrintWriter out) {
    if (failingRules != null) {
      out.println(
          "broken rules that "
              + failingRules
              + " does not list: "
              + (unlisted.isEmpty() ? "none" : String.join(", ", unlisted)));
    }
    return !unlisted.isEmpty() ? 1 : gaps.isEmpty() ? 0 : INCOMPLETE;
  }

  private Script script(long ofSeed) {
    Script script = Script.of(plan(ofSeed));
    if (only == null) {
      return script;
    }
    for (String name : only) {
      check(
          script.names().contains(name) || name.equals("none"),
          "--only must name faults and clients of this seed and these options, was " + name);
    }
    return script.only(only::contains);
  }

  /** Returns what the options say, and what the seed picks where they say nothing. */
  private Plan plan(long ofSeed) {
    Plan swarm = Plan.swarm(ofSeed, duration.toMillis());
    long gapMillis = gap == null ? swarm.clients().gapMillis() : gap.toMillis();
    Set<Kind> kinds = chosen(Kind.class, faults, swarm.faults().ofNodes());
    List<Kind> needTwo = kinds.stream().filter(it -> isNamed(it) && !it.isPossibleWith(1)).toList();
    int size =
        Objects.requireNonNullElse(nodes, Math.max(swarm.nodes(), needTwo.isEmpty() ? 1 : 2));
    check(size > 1 || needTwo.isEmpty(), "--nodes must be 2 or more for " + needTwo + ", was 1");
    return new Plan(
        ofSeed,
        duration.toMillis(),
        size,
        new Plan.Faults(
            kinds,
            chosen(BrokerFault.class, faults, swarm.faults().ofBroker()),
            Objects.requireNonNullElse(overlap, swarm.faults().overlap())),
        clients == null
            ? new Plan.Clients(swarm.clients().kinds(), swarm.clients().protocols(), gapMillis)
            : new Plan.Clients(chosen(ClientKind.class, clients, Set.of()), gapMillis));
  }

  private <T extends Enum<T>> Set<T> chosen(
      Class<T> type, @Nullable List<String> names, Set<T> bySeed) {
    Set<T> kinds = EnumSet.allOf(type);
    kinds.removeIf(it ->
        names == null
            ? !bySeed.contains(it)
            : !names.contains("all") && !names.contains(it.toString()));
    kinds.removeAll(leftOut);
    return kinds;
  }

  private boolean isNamed(Enum<?> kind) {
    return Stream.of(faults, clients).anyMatch(it -> it != null && it.contains(kind.toString()));
  }

  private void checkNames(String option, @Nullable List<String> given, Enum<?>[]... kinds) {
    List<String> names = Stream.of(kinds).flatMap(Arrays::stream).map(Object::toString).toList();
    for (String name : Objects.requireNonNullElse(given, names)) {
      check(
          names.contains(name) || name.equals("all") || name.equals("none"),
          option + " must be some of " + names + ", all or none, was " + name);
    }
  }

  private List<Kind> namedFaults() {
    return only == null
        ? planned(this::isNamed)
        : script(seed).faults().values().stream().map(NodeFault::kind).toList();
  }

  private List<Kind> planned(Predicate<Kind> wanted) {
    return plan(seed).faults().ofNodes().stream().filter(wanted).toList();
  }

  /** Goes on without what cannot run here, unless the user has asked for it. */
  private void leaveOut(List<? extends Enum<?>> kinds, String why, PrintWriter out)
      throws IOException {
    if (kinds.stream().anyMatch(kind -> only != null || isNamed(kind))) {
      throw new IOException(why);
    } else if (leftOut.addAll(kinds)) {
      out.println("Leaving out " + kinds + ", because " + why);
    }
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

  private int run(PrintWriter out) throws IOException, InterruptedException {
    Plan plan = script(seed).plan();
    List<Enum<?>> ofBroker = new ArrayList<>(plan.faults().ofBroker());
    plan.clients().kinds().stream().filter(ClientKind.DEVICES::equals).forEach(ofBroker::add);
    boolean hasBroker = Files.isExecutable(Mosquitto.PROGRAM);
    if (!hasBroker) {
      leaveOut(ofBroker, "there is no " + Mosquitto.PROGRAM, out);
    }
    if (!Files.isExecutable(NodeProcesses.PRLIMIT)) {
      leaveOut(planned(Kind.FULL_DISK::equals), "there is no " + NodeProcesses.PRLIMIT, out);
    }
    Path directory =
        Files.createTempDirectory(Files.createDirectories(logs), "phial-check-" + seed + "-");

    out.println("logs in " + directory);
    History history = new History(lossPercent > 0, plan.closeAfterMillis());
    Isolation isolation = isInOwnNetwork ? Isolation.NAMESPACES : Isolation.PROCESSES;
    try (Cluster cluster = Cluster.open(plan.nodes() + 1, "n", isolation, directory)) {
      allowClockSteps(cluster, out);
      out.println(plan(seed) + ", loss " + lossPercent + " %");
      String host = ownAddress(cluster);
      try (ReceiverServer receivers = new ReceiverServer(host, history);
          Mosquitto broker =
              hasBroker ? new Mosquitto(cluster, host, directory, history::couldNotCheck) : null;
          ProcessBackend backend =
              new ProcessBackend(
                  nodes(cluster, directory, receivers, broker), broker, history, out)) {
        receivers.time(backend::nowMillis);
        backend.serveSites(host);
        backend.play(script(seed), lossPercent / 1e2);
        if (history.hasSnapshots()) {
          backend.numbers().readCommandLine(history);
        }
        // Closing the clients' sockets causes verdicts, which must not reach the checker.
        Result result = Checker.check(history, backend.numbers()).demanding(namedFaults());
        String report = result.details() + result.summary();
        out.println("\n" + report);
        Files.writeString(directory.resolve("report.txt"), report + "\n");
        Files.writeString(directory.resolve("clients.txt"), result.traces());
        Files.writeString(directory.resolve("messages.txt"), result.messages());
        return exitCode(known.unlisted(result), result.gaps(), out);
      }
    }
  }

  private NodeProcesses nodes(
      Cluster cluster, Path directory, ReceiverServer receivers, @Nullable Mosquitto broker)
      throws IOException {
    List<String> all = new ArrayList<>(receivers.nodeSettings(directory));
    all.addAll(broker == null ? List.of() : broker.nodeSettings());
    all.addAll(settings);
    return new NodeProcesses(cluster, directory, nodeJar, all);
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
  private void allowClockSteps(Cluster cluster, PrintWriter out) throws IOException {
    try {
      if (!planned(Kind::isOfClock).isEmpty()) {
        for (Member node : cluster.members()) {
          node.allowClockJumps();
        }
      }
    } catch (IOException e) {
      leaveOut(planned(Kind::isOfClock), String.valueOf(e.getMessage()), out);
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
