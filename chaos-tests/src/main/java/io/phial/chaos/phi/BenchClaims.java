package io.phial.chaos.phi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares speed and memory with Cassandra's detector by running {@code detector/bench}. */
@ClaimSuite
@Tag("phi")
@Tag(ClaimSuite.SLOW)
class BenchClaims {
  private static final String JAR = "detector/bench/target/phial-bench.jar";

  /** The results by detector, clients and operation. */
  private final Map<String, Double> results = new HashMap<>();

  @Test
  void speedAndMemory(Claims claims) throws IOException, InterruptedException {
    JsonNode compared = compare();
    double allocated = 0;
    for (JsonNode speed : compared.path("speed")) {
      results.put(key(speed) + speed.path("operation").asText(), number(speed, "nanos"));
      if (key(speed).startsWith("phial")) {
        allocated = Math.max(allocated, number(speed, "allocatedBytes"));
      }
    }
    compared.path("memory").forEach(m -> results.put(key(m) + "bytes", number(m, "retainedBytes")));
    claims.atMost("bytes allocated per beat and query", 0.05, "B", allocated);
    String text =
        "time per beat and query with a single-client detector object, relative to Cassandra's detector";
    claims.atMost(text, 1, "times", get("phial-object 1 handle") / get("cassandra 1 handle"));
    for (String clients : List.of("100000", "1000000")) {
      text = "speedup over Cassandra's detector with " + clients + " clients in random order";
      double speedup = get("cassandra " + clients + " handle") / get("phial " + clients + " batch");
      claims.atLeast(text + ", in batches of 64 beats", 3, "times", speedup);
    }
    text = "memory per client with 1,000,000 clients, excluding the characters of ids";
    claims.atMost(text, 104, "B", get("phial 1000000 bytes"));
  }

  private static String key(JsonNode result) {
    return result.path("detector").asText() + " " + result.path("clients").asInt() + " ";
  }

  private static double number(JsonNode result, String field) {
    return result.path(field).asDouble(Double.NaN);
  }

  /** A missing result gives NaN, which fails any claim. */
  private double get(String key) {
    return results.getOrDefault(key, Double.NaN);
  }

  private static JsonNode compare() throws IOException, InterruptedException {
    assumeTrue(Files.exists(Path.of(JAR)), "no " + JAR + " here; build the project first");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command = List.of(java, "-jar", JAR, "compare", "--json", "--fastest");
    Tool.Result run = Tool.attempt(Duration.ofMinutes(20), command);
    assertEquals(0, run.exitCode(), "exit code of " + JAR + ", which printed: " + run.output());
    return new ObjectMapper().readTree(run.output().substring(run.output().indexOf("{\"speed\"")));
  }
}
