package io.phial.harness;

/**
 * An entry of a timeline.
 *
 * @param atMillis on any clock that the whole timeline shares
 * @param kind what happened
 * @param subject the member or client concerned
 * @param text a description for people
 */
public record Event(long atMillis, Kind kind, String subject, String text) {
  /** What happened. */
  public enum Kind {
    /** A fault began. */
    FAULT,
    /** A fault ended. */
    HEALED,
    /** An observer considers the subject alive. */
    ALIVE,
    /** An observer doubts the subject. */
    SUSPECT,
    /** An observer has given the subject up. */
    DEAD,
    /** A write was acknowledged. */
    SUCCEEDED,
    /** A write was refused. */
    FAILED,
    /** A write may or may not have taken effect. */
    UNKNOWN,
    /** A write was acknowledged, but no member has it in the end. */
    LOST,
    /** The subject says that it leads. */
    LEADER
  }
}
