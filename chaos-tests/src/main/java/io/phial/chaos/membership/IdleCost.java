package io.phial.chaos.membership;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.job.Sheet;
import io.phial.demo.DemoException;
import io.phial.demo.JavaCommand;
import io.phial.harness.ChildProcess;
import io.phial.harness.Host;
import io.phial.harness.NetLab;
import io.phial.harness.Warden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares the idle cost of three default nodes with three bare Hazelcast members. Both clusters
 * run concurrently and settle before the measurement.
 */
final class IdleCost {
  static final Claim TRAFFIC =
      claim(
          "extra traffic per node in an idle three-node cluster, compared with bare Hazelcast",
          1_000,
          "B/s");
  static final Claim PROCESSOR =
      claim(
          "extra CPU usage per node in an idle three-node cluster, compared with bare Hazelcast",
          1,
          "% of a core");

  private static final int NODES = 3;
  private static final Duration UP_LIMIT = Duration.ofMinutes(3);
  private static final Duration SETTLE = Duration.ofMinutes(3);
  private static final Duration COUNTED = Duration.ofMinutes(1);
  private static final Pattern BYTES =
      Pattern.compile("eth0: *(\\d+)(?: +\\d+){7} +(\\d+)(?: +\\d+){7}");

  /**
   * The cumulative resource usage of a process.
   *
   * @param bytes received and sent, halved: each byte on the wire is counted once in a cluster
   */
  private record Use(double bytes, double seconds) {
    static Use of(ChildProcess process) {
      try {
        Matcher bytes =
            BYTES.matcher(Files.readString(Path.of("/proc/" + process.pid() + "/net/dev")));
        Duration time =
            ProcessHandle.of(process.pid())
                .flatMap(handle -> handle.info().totalCpuDuration())
                .orElseThrow(() -> new DemoException(process + " has ended"));
        if (!bytes.find()) {
          throw new DemoException(process + " has no eth0");
        }
        double both = Double.parseDouble(bytes.group(1)) + Double.parseDouble(bytes.group(2));
        return new Use(both / 2, time.toNanos() / 1e9);
      } catch (IOException e) {
        throw new DemoException("resource usage of " + process + " is unknown: " + e.getMessage());
      }
    }

    Use since(Use before) {
      return new Use(bytes - before.bytes, seconds - before.seconds);
    }
  }

  private IdleCost() {}

  private static Claim claim(String text, double atMost, String unit) {
    return new Claim("membership", text, Bound.atMost(atMost), unit);
  }

  static List<Claim> claims() {
    return List.of(TRAFFIC, PROCESSOR);
  }

  static void measure(Sheet sheet) throws IOException, InterruptedException {
    Optional<String> obstacle = NetLab.obstacle();
    if (obstacle.isPresent()) {
      throw new DemoException(obstacle.get());
    }
    try (NetCluster cluster = NetCluster.start(NODES, 0, true, List.of());
        NetLab lab = NetLab.open(NODES);
        Warden warden = Warden.start()) {
      cluster.awaitAll(cluster.ids(), UP_LIMIT);
      List<ChildProcess> nodes = cluster.ids().stream().map(cluster::process).toList();
      Path log = Files.createTempFile("bare-member-", ".log");
      List<ChildProcess> members = new ArrayList<>();
      try {
        startMembers(lab, log, warden, members);
        Thread.sleep(SETTLE.toMillis());
        compare(sheet, nodes, members);
      } finally {
        members.forEach(ChildProcess::kill);
        Files.delete(log);
      }
    }
  }

  private static void startMembers(NetLab lab, Path log, Warden warden, List<ChildProcess> members)
      throws IOException, InterruptedException {
    CountDownLatch ready = new CountDownLatch(NODES);
    for (Host host : lab.hosts()) {
      List<String> addresses = new ArrayList<>(List.of(host.address()));
      lab.hosts().stream()
          .filter(other -> !other.equals(host))
          .forEach(other -> addresses.add(other.address()));
      Path home = Path.of(System.getProperty("java.home"));
      List<String> command =
          host.command(
              JavaCommand.likeNode(home, List.of(), BareMember.class.getName(), addresses));
      String name = "bare-" + host.number();
      members.add(
          ChildProcess.start(name, command, Map.of(), log, line -> ready.countDown(), warden));
    }
    if (!ready.await(UP_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new DemoException("the bare members do not find each other: " + Files.readString(log));
    }
  }

  private static void compare(Sheet sheet, List<ChildProcess> nodes, List<ChildProcess> members)
      throws InterruptedException {
    List<ChildProcess> all = new ArrayList<>(nodes);
    all.addAll(members);
    long beganNanos = System.nanoTime();
    List<Use> before = all.stream().map(Use::of).toList();
    Thread.sleep(COUNTED.toMillis());
    List<Use> used = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      used.add(Use.of(all.get(i)).since(before.get(i)));
    }
    double seconds = (System.nanoTime() - beganNanos) / 1e9;
    Use node = median(used.subList(0, nodes.size()));
    Use member = median(used.subList(nodes.size(), all.size()));
    sheet.note(
        String.format(
            Locale.ROOT,
            "a node: %.0f B/s and %.2f %% of a core; a bare member: %.0f B/s and %.2f %%",
            node.bytes() / seconds,
            100 * node.seconds() / seconds,
            member.bytes() / seconds,
            100 * member.seconds() / seconds));
    sheet.put(TRAFFIC, (node.bytes() - member.bytes()) / seconds);
    sheet.put(PROCESSOR, 100 * (node.seconds() - member.seconds()) / seconds);
  }

  private static Use median(List<Use> uses) {
    int middle = uses.size() / 2;
    return new Use(
        uses.stream().mapToDouble(Use::bytes).sorted().toArray()[middle],
        uses.stream().mapToDouble(Use::seconds).sorted().toArray()[middle]);
  }
}
