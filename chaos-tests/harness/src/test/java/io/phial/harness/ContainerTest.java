package io.phial.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses real containers, of the BusyBox image that image/build --local makes. */
@Timeout(180)
class ContainerTest {
  private static final String IMAGE = "phial-base/tools";
  private static final Duration LONG = Duration.ofMinutes(2);

  @TempDir private Path directory;

  @BeforeAll
  static void needEngine() throws Exception {
    Isolation.CONTAINERS.obstacle().ifPresent(Assumptions::abort);
    Assumptions.assumeFalse(
        Tool.run("docker", "images", "-q", IMAGE).isBlank(), "run image/build --local first");
  }

  private static String containersOf(long pid) throws IOException, InterruptedException {
    return Tool.run("docker", "ps", "-aq", "-f", "name=phial-" + pid + "-");
  }

  @Test
  void shouldKeepAddressFilesAndNetworkFaultsAcrossAKill() throws Exception {
    BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    try (Cluster cluster = Cluster.open(2, Isolation.CONTAINERS, directory)) {
      Member server = cluster.member("m1");
      Member client = cluster.member("m2");
      String at = server.address() + ":" + server.port();
      String script = "cd /tmp; printf x >>starts; busybox httpd -p $AT; echo up; sleep 300";
      List<String> get =
          client.onHost(List.of("curl", "-s", "--noproxy", "*", "-m1", at + "/starts"));
      server.onOutput(lines::add);
      server.startContainer(IMAGE, List.of("sh", "-c", script), Map.of("AT", at));
      assertThat(lines.take()).isEqualTo("up");
      Fault block = cluster.block(client, server, LONG);
      cluster.throttle(server, 0.5, LONG).heal();
      cluster.kill(server, LONG).heal();
      assertThat(lines.take()).isEqualTo("up");
      assertThat(server.httpGet("/starts")).isEqualTo("xx");
      assertThatThrownBy(() -> Tool.run(get)).hasMessageContaining("ended with 28");
      block.heal();
      Fault freeze = cluster.freeze(server, LONG);
      assertThatThrownBy(() -> Tool.run(get)).hasMessageContaining("ended with 28");
      freeze.heal();
      assertThat(Tool.run(get.stream().map(w -> w.replace("-m1", "-m15")).toList()))
          .isEqualTo("xx");
      assertThatThrownBy(() -> client.startContainer("phial-base/none", List.of(), Map.of()))
          .hasMessageContaining("No such image");
    }
    assertThat(containersOf(ProcessHandle.current().pid())).isEmpty();
  }

  /** Starts a container, prints the warden's process id, and waits. */
  static final class Victim {
    public static void main(String[] args) throws Exception {
      Cluster cluster = Cluster.open(1, Isolation.CONTAINERS, Path.of(args[0]));
      cluster.member("m1").startContainer(IMAGE, List.of("sleep", "300"), Map.of());
      System.out.println(cluster.warden().pid());
      Thread.sleep(LONG.toMillis());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldLeaveNoContainerAfterAKilledHarness(boolean isWardenKilled) throws Exception {
    List<String> command = Cluster.javaCommand(Victim.class, List.of(directory.toString()));
    Process harness = new ProcessBuilder(command).start();
    long warden = Long.parseLong(harness.inputReader().readLine());
    assertThat(containersOf(harness.pid())).hasLineCount(2);
    if (isWardenKilled) {
      ProcessHandle.of(warden).orElseThrow().destroyForcibly();
    }
    harness.destroyForcibly().waitFor();
    if (isWardenKilled) {
      Leftovers.remove();
    }
    assertThat(Tool.await(LONG, () -> containersOf(harness.pid()).isEmpty())).isTrue();
  }
}
