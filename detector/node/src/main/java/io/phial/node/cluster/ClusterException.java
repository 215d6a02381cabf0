package io.phial.node.cluster;

import com.hazelcast.core.OperationTimeoutException;
import io.phial.common.DurationText;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A failed cluster operation. Such failures are routine, so there is no stack trace. The message is
 * one short sentence and contains no caller data.
 */
public final class ClusterException extends RuntimeException {
  private final Reason reason;

  /** The kind of failure. */
  public enum Reason {
    /** This node is not connected to the view store. The operation was not attempted. */
    AWAY(1),
    /** The operation timed out. A write may still have happened. */
    TIMEOUT(2),
    /** The target node is not a member, or does not serve the operation. */
    UNKNOWN(3),
    /** Too many operations are in flight, or a body is too large. */
    REFUSED(4),
    /** The other side, or Hazelcast, answered with an error. */
    FAILED(5);

    private final int code;

    Reason(int code) {
      this.code = code;
    }

    /** The reason's code on the bus. */
    int code() {
      return code;
    }

    static Reason ofCode(int code) {
      for (Reason reason : values()) {
        if (reason.code == code) {
          return reason;
        }
      }
      return FAILED;
    }
  }

  ClusterException(Reason reason, String message) {
    super(message, null, false, false);
    this.reason = reason;
  }

  static ClusterException away(String what) {
    return new ClusterException(Reason.AWAY, what + ": the shared store is unavailable");
  }

  static ClusterException unknown(String nodeId) {
    return new ClusterException(Reason.UNKNOWN, "node " + nodeId + " is not known");
  }

  static ClusterException timeout(String what, long millis) {
    return new ClusterException(
        Reason.TIMEOUT,
        what + ": no answer within " + DurationText.exact(Duration.ofMillis(millis)));
  }

  static ClusterException failed(String what, Throwable cause) {
    return new ClusterException(
        isTimeout(cause) ? Reason.TIMEOUT : Reason.FAILED, what + ": " + brief(cause));
  }

  static boolean isTimeout(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .anyMatch(it ->
            it instanceof OperationTimeoutException
                || (it instanceof ClusterException own && own.reason == Reason.TIMEOUT));
  }

  /** Returns the kind of failure. */
  public Reason reason() {
    return reason;
  }

  /** Summarises an error in one line of at most 200 characters. */
  static String brief(Throwable cause) {
    String message = cause.getMessage();
    String line = cause.getClass().getSimpleName() + (message == null ? "" : ": " + message);
    int end = line.indexOf('\n');
    line = end < 0 ? line : line.substring(0, end);
    return line.length() <= 200 ? line : line.substring(0, 200);
  }
}
