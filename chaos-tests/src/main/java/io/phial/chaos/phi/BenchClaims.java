package io.phial.chaos.phi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Compares speed and memory with other detectors. Runs the {@code detector/bench} jar in a separate
 * process and reads its JSON output.
 */
final class BenchClaims implements ClaimGroup {
  /** The jar's path, relative to the project root. */
  static final Path JAR = Path.of("detector/bench/target/phial-bench.jar");

  private static final Duration LIMIT = Duration.ofMinutes(20);
  private static final int MANY = 100_000;
  private static final int MILLION = 1_000_000;

  /** The benchmark operations: one call per beat, or one per batch of 64. */
  private static final String ONE = "handle";

  private static final String TOGETHER = "batch";

  private static final Claim GARBAGE = claim("bytes allocated per beat and query", 0.05, "B");
  private static final Claim HOT =
      claim(
          "time per beat and query with a single-client detector object, relative to"
              + " Cassandra's detector",
          1,
          "times");
  private static final Claim SHUFFLED = shuffled("100000");
  private static final Claim SHUFFLED_MILLION = shuffled("1000000");
  private static final Claim STATE =
      claim("memory per client with 1,000,000 clients, excluding the characters of ids", 104, "B");

  private static Claim claim(String text, double most, String unit) {
    return new Claim(PhiArea.NAME, text, Bound.atMost(most), unit);
  }

  private static Claim shuffled(String clients) {
    String text =
        "speedup over Cassandra's detector with %s clients in random order, in batches of 64 beats"
            .formatted(clients);
    return new Claim(PhiArea.NAME, text, Bound.atLeast(3), "times");
  }

  @Override
  public List<Claim> claims() {
    return List.of(GARBAGE, HOT, SHUFFLED, SHUFFLED_MILLION, STATE);
  }

  @Override
  public void measure(long seed, Ledger ledger) throws IOException, InterruptedException {
    if (!Files.isRegularFile(JAR)) {
      throw new IOException(
          "there is no " + JAR + " in the working directory; build the project first");
    }
    long start = System.nanoTime();
    JsonNode compared = compare();
    Duration took = Duration.ofNanos(System.nanoTime() - start);
    double allocated = 0;
    for (JsonNode speed : compared.path("speed")) {
      if (isOurs(speed)) {
        allocated = Math.max(allocated, speed.path("allocatedBytes").asDouble(Double.NaN));
      }
    }
    ledger.measured(GARBAGE, allocated, took);
    double own = nanos(compared, "phial-object", 1, ONE);
    ledger.measured(HOT, own / nanos(compared, "cassandra", 1, ONE), took);
    ledger.measured(SHUFFLED, faster(compared, MANY, TOGETHER), took);
    ledger.measured(SHUFFLED_MILLION, faster(compared, MILLION, TOGETHER), took);
    for (int clients : new int[] {1, MANY, MILLION}) {
      ledger.note(
          String.format(
              Locale.ROOT,
              "%d clients of a shard, one beat at a time: %.1f times faster",
              clients,
              faster(compared, clients, ONE)));
    }
    ledger.measured(STATE, retained(compared), took);
  }

  private static boolean isOurs(JsonNode result) {
    return result.path("detector").asText().startsWith("phial");
  }

  /** Returns Phial's speedup. A missing result gives NaN, which fails any claim. */
  private static double faster(JsonNode compared, int clients, String operation) {
    return nanos(compared, "cassandra", clients, ONE)
        / nanos(compared, "phial", clients, operation);
  }

  private static double nanos(JsonNode compared, String detector, int clients, String operation) {
    for (JsonNode speed : compared.path("speed")) {
      if (speed.path("detector").asText().equals(detector)
          && speed.path("clients").asInt() == clients
          && speed.path("operation").asText().equals(operation)) {
        return speed.path("nanos").asDouble(Double.NaN);
      }
    }
    return Double.NaN;
  }

  private static double retained(JsonNode compared) {
    for (JsonNode memory : compared.path("memory")) {
      if (isOurs(memory) && memory.path("clients").asInt() == MILLION) {
        return memory.path("retainedBytes").asDouble(Double.NaN);
      }
    }
    return Double.NaN;
  }

  private static JsonNode compare() throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Path out = Files.createTempFile("phial-bench", ".json");
    Process process =
        new ProcessBuilder(java, "-jar", JAR.toString(), "compare", "--json", "--fastest")
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .redirectOutput(out.toFile())
            .start();
    try {
      if (!process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)) {
        throw new IOException("the comparison took more than " + LIMIT.toMinutes() + " minutes");
      }
      if (process.exitValue() != 0) {
        throw new IOException("the comparison ended with " + process.exitValue());
      }
      String text = Files.readString(out, StandardCharsets.UTF_8);
      return new ObjectMapper().readTree(text.substring(Math.max(0, text.indexOf('{'))));
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
      Files.deleteIfExists(out);
    }
  }
}
