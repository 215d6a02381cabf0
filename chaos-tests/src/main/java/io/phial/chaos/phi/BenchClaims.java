package io.phial.chaos.phi;

import static java.lang.Double.NaN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import io.phial.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares speed and memory with Cassandra's detector by running {@code detector/bench}. */
@ClaimSuite
@Tag("phi")
@Tag(ClaimSuite.SLOW)
class BenchClaims {
  private static final String JAR = "detector/bench/target/phial-bench.jar";

  private String table = "";

  @Test
  void speedAndMemory(Claims claims) throws IOException, InterruptedException {
    assumeTrue(Files.exists(Path.of(JAR)), "no " + JAR + " here; build the project first");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command = List.of(java, "-jar", JAR, "compare", "--fastest");
    Tool.Result run = Tool.attempt(Duration.ofMinutes(20), command);
    assertEquals(0, run.exitCode(), "exit code of " + JAR + ", which printed: " + run.output());
    table = run.output();
    claims.atMost("bytes allocated per beat and query", 0.05, "B", max("phial.* ns"));
    String text =
        "time per beat and query with a single-client detector object, relative to Cassandra's detector";
    claims.atMost(text, 1, "times", max("phial-object 1 single") / max("cassandra 1 single"));
    for (String clients : List.of("100000", "1000000")) {
      text = "speedup over Cassandra's detector with " + clients + " clients in random order";
      double speedup = max("cassandra " + clients + " single") / max("phial " + clients + " batch");
      claims.atLeast(text + ", in batches of 64 beats", 3, "times", speedup);
    }
    text = "memory per client with 1,000,000 clients, excluding the characters of ids";
    claims.atMost(text, 104, "B", max("phial 1000000 memory"));
  }

  /** Returns the highest number after this start of a row, or NaN, which fails any claim. */
  private double max(String start) {
    var numbers = Pattern.compile("(?m)^" + start + " (\\S+)").matcher(table.replaceAll(" +", " "));
    return numbers.results().mapToDouble(n -> Double.parseDouble(n.group(1))).max().orElse(NaN);
  }
}
