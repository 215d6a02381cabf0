package io.phial.node.events;

import io.vertx.core.Future;
import java.util.List;

/**
 * What the whole cluster says about clients, for protocols that tell it onwards. Thread-safe;
 * nothing blocks.
 */
public interface StatusFeed {
  /**
   * The word about a client.
   *
   * @param id the client
   * @param verdict UNKNOWN, ALIVE, SUSPECT, DEAD or LEFT
   * @param atEpochMillis when it was given; 0 when not known any more
   * @param phi suspicion
   * @param reason one sentence
   */
  record Status(String id, String verdict, long atEpochMillis, double phi, String reason) {
    /**
     * For whoever hears only of changes from now on: a client that was taken over and not heard
     * since is as well as it was, for no change tells of its next beat.
     */
    public Status lasting() {
      return verdict.equals("UNKNOWN") ? new Status(id, "ALIVE", atEpochMillis, phi, reason) : this;
    }
  }

  /**
   * Some changes in order.
   *
   * @param missed changes that were gone before they could be read
   * @param changes what was read; may be empty though there is more to read
   * @param next where to read on; the same as before when there is nothing new
   */
  record Changes(long missed, List<Status> changes, long next) {}

  /**
   * What is true now, as far as the nodes answered.
   *
   * @param statuses in the order of their ids
   * @param isWhole false when a node that may know more did not answer, or this one has only just
   *     started: worth to be asked again
   */
  record Present(List<Status> statuses, boolean isWhole) {}

  /** A reader that can be taken away. */
  @FunctionalInterface
  interface Subscription extends AutoCloseable {
    @Override
    void close();
  }

  /** Where the changes to come begin. */
  long position();

  /** Reads on from a position, at most so many. */
  Changes read(long from, int max);

  /** Calls back after every change, on any thread; the call must return at once. */
  Subscription subscribe(Runnable wake);

  /**
   * Clients of all nodes whose ids follow this one; fewer than the limit at the end.
   *
   * @param limit 0 only to learn whether the answer would be whole, which costs next to nothing
   */
  Future<Present> page(String after, int limit);

  /** The first client whose id begins so and that is ALIVE, or else UNKNOWN; or nothing. */
  Future<Present> alive(String prefix);

  /** One client; nothing when nobody who answered knows it. */
  Future<Present> one(String id);

  /** May clients be sent to this node? */
  Future<Boolean> ready();
}
