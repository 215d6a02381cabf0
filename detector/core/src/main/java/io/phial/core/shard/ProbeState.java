package io.phial.core.shard;

/** The state of a probed service: whether Phial can call it at present. */
final class ProbeState {
  /** Why there is no result of late; empty if there is one. */
  String trouble = "";

  /** When the trouble began. Valid while there is any. */
  long blindSinceNanos;

  /** For how long calls were missing before its last result. */
  long gapNanos;

  /** The time from the start of its last call to the result. */
  long callDurationNanos;

  boolean isBlind() {
    return !trouble.isEmpty();
  }
}
