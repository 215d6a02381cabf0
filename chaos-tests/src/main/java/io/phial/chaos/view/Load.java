package io.phial.chaos.view;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.bench.BenchLauncher;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A {@code phial-chaos bench} process and its latest status. */
final class Load implements AutoCloseable {
  static final String PREFIX = "bench-";

  private static final ObjectMapper JSON = new ObjectMapper();

  private final int clients;
  private volatile JsonNode status = JSON.createObjectNode();
  private final ChildProcess process;

  Load(DemoCluster cluster, List<DemoNode> nodes, int clients, Duration interval)
      throws IOException {
    this.clients = clients;
    List<String> args =
        List.of(
            "--clients",
            Integer.toString(clients),
            "--interval",
            interval.toMillis() + "ms",
            "--duration",
            "1h",
            "--jitter",
            "50ms",
            "--starts-per-second",
            "4000",
            "--id-prefix",
            PREFIX);
    process = BenchLauncher.start(cluster, nodes, args, this::take);
  }

  private void take(String line) {
    try {
      JsonNode read = JSON.readTree(line);
      if (read.path("line").asText().equals("status")) {
        status = read;
      }
    } catch (JsonProcessingException e) {
      // The process exited in the middle of a line.
    }
  }

  int clients() {
    return clients;
  }

  long number(String field) {
    return status.path(field).asLong();
  }

  JsonNode status() {
    return status;
  }

  /** Stops these clients without a goodbye. */
  void abandon(int from, int until) {
    process.tell("abandon " + from + " " + until);
  }

  @Override
  public void close() {
    if (process.isRunning()) {
      process.kill();
    }
  }
}
