package io.phial.node.ingress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.node.ingress.udp.UdpIngress;
import io.phial.protocol.SessionMasterSecret;
import io.vertx.core.Vertx;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Python client from docs/reference/udp.md unmodified. */
@Timeout(60)
class PythonClientTest {
  @TempDir Path directory;

  @Test
  void shouldRunTheClientOfTheDocument() throws Exception {
    assumeTrue(isPythonThere(), "no python3 on the path");
    String document = Files.readString(Path.of("..", "..", "docs", "reference", "udp.md"));
    String code = document.split("```python\n", -1)[1].split("```", -1)[0];
    Path script = Files.writeString(directory.resolve("client.py"), code);
    Vertx vertx = Vertx.vertx();
    RecordingSink sink = new RecordingSink();
    UdpIngress ingress =
        OpenIngress.udp(
            OpenIngress.udpOptions(0),
            SessionMasterSecret.of(new byte[16]),
            sink,
            new SimpleMeterRegistry());
    Await.completed(ingress.start(java.util.List.of(vertx.getOrCreateContext())));
    Process client =
        new ProcessBuilder(
                "python3", script.toString(), "127.0.0.1", "" + ingress.port(), "sensor-1")
            .redirectErrorStream(true)
            .start();
    try (BufferedReader output = client.inputReader()) {
      // The client skips an ack that takes over a second, so wait for two in a row.
      int counter = nextAck(output);
      for (int next = nextAck(output); next != counter + 1; next = nextAck(output)) {
        counter = next;
      }
      int registrations = sink.calls.size();
      sink.forgetful = true;
      Await.isTrue(() -> sink.calls.size() > registrations);
    } finally {
      client.destroyForcibly().waitFor();
      Await.completed(ingress.stop());
      Await.completed(vertx.close());
    }
    assertThat(sink.calls).startsWith("register sensor-1", "register sensor-1");
  }

  private static int nextAck(BufferedReader output) throws IOException {
    String line = output.readLine();
    assertThat(line).matches("ack [0-9]+");
    return Integer.parseInt(line.substring(4));
  }

  private static boolean isPythonThere() throws InterruptedException {
    try {
      return new ProcessBuilder("python3", "--version").start().waitFor() == 0;
    } catch (IOException e) {
      return false;
    }
  }
}
