package io.phial.client.watch;

import io.phial.Endpoint;
import io.phial.Verdict;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The present state of a client.
 *
 * @param id the client's id
 * @param verdict the cluster's verdict
 * @param phi suspicion when the node answered; lower is healthier
 * @param reason one sentence that explains the verdict
 * @param silenceMillis time since its last beat when the node answered, or -1 if unknown
 * @param payload its latest payload, or null
 * @param health how it is doing, such as WELL, UNSTEADY or KEEPS_FAILING; empty if the verdict is
 *     newer than the last list
 * @param address the host and port at which it can be called; null if it has declared none, or if
 *     it is newer than the last list
 */
public record WatchedClient(
    String id,
    Verdict verdict,
    double phi,
    String reason,
    long silenceMillis,
    @Nullable String payload,
    String health,
    @Nullable Endpoint address) {
  private static final List<Verdict> ORDER =
      List.of(Verdict.ALIVE, Verdict.SUSPECT, Verdict.UNKNOWN, Verdict.DEAD, Verdict.LEFT);

  static final Comparator<WatchedClient> HEALTHIEST_FIRST =
      Comparator.<WatchedClient>comparingInt(client -> ORDER.indexOf(client.verdict))
          .thenComparingInt(WatchedClient::healthRank)
          .thenComparingDouble(WatchedClient::phi);

  /** Creates a client whose health and address are unknown. */
  public WatchedClient(
      String id,
      Verdict verdict,
      double phi,
      String reason,
      long silenceMillis,
      @Nullable String payload) {
    this(id, verdict, phi, reason, silenceMillis, payload, "", null);
  }

  private int healthRank() {
    return switch (health) {
      case "WELL" -> 0;
      case "KEEPS_FAILING", "RESTARTING" -> 2;
      default -> 1;
    };
  }

  /** True if the client is DEAD or LEFT. */
  public boolean isGone() {
    return verdict == Verdict.DEAD || verdict == Verdict.LEFT;
  }
}
