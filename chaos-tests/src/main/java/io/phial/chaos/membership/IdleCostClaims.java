package io.phial.chaos.membership;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.demo.JavaCommand;
import io.phial.harness.ChildProcess;
import io.phial.harness.Host;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares three idle default nodes with three bare Hazelcast members that run beside them. */
@ClaimSuite
@Tag("membership")
@Tag(ClaimSuite.SLOW)
class IdleCostClaims {
  private static final int NODES = 3;
  private static final Duration SETTLE = Duration.ofMinutes(3);
  private static final Duration COUNTED = Duration.ofMinutes(1);
  private static final Pattern BYTES = Pattern.compile("eth0: *(\\d+)(?: +\\d+){7} +(\\d+)");

  @Test
  void idleCluster(Claims claims, @TempDir Path logs) throws Exception {
    try (NetCluster cluster = new NetCluster(NODES, logs);
        NetCluster bare = new NetCluster(NODES, logs)) {
      cluster.start(NODES, NetCluster.HAZELCAST);
      List<ChildProcess> all = new ArrayList<>(cluster.processes());
      all.addAll(startMembers(bare));
      Thread.sleep(SETTLE.toMillis());
      long startNanos = System.nanoTime();
      double[] bytes = all.stream().mapToDouble(IdleCostClaims::bytes).toArray();
      double[] cpu = all.stream().mapToDouble(IdleCostClaims::cpuSeconds).toArray();
      Thread.sleep(COUNTED.toMillis());
      Arrays.setAll(bytes, i -> bytes(all.get(i)) - bytes[i]);
      Arrays.setAll(cpu, i -> cpuSeconds(all.get(i)) - cpu[i]);
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      String text = " per node in an idle three-node cluster, compared with bare Hazelcast";
      claims.atMost("extra traffic" + text, 1_000, "B/s", extra(bytes) / seconds);
      claims.atMost("extra CPU usage" + text, 1, "% of a core", 100 * extra(cpu) / seconds);
    }
  }

  private static List<ChildProcess> startMembers(NetCluster bare) throws Exception {
    CountDownLatch ready = new CountDownLatch(NODES);
    List<String> addresses =
        new ArrayList<>(bare.lab().hosts().stream().map(Host::address).toList());
    List<ChildProcess> members = new ArrayList<>();
    for (int i = 1; i <= NODES; i++) {
      List<String> command =
          JavaCommand.likeNode(
              NetCluster.JAVA_HOME, List.of(), BareMember.class.getName(), addresses);
      members.add(bare.spawn("bare", "n" + i, command, Map.of(), line -> ready.countDown()));
      addresses.add(addresses.remove(0)); // the next member's own address comes first
    }
    assertTrue(
        ready.await(3, TimeUnit.MINUTES),
        "the bare members do not find each other:\n" + Files.readString(bare.log("bare")));
    return members;
  }

  /** Returns the median of the nodes, which come first, minus that of the bare members. */
  private static double extra(double[] used) {
    return Claims.median(Arrays.stream(used).limit(NODES))
        - Claims.median(Arrays.stream(used).skip(NODES));
  }

  /** Returns the mean of received and sent bytes, so that a cluster counts each byte once. */
  private static double bytes(ChildProcess process) {
    try {
      Matcher bytes =
          BYTES.matcher(Files.readString(Path.of("/proc/" + process.pid() + "/net/dev")));
      assertTrue(bytes.find(), process + " has no eth0");
      return (Double.parseDouble(bytes.group(1)) + Double.parseDouble(bytes.group(2))) / 2;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static double cpuSeconds(ChildProcess process) {
    return ProcessHandle.of(process.pid())
        .flatMap(handle -> handle.info().totalCpuDuration())
        .map(time -> time.toNanos() / 1e9)
        .orElseThrow(() -> new IllegalStateException(process + " has ended"));
  }
}
