package io.phial.chaos.outage;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.demo.DemoNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/** Counts the clients that nodes list, including in partial responses. */
final class Listed {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 200;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(3))
          .build();

  /**
   * Waits until a node lists the expected number of clients with this verdict.
   *
   * @param prefix the client id prefix
   * @return how many are missing after a minute
   */
  long missing(DemoNode node, String prefix, String verdict, int wanted)
      throws InterruptedException {
    long begun = System.nanoTime();
    long missing = wanted;
    while (missing > 0 && System.nanoTime() - begun < LIMIT.toNanos()) {
      Thread.sleep(POLL_MILLIS);
      missing = Math.max(0, wanted - count(node, prefix, verdict));
    }
    return missing;
  }

  private long count(DemoNode node, String prefix, String verdict) throws InterruptedException {
    String query = "/v1/clients?limit=0&prefix=" + prefix + "&verdict=" + verdict;
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(node.ports().url() + query)).timeout(LIMIT).build();
    try {
      return JSON.readTree(http.send(request, BodyHandlers.ofString()).body())
          .path("total")
          .asLong();
    } catch (IOException e) {
      return 0;
    }
  }
}
