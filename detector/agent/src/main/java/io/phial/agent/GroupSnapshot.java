package io.phial.agent;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The last answer about a group.
 *
 * @param peers the living first
 * @param total how many the nodes hold, listed or not
 * @param partial a node that may hold some did not answer
 * @param atNanos when the answer came, on the monotonic clock
 * @param node who answered
 */
record GroupSnapshot(
    List<GroupMember> peers, long total, boolean partial, long atNanos, String node) {
  /**
   * This answer, which does not list everybody, with a newer one about the living at its head.
   *
   * @param max members that are listed at most
   */
  GroupSnapshot led(GroupSnapshot living, int max) {
    Set<String> listed = living.peers.stream().map(GroupMember::id).collect(Collectors.toSet());
    // Who was alive and is not any more, or is one of too many, is left out.
    Stream<GroupMember> others =
        peers.stream()
            .filter(peer -> !peer.verdict().equals("ALIVE") && !listed.contains(peer.id()));
    return new GroupSnapshot(
        Stream.concat(living.peers.stream(), others).limit(max).toList(),
        total,
        partial || living.partial,
        living.atNanos,
        node);
  }

  /** One member; null when it is not listed. */
  @Nullable GroupMember of(String id) {
    return peers.stream().filter(peer -> peer.id().equals(id)).findFirst().orElse(null);
  }
}
