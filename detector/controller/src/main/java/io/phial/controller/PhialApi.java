package io.phial.controller;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The nodes' API. All calls block, and throw {@link IOException} if they may be repeated. */
interface PhialApi {
  /** The nodes will not accept a request, however often it is repeated. */
  final class RefusedException extends IOException {
    RefusedException(String message) {
      super(message);
    }
  }

  /** No node has answered. */
  final class UnreachableException extends IOException {
    UnreachableException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * All expectations.
   *
   * @param options by id, as {@link PhialApi#expect} takes them
   * @param isPartial whether some may be missing
   */
  record Listing(Map<String, Map<String, String>> options, boolean isPartial) {}

  Listing expectations() throws IOException;

  /**
   * A DEAD client that names a machine, as sidecars do.
   *
   * @param isSilent false if its sidecar has reported the failure
   * @param isUnwatched whether that failure is only about the sidecar's own settings
   * @param reason why it is DEAD
   */
  record DeadPod(String id, boolean isSilent, boolean isUnwatched, String reason) {}

  List<DeadPod> deadPods() throws IOException;

  /** Returns the ids of a group's members that keep failing or restarting, but count as live. */
  Set<String> unreliablePods(String group) throws IOException;

  void expect(String id, Map<String, String> options) throws IOException;

  /** Removes an expectation, or retires a DEAD client. */
  void forget(String id) throws IOException;

  void report(String id, JobRules.Event event) throws IOException;
}
