package io.phial.core.member;

/**
 * Current sizes of the bounded tables in a {@link Membership}.
 *
 * @param rows other nodes in the roster, fewer than {@link MemberOptions#NODES_MAX}
 * @param goneRows DEAD or LEFT entries, at most {@link MemberOptions#GONE_MAX}
 * @param rumours queued rumours, at most {@link MemberOptions#RUMOURS_MAX}
 * @param watched entries with observation state, at most {@code rows}
 * @param votesMax the most votes about any one node, at most {@link MemberOptions#votesMax}. Can
 *     exceed the observer count while rosters differ
 */
public record MembershipTableSizes(int rows, int goneRows, int rumours, int watched, int votesMax) {
  /** True if every table is within its limit. */
  public boolean isInBounds(MemberOptions options) {
    return rows < MemberOptions.NODES_MAX
        && goneRows <= MemberOptions.GONE_MAX
        && rumours <= MemberOptions.RUMOURS_MAX
        && watched <= rows
        && votesMax <= options.votesMax();
  }
}
