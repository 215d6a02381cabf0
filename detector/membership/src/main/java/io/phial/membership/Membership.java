package io.phial.membership;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * This process as a member of a cluster, and what it knows about the other members. Thread-safe; no
 * method blocks.
 *
 * <p>Members gossip as in SWIM (Das, Gupta, Motivala 2002), and judge silence by phi accrual
 * (Hayashibara et al. 2004). Gossip has an event loop of its own, so a busy application does not
 * look dead.
 *
 * <p>Handlers run on one thread of this member, unless the options have an {@linkplain
 * MembershipOptions#setExecutor executor}. A handler may block, but that delays the others. An
 * exception from a handler is logged, and the handler gets the next event.
 */
public interface Membership {
  /**
   * Joins a cluster, or founds it if this member is among the seeds and no other one answers. The
   * member's threads keep the JVM running until it is closed. Cancelling the result ends the join.
   * A Vert.x 5 application can use {@link VertxMembership} instead.
   *
   * @return a future that fails with a {@link JoinException} if the port is in use, the key is
   *     wrong, the id is taken or no seed answers
   * @throws IllegalArgumentException if the options have no key
   */
  static CompletableFuture<Membership> join(MembershipOptions options) {
    CompletableFuture<Membership> joined = new CompletableFuture<>();
    LocalMember.join(options.checkedCopy(), joined);
    return joined;
  }

  /** Returns this member. */
  Member self();

  /**
   * Returns all members by id, this one included. Phi is up to a second old. A member stays listed
   * for a day when it is DEAD, and for an hour when it has LEFT; only the latest 256 of these do.
   */
  List<Member> members();

  /**
   * Picks a {@linkplain Member#isLive live} member for a key, by rendezvous hashing (Thaler,
   * Ravishankar 1998). Members with the same list pick the same owner, and when a member goes, only
   * its keys move.
   *
   * <p><b>This is no lock.</b> Two members can both consider themselves the owner: for a moment
   * after each change, after a pause, and for as long as a partition lasts. Use it for work that
   * may safely be done twice.
   *
   * @return empty if no member is live, this one is closed, or its gossip has stopped
   */
  default Optional<Member> ownerOf(String key) {
    return ownerOf(key, member -> true);
  }

  /**
   * Like {@link #ownerOf(String)}, among the members that pass a test, such as those with a role in
   * their metadata. Leave out the first owner to get a second one.
   */
  Optional<Member> ownerOf(String key, Predicate<Member> isCandidate);

  /**
   * Gives a handler each listed member, and then each change of a state or of metadata, in order. A
   * handler that falls 10,000 events behind skips to the present members, and that is logged.
   */
  Subscription listen(Consumer<MemberEvent> handler);

  /**
   * Returns whether this member is with the {@linkplain LocalStatus#MAJORITY majority}. Unless you
   * set a {@linkplain MembershipOptions#setQuorum quorum}, that depends on the seeds, so give all
   * members the same ones. It is MINORITY if this member is closed, or its gossip has stopped.
   */
  LocalStatus status();

  /** Gives a handler the present status, and then each change, in order. */
  Subscription listenToStatus(Consumer<LocalStatus> handler);

  /**
   * Replaces this member's metadata in a moment, and tells the others. They may skip a value that
   * is soon replaced again.
   *
   * @throws IllegalArgumentException if it is too large; see {@link MembershipOptions#setMetadata}
   */
  void updateMetadata(Map<String, String> metadata);

  /**
   * Replaces the keys in a moment. To rotate, finish each step on all members before the next:
   * {@code (old, new)}, then {@code (new, old)}, then {@code (new)}.
   *
   * @throws IllegalArgumentException as {@link MembershipOptions#setKey} does; nothing changes then
   */
  void updateKeys(String primary, String... accepted);

  /**
   * Declares a member DEAD that will not return, and tells the others. That needs no majority. If
   * it runs after all, it joins again when the network lets it.
   *
   * @return false if the id is unknown, or if that member still answers. It fails with an {@link
   *     IllegalStateException} if this member is closed, or its gossip has stopped.
   */
  CompletableFuture<Boolean> remove(String id);

  /**
   * Adds a {@linkplain MembershipOptions#addSeed seed} for as long as this member runs. If it is in
   * another cluster with the same name and key, the two merge.
   *
   * @return a future that completes when a member that advertises that address is live, and fails
   *     with a {@link JoinException} after the join timeout. The seed is still tried after that.
   * @throws IllegalArgumentException if the address is malformed
   * @throws IllegalStateException if this member has 64 seeds
   */
  CompletableFuture<Void> addSeed(String seed);

  /**
   * Returns counters for a metrics library. They only grow, and the names are always the same:
   *
   * <ul>
   *   <li>{@code bytes.sent}, {@code bytes.received}, {@code frames.sent}, {@code frames.received}
   *   <li>{@code frames.rejected}: malformed, replayed, or with another key or cluster name
   *   <li>{@code frames.withheld}, {@code connections.refused}, {@code members.refused}: at a limit
   *   <li>{@code verdicts.alive} and so on: how often a member has entered each state
   * </ul>
   */
  Map<String, Long> counters();

  /**
   * Returns what is wrong with the setup now, one sentence each, such as a peer with another key or
   * seeds that do not answer. It also says when this member is in a minority, or no key has an
   * owner.
   */
  List<String> problems();

  /**
   * Says goodbye, so that the others list this member as LEFT at once, and releases its port and
   * threads. Events that a handler has not taken by then are dropped. Calling it again is harmless.
   */
  CompletableFuture<Void> close();
}
