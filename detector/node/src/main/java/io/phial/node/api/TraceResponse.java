package io.phial.node.api;

import io.phial.Verdict;
import io.phial.core.shard.ClientSnapshot;
import io.phial.core.shard.ClientTrace;
import io.phial.core.spec.Profile;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client's recent beats and phi. Times are Unix milliseconds on the node that monitors it.
 *
 * @param now the end of the trace
 * @param since the start of the trace
 * @param beats the arrival times, ascending
 * @param phi pairs of time and phi, ascending
 * @param suspectPhi the client's threshold for SUSPECT
 * @param deadPhi the client's threshold for DEAD
 * @param suspectAt when it becomes SUSPECT if it stays silent; null if it is SUSPECT, DEAD or LEFT
 * @param deadAt when it becomes DEAD if it stays silent; null if it is DEAD or LEFT, or has no
 *     deadline
 * @param graceMs how late a beat or a run may be; null if phi decides
 */
public record TraceResponse(
    long now,
    long since,
    List<Long> beats,
    List<List<Number>> phi,
    double suspectPhi,
    double deadPhi,
    @Nullable Long suspectAt,
    @Nullable Long deadAt,
    @Nullable Long graceMs) {
  /**
   * Converts a trace and a snapshot of the same moment.
   *
   * @param offsetMillis Unix time minus the shard's clock
   */
  public static TraceResponse of(
      ClientTrace trace, ClientSnapshot client, Profile profile, long offsetMillis) {
    List<List<Number>> phi = new ArrayList<>();
    for (ClientTrace.Point point : trace.curve()) {
      long at = offsetMillis + NumberRounding.millis(point.atNanos());
      phi.add(List.of(at, NumberRounding.rounded(point.phi())));
    }
    long now = phi.get(phi.size() - 1).get(0).longValue();
    boolean over = client.verdict().isOver() || client.deadInNanos() == Long.MAX_VALUE;
    boolean suspected = over || client.verdict() == Verdict.SUSPECT;
    boolean hasGrace = client.spec().graceNanos() > 0;
    return new TraceResponse(
        now,
        phi.get(0).get(0).longValue(),
        trace.beatNanos().stream().map(at -> offsetMillis + NumberRounding.millis(at)).toList(),
        phi,
        hasGrace ? profile.deadPhi() / 2 : profile.suspectPhi(),
        profile.deadPhi(),
        suspected ? null : (Long) (now + NumberRounding.millis(client.suspectInNanos())),
        over ? null : (Long) (now + NumberRounding.millis(client.deadInNanos())),
        hasGrace ? (Long) NumberRounding.millis(client.spec().graceNanos()) : null);
  }
}
