package io.phial.demo;

import io.phial.harness.Member;
import io.phial.membership.wire.KeyRing;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Starts Phial nodes in the members of a harness cluster, for the demo, the checker, the scenarios
 * and the claims. The nodes of one launcher share their keys. Immutable.
 *
 * <p>By default, a node has its member's name and address, prints its events and saves nothing. It
 * serves HTTP on the member's first port. The constants are offsets from that port.
 */
public final class NodeLauncher {
  /** Beats over TCP and UDP. */
  public static final int BEATS = 1;

  /** Gossip between nodes. */
  public static final int GOSSIP = 2;

  /** Hazelcast between nodes. */
  public static final int HAZELCAST = 3;

  /** The event bus between nodes. */
  private static final int BUS = 4;

  /** This port and the member's later ones are free for the caller. */
  public static final int FREE = 5;

  private static final int KEY_BYTES = 16;

  private final Path javaHome;
  private final List<String> jvmArgs;
  private final String secret = HexFormat.of().formatHex(random(KEY_BYTES));
  private final KeyRing keys =
      KeyRing.of(1, random(KEY_BYTES)).withCluster(random(KeyRing.CLUSTER_BYTES));

  /** Creates a launcher whose nodes run on this JVM's Java with these options. */
  public NodeLauncher(List<String> jvmArgs) {
    this(JavaCommand.HOME, jvmArgs);
  }

  NodeLauncher(Path javaHome, List<String> jvmArgs) {
    this.javaHome = javaHome;
    this.jvmArgs = List.copyOf(jvmArgs);
  }

  private static byte[] random(int count) {
    byte[] bytes = new byte[count];
    new SecureRandom().nextBytes(bytes);
    return bytes;
  }

  /**
   * Starts a node in a member that does not run. Does not wait.
   *
   * @param seeds the nodes to join, which may include this one
   * @param settings each {@code name=value}; they override the defaults and earlier entries
   */
  public void start(Member node, List<Member> seeds, List<String> settings) throws IOException {
    startFrom(System.getProperty("java.class.path"), node, seeds, settings);
  }

  /** Like {@link #start}, with the version of Phial on another class path. */
  public void startFrom(String classPath, Member node, List<Member> seeds, List<String> settings)
      throws IOException {
    List<String> args = arguments(node, seeds, settings);
    List<String> command =
        new ArrayList<>(JavaCommand.likeNode(javaHome, jvmArgs, "io.phial.node.cli.Main", args));
    command.set(command.indexOf("-cp") + 1, classPath);
    node.relaunch(command, environment(settings));
  }

  /** Like {@link #start}, in a container. The image chooses the JVM and the data directory. */
  public void startContainer(String image, Member node, List<Member> seeds, List<String> settings)
      throws IOException {
    List<String> args = arguments(node, seeds, settings);
    args.remove("--set=node.data-dir=none");
    node.startContainer(image, args, environment(settings));
  }

  static List<String> arguments(Member node, List<Member> seeds, List<String> settings) {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("node.id", node.name());
    all.put("node.bind", node.address());
    all.put("node.data-dir", "none");
    all.put("events.print", true);
    all.put("cluster.view", "hazelcast");
    all.put(
        "join",
        seeds.stream()
            .map(seed -> seed.address() + ":" + (seed.port() + GOSSIP))
            .collect(Collectors.joining(",")));
    all.put("http.port", node.port());
    all.put("tcp.port", node.port() + BEATS);
    all.put("udp.port", node.port() + BEATS);
    all.put("gossip.port", node.port() + GOSSIP);
    all.put("hazelcast.port", node.port() + HAZELCAST);
    all.put("hazelcast.bus-port", node.port() + BUS);
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      if (parts.length < 2) {
        throw new IllegalArgumentException("a setting must be NAME=VALUE, was " + setting);
      }
      all.put(parts[0], parts[1]);
    }
    List<String> args = new ArrayList<>(List.of("node"));
    all.forEach((name, value) -> args.add("--set=" + name + "=" + value));
    return args;
  }

  /** Secrets go in the environment, because other users can see the arguments. */
  Map<String, String> environment(List<String> settings) {
    Map<String, String> secrets = new LinkedHashMap<>();
    if (settings.stream().noneMatch(setting -> setting.startsWith("gossip.keys-file="))) {
      secrets.put("PHIAL_GOSSIP_KEYS", keys.text().strip());
    }
    if (settings.stream().noneMatch(setting -> setting.startsWith("clients.secret-file="))) {
      secrets.put("PHIAL_CLIENTS_SECRET", secret);
    }
    return secrets;
  }
}
