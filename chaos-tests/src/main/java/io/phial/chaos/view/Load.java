package io.phial.chaos.view;

import static io.phial.demo.VerdictEvent.CLIENT;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.bench.BenchLauncher;
import io.phial.demo.ClientRow;
import io.phial.demo.DemoCluster;
import io.phial.demo.NodeApi;
import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** UDP clients in a {@code phial-chaos bench} process. They are killed from the last downwards. */
final class Load {
  private static final String PREFIX = "bench-";
  private static final int VICTIMS = 20;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final DemoCluster cluster;
  private final int clients;
  private final ChildProcess process;
  private volatile JsonNode status = JSON.createObjectNode();
  private int living;

  /** Starts clients that know the nodes that are up now. */
  Load(DemoCluster cluster, int clients, Duration interval) throws IOException {
    this.cluster = cluster;
    this.clients = clients;
    this.living = clients;
    String args =
        "--clients %s --interval %sms --duration 1h --jitter 50ms --starts-per-second 4000 --id-prefix %s"
            .formatted(clients, interval.toMillis(), PREFIX);
    process =
        BenchLauncher.start(cluster, cluster.nodesUp(), List.of(args.split(" ")), this::onLine);
  }

  private void onLine(String line) {
    try {
      JsonNode read = JSON.readTree(line);
      if (read.path("line").asText().equals("status")) {
        status = read;
      }
    } catch (JsonProcessingException e) {
      // The process exited in the middle of a line.
    }
  }

  /** Returns a field of the latest status line. */
  long number(String field) {
    return status.path(field).asLong();
  }

  /** Stops {@value #VICTIMS} clients without a goodbye, and returns their ids. */
  Set<String> kill() {
    Set<String> ids = new HashSet<>();
    int until = living;
    while (ids.size() < VICTIMS) {
      assertTrue(living > 0, "too few clients are left");
      String id = PREFIX + --living;
      cluster.health().ill(CLIENT, id, System.currentTimeMillis());
      ids.add(id);
    }
    process.tell("abandon " + living + " " + until);
    return ids;
  }

  /** True if every client that was not killed is ALIVE. */
  boolean areAllAlive(NodeApi api) throws InterruptedException {
    if (api.count("ALIVE").orElse(-1) < living) {
      return false;
    }
    if (living == clients) {
      return true;
    }
    // The count includes killed clients that are not yet detected. Query those first, so that a
    // race can only make the result too small.
    String first = PREFIX + living;
    int common = Arrays.mismatch(first.toCharArray(), (PREFIX + (clients - 1)).toCharArray());
    Optional<List<ClientRow>> rows = api.clients(first.substring(0, common) + "*", 10_000);
    long undetected =
        rows.orElse(List.of()).stream()
            .filter(row -> row.verdict().equals("ALIVE"))
            .filter(row -> Integer.parseInt(row.id().substring(PREFIX.length())) >= living)
            .count();
    return rows.isPresent() && api.count("ALIVE").orElse(-1) - undetected >= living;
  }
}
