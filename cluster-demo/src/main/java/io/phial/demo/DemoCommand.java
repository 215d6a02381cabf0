package io.phial.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Validates the demo's options and runs the scripted tour or the interactive mode. */
@Command(
    name = "phial-demo",
    description = {
      "Starts Phial nodes and clients on this machine to demonstrate failure detection.",
      "Without --script it serves a page where you can break them, until Ctrl-C."
    },
    mixinStandardHelpOptions = true,
    versionProvider = DemoCommand.Version.class,
    sortOptions = false,
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:success",
      "1:something failed, or the script saw a wrong verdict",
      "2:bad usage"
    })
final class DemoCommand implements Callable<Integer> {
  private static final int CLIENTS_MAX = 20_000;

  @Option(names = "--script", description = "Run a scripted tour of faults, then exit.")
  private boolean script;

  @Option(names = "--json", description = "Print only JSON lines; the last is the summary.")
  private boolean json;

  @Option(
      names = "--port",
      description = "Port of the page. Default: " + DemoServer.DEFAULT_PORT + ", or any free one.")
  private @Nullable Integer port;

  @Option(
      names = "--nodes",
      description = "Number of nodes; the script needs 3. Default: ${DEFAULT-VALUE}.",
      defaultValue = "3")
  private int nodes;

  @Option(
      names = "--clients",
      description = "Number of clients. Default: ${DEFAULT-VALUE}.",
      defaultValue = "300")
  private int clients;

  @Option(
      names = "--interval",
      paramLabel = "MS",
      description = "Milliseconds between a client's beats. Default: ${DEFAULT-VALUE}.",
      defaultValue = "1000")
  private long intervalMillis;

  @Option(
      names = "--loss",
      paramLabel = "SHARE",
      description = "Fraction of UDP client datagrams to drop. Default: ${DEFAULT-VALUE}.",
      defaultValue = "0.03")
  private double loss;

  @Option(
      names = "--jitter",
      paramLabel = "MS",
      description = "Mean random delay of UDP clients' datagrams. Default: ${DEFAULT-VALUE}.",
      defaultValue = "10")
  private long jitterMillis;

  @Option(
      names = "--seed",
      description = "Random seed for loss, delay and fault targets. Default: ${DEFAULT-VALUE}.",
      defaultValue = "1")
  private long seed;

  @Option(
      names = "--keep-logs",
      paramLabel = "DIR",
      description = "Keep the logs and events of all processes here.")
  private @Nullable Path logs;

  @Option(
      names = "--python",
      paramLabel = "PROGRAM",
      description = "Python 3 executable, or none for Java clients. Default: ${DEFAULT-VALUE}.",
      defaultValue = "python3")
  private String python = "";

  @Option(
      names = "--node-java-home",
      paramLabel = "DIR",
      description = "Java installation for the nodes. Default: the one running the demo.")
  private @Nullable Path javaHome;

  @Option(
      names = "--node-jvm-args",
      paramLabel = "ARGS",
      description = "Space-separated JVM options for the nodes.",
      split = " ")
  private List<String> jvmArgs = List.of();

  @Spec private @Nullable CommandSpec spec;

  /** The version that the build wrote into the jar. */
  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() {
      String version = Main.class.getPackage().getImplementationVersion();
      return new String[] {"phial-demo " + (version == null ? "unpackaged" : version)};
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    ClusterSpec cluster = check();
    Narrator narrator = new Narrator(System.out, json);
    try (DemoCluster processes = new DemoCluster(cluster)) {
      try {
        if (!script) {
          new Show(processes, cluster, narrator, clients, port).run();
          return 0;
        }
        Stage stage = new LiveStage(processes, clients);
        boolean ok = new Tour(stage, cluster, Tour.Patience.USUAL, narrator).play();
        if (!ok) {
          keepLogs(processes);
        }
        return ok ? 0 : 1;
      } catch (IOException | RuntimeException e) {
        keepLogs(processes);
        throw e;
      }
    }
  }

  private static void keepLogs(DemoCluster processes) {
    processes
        .keepLogs()
        .ifPresent(path -> System.err.println("phial-demo: the logs are kept in " + path));
  }

  private ClusterSpec check() {
    require(clients >= 0 && clients <= CLIENTS_MAX, "--clients", "0 to " + CLIENTS_MAX, clients);
    require(
        !script || nodes >= Tour.NODES_MIN,
        "--nodes",
        Tour.NODES_MIN + " or more for --script",
        nodes);
    if (port != null) {
      require(port >= 0 && port <= 65_535, "--port", "0 to 65535", port);
    }
    if (javaHome != null) {
      boolean usable = Files.isExecutable(javaHome.resolve("bin").resolve("java"));
      require(usable, "--node-java-home", "a directory with bin/java", javaHome);
    }
    try {
      return new ClusterSpec(
          nodes,
          javaHome == null ? ClusterSpec.defaults().javaHome() : javaHome,
          script ? jvmArgs : JavaCommand.withQuickStart(jvmArgs),
          List.of(),
          new Link(loss, Duration.ofMillis(jitterMillis)),
          Duration.ofMillis(intervalMillis),
          python,
          logs,
          seed);
    } catch (IllegalArgumentException e) {
      throw refusal(e.getMessage());
    }
  }

  private void require(boolean holds, String option, String bound, Object value) {
    if (!holds) {
      throw refusal(option + " must be " + bound + ", was " + value);
    }
  }

  private ParameterException refusal(String message) {
    return new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
  }
}
