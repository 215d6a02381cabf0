package io.phial.node.api;

import io.phial.core.member.Member;
import io.phial.core.registry.BeatStatistics;
import io.phial.core.registry.Verdict;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of the whole cluster. Totals cover the nodes that answered.
 *
 * @param at Unix time in milliseconds
 * @param self the answering node
 * @param cluster the cluster's name
 * @param partial true if the totals may lack the clients of a node
 * @param clients the number of clients for each verdict
 * @param beatsPerSecond beats accepted in the last second
 * @param mistakes counted since each node started
 * @param nodes sorted by id
 */
public record SummaryAnswer(
    long at,
    String self,
    String cluster,
    boolean partial,
    Map<Verdict, Long> clients,
    double beatsPerSecond,
    Mistakes mistakes,
    List<Node> nodes) {
  /** The wrong verdicts for a number of beats that phi judged. */
  public record Mistakes(long beats, Comparison suspect, Comparison dead) {
    /** Converts the counts of shards. */
    public static Mistakes of(BeatStatistics counts) {
      return new Mistakes(
          counts.judged(),
          new Comparison(counts.suspectPromised(), counts.suspectObserved()),
          new Comparison(counts.deadPromised(), counts.deadObserved()));
    }
  }

  /** How many mistakes the threshold allows, and how many verdicts a beat refuted. */
  public record Comparison(double promised, long observed) {}

  /** One node. The fields after {@code answered} are its own report, or null or empty. */
  public record Node(
      String id,
      String state,
      String reason,
      String zone,
      String url,
      int slots,
      boolean answered,
      @Nullable Long clients,
      @Nullable Double beatsPerSecond,
      @Nullable String impaired,
      List<String> problems,
      List<Peer> peers) {}

  /** How one node sees another. See {@link Member} for the fields. */
  public record Peer(
      String id,
      String state,
      boolean observed,
      double phi,
      long silenceMs,
      double roundTripMs,
      boolean heard) {
    /** Converts a member. */
    public static Peer of(Member member) {
      NodeRow row = NodeRow.of(member, 0);
      return new Peer(
          row.id(),
          row.state(),
          row.observed(),
          row.phi(),
          row.silenceMs(),
          row.roundTripMs(),
          member.heard());
    }
  }
}
