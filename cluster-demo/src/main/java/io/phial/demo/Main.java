package io.phial.demo;

import java.io.IOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The entry point of {@code phial-demo.jar}. Runs the scripted tour or the interactive mode. */
@Command(
    name = "phial-demo",
    description = {
      "Starts Phial nodes and clients on this machine to demonstrate failure detection.",
      "Without --script it serves a dashboard where you can break them, until Ctrl-C."
    },
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    sortOptions = false,
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:success",
      "1:something failed, or the script saw a wrong verdict",
      "2:bad usage"
    })
public final class Main implements Callable<Integer> {
  private static final int CLIENTS_MAX = 20_000;

  /** The nodes' classes come from the demo's own jar, so they need no verification. */
  private static final List<String> QUICK_START =
      List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote");

  @Option(names = "--script", description = "Run a scripted tour of faults, then exit.")
  private boolean script;

  @Option(names = "--json", description = "Print only JSON lines; the last is the summary.")
  private boolean json;

  @Option(
      names = "--port",
      description =
          "Port of the dashboard. Default: " + DemoServer.DEFAULT_PORT + ", or any free one.")
  private @Nullable Integer port;

  @Option(names = "--nodes", description = "Number of nodes; the script needs 3.")
  private int nodes = 3;

  @Option(names = "--clients", description = "Number of clients.")
  private int clients = 300;

  @Option(
      names = "--interval",
      paramLabel = "MS",
      description = "Time between a client's heartbeats.")
  private long intervalMillis = 1000;

  @Option(names = "--loss", paramLabel = "SHARE", description = "UDP clients' datagrams to drop.")
  private double loss = 0.03;

  @Option(names = "--jitter", paramLabel = "MS", description = "Mean delay of those datagrams.")
  private long jitterMillis = 10;

  @Option(names = "--seed", description = "Random seed for loss, delay and fault targets.")
  private long seed = 1;

  @Option(names = "--keep-logs", paramLabel = "DIR", description = "Keep all logs and events here.")
  private @Nullable Path logs;

  @Option(names = "--python", description = "Python 3 executable, or none for Java clients.")
  private String python = "python3";

  @Option(names = "--node-java-home", paramLabel = "DIR", description = "Java for the nodes.")
  private Path javaHome = JavaCommand.HOME;

  private Main() {}

  /** Runs the command line; the exit code is 0, 1 for a failure, 2 for bad usage. */
  public static void main(String[] args) {
    // Libraries format their messages in the default locale.
    Locale.setDefault(Locale.ROOT);
    // Without a network card, Netty would print a warning before the page's address.
    System.setProperty("io.netty.machineId", "02:00:00:00:00:01");
    System.exit(commandLine().execute(args));
  }

  static CommandLine commandLine() {
    CommandLine line = new CommandLine(new Main());
    String version = Main.class.getPackage().getImplementationVersion();
    line.getCommandSpec().version("phial-demo " + (version == null ? "unpackaged" : version));
    return line.setParameterExceptionHandler((failure, words) -> report(line, failure))
        .setExecutionExceptionHandler((failure, same, parsed) -> report(line, failure));
  }

  private static int report(CommandLine line, Exception failure) {
    line.getErr().println("phial-demo: " + failure.getMessage());
    if (failure instanceof ParameterException) {
      return 2;
    }
    if (!(failure instanceof DemoException || failure instanceof BindException)) {
      failure.printStackTrace(line.getErr());
    }
    return 1;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Narrator narrator = new Narrator(System.out, json);
    boolean ok = false;
    try (DemoCluster cluster = new DemoCluster(spec())) {
      try {
        if (script) {
          ok = new Tour(cluster, narrator, Tour.LIMIT).play(clients);
        } else {
          new InteractiveDemo(cluster, narrator).run(clients, port);
          ok = true;
        }
      } finally {
        if (!ok) {
          cluster
              .keepLogs()
              .ifPresent(dir -> System.err.println("phial-demo: the logs are kept in " + dir));
        }
      }
    }
    return ok ? 0 : 1;
  }

  private ClusterSpec spec() {
    List<String> options = script ? List.of() : QUICK_START;
    try {
      require(clients >= 0 && clients <= CLIENTS_MAX, "--clients", "0 to " + CLIENTS_MAX, clients);
      require(!script || nodes >= Tour.NODES_MIN, "--nodes", "3 or more for --script", nodes);
      require(port == null || (port >= 0 && port <= 65_535), "--port", "0 to 65535", port);
      boolean isJava = Files.isExecutable(javaHome.resolve("bin/java"));
      require(isJava, "--node-java-home", "a directory with bin/java", javaHome);
      LinkConditions link = new LinkConditions(loss, Duration.ofMillis(jitterMillis));
      Duration interval = Duration.ofMillis(intervalMillis);
      // The demo has a job, and a node with jobs reports a problem unless it can save them.
      // Its alerts open and close quickly, so that the page keeps up with the buttons.
      List<String> settings =
          List.of("node.data-dir={data}", "expect.within=5s", "alerts.close-after=10s");
      return new ClusterSpec(
          nodes, javaHome, options, settings, link, interval, python, logs, seed);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(new CommandLine(this), e.getMessage());
    }
  }

  private static void require(boolean holds, String option, String bound, @Nullable Object value) {
    if (!holds) {
      throw new IllegalArgumentException(option + " must be " + bound + ", was " + value);
    }
  }
}
