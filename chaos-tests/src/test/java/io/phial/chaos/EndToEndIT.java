package io.phial.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** One story with three node processes, the packaged command line and an Alertmanager's address. */
class EndToEndIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  private final List<String> messages = new CopyOnWriteArrayList<>();

  @Test
  void shouldAlertOfAFailedJobAndRememberItAfterLosingTheNodeThatTookIt() throws Exception {
    HttpServer receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          try (exchange) {
            messages.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.sendResponseHeaders(200, -1);
          }
        });
    receiver.start();
    String url = "http://127.0.0.1:" + receiver.getAddress().getPort() + "/api/v2/alerts";
    try (DemoCluster cluster =
        new DemoCluster(ClusterSpec.defaults().withSettings(List.of("alerts.receivers=" + url)))) {
      cluster.start();
      DemoNode first = cluster.node("n1");
      DemoNode survivor = cluster.node("n2");

      Tool.Result run = phial(first, "run", "backup", "--every", "1d", "--", "sh", "-c", "exit 3");
      assertThat(run.exitCode()).as(run.output()).isEqualTo(3);
      awaitMessage("backup", "exit code 3");

      cluster.kill(first);
      awaitMessage("PhialProblem", "n1", "DEAD");
      assertThat(phial(survivor, "history", "backup").output()).contains("exit code 3");
      assertThat(Poll.until(LIMIT, () -> phial(survivor, "check", "backup").exitCode() == 4))
          .as("the job is still DEAD")
          .isTrue();
    } finally {
      receiver.stop(0);
    }
  }

  private void awaitMessage(String... parts) throws InterruptedException {
    Poll.Question hasCome =
        () -> messages.stream().anyMatch(text -> List.of(parts).stream().allMatch(text::contains));
    assertThat(Poll.until(LIMIT, hasCome)).as("%s in %s", List.of(parts), messages).isTrue();
  }

  private static Tool.Result phial(DemoNode node, String command, String... args)
      throws InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> all =
        new ArrayList<>(
            List.of(java, "-XX:TieredStopAtLevel=1", "-jar", "../detector/node/target/phial.jar"));
    all.addAll(List.of(command, "--node", node.ports().url()));
    all.addAll(List.of(args));
    try {
      return Tool.attempt(LIMIT, all);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
