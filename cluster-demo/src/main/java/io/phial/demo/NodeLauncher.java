package io.phial.demo;

import io.phial.core.wire.KeyRing;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import io.phial.harness.Warden;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Starts the processes of a cluster, and waits until its nodes have joined. */
final class NodeLauncher {
  private static final Duration READY_LIMIT = Duration.ofSeconds(90);
  private static final String CLASH = "already in use";
  private static final int SECRET_BYTES = 16;
  private static final String SECRET_VARIABLE = "PHIAL_CLIENTS_SECRET";
  private static final String KEYS_VARIABLE = "PHIAL_GOSSIP_KEYS";

  /**
   * A cluster's unique name and secrets. Secrets go in the environment, because arguments are
   * visible to other users.
   *
   * @param name of the cluster
   * @param secret the secret for client MACs, in hex
   * @param gossipKeys the gossip encryption keys and cluster id
   */
  record Identity(String name, String secret, KeyRing gossipKeys) {
    /** Generates a random identity. */
    static Identity create() {
      long pid = ProcessHandle.current().pid();
      String name = "phial-demo-" + pid + "-" + HexFormat.of().formatHex(randomBytes(3));
      KeyRing keys =
          KeyRing.of(1, randomBytes(SECRET_BYTES)).withCluster(randomBytes(KeyRing.CLUSTER_BYTES));
      return new Identity(name, HexFormat.of().formatHex(randomBytes(SECRET_BYTES)), keys);
    }

    private static byte[] randomBytes(int count) {
      byte[] bytes = new byte[count];
      new SecureRandom().nextBytes(bytes);
      return bytes;
    }
  }

  /** Another process took a reserved port before the node could bind it. */
  static final class PortClash extends Exception {
    private static final long serialVersionUID = 1L;

    PortClash(String message) {
      super(message);
    }
  }

  /** Every process that was started and may still run. */
  final List<ChildProcess> children = new CopyOnWriteArrayList<>();

  final LogDir logs;
  final Warden warden;

  private final ClusterSpec spec;
  private final Identity identity;
  private final VerdictLog verdicts;

  NodeLauncher(ClusterSpec spec, Identity identity, VerdictLog verdicts) throws IOException {
    this.spec = spec;
    this.identity = identity;
    this.verdicts = verdicts;
    this.logs = LogDir.open(spec.logs());
    this.warden = Warden.start();
  }

  /** Starts a process whose standard error goes to a log of this name. */
  ChildProcess start(
      String name, List<String> command, Map<String, String> environment, Consumer<String> lines)
      throws IOException {
    children.removeIf(child -> !child.isRunning());
    Path log = logs.file(name + ".log");
    ChildProcess child = ChildProcess.start(name, command, environment, log, lines, warden);
    children.add(child);
    return child;
  }

  /** Starts a node without waiting. */
  void spawn(DemoNode node, List<DemoNode> all) throws IOException {
    List<String> command =
        JavaCommand.node(
            spec.javaHome(), spec.jvmArgs(), arguments(spec, identity.name(), node, all));
    String keys = identity.gossipKeys().text().strip();
    var environment = Map.of(SECRET_VARIABLE, identity.secret(), KEYS_VARIABLE, keys);
    node.process(start(node.id(), command, environment, lines(node)));
  }

  /** Waits until the starting nodes are ready and all running nodes see each other as ALIVE. */
  void awaitReady(List<DemoNode> starting, List<DemoNode> all)
      throws InterruptedException, PortClash {
    for (DemoNode node : starting) {
      await(starting, node + " was not ready", node.api()::isReady);
    }
    List<DemoNode> up = all.stream().filter(DemoNode::isUp).toList();
    await(starting, "the nodes did not see each other", () -> allSeeAll(up));
  }

  private void await(List<DemoNode> starting, String failure, Poll.Question question)
      throws InterruptedException, PortClash {
    Predicate<DemoNode> hasExited = node -> !node.process().isRunning();
    boolean done =
        Poll.until(READY_LIMIT, () -> starting.stream().anyMatch(hasExited) || question.ask());
    DemoNode node = starting.stream().filter(hasExited).findFirst().orElse(null);
    if (node != null) {
      String tail = logs.tail(node.id() + ".log");
      String message = node + " exited with " + node.process().exitCode() + " while starting";
      if (tail.contains(CLASH)) {
        throw new PortClash(message + ": a port is taken");
      }
      throw new DemoException(message + ": " + reason(tail));
    }
    if (!done) {
      throw new DemoException(failure + " within " + READY_LIMIT.toSeconds() + " s");
    }
  }

  /** Returns the first error line and the one after it, or else the last line. */
  static String reason(String log) {
    List<String> lines = log.lines().filter(line -> !line.isBlank()).toList();
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).contains("ERROR") || lines.get(i).contains("Exception")) {
        return String.join(" ", lines.subList(i, Math.min(i + 2, lines.size())));
      }
    }
    return lines.isEmpty() ? "it logged nothing" : lines.get(lines.size() - 1);
  }

  private static boolean allSeeAll(List<DemoNode> up) throws InterruptedException {
    for (DemoNode node : up) {
      Optional<NodesView> view = node.api().nodes();
      if (view.isEmpty() || view.get().count("ALIVE") != up.size()) {
        return false;
      }
    }
    return true;
  }

  /** Reads events; every line is also written to a file beside the log. */
  private Consumer<String> lines(DemoNode node) {
    Path copy = logs.file(node.id() + ".events");
    return line -> {
      Optional<VerdictEvent> event = VerdictEvent.parse(line);
      event.ifPresentOrElse(
          e -> verdicts.add(Sighting.now(node.id(), e)), node.oddLines::incrementAndGet);
      try {
        Files.writeString(copy, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }

  /** The arguments of {@code phial} for one node. */
  static List<String> arguments(
      ClusterSpec spec, String cluster, DemoNode node, List<DemoNode> all) {
    NodePorts ports = node.ports();
    List<String> args = new ArrayList<>();
    args.addAll(List.of("--id", node.id(), "--bind", NodePorts.HOST, "--cluster", cluster));
    args.addAll(List.of("--gossip-port", Integer.toString(ports.gossip())));
    args.addAll(List.of("--hazelcast-port", Integer.toString(ports.hazelcast())));
    args.addAll(List.of("--tcp-port", Integer.toString(ports.tcp())));
    args.addAll(List.of("--udp-port", Integer.toString(ports.udp())));
    args.addAll(List.of("--http-port", Integer.toString(ports.http())));
    args.addAll(List.of("--join", gossip(all)));
    args.addAll(List.of("--view", "hazelcast", "--print-events"));
    spec.nodeArgs().forEach(arg -> args.add(arg.replace("{node}", node.id())));
    args.addAll(node.extraArgs);
    return args;
  }

  private static String gossip(List<DemoNode> all) {
    return all.stream()
        .map(node -> NodePorts.HOST + ":" + node.ports().gossip())
        .collect(Collectors.joining(","));
  }
}
