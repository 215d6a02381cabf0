package io.phial.chaos.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.phial.core.wire.Endpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Counts false verdicts in a node's event stream: SUSPECT or DEAD for a load-test client that was
 * not stopped. Thread-safe.
 */
final class VerdictCounts implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String DATA = "data: ";

  private final String idPrefix;
  private final BitSet expected = new BitSet();
  private final AtomicLong suspect = new AtomicLong();
  private final AtomicLong dead = new AtomicLong();
  private final AtomicLong missed = new AtomicLong();
  private final AtomicBoolean broken = new AtomicBoolean();
  private volatile boolean closed;

  /** Opens the stream; waits for it at most 5 s. */
  VerdictCounts(Endpoint api, String idPrefix, String token) {
    this.idPrefix = idPrefix;

    HttpClient client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(5))
            .build();
    try {
      // HttpClient rejects host names with an underscore.
      var numeric = new Endpoint(InetAddress.getByName(api.host()).getHostAddress(), api.port());
      HttpRequest.Builder request =
          HttpRequest.newBuilder(URI.create("http://" + numeric + "/v1/events"));
      if (!token.isEmpty()) {
        request.header("authorization", "Bearer " + token);
      }
      Stream<String> lines = client.send(request.build(), BodyHandlers.ofLines()).body();
      Thread reader = new Thread(() -> read(lines), "phial-bench-verdicts");
      reader.setDaemon(true);
      reader.start();
    } catch (IOException e) {
      throw new UncheckedIOException("--api " + api + " does not answer", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void read(Stream<String> lines) {
    try (lines) {
      lines.takeWhile(line -> !closed).forEach(this::onLine);
      broken.set(!closed);
    } catch (RuntimeException e) {
      // The stream broke, so the counts are incomplete from here on.
      broken.set(true);
    }
  }

  private void onLine(String line) {
    if (!line.startsWith(DATA)) {
      return;
    }
    try {
      JsonNode event = JSON.readTree(line.substring(DATA.length()));
      if (event.has("missed")) {
        missed.addAndGet(Math.max(1, event.path("missed").asLong(1)));
      } else if (isWrong(event.path("id").asText())) {
        switch (event.path("to").asText()) {
          case "SUSPECT" -> suspect.incrementAndGet();
          case "DEAD" -> dead.incrementAndGet();
          default -> {}
        }
      }
    } catch (IOException e) {
      broken.set(true);
    }
  }

  private boolean isWrong(String id) {
    String number = id.startsWith(idPrefix) ? id.substring(idPrefix.length()) : "";
    if (!number.matches("\\d{1,7}")) {
      return false;
    }
    synchronized (expected) {
      return !expected.get(Integer.parseInt(number));
    }
  }

  /** Excludes clients that are about to be stopped from the count. */
  void expect(int from, int until) {
    synchronized (expected) {
      expected.set(Math.min(from, until), until);
    }
  }

  /** Adds the counts to a status line. {@code verdictsKnown} is false if events were missed. */
  void addTo(ObjectNode line) {
    line.put("wrongSuspect", suspect.get())
        .put("wrongDead", dead.get())
        .put("verdictsMissed", missed.get())
        .put("verdictsKnown", !broken.get() && missed.get() == 0);
  }

  @Override
  public void close() {
    closed = true;
  }
}
