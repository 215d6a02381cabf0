package io.phial.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(180)
@EnabledOnOs(value = OS.LINUX, disabledReason = "reads the states of processes in /proc")
class ClusterTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  /** A script whose child stands for the real server. It prints the child's process id. */
  private static final List<String> WRAPPER = List.of("sh", "-c", "sleep 300 & echo $!; wait");

  @TempDir private Path directory;
  private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

  /** Returns T for a frozen process, and Z for one that has ended. */
  private static char state(String pid) {
    try {
      String stat = Files.readString(Path.of("/proc", pid, "stat"));
      return stat.charAt(stat.lastIndexOf(')') + 2);
    } catch (IOException e) {
      return 'Z';
    }
  }

  private static void await(String pid, char state) throws InterruptedException {
    Poll.until(LONG, () -> state(pid) == state);
    assertThat(state(pid)).isEqualTo(state);
  }

  @Test
  void shouldBreakTheChildrenOfAScriptAndHealWhenTheTimeIsUp() throws Exception {
    String server;
    try (Cluster cluster = Cluster.open(1, Isolation.PROCESSES, directory)) {
      Member member = cluster.member("m1");
      member.onOutput(lines::add);
      member.start(WRAPPER);
      server = lines.take();
      Fault freeze = cluster.freeze(member, LONG);
      await(server, 'T');
      assertThatThrownBy(() -> cluster.kill(member, LONG))
          .hasMessage("cannot kill m1 during: freeze m1");
      freeze.heal();
      await(server, 'S');
      cluster.kill(member, Duration.ofMillis(1));
      await(server, 'Z');
      server = lines.take();
      await(server, 'S');
    }
    await(server, 'Z');
  }

  @Test
  void shouldRelaunchOnlyAnEndedMemberAndKillClientsWhenClosed() throws Exception {
    ChildProcess client;
    try (Cluster cluster = Cluster.open(1, "n", Isolation.PROCESSES, directory)) {
      client = cluster.startClient("client", WRAPPER, line -> {});
      Member member = cluster.member("n1");
      member.start(List.of("sleep", "300"));
      assertThatThrownBy(() -> member.relaunch(WRAPPER, Map.of())).hasMessageContaining("running");
      member.process().end(Duration.ZERO);
      member.relaunch(WRAPPER, Map.of());
      assertThat(member.isRunning()).isTrue();
    }
    assertThat(client.isRunning()).isFalse();
  }

  @Test
  void shouldSayWhatIsWrong() throws Exception {
    Cluster cluster = Cluster.open(2, Isolation.PROCESSES, directory);
    Member member = cluster.member("m1");
    assertThatThrownBy(() -> cluster.member("a"))
        .hasMessage("member must be one of [m1, m2], was a");
    assertThatThrownBy(() -> cluster.kill(member, LONG))
        .hasMessage("cannot kill: m1 was not started");
    assertThatThrownBy(() -> cluster.loss(member, 0.5, LONG)).hasMessageContaining("NAMESPACES");
    member.onOutput(line -> member.report(lines.add(line) ? line : "", true));
    member.start(List.of("printf", "nobody\\nm2\\n"));
    assertThat(List.of(lines.take(), lines.take())).containsExactly("nobody", "m2");
    assertThatThrownBy(cluster::close).hasMessage("the output handler of m1 failed at: nobody");
  }

  @Test
  void shouldHealOneNetworkFaultAndKeepTheOther() throws Exception {
    NetLab.obstacle().ifPresent(Assumptions::abort);
    try (Cluster cluster = Cluster.open(2, Isolation.NAMESPACES, directory)) {
      Member to = cluster.member("m2");
      List<String> listRules = to.host().command(List.of("iptables", "-w", "-S", "INPUT"));
      Fault block = cluster.block(cluster.member("m1"), to, LONG);
      cluster.loss(to, 0.5, LONG);
      assertThat(Tool.run(listRules)).contains(cluster.member("m1").address(), "probability");
      block.heal();
      assertThat(Tool.run(listRules))
          .contains("probability")
          .doesNotContain(cluster.member("m1").address());
    }
  }

  /** Freezes a member, prints the process ids of its server and the warden, and waits. */
  static final class Victim {
    public static void main(String[] args) throws Exception {
      Cluster cluster = Cluster.open(1, Isolation.valueOf(args[0]), Path.of(args[1]));
      BlockingQueue<String> output = new LinkedBlockingQueue<>();
      cluster.member("m1").onOutput(output::add);
      cluster.member("m1").start(WRAPPER);
      String server = output.take();
      cluster.freeze(cluster.member("m1"), LONG);
      System.out.println(server + " " + cluster.warden().pid());
      output.take();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldLeaveNothingAfterAKilledHarness(boolean isWardenKilled) throws Exception {
    boolean hasNamespaces = NetLab.obstacle().isEmpty();
    Isolation isolation = hasNamespaces ? Isolation.NAMESPACES : Isolation.PROCESSES;
    List<String> args = List.of(isolation.name(), directory.toString());
    Process harness = new ProcessBuilder(Cluster.javaCommand(Victim.class, args)).start();
    String[] pids = harness.inputReader().readLine().split(" ", -1);
    assertThat(Leftovers.remove()).noneMatch(line -> line.contains(" " + pids[0] + " "));
    if (isWardenKilled) {
      ProcessHandle.of(Long.parseLong(pids[1])).orElseThrow().destroyForcibly();
      await(pids[1], 'Z');
    }
    harness.destroyForcibly().waitFor();
    if (isWardenKilled) {
      Leftovers.remove();
    }
    await(pids[0], 'Z');
    await(pids[1], 'Z');
    if (hasNamespaces) {
      assertThat(Tool.run("ip", "netns", "list")).doesNotContain("phial-" + harness.pid() + "-");
    }
  }
}
