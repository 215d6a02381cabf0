package io.phial.node.api;

import io.phial.Verdict;
import io.phial.core.shard.BeatStatistics;
import io.phial.membership.gossip.PeerStatus;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The state of the whole cluster. Totals cover the nodes that answered.
 *
 * @param at Unix time in milliseconds
 * @param self the answering node
 * @param cluster the cluster's name
 * @param partial true if the totals may lack some clients, or count some twice
 * @param clients the number of clients for each verdict
 * @param beatsPerSecond beats accepted in the last second
 * @param mistakes counted since each node started
 * @param nodes sorted by id
 * @param unmet the first expectations that are not met, sorted by id
 * @param restarting the ids of clients that keep restarting, sorted; at most 100 of each node
 */
public record SummaryResponse(
    long at,
    String self,
    String cluster,
    boolean partial,
    Map<Verdict, Long> clients,
    @Nullable Double beatsPerSecond,
    @Nullable Mistakes mistakes,
    List<Node> nodes,
    List<ExpectationsResponse.ExpectationJson> unmet,
    List<String> restarting) {

  private static final int UNMET_MAX = 100;

  SummaryResponse with(ExpectationsResponse expected) {
    var rows = expected.expectations().stream().filter(row -> !row.met()).limit(UNMET_MAX).toList();
    return new SummaryResponse(
        at,
        self,
        cluster,
        partial || expected.partial(),
        clients,
        beatsPerSecond,
        mistakes,
        nodes,
        rows,
        restarting);
  }

  /** Returns a copy with these counts and the readable ids. Other figures on clients are null. */
  public SummaryResponse withOnly(
      Map<String, Map<Verdict, Long>> countsByNode, boolean arePartial, Predicate<String> mayRead) {
    Map<Verdict, Long> total = new EnumMap<>(Verdict.class);
    for (Verdict verdict : Verdict.values()) {
      total.put(
          verdict,
          countsByNode.values().stream()
              .mapToLong(counts -> counts.getOrDefault(verdict, 0L))
              .sum());
    }
    boolean isPartial = partial || arePartial;
    List<Node> cut = new ArrayList<>();
    for (Node node : nodes) {
      Map<Verdict, Long> counts = countsByNode.get(node.id());
      Long sum = counts == null ? null : counts.values().stream().reduce(0L, Long::sum);
      cut.add(node.with(node.url(), sum, null));
    }
    List<String> readable = restarting.stream().filter(mayRead).toList();
    return new SummaryResponse(
        at, self, cluster, isPartial, total, null, null, cut, unmet, readable);
  }

  SummaryResponse withUrls(UnaryOperator<String> change) {
    List<Node> changed =
        nodes.stream()
            .map(node -> node.with(change.apply(node.url()), node.clients(), node.beatsPerSecond()))
            .toList();
    return new SummaryResponse(
        at, self, cluster, partial, clients, beatsPerSecond, mistakes, changed, unmet, restarting);
  }

  /** The wrong verdicts for a number of beats that phi judged. */
  public record Mistakes(long beats, Comparison suspect, Comparison dead, long ceiling) {
    /** Converts the counts of shards. */
    public static Mistakes of(BeatStatistics counts) {
      return new Mistakes(
          counts.judged(),
          new Comparison(counts.suspectPromised(), counts.suspectObserved()),
          new Comparison(counts.deadPromised(), counts.deadObserved()),
          counts.ceilingObserved());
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
      List<Peer> peers) {
    private Node with(String newUrl, @Nullable Long count, @Nullable Double rate) {
      return new Node(
          id, state, reason, zone, newUrl, slots, answered, count, rate, impaired, problems, peers);
    }
  }

  /** How one node sees another. See {@link PeerStatus} for the fields. */
  public record Peer(
      String id,
      String state,
      boolean observed,
      double phi,
      long silenceMs,
      double roundTripMs,
      boolean heard) {
    /** Converts a member. */
    public static Peer of(PeerStatus member) {
      NodeJson row = NodeJson.of(member, 0);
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
