package io.phial.node.routing;

import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.ConnectionListener;
import io.phial.core.routing.Router;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.eventloop.Loop;
import io.vertx.core.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Where the protocols hand in their reports. Thread-safe and non-blocking. Call it on the event
 * loop that read the input, because a stall of that loop gives the report its age.
 */
public interface ReportSink {
  /** Sends a report that may be lost. */
  void send(Report report);

  /**
   * Sends a report and waits for the owner's reply, on any thread. Never fails: without a reply,
   * the result is {@link Reply.Refused} after {@link Router#ANSWER_NANOS}, or after {@link
   * Router#CONFIRMATION_NANOS} for a report that {@linkplain Report#isRetried is retried}. Only
   * {@link Reply.Applied} allows an acknowledgement.
   *
   * @param sinceNanos the earliest time at which the input may have arrived; see {@link
   *     #inputSinceNanos}
   */
  Future<Reply> request(Report report, long sinceNanos);

  /** Requests a reply to input that was read just now. */
  default Future<Reply> request(Report report) {
    return request(report, inputSinceNanos());
  }

  /**
   * Returns why a datagram client should not even begin to register now, or null. This costs far
   * less than a {@link #request}.
   */
  default Reply.@Nullable Refused screen(String id) {
    return null;
  }

  /** Returns since when input that is read now may have waited in its socket. Usually now. */
  long inputSinceNanos();

  /** Creates the handle of a connection. Call {@link Connection#declare} first. */
  Connection connection(ConnectionListener listener);

  /** Creates a batch for the datagrams that one event loop reads. */
  Datagrams datagrams(Loop loop);

  /** Returns the owner of a client's slot if that is another node, otherwise null. */
  @Nullable NodeInfo otherOwner(String id);

  /** Returns whether this node judges the client. */
  boolean isOwner(String id);

  /** Sends a report to every node of the view, behind the reports that were sent before. */
  void broadcast(Report.ForNode report);

  /** The handle of one connection, which stands for one id. Confined to its event loop. */
  interface Connection {
    /**
     * Registers the client, or changes what it declared. Counts as a beat. The handle is usable at
     * once. A refusal goes to the listener, possibly before this method returns, and ends the
     * handle. So the caller need not wait for the reply.
     */
    Future<Reply> declare(ClientSpec spec);

    /** Returns the id that was declared. */
    String id();

    /** Reports a plain beat. */
    void beat();

    /** Sends a report that may be lost. The function gets this connection as the sender. */
    void send(Function<Sender, Report> report);

    /**
     * As {@link ReportSink#request}. A goodbye, a failure or a close ends the handle; every handle
     * needs one of them or a refusal. Later calls do nothing.
     */
    Future<Reply> request(Function<Sender, Report> report);
  }

  /** Batches the plain beats that one event loop reads. Confined to that loop. */
  interface Datagrams {
    /**
     * Returns false while this node cannot reach the session's owner. Its datagrams must then go
     * unacknowledged, so that the client tries another node.
     */
    boolean canRoute(int session);

    /**
     * Reports an authentic beat, no later than the next {@link #flush}. Flush before you send any
     * other report, or it would overtake earlier beats.
     */
    void beat(int session, long ticket, int sequence);

    /** Returns whether the session's beats are passed on to another node. */
    default boolean isForeign(int session) {
      return false;
    }

    /** Returns whether the owner has asked the session's client to register again. */
    boolean mustRegister(int session);

    /** Returns the interval for the ack of this beat in milliseconds, or 0 for none. */
    int ackIntervalMillis(int session, int sequence);

    /** Reports that the socket has dropped datagrams since an instant. */
    default void onDropped(long sinceNanos) {}

    /** Delivers the current batch. */
    void flush();
  }
}
