package io.phial.node.probe;

import io.phial.common.Xxh64;
import io.phial.protocol.ProbeResult;
import io.phial.protocol.ProbeResult.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides which nodes call one target, and whose result counts. So it tells a target that loses
 * calls from a bad network path to that target. Not thread-safe.
 *
 * <p>Usually the owner calls alone. While it loses calls, two other nodes call at the same moment.
 * The result of the <i>reference</i> then counts: the node that has lost the least before. That is
 * a fair sample of the target, which the best or the worst of three results would not be.
 */
final class ProbingNodeSelector {
  private static final int WITNESSES = 2;

  /** A node is cut off after this many calls in a row that only others have got an answer to. */
  private static final int OUTDONE_MAX = 32;

  /** If one of those others has never lost a call, four are enough. */
  private static final int OUTDONE_CLEARLY = OUTDONE_MAX / 4;

  /** The last 64 calls of one node. */
  private static final class RecentCalls {
    long lost;
    int calls;
    int outdone;
    boolean hasCalled = true;

    double lossRate() {
      return calls == 0 ? 1 : (double) Long.bitCount(lost) / calls;
    }

    boolean isCutOff() {
      return outdone >= OUTDONE_MAX;
    }
  }

  private final String self;
  private final String id;
  private final SortedMap<String, RecentCalls> byNode = new TreeMap<>();
  private long rounds;
  private long unansweredRounds;
  private boolean wasAnswered = true;

  ProbingNodeSelector(String self, String id) {
    this.self = self;
    this.id = id;
  }

  private RecentCalls of(String node) {
    return byNode.computeIfAbsent(node, first -> new RecentCalls());
  }

  /** Returns whether this node's last call got no answer. */
  boolean isUnanswered() {
    return !of(self).hasCalled || (of(self).lost & 1) != 0;
  }

  /** Returns whether others must call too. One outage that is over is no reason for that. */
  boolean isInDoubt() {
    long lost = of(self).lost;
    return isUnanswered() || Long.bitCount(lost & ~(lost << 1)) > 1;
  }

  /** Returns the nodes of the next round, with the reference first. */
  List<String> next(List<String> peers) {
    if (!isInDoubt()) {
      return List.of(self);
    }
    List<String> nodes = new ArrayList<>(List.of(self));
    nodes.addAll(witnesses(peers));
    nodes.sort(
        Comparator.comparing((String node) -> !of(node).hasCalled)
            .thenComparingDouble(node -> of(node).lossRate()));
    // A balancer that takes its servers in turn could give each of three callers always the same
    // one.
    long dice = Xxh64.hash(id, rounds++) >>> 1;
    if (wasAnswered && !nodes.get(0).equals(self) && of(nodes.get(0)).calls >= 8 && dice % 2 == 0) {
      nodes.remove(1 + (int) (dice / 2 % (nodes.size() - 1)));
    }
    return List.copyOf(nodes);
  }

  /** Returns the best other node, and others in turn while nobody gets an answer. */
  List<String> witnesses(List<String> peers) {
    long first = id.hashCode() + unansweredRounds;
    return Stream.concat(
            peers.stream().min(Comparator.comparingDouble(node -> of(node).lossRate())).stream(),
            IntStream.range(0, peers.size())
                .mapToObj(i -> peers.get(Math.floorMod(first + i, peers.size()))))
        .distinct()
        .limit(WITNESSES)
        .toList();
  }

  /**
   * Notes a round, and returns what counts.
   *
   * @param results by node, with the reference first. A node that has not replied made no call.
   */
  ProbeResult weigh(Map<String, ProbeResult> results) {
    List<String> answered = nodesWith(results, true);
    List<String> unanswered = nodesWith(results, false);
    List<String> clean = answered.stream().filter(node -> of(node).lost == 0).toList();
    results.forEach((node, result) -> note(of(node), result.outcome(), answered, clean));
    wasAnswered = !answered.isEmpty();
    unansweredRounds += wasAnswered ? 0 : 1;
    if (of(self).lost == 0 && of(self).hasCalled) {
      byNode.keySet().retainAll(List.of(self));
    }
    var reference = results.entrySet().iterator().next();
    if (answered.contains(reference.getKey())) {
      return reference.getValue();
    } else if (!wasAnswered) {
      return withoutAnswer(results, unanswered);
    } else if (clean.isEmpty() && unanswered.contains(reference.getKey())) {
      return new ProbeResult(Outcome.LOST, reference.getValue().cause());
    }
    return results.getOrDefault((clean.isEmpty() ? answered : clean).get(0), reference.getValue());
  }

  private static List<String> nodesWith(Map<String, ProbeResult> results, boolean isAnswer) {
    return results.entrySet().stream()
        .filter(it -> it.getValue().outcome() != Outcome.NOT_MADE)
        .filter(it -> it.getValue().outcome().isAnswer() == isAnswer)
        .map(Map.Entry::getKey)
        .toList();
  }

  private static void note(
      RecentCalls recentCalls, Outcome outcome, List<String> answered, List<String> clean) {
    recentCalls.hasCalled = outcome != Outcome.NOT_MADE;
    if (recentCalls.hasCalled) {
      recentCalls.lost = recentCalls.lost << 1 | (outcome.isAnswer() ? 0 : 1);
      recentCalls.calls = Math.min(Long.SIZE, recentCalls.calls + 1);
    }
    int more = answered.isEmpty() ? 0 : clean.isEmpty() ? 1 : OUTDONE_CLEARLY;
    recentCalls.outdone =
        outcome.isAnswer() ? 0 : Math.min(OUTDONE_MAX, recentCalls.outdone + more);
  }

  private ProbeResult withoutAnswer(Map<String, ProbeResult> results, List<String> unanswered) {
    ProbeResult first = results.values().iterator().next();
    if (unanswered.isEmpty()) {
      return results.getOrDefault(self, first);
    } else if (unanswered.stream().allMatch(node -> of(node).isCutOff())) {
      String best =
          byNode.keySet().stream()
              .min(Comparator.comparingDouble(node -> of(node).lossRate()))
              .orElseThrow();
      return new ProbeResult(Outcome.NOT_MADE, best + ", the node that reaches it, is away");
    }
    return results.getOrDefault(unanswered.get(0), first);
  }

  /** Returns the nodes that get no answer while others do, if this node is among them. */
  List<String> cutOffNodes() {
    return byNode.keySet().stream()
        .filter(node -> of(self).isCutOff() && of(node).isCutOff())
        .filter(node -> node.equals(self) || of(node).hasCalled)
        .toList();
  }
}
