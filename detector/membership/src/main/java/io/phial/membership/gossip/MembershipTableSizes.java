package io.phial.membership.gossip;

/**
 * Current sizes of the bounded tables in a {@link GossipProtocol}.
 *
 * @param rows other nodes in the roster, fewer than {@link GossipOptions#NODES_MAX}
 * @param goneRows DEAD or LEFT entries, at most {@link GossipOptions#GONE_MAX}
 * @param rumours queued rumours, at most {@link GossipOptions#RUMOURS_MAX}
 * @param watched entries with observation state, at most {@code rows}
 * @param votesMax the most votes about any one node, at most {@link GossipOptions#votesMax}. Can
 *     exceed the observer count while rosters differ
 */
public record MembershipTableSizes(int rows, int goneRows, int rumours, int watched, int votesMax) {
  /** True if every table is within its limit. */
  public boolean isInBounds(GossipOptions options) {
    return rows < GossipOptions.NODES_MAX
        && goneRows <= GossipOptions.GONE_MAX
        && rumours <= GossipOptions.RUMOURS_MAX
        && watched <= rows
        && votesMax <= options.votesMax();
  }
}
