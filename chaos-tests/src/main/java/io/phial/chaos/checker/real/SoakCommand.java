package io.phial.chaos.checker.real;

import io.phial.chaos.checker.NodeFault.Kind;
import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code phial-chaos soak}: one round of the checker after another, on the same nodes. */
@Command(
    name = "soak",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Plays rounds of the checker against three nodes with access control and short retentions.",
      "Each round takes about five minutes. It has new clients, jobs, probes and agents,"
          + " overlapping faults, and a storm of registrations.",
      "Plots what the nodes hold after each round. Needs Linux, a JDK and openssl."
    },
    exitCodeListHeading = "Exit codes:%n",
    exitCodeList = {
      "0:all rules held, and nothing grew in the second half",
      "1:a rule was broken, or something grew",
      "2:bad usage",
      "3:nothing was found, but not everything could be checked"
    })
public final class SoakCommand implements Callable<Integer> {
  private static final Duration DURATION_MAX = Duration.ofHours(20);

  /** The faults that leave one node running. */
  private static final Set<Kind> FAULTS =
      Set.of(
          Kind.KILL,
          Kind.FREEZE,
          Kind.PAUSES,
          Kind.STOP,
          Kind.JOIN,
          Kind.EMPTY_DISK,
          Kind.OLD_DISK);

  @Spec private @Nullable CommandSpec spec;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Selects stories and faults (default 1).")
  private long seed = 1;

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      converter = CheckCommand.Time.class,
      description = "How long new rounds begin, at most 20h (default 90m).")
  private Duration duration = Duration.ofMinutes(90);

  @Option(
      names = "--logs",
      paramLabel = "DIR",
      description = "Where to create the run's directory (default: the temporary directory).")
  private Path logs = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = "--agent-jar",
      paramLabel = "FILE",
      description = "The agent (default: ${DEFAULT-VALUE}).")
  private Path agentJar = Path.of("detector/agent/target/phial-agent.jar");

  @Option(names = "--in-own-network", hidden = true)
  private boolean isInOwnNetwork;

  @Override
  public Integer call() throws InterruptedException {
    CommandSpec command = Objects.requireNonNull(spec);
    if (duration.compareTo(DURATION_MAX) > 0) {
      throw new ParameterException(
          command.commandLine(),
          "--duration must be at most 20h, was " + duration.toMinutes() + "m");
    }
    if (!Files.isRegularFile(agentJar)) {
      throw new ParameterException(
          command.commandLine(), "--agent-jar must be a file, was " + agentJar);
    }
    PrintWriter out = new PrintWriter(command.commandLine().getOut(), true);
    try {
      Set<Kind> faults = EnumSet.copyOf(FAULTS);
      if (isInOwnNetwork) {
        Stream.of(Kind.values()).filter(Kind::isOfNetwork).forEach(faults::add);
      } else {
        Optional<String> obstacle = Isolation.NAMESPACES.obstacle();
        if (obstacle.isEmpty()) {
          return CheckCommand.restartInOwnNetwork(command);
        }
        out.println("Leaving out the faults of the network, because " + obstacle.get());
      }
      Path directory =
          Files.createTempDirectory(Files.createDirectories(logs), "phial-soak-" + seed + "-");
      out.println("logs and soak.svg in " + directory);
      Isolation isolation = isInOwnNetwork ? Isolation.NAMESPACES : Isolation.PROCESSES;
      try (Cluster cluster = Cluster.open(Soak.NODES + 1, "n", isolation, directory);
          Soak soak = new Soak(cluster, directory, agentJar, out)) {
        soak.play(seed, duration, faults);
        out.println("\nall rounds");
        soak.findings.forEach(finding -> out.println("finding: " + finding));
        soak.gaps.forEach(why -> out.println("not checked: " + why));
        if (!soak.findings.isEmpty()) {
          out.println("FAILED");
          return 1;
        }
        out.println(soak.gaps.isEmpty() ? "passed" : "INCOMPLETE");
        return soak.gaps.isEmpty() ? 0 : CheckCommand.INCOMPLETE;
      }
    } catch (IOException e) {
      out.println("not checked: " + e.getMessage());
      return CheckCommand.INCOMPLETE;
    }
  }
}
