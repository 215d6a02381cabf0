package io.phial.membership;

/** How this member stands in its cluster. */
public enum LocalStatus {
  /**
   * It reaches the {@linkplain MembershipOptions#setQuorum quorum}, itself included. Without one,
   * it is not alone, and reaches more than half of the members that it lists as neither DEAD nor
   * LEFT. It also reaches more than half of the seeds, or did so and misses only one member.
   */
  MAJORITY,
  /** It reaches fewer. The others may be running, and may have taken its keys. */
  MINORITY,
  /**
   * The others had declared it DEAD, for example during a long pause, so they took its keys. It has
   * already joined again: only handlers see this status, and the next one follows at once.
   */
  DECLARED_DEAD
}
