package io.phial.membership;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * This process as a member of a cluster, and what it knows about the other members. Thread-safe; no
 * method blocks.
 *
 * <p>Members gossip as in SWIM (Das, Gupta, Motivala 2002), and judge silence by phi accrual
 * (Hayashibara et al. 2004). Gossip has an event loop of its own, so a busy application does not
 * look dead.
 *
 * <p>A handler that is added on a Vert.x context runs on that context. One that is added on any
 * other thread runs on a worker thread, one call at a time, and may block, though Vert.x forbids
 * {@link Future#await()} there. An exception from a handler is logged, and the handler gets the
 * next event.
 */
public interface Membership {
  /**
   * Joins a cluster, or founds it if this member is among the seeds and no other one answers.
   * Closing {@code vertx} closes the member too.
   *
   * @return a future that fails with a {@link JoinException} if the port is in use, the key is
   *     wrong, the id is taken or no seed answers
   * @throws IllegalArgumentException if the options have no key
   */
  static Future<Membership> join(Vertx vertx, MembershipOptions options) {
    return LocalMember.join(vertx, options);
  }

  /**
   * Like {@link #join(Vertx, MembershipOptions)}, for a program without Vert.x. {@link
   * Future#await()} waits for the result. The member's threads keep the JVM running until it is
   * closed.
   */
  static Future<Membership> join(MembershipOptions options) {
    return LocalMember.join(null, options);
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
   * @return empty if no member is live, or this one is closed
   */
  Optional<Member> ownerOf(String key);

  /**
   * Gives a handler each listed member, and then each change of a state or of metadata, in order. A
   * handler that falls 10,000 events behind skips to the present members, and that is logged.
   */
  Subscription listen(Handler<MemberEvent> handler);

  /** Returns whether this member is with the majority. */
  LocalStatus status();

  /** Gives a handler the present status, and then each change, in order. */
  Subscription listenToStatus(Handler<LocalStatus> handler);

  /**
   * Replaces this member's metadata in a moment, and tells the others. They may skip a value that
   * is soon replaced again.
   *
   * @throws IllegalArgumentException if it is too large; see {@link MembershipOptions#setMetadata}
   */
  void updateMetadata(Map<String, String> metadata);

  /**
   * Returns what is wrong with the setup now, one sentence each, such as a peer with another key or
   * seeds that do not answer. Each is also logged once.
   */
  List<String> problems();

  /**
   * Says goodbye, so that the others list this member as LEFT at once, and releases its port and
   * threads. Events that a handler has not taken by then are dropped. Calling it again is harmless.
   */
  Future<Void> close();
}
