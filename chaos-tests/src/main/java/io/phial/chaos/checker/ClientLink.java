package io.phial.chaos.checker;

import io.phial.protocol.CheckResults;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One client's socket for one protocol. It connects and registers when it needs to. Timeouts,
 * retries and the choice of the node are up to the caller.
 */
public interface ClientLink {
  /** The reason that a client gives with {@link Kind#FAILURE}. */
  String FAILURE_REASON = "disk on fire";

  /** What a client declares about itself. A job's incarnation names its run. */
  record Sender(String id, long incarnation, DeclaredTiming timing) {}

  /** What a message says. */
  enum Kind {
    /** A service's beat. */
    BEAT,
    /** Announces a silence. */
    QUIET,
    /** Says goodbye. */
    GOODBYE,
    /** Reports that the watched program has died. Only TCP can, and a job over HTTP. */
    FAILURE,
    /** Starts a job's run. Only HTTP can send this and the following kinds. */
    RUN,
    /** Reports that a job's run has succeeded. */
    SUCCESS,
    /** Declares that the sender must exist. */
    EXPECT,
    /** Declares that the sender's id is a group of {@link Story#GROUP_MIN} live members. */
    GROUP,
    /** Removes the expectation, and retires the sender. Acknowledged only if it was DEAD. */
    FORGET
  }

  /**
   * A beat or a durable report.
   *
   * @param number stays the same when the message is repeated
   * @param quietMillis 0 unless it announces a silence
   * @param results of an agent's checks. They follow a beat, and come before a failure.
   */
  record Message(Kind kind, long number, long quietMillis, @Nullable CheckResults results) {
    /** Creates a message without results. */
    public Message(Kind kind, long number, long quietMillis) {
      this(kind, number, quietMillis, null);
    }

    Message with(@Nullable CheckResults latest) {
      return new Message(kind, number, quietMillis, latest);
    }
  }

  /** What became of a message. */
  enum Outcome {
    /** A node has acknowledged it. */
    ACKNOWLEDGED,
    /** It was written to a connection, and the protocol has no acknowledgement for it. */
    SENT,
    /** It was refused, the connection failed, or no answer came. It may still have arrived. */
    UNANSWERED
  }

  /**
   * Sends a message once, and gives up on the previous one. Closes a connection to another node.
   *
   * @param onOutcome is called once at most, and need not be called if no answer comes
   */
  void send(int node, Message message, Consumer<Outcome> onOutcome);

  /** Sends the results of checks over TCP, if the client is connected. Nothing confirms them. */
  default void tell(CheckResults results) {}

  /** Sets the nodes whose datagrams are lost. A late one may answer a message to another node. */
  default void ignore(IntPredicate nodes) {}

  /** Closes the socket without a goodbye, as a crash does. */
  void close();
}
