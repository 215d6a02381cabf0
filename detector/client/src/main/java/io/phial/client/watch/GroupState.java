package io.phial.client.watch;

import static io.phial.common.Bounds.check;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The present state of the clients under a prefix. Immutable.
 *
 * @param clients in the order ALIVE, SUSPECT, UNKNOWN, DEAD, LEFT, then by health and by phi
 * @param total the group's size, which exceeds the list if the group is too large to keep
 * @param partial true if the cluster's list was incomplete; missing clients keep their last state
 *     until the last complete list is a minute old, and are then UNKNOWN
 * @param stale true if no node answered in time, so this is older than the watcher allows
 * @param age time since the node answered
 * @param node the address of that node
 */
public record GroupState(
    List<WatchedClient> clients,
    long total,
    boolean partial,
    boolean stale,
    Duration age,
    String node) {
  /** Copies the list. */
  public GroupState {
    clients = List.copyOf(clients);
  }

  /** Returns one client, if it is listed. */
  public Optional<WatchedClient> find(String id) {
    return clients.stream().filter(client -> client.id().equals(id)).findFirst();
  }

  /**
   * Returns up to {@code count} clients, the healthiest first, and none that is DEAD or LEFT. Among
   * the ALIVE ones, those that are WELL come first, and those that keep failing or restarting come
   * last. Equally healthy clients come in random order, so that callers spread their load.
   *
   * @throws IllegalArgumentException if the count is below 1
   */
  public List<WatchedClient> pick(int count) {
    checkCount(count);
    List<WatchedClient> candidates = new ArrayList<>(clients);
    candidates.removeIf(WatchedClient::isGone);
    Collections.shuffle(candidates, ThreadLocalRandom.current());
    return candidates.stream().sorted(WatchedClient.HEALTHIEST_FIRST).limit(count).toList();
  }

  static void checkCount(int count) {
    check(count >= 1, "count", "at least 1", count);
  }
}
