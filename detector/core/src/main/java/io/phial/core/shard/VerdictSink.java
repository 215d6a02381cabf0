package io.phial.core.shard;

import io.phial.core.record.SavedChecks;

/** Receives a shard's verdict changes synchronously on the shard's thread. */
@FunctionalInterface
public interface VerdictSink {
  /**
   * Handles one change. Must not call back into the shard.
   *
   * @param row the client's row, valid only during this call
   */
  void onVerdict(int row, VerdictChange change);

  /** Reports a DEAD job that a full shard drops before its time. */
  default void onJobEvicted(String id) {}

  /** A DEAD or LEFT client is about to go, because its time is over or the shard is full. */
  default void onForgotten(int row) {}

  /** The unlisted failed checks of a service must now go into the history. */
  default void onFailedChecks(String id, SavedChecks checks) {}
}
