package io.phial.membership;

import java.net.InetSocketAddress;
import java.util.Map;

/**
 * A member as this one saw it at some moment. Immutable.
 *
 * @param id its unique name
 * @param address where it gossips
 * @param state whether it is alive, as far as this member knows
 * @param phi 0 or more: -log10 of the chance that a live member stays silent so long. For a member
 *     that this one does not observe itself, it is the observers' figure at the last verdict
 * @param reason why it has this state, for people; the wording can change in any version
 * @param metadata what it says about itself
 */
public record Member(
    String id,
    InetSocketAddress address,
    MemberState state,
    double phi,
    String reason,
    Map<String, String> metadata) {
  /** Copies the metadata. */
  public Member {
    metadata = Map.copyOf(metadata);
  }

  /** Returns whether to use this member: it is ALIVE, or SUSPECT without enough agreement. */
  public boolean isLive() {
    return state == MemberState.ALIVE || state == MemberState.SUSPECT;
  }
}
