package io.phial.harness;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * An isolated test network with link faults. Hosts are network namespaces, connected by veth pairs
 * to a bridge in its own namespace. Requires Linux, root, {@code ip} and {@code iptables}.
 *
 * <p>Namespace names contain the creator's process id, so the next lab can clean up after a crash.
 * Packets are dropped at the receiver, because a drop at the sender would cause a send error. Not
 * thread-safe.
 */
public final class NetLab implements AutoCloseable {
  /** The maximum number of hosts. */
  public static final int HOSTS_MAX = 50;

  private static final AtomicInteger LABS = new AtomicInteger();

  private final String label;
  private final List<Host> hosts = new ArrayList<>();

  private String network = "10.77.0.";

  private NetLab(String label) {
    this.label = label;
  }

  /** Returns why this machine cannot run a lab, or empty if it can. */
  public static Optional<String> obstacle() throws InterruptedException {
    if (!System.getProperty("os.name").toLowerCase(Locale.ROOT).contains("linux")) {
      return Optional.of("network namespaces need Linux");
    }
    try {
      if (!Tool.run("id", "-u").strip().equals("0")) {
        return Optional.of("network namespaces need root");
      }
    } catch (IOException e) {
      return Optional.of("cannot run the id command: " + e.getMessage());
    }
    try (NetLab lab = open(1)) {
      lab.loss(lab.hosts().get(0), 0.5);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("no network namespaces with iptables here: " + e.getMessage());
    }
  }

  /**
   * Creates a fully connected network with the addresses 10.77.0.1, 10.77.0.2 and so on.
   *
   * @param count 1 to {@value #HOSTS_MAX}
   * @throws IOException if setup fails, after cleaning up
   */
  public static NetLab open(int count) throws IOException, InterruptedException {
    return open(count, false);
  }

  /**
   * Like {@link #open(int)}. A linked lab has addresses of its own, which this process can reach.
   */
  static NetLab open(int count, boolean isLinked) throws IOException, InterruptedException {
    if (count < 1 || count > HOSTS_MAX) {
      throw new IllegalArgumentException("count must be 1 to 50, was " + count);
    }
    sweep();
    NetLab lab =
        new NetLab("phial-" + ProcessHandle.current().pid() + "-" + LABS.incrementAndGet());
    try {
      lab.build(count, isLinked);
    } catch (IOException | InterruptedException | RuntimeException e) {
      lab.close();
      throw e;
    }
    return lab;
  }

  private void build(int count, boolean isLinked) throws IOException, InterruptedException {
    String hub = hub();
    Tool.run("ip", "netns", "add", hub);
    Tool.run("ip", "-n", hub, "link", "add", "br0", "type", "bridge");
    Tool.run("ip", "-n", hub, "link", "set", "br0", "up");
    if (isLinked) {
      link();
    }
    for (int i = 1; i <= count; i++) {
      Host host = new Host(label + "-h" + i, i, network + i);
      String name = host.namespace();
      Tool.run("ip", "netns", "add", name);
      hosts.add(host);
      String port = "v" + i;
      Tool.run(
          "ip", "link", "add", port, "netns", hub, "type", "veth", "peer", "name", "eth0", "netns",
          name);
      Tool.run("ip", "-n", hub, "link", "set", port, "master", "br0", "up");
      Tool.run("ip", "-n", name, "addr", "add", host.address() + "/24", "dev", "eth0");
      Tool.run("ip", "-n", name, "link", "set", "eth0", "up");
      Tool.run("ip", "-n", name, "link", "set", "lo", "up");
    }
  }

  /** Adds a link from this process's namespace to the bridge. It goes when the lab closes. */
  private void link() throws IOException, InterruptedException {
    String refusal = "all have routes";
    for (int n = 1; n < 256; n++) {
      network = "10.77." + n + ".";
      if (Tool.run("ip", "route", "show", "table", "all").contains(network)) {
        continue;
      }
      // The kernel gives a name to one link only, so parallel tests cannot take the same network.
      String link = "phial-lab" + n;
      try {
        Tool.run("ip", "link", "add", link, "type", "veth", "peer", "name", "v0", "netns", hub());
      } catch (IOException e) {
        refusal = e.toString();
        continue;
      }
      Tool.run("ip", "-n", hub(), "link", "set", "v0", "master", "br0", "up");
      Tool.run("ip", "addr", "add", ownAddress() + "/24", "dev", link);
      Tool.run("ip", "link", "set", link, "up");
      return;
    }
    throw new IOException("no free network in 10.77.0.0/16: " + refusal);
  }

