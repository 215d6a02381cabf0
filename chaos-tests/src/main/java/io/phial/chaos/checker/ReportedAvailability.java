package io.phial.chaos.checker;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.List;

/**
 * The availability and the outage lengths that the nodes report once a run is over. Times are those
 * of the run.
 */
public interface ReportedAvailability {
  /** An answer of {@code /v1/availability}, in milliseconds. */
  record Shares(long up, long down, long left, long unknown, int outages) {
    @Override
    public String toString() {
      return ("up " + History.seconds(up) + ", down " + History.seconds(down))
          + (left == 0 ? "" : ", left " + History.seconds(left))
          + (", unknown " + History.seconds(unknown) + ", outages " + outages);
    }
  }

  /**
   * What an alert says about its subject, which has recovered.
   *
   * @param source where it says so
   * @param isMeasured true for a client or a group, and false for a grouped alert or a problem
   * @param downMillis -1 if it does not say
   * @param saidMillis when it has said so, or else its recovery
   */
  record Incident(
      String source,
      String subject,
      boolean isMeasured,
      long sinceMillis,
      long recoveredMillis,
      long downMillis,
      long saidMillis) {
    /** Returns what {@code /v1/alerts} says. */
    public static Incident listed(
        String subject, long sinceMillis, long recoveredMillis, long downMillis, long nowMillis) {
      return new Incident(
          "the list of alerts", subject, true, sinceMillis, recoveredMillis, downMillis, nowMillis);
    }

    /** Reads the closing row of an alert, given the start of the run in Unix milliseconds. */
    public static Incident ofRow(String subject, long atMillis, JsonNode row, long originMillis) {
      return new Incident(
          "the history",
          subject,
          row.path("alertKind").asText().matches("CLIENT|GROUP")
              && row.path("ending").asText().equals("RECOVERED"),
          row.path("since").asLong() - originMillis,
          atMillis - originMillis,
          row.path("downMs").asLong(-1),
          atMillis - originMillis);
    }

    @Override
    public String toString() {
      return (source + " has an incident from " + History.seconds(sinceMillis))
          + (" to " + History.seconds(recoveredMillis))
          + (downMillis < 0 ? "" : ", down " + History.seconds(downMillis));
    }
  }

  /** A person has read at some time how long an incident has lasted. */
  record Length(String source, String subject, long atMillis, long millis) {}

  /** Asks a node about a client, or about a group if the subject ends with a slash. */
  Shares measure(int node, String subject, long fromMillis, long untilMillis)
      throws IOException, InterruptedException;

  /** Returns the closed alerts in a node's history. */
  List<Incident> closedAlerts(int node) throws IOException, InterruptedException;
}
