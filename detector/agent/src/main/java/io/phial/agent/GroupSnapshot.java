package io.phial.agent;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The last answer about a group.
 *
 * @param peers the members, ALIVE first
 * @param total the group's size, including unlisted members
 * @param partial true if a node that may hold members did not answer
 * @param atNanos when the answer came, on the monotonic clock
 * @param node the node that answered
 */
record GroupSnapshot(
    List<GroupMember> peers, long total, boolean partial, long atNanos, String node) {
  /**
   * Merges a newer list of ALIVE members into the front of this truncated snapshot.
   *
   * @param max the maximum number of members to list
   */
  GroupSnapshot led(GroupSnapshot living, int max) {
    Set<String> listed = living.peers.stream().map(GroupMember::id).collect(Collectors.toSet());
    // Drop formerly ALIVE members that are missing from the newer list.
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