  /** Returns the address of this process in a linked lab. */
  String ownAddress() {
    return network + 254;
  }

  String hub() {
    return label + "-hub";
  }

  List<String> namespaces() {
    return Stream.concat(Stream.of(hub()), hosts.stream().map(Host::namespace)).toList();
  }

  /** Returns the hosts in order. */
  public List<Host> hosts() {
    return List.copyOf(hosts);
  }

  /**
   * Randomly drops a share of a host's inbound packets, except on loopback.
   *
   * @param share more than 0, less than 1
   */
  public void loss(Host host, double share) throws IOException, InterruptedException {
    lossRule(host, share).add();
  }

  static Rule lossRule(Host host, double share) {
    return lossRule(host, share, "-i", "eth0");
  }

  /** Randomly drops a share of the packets from one host to another, in that direction only. */
  public void loss(Host from, Host to, double share) throws IOException, InterruptedException {
    lossRule(from, to, share).add();
  }

  static Rule lossRule(Host from, Host to, double share) {
    return lossRule(to, share, "-s", from.address());
  }

  private static Rule lossRule(Host at, double share, String option, String value) {
    if (!(share > 0 && share < 1)) {
      throw new IllegalArgumentException("share must be between 0 and 1, was " + share);
    }
    String probability = String.format(Locale.ROOT, "%.5f", share);
    return new Rule(
        at,
        List.of(
            option, value, "-m", "statistic", "--mode", "random", "--probability", probability));
  }

  /** Blocks traffic from one host to another, in that direction only. */
  public void block(Host from, Host to) throws IOException, InterruptedException {
    blockRule(from, to).add();
  }

  static Rule blockRule(Host from, Host to) {
    return new Rule(to, List.of("-s", from.address()));
  }

  /** Brings a host's link up or down. */
  public void plug(Host host, boolean in) throws IOException, InterruptedException {
    Tool.run("ip", "-n", hub(), "link", "set", "v" + host.number(), in ? "up" : "down");
  }

  /** A firewall rule that drops the matching packets of a host, by default the inbound ones. */
  record Rule(Host at, String chain, List<String> match) {
    Rule(Host at, List<String> match) {
      this(at, "INPUT", match);
    }

    void add() throws IOException, InterruptedException {
      run("-A");
    }

    void remove() throws IOException, InterruptedException {
      run("-D");
    }

    private void run(String verb) throws IOException, InterruptedException {
      List<String> command = new ArrayList<>(List.of("iptables", "-w", verb, chain));
      command.addAll(match);
      command.addAll(List.of("-j", "DROP"));
      Tool.run(at.command(command));
    }
  }

  /** Removes all drop rules. Links that are down stay down. */
  public void heal() throws IOException, InterruptedException {
    for (Host host : hosts) {
      Tool.run(host.command(List.of("iptables", "-w", "-F", "INPUT")));
    }
  }

  /** Removes the namespaces; processes on the hosts lose their network and are not ended. */
  @Override
  public void close() {
    for (Host host : hosts) {
      remove(host.namespace());
    }
    remove(hub());
    hosts.clear();
  }

  /** Removes the namespaces of labs whose owner has exited, and kills the processes in them. */
  static List<String> sweep() throws IOException, InterruptedException {
    List<String> removed = new ArrayList<>();
    for (String line : Tool.run("ip", "netns", "list").split("\n", -1)) {
      String name = line.split(" ", 2)[0];
      if (Leftovers.isOrphan(name)) {
        // Another process may be removing it too.
        Tool.Result pids =
            Tool.attempt(Duration.ofSeconds(20), List.of("ip", "netns", "pids", name));
        for (String pid : pids.output().split("\\s+", -1)) {
          if (pids.exitCode() == 0 && !pid.isBlank()) {
            ProcessHandle.of(Long.parseLong(pid)).ifPresent(ProcessHandle::destroyForcibly);
          }
        }
        remove(name);
        removed.add(name);
      }
    }
    return removed;
  }

  private static void remove(String namespace) {
    boolean interrupted = Thread.interrupted();
    try {
      Tool.run("ip", "netns", "del", namespace);
    } catch (IOException e) {
      // The namespace does not exist, or the next lab will remove it.
    } catch (InterruptedException e) {
      interrupted = true;
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
