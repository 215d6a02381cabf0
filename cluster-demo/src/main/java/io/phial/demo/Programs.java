package io.phial.demo;

import io.phial.core.wire.Endpoint;
import io.phial.harness.ChildProcess;
import io.phial.harness.Warden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The command lines of the client programs: Python 3 if available, otherwise Java. */
final class Programs {
  private static final int CLIENT_HEAP_MEGABYTES = 32;
  private static final int FLEET_HEAP_MEGABYTES = 128;
  private static final Duration PYTHON_CHECK_LIMIT = Duration.ofSeconds(20);

  private final Path directory;
  private final @Nullable String python;

  private Programs(Path directory, @Nullable String python) {
    this.directory = directory;
    this.python = python;
  }

  /** Looks for Python and unpacks the programs into the directory. */
  static Programs prepare(Path directory, String python, Warden warden)
      throws IOException, InterruptedException {
    if (python.equals(ClusterSpec.NO_PYTHON) || !isPython3(python, directory, warden)) {
      return new Programs(directory, null);
    }
    for (String file : List.of("seed_client.py", "udp_client.py")) {
      Files.writeString(directory.resolve(file), DemoServer.resource("/python/" + file));
    }
    return new Programs(directory, python);
  }

  private static boolean isPython3(String program, Path directory, Warden warden)
      throws InterruptedException {
    var command = List.of(program, "-c", "import sys; sys.exit(sys.version_info < (3, 6))");
    Path log = directory.resolve("python.log");
    try {
      ChildProcess check = ChildProcess.start("python", command, Map.of(), log, line -> {}, warden);
      check.end(PYTHON_CHECK_LIMIT);
      return Objects.equals(check.exitCode(), 0);
    } catch (IOException e) {
      // No such program: the usual case on a machine without Python.
      return false;
    }
  }

  /** False if the Java equivalents are used. */
  boolean isPython() {
    return python != null;
  }

  /** The plain TCP program. */
  List<String> seed(Endpoint node, Duration interval) {
    return command("seed", node.host(), Integer.toString(node.port()), seconds(interval));
  }

  /** The UDP program. */
  List<String> udp(String id, List<Endpoint> nodes, Duration interval) {
    return command("udp", id, join(nodes), seconds(interval));
  }

  /** The fleet, which is always Java. */
  static List<String> fleet(
      int udpClients, List<Endpoint> udp, int tcpClients, List<Endpoint> tcp, Duration interval) {
    List<String> args =
        Stream.of("fleet", udpClients, join(udp), tcpClients, join(tcp), seconds(interval))
            .map(String::valueOf)
            .toList();
    return JavaCommand.of(JavaClients.class.getName(), FLEET_HEAP_MEGABYTES, args);
  }

  private List<String> command(String name, String first, String second, String seconds) {
    if (python == null) {
      List<String> args = List.of(name, first, second, seconds);
      return JavaCommand.of(JavaClients.class.getName(), CLIENT_HEAP_MEGABYTES, args);
    }
    String file = directory.resolve(name + "_client.py").toString();
    return List.of(python, file, first, second, seconds);
  }

  private static String join(List<Endpoint> nodes) {
    return nodes.stream().map(Endpoint::toString).collect(Collectors.joining(","));
  }

  private static String seconds(Duration duration) {
    return Double.toString(duration.toMillis() / 1000.0);
  }
}
