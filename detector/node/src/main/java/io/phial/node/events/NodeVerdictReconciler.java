package io.phial.node.events;

import io.phial.core.member.Member;
import io.phial.core.member.MemberState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that each gossip verdict about a node is logged once. All nodes see the verdict, and the
 * ALIVE or SUSPECT node with the lowest id logs it. The subject is excluded, because it knows least
 * about its own verdict. Runs on one event loop.
 *
 * <p>Verdicts can be lost when that role moves. If the log disagrees with gossip for {@value
 * #PATIENCE_NANOS} ns, this class appends a correction.
 */
final class NodeVerdictReconciler {
  private static final long PATIENCE_NANOS = 3_000_000_000L;

  private final String selfId;
  private final Function<String, @Nullable VerdictEvent> logged;
  private final Consumer<VerdictEvent> append;
  private final Map<String, Difference> differences = new HashMap<>();

  private record Difference(MemberState state, long sinceNanos) {}

  /**
   * Creates the reconciler.
   *
   * @param logged returns the log's latest verdict about a node
   * @param append queues an event for the log
   */
  NodeVerdictReconciler(
      String selfId,
      Function<String, @Nullable VerdictEvent> logged,
      Consumer<VerdictEvent> append) {
    this.selfId = selfId;
    this.logged = logged;
    this.append = append;
  }

  /** Whether this node is responsible for logging verdicts about the subject. */
  boolean isMine(String subject, List<Member> members) {
    for (Member member : members) {
      boolean up = member.state() == MemberState.ALIVE || member.state() == MemberState.SUSPECT;
      if (up && !member.node().id().equals(subject)) {
        return member.node().id().equals(selfId);
      }
    }
    return true;
  }

  /** Compares the log with gossip. Call about once a second, when the outbox is empty. */
  void reconcile(List<Member> members, long nowNanos, long nowEpochMillis) {
    Set<String> present = new HashSet<>();
    for (Member member : members) {
      String id = member.node().id();
      present.add(id);
      VerdictEvent said = logged.apply(id);
      boolean agrees = said != null && said.to().equals(member.state().name());
      if (agrees || !isMine(id, members)) {
        differences.remove(id);
        continue;
      }
      Difference known = differences.get(id);
      if (known == null || known.state() != member.state()) {
        differences.put(id, new Difference(member.state(), nowNanos));
      } else if (nowNanos - known.sinceNanos() >= PATIENCE_NANOS) {
        differences.remove(id);
        append.accept(event(member, said, nowEpochMillis));
      }
    }
    differences.keySet().retainAll(present);
  }

  private static VerdictEvent event(
      Member member, @Nullable VerdictEvent said, long nowEpochMillis) {
    return new VerdictEvent(
        nowEpochMillis,
        VerdictEvent.Kind.NODE,
        member.node().id(),
        said == null ? VerdictEvent.UNKNOWN : said.to(),
        member.state().name(),
        member.reason(),
        member.phi(),
        member.incarnation());
  }
}
