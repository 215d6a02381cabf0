package io.phial.chaos.simulator;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.ReportedAvailability;
import io.phial.core.replication.Row;
import io.phial.node.database.IdRanges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Answers queries for availability, as {@code HistoryApi} does. */
record SimAvailability(SimCheck run) implements ReportedAvailability {
  private static final ObjectMapper JSON = new ObjectMapper();

  private SimProcess process(int node) {
    return Objects.requireNonNull(run.process(Backend.name(node)));
  }

  @Override
  public Shares measure(int node, String subject, long fromMillis, long untilMillis) {
    boolean isGroup = subject.endsWith("/");
    var shares =
        process(node)
            .availability
            .of(
                isGroup ? IdRanges.ofPrefixes(List.of(subject)) : IdRanges.of(subject),
                isGroup ? subject : "",
                0,
                run.originMillis() + fromMillis,
                run.originMillis() + untilMillis,
                0)
            .await()
            .availability()
            .group();
    return new Shares(
        shares.upMs(), shares.downMs(), shares.leftMs(), shares.unknownMs(), shares.outages());
  }

  @Override
  public List<Incident> closedAlerts(int node) throws IOException {
    List<Incident> closed = new ArrayList<>();
    for (Row row : process(node).disk.history().toList()) {
      Row.Text text = row.text();
      if (text.kind().equals("alert") && text.state().equals("closed")) {
        var details = JSON.readTree(text.details());
        closed.add(Incident.ofRow(text.subject(), row.atMillis(), details, run.originMillis()));
      }
    }
    return closed;
  }
}
