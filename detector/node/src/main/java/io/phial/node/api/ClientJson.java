package io.phial.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.blind.BlindCause;
import io.phial.core.health.Health;
import io.phial.core.kubernetes.EjectionTable;
import io.phial.core.placement.Slots;
import io.phial.core.record.LastVerdict;
import io.phial.core.replication.Row;
import io.phial.core.shard.ClientSnapshot;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Cron;
import io.phial.node.replication.RowJsonParser;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A client as the API reports it.
 *
 * @param id the client id
 * @param kind {@code service} or {@code job}
 * @param verdict the current verdict
 * @param health how it is doing, and why; the name of a {@link Health}
 * @param failing whether that health is worth an alert
 * @param phi suspicion, three decimals
 * @param transport the transport of its beats; null for a former client
 * @param intervalMs agreed or learned time between beats
 * @param graceMs how late a job or a service with a fixed timeout may be; otherwise null
 * @param silenceMs time since the last beat
 * @param beats number of beats since registration
 * @param lossRate decayed share of lost beats, 0 to 1, three decimals
 * @param home the node that monitors the client
 * @param slot the client's slot, 0 to 4095
 * @param machine the host that it runs on; null if it has named none
 * @param address the host at which its peers can call it; null if it has named none
 * @param port of that address, or null
 * @param zone its failure domain; null if it has named none
 * @param reason one sentence that explains the verdict
 * @param suspectInMs time until SUSPECT if the client stays silent; negative if overdue but
 *     deferred; null in lists, for DEAD or LEFT clients, and if no verdict is due
 * @param deadInMs time until DEAD, with the same special values
 * @param deadlineMs the silence that it is allowed by itself; null in lists and if it has none
 * @param blind what postpones its DEAD; null in lists and if nothing does
 * @param partial true if an unreachable node may have newer information; null in lists
 * @param protocol the protocol of its beats; null if unknown
 * @param profile the name of its profile; null in lists and when it has none
 * @param intervalReason one sentence that explains the interval; null in lists
 * @param payload the latest payload, or null; binary data is Base64 with the prefix <code>base64:
 *     </code>
 * @param payloadAgeMs the payload's age; null in lists and without a payload
 * @param history its last verdicts, oldest first; null in lists
 * @param duplicateAddresses the addresses of two senders that both use this id, or null
 * @param since the Unix time of its last verdict; null if the node no longer has that
 * @param evidence what that verdict rests on, the name of an {@code Evidence}; null like {@code
 *     since}
 * @param nextRunAt the Unix time of a job's next run; null without a schedule
 * @param former true if only the history still knows it; otherwise null
 * @param ejection the decision about a sick pod, or null; the node that answers adds it last
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ClientJson(
    String id,
    String kind,
    String verdict,
    String health,
    boolean failing,
    double phi,
    @Nullable String transport,
    long intervalMs,
    @Nullable Long graceMs,
    long silenceMs,
    long beats,
    double lossRate,
    String home,
    int slot,
    @Nullable String machine,
    @Nullable String address,
    @Nullable Integer port,
    @Nullable String zone,
    String reason,
    @Nullable Long suspectInMs,
    @Nullable Long deadInMs,
    @Nullable Long deadlineMs,
    @Nullable Blind blind,
    @Nullable Boolean partial,
    @Nullable String protocol,
    @Nullable String profile,
    @Nullable String intervalReason,
    @Nullable String payload,
    @Nullable Long payloadAgeMs,
    @Nullable List<VerdictJson> history,
    @Nullable List<String> duplicateAddresses,
    @Nullable Long since,
    @Nullable String evidence,
    @Nullable Long nextRunAt,
    @Nullable Boolean former,
    EjectionTable.@Nullable Status ejection) {
  /** A full page of longer logs would not fit into a message between nodes. */
  private static final int LISTED_LOG_CHARS_MAX = 256;

  /** The blind time of a client's present silence; see the schema {@code BlindTime}. */
  public record Blind(long ms, List<BlindCause> causes, String reason) {
    static Blind of(ClientSnapshot client) {
      return new Blind(
          NumberRounding.millis(client.blindNanos()),
          client.blindCauses(),
          client.blindCauses().stream()
              .map(BlindCause::text)
              .collect(Collectors.joining(", and ")));
    }
  }

  /** Checks the required fields, since the value may come from another node. */
  public ClientJson {
    Objects.requireNonNull(id, "id");
    Objects.requireNonNull(verdict, "verdict");
  }

  /** Creates the JSON of a client with all details. */
  public static ClientJson of(
      ClientSnapshot client,
      String home,
      int slot,
      List<LastVerdict> history,
      Health health,
      String reason) {
    boolean isDue = !client.verdict().isOver() && client.deadInNanos() != Long.MAX_VALUE;
    Optional<LastVerdict> last =
        history.stream().filter(one -> one.verdict() == client.verdict()).findAny();
    String address = client.spec().address();
    Endpoint endpoint = address.isEmpty() ? null : Endpoint.parse(address);
    return new ClientJson(
        client.spec().id(),
        client.spec().isJob() ? "job" : "service",
        client.verdict().name(),
        health.name(),
        health.isFailing(),
        NumberRounding.rounded(client.phi()),
        client.spec().transport().name(),
        NumberRounding.millis(client.spec().intervalNanos()),
        client.spec().graceNanos() > 0
            ? (Long) NumberRounding.millis(client.spec().graceNanos())
            : null,
        NumberRounding.millis(client.silenceNanos()),
        client.beats(),
        NumberRounding.rounded(client.lossRate()),
        home,
        slot,
        client.spec().machine().isEmpty() ? null : client.spec().machine(),
        endpoint == null ? null : endpoint.host(),
        endpoint == null ? null : (Integer) endpoint.port(),
        client.spec().zone().isEmpty() ? null : client.spec().zone(),
        reason,
        isDue ? (Long) NumberRounding.millis(client.suspectInNanos()) : null,
        isDue ? (Long) NumberRounding.millis(client.deadInNanos()) : null,
        client.deadlineNanos() < 0 ? null : (Long) NumberRounding.millis(client.deadlineNanos()),
        client.blindCauses().isEmpty() ? null : Blind.of(client),
        null,
        null,
        null,
        client.intervalReason(),
        null,
        null,
        history.stream().map(VerdictJson::of).toList(),
        null,
        last.map(LastVerdict::atEpochMillis).orElse(null),
        last.map(verdict -> verdict.evidence().name()).orElse(null),
        nextRunMillis(client, System.currentTimeMillis()),
        null,
        null);
  }

  /** Creates a former client from its last verdict. The history has nothing about its beats. */
  static ClientJson former(Row last, long nowMillis) {
    JsonObject details =
        Objects.requireNonNullElseGet(RowJsonParser.read(last, all -> all), JsonObject::new);
    long silentSinceMillis = details.getLong("since", last.atMillis());
    return new ClientJson(
        last.text().subject(),
        "service",
        Verdict.DEAD.name(),
        Health.DEAD.name(),
        Health.DEAD.isFailing(),
        details.getDouble("phi", 0.0),
        null,
        0,
        null,
        Math.max(0, nowMillis - silentSinceMillis),
        0,
        0,
        last.node(),
        Slots.slotOf(last.text().subject()),
        null,
        null,
        null,
        null,
        details.getString("reason", ""),
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        last.atMillis(),
        details.getString("evidence"),
        null,
        true,
        null);
  }

  /** At an interval, a run that is overdue stays the next one. */
  private static @Nullable Long nextRunMillis(ClientSnapshot client, long nowMillis) {
    ClientSpec spec = client.spec();
    if (!spec.isJob() || spec.intervalNanos() == 0 || client.verdict() == Verdict.LEFT) {
      return null;
    }
    Cron cron = spec.cron();
    return cron != null
        ? cron.nextMillis(nowMillis)
        : nowMillis + NumberRounding.millis(spec.intervalNanos() - client.silenceNanos());
  }

  /**
   * Returns a copy with what the owner knows beyond the snapshot. Any non-null protocol implies
   * TCP.
   */
  public ClientJson with(
      @Nullable String newProtocol,
      @Nullable String newProfile,
      @Nullable String newPayload,
      @Nullable Long newPayloadAgeMs,
      @Nullable List<String> newDuplicateAddresses,
      @Nullable Boolean isPartial,
      @Nullable List<VerdictJson> verdicts) {
    return with(
        newProtocol,
        newProfile,
        newPayload,
        newPayloadAgeMs,
        newDuplicateAddresses,
        isPartial,
        verdicts,
        ejection);
  }

  private ClientJson with(
      @Nullable String newProtocol,
      @Nullable String newProfile,
      @Nullable String newPayload,
      @Nullable Long newPayloadAgeMs,
      @Nullable List<String> newDuplicateAddresses,
      @Nullable Boolean isPartial,
      @Nullable List<VerdictJson> verdicts,
      EjectionTable.@Nullable Status newEjection) {
    return new ClientJson(
        id,
        kind,
        verdict,
        health,
        failing,
        phi,
        newProtocol == null ? transport : Transport.TCP.name(),
        intervalMs,
        graceMs,
        silenceMs,
        beats,
        lossRate,
        home,
        slot,
        machine,
        address,
        port,
        zone,
        reason,
        suspectInMs,
        deadInMs,
        deadlineMs,
        blind,
        isPartial,
        newProtocol,
        newProfile,
        intervalReason,
        newPayload,
        newPayloadAgeMs,
        verdicts,
        newDuplicateAddresses,
        since,
        evidence,
        nextRunAt,
        former,
        newEjection);
  }

  /** Returns a copy with these last verdicts. */
  ClientJson withHistory(List<VerdictJson> verdicts) {
    return with(protocol, profile, payload, payloadAgeMs, duplicateAddresses, partial, verdicts);
  }

  ClientJson withEjection(EjectionTable.@Nullable Status status) {
    return status == null
        ? this
        : with(
            protocol, profile, payload, payloadAgeMs, duplicateAddresses, partial, history, status);
  }

  /** Returns a copy without the details that lists omit. */
  public ClientJson inList() {
    return new ClientJson(
        id,
        kind,
        verdict,
        health,
        failing,
        phi,
        transport,
        intervalMs,
        graceMs,
        silenceMs,
        beats,
        lossRate,
        home,
        slot,
        machine,
        address,
        port,
        zone,
        reason,
        null,
        null,
        null,
        null,
        null,
        protocol,
        null,
        null,
        "job".equals(kind) && payload != null && payload.length() > LISTED_LOG_CHARS_MAX
            ? null
            : payload,
        null,
        null,
        duplicateAddresses,
        since,
        evidence,
        nextRunAt,
        former,
        ejection);
  }
}
