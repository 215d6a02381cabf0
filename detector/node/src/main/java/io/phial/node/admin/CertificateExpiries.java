package io.phial.node.admin;

import io.phial.common.FairShares;
import io.phial.core.alert.Alert;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.replication.Row;
import io.phial.node.config.Expectation;
import io.phial.node.config.ProbeTarget;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.RowJsonParser;
import io.phial.protocol.ClientIds;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Knows when the certificates of the probes' targets expire. Each is a fact, so its warning
 * outlasts a takeover, a restart and an outage of the target. Thread-safe; no method blocks.
 */
public final class CertificateExpiries {
  /** The kind of the facts. */
  public static final String KIND = "certificate";

  /** The alerts must fit into one message. Further ones open as these are renewed. */
  private static final int WARNINGS_MAX = 100;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm 'UTC'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private record End(String id, long atMillis) {}

  private final ReplicatedStore replicatedStore;
  private final Expectations table;

  /** Creates the table. */
  public CertificateExpiries(ReplicatedStore replicatedStore, Expectations table) {
    this.replicatedStore = replicatedStore;
    this.table = table;
  }

  /** Records the expiry of a target's certificate, in Unix milliseconds. */
  public void onSeen(String id, ProbeTarget target, long endMillis) {
    ProbeTarget present = targetOf(id);
    if (present != null
        && present.address().equals(target.address())
        && !Objects.equals(endMillis(id), endMillis)) {
      String details = JsonObject.of("address", target.address(), "end", endMillis).encode();
      replicatedStore.declare(new Row.Text(KIND, id, "", details));
    }
  }

  /**
   * Returns the expiry of the certificate at a probe's present address, or null if none was seen.
   */
  public @Nullable Long endMillis(String id) {
    Row fact = replicatedStore.present(KIND, id);
    ProbeTarget target = targetOf(id);
    return fact == null || target == null
        ? null
        : RowJsonParser.read(
            fact,
            it -> target.address().equals(it.getString("address")) ? it.getLong("end") : null);
  }

  private @Nullable ProbeTarget targetOf(String id) {
    Expectation one = table.all().get(id);
    return one == null ? null : one.probe();
  }

  /** Returns the warnings about those that expire soon, or have. */
  public List<Condition> conditions() {
    long nowMillis = replicatedStore.epochMillis();
    List<End> ends = new ArrayList<>();
    for (Row fact : replicatedStore.facts(KIND)) {
      String id = fact.text().subject();
      Long endMillis = endMillis(id);
      ProbeTarget target = targetOf(id);
      if (endMillis != null
          && target != null
          && !target.warnBefore().isZero()
          && endMillis - nowMillis < target.warnBefore().toMillis()) {
        ends.add(new End(id, endMillis));
      }
    }
    ends.sort(Comparator.comparingLong(End::atMillis).thenComparing(End::id));
    return FairShares.keep(ends, end -> ClientIds.tenant(end.id), WARNINGS_MAX).stream()
        .map(end ->
            new Condition(
                "certificate:" + end.id,
                Alert.Kind.CERTIFICATE,
                end.id,
                1,
                describe(end.atMillis, nowMillis),
                0))
        .toList();
  }

  private static String describe(long endMillis, long nowMillis) {
    long days = Math.round((endMillis - nowMillis) / 86_400_000.0);
    String when =
        endMillis < nowMillis ? "expired" : days < 2 ? "expires" : "expires in " + days + " days,";
    return "its certificate " + when + " on " + TIME.format(Instant.ofEpochMilli(endMillis));
  }
}
