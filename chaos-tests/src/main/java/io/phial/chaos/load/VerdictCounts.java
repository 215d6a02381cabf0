package io.phial.chaos.load;

import io.phial.Endpoint;
import io.phial.client.access.Credentials;
import io.phial.client.access.NodeApi;
import io.phial.client.access.NodeList;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.UnknownHostException;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Counts false verdicts in a node's event stream: SUSPECT or DEAD for a load-test client that was
 * not stopped. Thread-safe.
 */
final class VerdictCounts {
  private static final String DATA = "data: ";

  private final BitSet expected = new BitSet();
  private long suspect;
  private long dead;
  private long missed;
  private @Nullable Thread reader;

  /** Opens the stream, and follows it until the process ends. */
  void follow(Endpoint api, Fleet fleet) throws IOException {
    Credentials token =
        fleet.tokens.next().map(Credentials.NONE::withToken).orElse(Credentials.NONE);
    IOException failure = new UnknownHostException(api.host());
    for (NodeApi node : NodeApi.resolve(new NodeList(List.of(api), false), token)) {
      try {
        InputStream events = node.request("/v1/events", 0).getInputStream();
        reader = BenchCommand.readLines(events, line -> onLine(line, fleet.options.idPrefix));
        return;
      } catch (IOException e) {
        failure = e;
      }
    }
    throw new IOException("--api " + api + " does not answer: " + failure, failure);
  }

  private synchronized void onLine(String line, String idPrefix) {
    JsonObject event = new JsonObject(line.startsWith(DATA) ? line.substring(DATA.length()) : "{}");
    String id = event.getString("id", "");
    String number = id.startsWith(idPrefix) ? id.substring(idPrefix.length()) : "";
    if (event.containsKey("missed")) {
      missed +=
          event.getValue("missed") instanceof Number count ? Math.max(1, count.longValue()) : 1;
    } else if (number.matches("\\d{1,7}") && !expected.get(Integer.parseInt(number))) {
      suspect += "SUSPECT".equals(event.getString("to")) ? 1 : 0;
      dead += "DEAD".equals(event.getString("to")) ? 1 : 0;
    }
  }

  /** Excludes clients that are about to be stopped from the count. */
  synchronized void expect(int from, int until) {
    expected.set(Math.min(from, until), until);
  }

  /** Adds the counts to a status line. {@code verdictsKnown} is false after any gap. */
  synchronized JsonObject addTo(JsonObject line) {
    line.put("wrongSuspect", suspect).put("wrongDead", dead).put("verdictsMissed", missed);
    return line.put("verdictsKnown", reader != null && reader.isAlive() && missed == 0);
  }
}
