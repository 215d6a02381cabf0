package io.phial.demo;

import io.phial.Endpoint;
import io.phial.harness.ChildProcess;
import io.phial.harness.Cluster;
import io.phial.harness.Poll;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Starts the client programs: in Python 3 if available, otherwise in Java. */
final class ClientPrograms {
  private static final int CLIENT_HEAP_MEGABYTES = 32;
  private static final int FLEET_HEAP_MEGABYTES = 128;
  private static final Duration START_LIMIT = Duration.ofSeconds(30);
  private static final String CONNECTED = "connected from ";

  final boolean isPython;

  private final Cluster cluster;
  private final Path directory;
  private final String python;
  private int seedClients;

  /** Looks for Python and unpacks its programs into the directory. */
  ClientPrograms(Cluster cluster, Path directory, String python)
      throws IOException, InterruptedException {
    this.cluster = cluster;
    this.directory = directory;
    this.python = python;
    this.isPython = !python.equals(ClusterSpec.NO_PYTHON) && isPython3();
    for (String file : List.of("seed_client.py", "udp_client.py")) {
      Files.writeString(directory.resolve(file), DemoServer.resource("/python/" + file));
    }
  }

  private boolean isPython3() throws InterruptedException {
    var command = List.of(python, "-c", "import sys; sys.exit(sys.version_info < (3, 6))");
    try {
      ChildProcess check = cluster.startClient("python", command, line -> {});
      check.end(START_LIMIT);
      return Objects.equals(check.exitCode(), 0);
    } catch (IOException e) {
      return false; // there is no such program
    }
  }

  /** Starts the plain TCP program. Waits until it has connected, because its address is its id. */
  DemoClient seed(Endpoint node, Duration interval) throws IOException, InterruptedException {
    List<String> lines = new CopyOnWriteArrayList<>();
    List<String> command = command("seed", node.host(), Integer.toString(node.port()), interval);
    ChildProcess process = cluster.startClient("seed-" + ++seedClients, command, lines::add);
    if (!Poll.until(START_LIMIT, () -> !lines.isEmpty())) {
      throw new DemoException(process + " did not connect to " + node);
    }
    return new DemoClient(lines.get(0).replace(CONNECTED, "tcp:"), process);
  }

  ChildProcess udp(String id, List<Endpoint> nodes, Duration interval) throws IOException {
    List<String> command = command("udp", id, join(nodes), interval);
    return cluster.startClient(id.replace('/', '-'), command, line -> {});
  }

  /** Starts the fleet, which is always Java, and returns its ids. */
  List<String> fleet(
      int udpCount, List<Endpoint> udp, int tcpCount, List<Endpoint> tcp, Duration interval)
      throws IOException {
    List<String> args =
        Stream.of("fleet", udpCount, join(udp), tcpCount, join(tcp), seconds(interval))
            .map(String::valueOf)
            .toList();
    var command = JavaCommand.of(JavaClients.class.getName(), FLEET_HEAP_MEGABYTES, args);
    cluster.startClient("fleet", command, line -> {});
    return Stream.concat(fleetIds("udp", udpCount), fleetIds("tcp", tcpCount)).toList();
  }

  static Stream<String> fleetIds(String transport, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> String.format(Locale.ROOT, "fleet-%s-%04d", transport, i));
  }

  private List<String> command(String name, String first, String second, Duration interval) {
    if (isPython) {
      String file = directory.resolve(name + "_client.py").toString();
      return List.of(python, file, first, second, seconds(interval));
    }
    List<String> args = List.of(name, first, second, seconds(interval));
    return JavaCommand.of(JavaClients.class.getName(), CLIENT_HEAP_MEGABYTES, args);
  }

  private static String join(List<Endpoint> nodes) {
    return nodes.stream().map(Endpoint::toString).collect(Collectors.joining(","));
  }

  private static String seconds(Duration duration) {
    return Double.toString(duration.toMillis() / 1000.0);
  }
}
