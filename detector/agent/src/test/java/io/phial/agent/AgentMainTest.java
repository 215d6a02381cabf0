package io.phial.agent;

import static io.phial.testkit.Ports.freePort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
class AgentMainTest {
  private final ByteArrayOutputStream told = new ByteArrayOutputStream();
  private final PrintStream err = new PrintStream(told, true, StandardCharsets.UTF_8);

  private int run(Map<String, String> environment) throws InterruptedException {
    return AgentMain.run(List.of("--prot=1"), environment, err, err);
  }

  @Test
  void shouldSayWhatIsWrongAndEndAtOnceOnACommandLine() throws InterruptedException {
    assertThat(run(Map.of())).isEqualTo(2);
    assertThat(told.toString(StandardCharsets.UTF_8)).contains("prot");
  }

  /** Runs the agent as if in a pod until it answers the liveness probe. */
  private void runInPod(List<String> flags, int health) throws Exception {
    Map<String, String> environment =
        Map.of(
            "KUBERNETES_SERVICE_HOST",
            "10.0.0.1",
            "PHIAL_AGENT_HEALTH_PORT",
            Integer.toString(health));
    FutureTask<Integer> agent = new FutureTask<>(() -> AgentMain.run(flags, environment, err, err));
    Thread thread = new Thread(agent);
    thread.start();
    try {
      while (!isLive(health)) {
        assertThat(agent.isDone()).as("the agent ended").isFalse();
        Thread.onSpinWait();
      }
    } finally {
      thread.interrupt();
      thread.join();
    }
    assertThatThrownBy(agent::get)
        .as("it was waiting")
        .hasCauseInstanceOf(InterruptedException.class);
  }

  private static boolean isLive(int port) throws IOException {
    HttpURLConnection connection =
        (HttpURLConnection)
            URI.create("http://127.0.0.1:" + port + "/livez").toURL().openConnection();
    try {
      return connection.getResponseCode() == 200;
    } catch (ConnectException e) {
      return false;
    }
  }

  @Test
  void shouldNotTakeTheProgramOutOfServiceForAWrongSetting() throws Exception {
    runInPod(List.of("--prot=1"), freePort());
    assertThat(told.toString(StandardCharsets.UTF_8)).contains("prot");
  }

  @Test
  void shouldNotTakeTheProgramOutOfServiceForATakenPort() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      runInPod(
          List.of("--nodes=127.0.0.1", "--name=a", "--port=" + taken.getLocalPort()), freePort());
    }
    assertThat(told.toString(StandardCharsets.UTF_8))
        .contains("cannot open a port: 127.0.0.1:", "--port");
  }
}
