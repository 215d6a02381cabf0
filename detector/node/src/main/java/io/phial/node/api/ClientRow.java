package io.phial.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.phial.core.registry.ClientSnapshot;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One client.
 *
 * @param id its name
 * @param verdict what the cluster says about it
 * @param phi suspicion, three decimals
 * @param transport how its beats travel
 * @param intervalMs agreed or learned time between beats
 * @param silenceMs since its last beat
 * @param beats since it registered
 * @param lossRate decayed share of lost beats, 0 to 1, three decimals
 * @param home the node that judges it
 * @param slot its class, 0 to 4095
 * @param reason one sentence that explains the verdict
 * @param suspectInMs time until it is suspected if it stays silent; negative when past but put off;
 *     null in lists and of a client that is DEAD or LEFT
 * @param deadInMs time until it is declared dead if it stays silent; negative when past but put
 *     off; null in lists and of a client that is DEAD or LEFT
 * @param partial true when others may know better; null in lists
 * @param protocol how its beats come; null in lists and when not known
 * @param profile the name of its profile; null in lists and when it has none
 * @param intervalReason one sentence that tells why the interval is what it is; null in lists
 * @param payload what it said last, Base64 after <code>base64:</code> when it is not text; null
 *     when it said nothing
 * @param payloadAgeMs since it said so; null in lists and when it said nothing
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ClientRow(
    String id,
    String verdict,
    double phi,
    String transport,
    long intervalMs,
    long silenceMs,
    long beats,
    double lossRate,
    String home,
    int slot,
    String reason,
    @Nullable Long suspectInMs,
    @Nullable Long deadInMs,
    @Nullable Boolean partial,
    @Nullable String protocol,
    @Nullable String profile,
    @Nullable String intervalReason,
    @Nullable String payload,
    @Nullable Long payloadAgeMs) {
  /** Another node's row must say whom it is about. */
  public ClientRow {
    Objects.requireNonNull(id, "id");
    Objects.requireNonNull(verdict, "verdict");
  }

  /** The row of a client with everything that is known. */
  public static ClientRow of(ClientSnapshot client, String home, int slot) {
    boolean over = client.verdict() == Verdict.DEAD || client.verdict() == Verdict.LEFT;
    return new ClientRow(
        client.spec().id(),
        client.verdict().name(),
        NumberRounding.rounded(client.phi()),
        client.spec().transport().name(),
        NumberRounding.millis(client.spec().intervalNanos()),
        NumberRounding.millis(client.silenceNanos()),
        client.beats(),
        NumberRounding.rounded(client.lossRate()),
        home,
        slot,
        client.reason(),
        over ? null : (Long) NumberRounding.millis(client.suspectInNanos()),
        over ? null : (Long) NumberRounding.millis(client.deadInNanos()),
        null,
        null,
        null,
        client.intervalReason(),
        null,
        null);
  }

  /** The same, saying whether others may know better. */
  public ClientRow partial(boolean othersMayKnowBetter) {
    return new ClientRow(
        id,
        verdict,
        phi,
        transport,
        intervalMs,
        silenceMs,
        beats,
        lossRate,
        home,
        slot,
        reason,
        suspectInMs,
        deadInMs,
        othersMayKnowBetter,
        protocol,
        profile,
        intervalReason,
        payload,
        payloadAgeMs);
  }

  /** The same with what is known beside the record; every known protocol runs over TCP. */
  public ClientRow with(
      @Nullable String newProtocol,
      @Nullable String newProfile,
      @Nullable String newPayload,
      @Nullable Long newPayloadAgeMs) {
    return new ClientRow(
        id,
        verdict,
        phi,
        newProtocol == null ? transport : Transport.TCP.name(),
        intervalMs,
        silenceMs,
        beats,
        lossRate,
        home,
        slot,
        reason,
        suspectInMs,
        deadInMs,
        partial,
        newProtocol,
        newProfile,
        intervalReason,
        newPayload,
        newPayloadAgeMs);
  }

  /** The same without the forecast, as lists show it. */
  public ClientRow inList() {
    return new ClientRow(
        id,
        verdict,
        phi,
        transport,
        intervalMs,
        silenceMs,
        beats,
        lossRate,
        home,
        slot,
        reason,
        null,
        null,
        null,
        null,
        null,
        null,
        payload,
        null);
  }
}
