package io.phial.node.events;

import io.phial.core.replication.Row;
import io.phial.node.replication.RowJsonParser;
import io.vertx.core.json.JsonObject;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Converts between events and the history's rows about verdicts. */
final class EventRowCodec {
  private EventRowCodec() {}

  static Row.Text text(VerdictEvent event, long epoch, boolean isPartial) {
    JsonObject details =
        JsonObject.of("from", event.from(), "reason", event.reason(), "phi", event.roundedPhi())
            .put("incarnation", event.incarnation())
            .put("epoch", epoch)
            .put("partial", isPartial);
    if (event.basis() != null) {
      details.put("evidence", event.basis().evidence().name());
      if (event.basis().isViaBroker()) {
        details.put("broker", true);
      }
      if (event.basis().knownUntilMillis() != 0) {
        details.put("knownUntil", event.basis().knownUntilMillis());
      }
      if (event.basis().sinceMillis() != 0) {
        details.put("since", event.basis().sinceMillis());
      }
    }
    return new Row.Text(event.kind().word(), event.id(), event.to(), details.encode());
  }

  /** Returns null if the row is unreadable. */
  static @Nullable VerdictEvent event(Row row) {
    return RowJsonParser.read(
        row,
        details ->
            new VerdictEvent(
                    row.atMillis(),
                    VerdictEvent.Kind.valueOf(row.text().kind().toUpperCase(Locale.ROOT)),
                    row.text().subject(),
                    details.getString("from").intern(),
                    row.text().state(),
                    // Every node keeps thousands of events, and a fleet's reasons are mostly alike.
                    details.getString("reason", "").intern(),
                    details.getDouble("phi"),
                    details.getLong("incarnation"))
                .withOrigin(
                    new EventOrigin(
                        row.node(),
                        row.stream(),
                        row.number(),
                        details.getLong("epoch"),
                        details.getBoolean("partial"))));
  }
}
