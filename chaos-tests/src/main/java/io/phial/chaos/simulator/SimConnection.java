package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.chaos.checker.ClientLink;
import io.phial.chaos.checker.ClientLink.Kind;
import io.phial.chaos.checker.Protocol;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Closed.Cause;
import io.phial.core.report.Sender;
import io.phial.core.routing.ConnectionListener;
import io.phial.core.spec.ClientSpec;
import io.phial.node.ingress.http.HttpIngress;
import io.phial.node.routing.ReportSink;
import io.phial.node.routing.Routing;
import io.phial.protocol.CheckResults;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The node's end of a client's connection. It acknowledges as the table of durable reports in
 * {@code docs/reference/protocol.md} says, and closes after a refusal.
 */
final class SimConnection implements ConnectionListener {
  /** The way between a client and a node, which loses nothing. */
  static final long WAY_NANOS = 200_000;

  static final byte[] NO_PAYLOAD = {};

  private final SimProcess process;
  private final Routing routing;
  private final Protocol protocol;
  private final ClientSpec spec;
  private final Inbox.Source socket;
  private final Runnable toClientAck;
  private final Runnable toClientEnd;
  private ReportSink.@Nullable Connection routed;
  private boolean isRefused;
  private boolean hasEnded;
  private boolean isQuiet;
  private long packets;

  SimConnection(
      SimProcess process, Protocol protocol, ClientSpec spec, Runnable onAck, Runnable onEnd) {
    this.process = process;
    this.routing = process.routing;
    this.protocol = protocol;
    this.spec = spec;
    this.socket = process.inbox.source();
    this.toClientAck = onAck;
    this.toClientEnd = onEnd;
    process.connections.add(this);
  }

  /** The client names itself, and says nothing else. */
  void greet() {
    input(() -> {
      // Only MQTT can refuse in the answer to its greeting.
      open();
      if (!isRefused || protocol != Protocol.MQTT) {
        acknowledge();
      }
    });
  }

  /** The client sends a message. */
  void send(ClientLink.Message message) {
    input(() -> onMessage(message));
  }

  /** The client sends the results of its checks. */
  void tell(CheckResults results) {
    input(() -> passOn(results));
  }

  private void passOn(@Nullable CheckResults results) {
    if (results != null && routed != null) {
      routed.send(from -> new Report.Checks(from, results));
    }
  }

  /** The client closes its socket. */
  void close() {
    input(() -> end(Cause.LOST));
  }

  private void input(Runnable task) {
    socket.later(
        WAY_NANOS,
        () -> {
          if (!hasEnded) {
            task.run();
            watchKeepAlive(++packets);
          }
        });
  }

  private void watchKeepAlive(long packet) {
    if (protocol == Protocol.MQTT) {
      socket.later(
          spec.intervalNanos() * 3 / 2,
          () -> {
            if (packet == packets && !isQuiet) {
              end(Cause.LOST);
            }
          });
    }
  }

  private void onMessage(ClientLink.Message message) {
    if (protocol == Protocol.HTTP) {
      onRequest(message);
      return;
    }
    boolean isFirst = routed == null;
    ReportSink.Connection connection = routed != null ? routed : open();
    isQuiet = message.kind() == Kind.QUIET;
    if (message.kind() == Kind.BEAT) {
      if (!isFirst) {
        connection.beat();
      }
      passOn(message.results());
      acknowledge();
    } else if (!isRefused) {
      passOn(message.results());
      state(connection, message);
    }
  }

  private ReportSink.Connection open() {
    ReportSink.Connection connection = routing.connection(this);
    routed = connection;
    var _ = connection.declare(spec);
    return connection;
  }

  private void state(ReportSink.Connection connection, ClientLink.Message message) {
    boolean isLast = message.kind() == Kind.GOODBYE || message.kind() == Kind.FAILURE;
    connection
        .request(from ->
            switch (message.kind()) {
              case QUIET -> new Report.Quiet(from, (int) message.quietMillis());
              case GOODBYE -> new Report.Goodbye(from, "");
              default -> new Report.Failure(from, ClientLink.FAILURE_REASON);
            })
        .onSuccess(reply -> socket.post(isLast ? () -> confirmEnd(reply) : () -> confirm(reply)));
    if (isLast && protocol == Protocol.MQTT) {
      reset();
    }
  }

  private void confirm(Reply reply) {
    if (reply instanceof Reply.Applied) {
      acknowledge();
    } else {
      end(Cause.LOST);
    }
  }

  private void confirmEnd(Reply reply) {
    if (reply instanceof Reply.Applied
        || reply == Reply.Status.REPLACED
        || reply == Reply.Status.UNKNOWN) {
      acknowledge();
    }
    reset();
  }

  private void onRequest(ClientLink.Message message) {
    if (Set.of(Kind.EXPECT, Kind.GROUP, Kind.FORGET).contains(message.kind())) {
      process
          .expectations
          .change(spec.id(), message.kind())
          .otherwise(false)
          .onSuccess(isDone -> {
            if (isDone) {
              acknowledge();
            }
            reset();
          });
      return;
    }
    Report report =
        switch (message.kind()) {
          case GOODBYE -> new Report.Goodbye(new Sender.Named(spec.id()), "");
          case RUN -> run(Report.Run.Step.START, "");
          case SUCCESS -> run(Report.Run.Step.SUCCESS, "");
          case FAILURE -> run(Report.Run.Step.FAILURE, ClientLink.FAILURE_REASON);
          default ->
              new Report.DeclaredBeat(
                  spec, caller(), protocol(), NO_PAYLOAD, (int) message.quietMillis());
        };
    process.request(
        report,
        socket,
        reply -> {
          if (reply == Reply.Status.OUTDATED && report.isRetried()) {
            socket.later(HttpIngress.REPEAT_MILLIS * MILLI, () -> repeat(message));
            return;
          }
          if (reply instanceof Reply.Applied) {
            acknowledge();
          }
          reset();
        });
  }

  private Report.Run run(Report.Run.Step step, String reason) {
    return new Report.Run(spec, caller(), step, 0, NO_PAYLOAD, reason);
  }

  private void repeat(ClientLink.Message message) {
    if (!hasEnded) {
      onRequest(message);
    }
  }

  private void acknowledge() {
    if (!hasEnded) {
      process.cluster.time.later(WAY_NANOS, toClientAck);
    }
  }

  /** The node is stopping. */
  void release() {
    if (protocol != Protocol.HTTP) {
      end(Cause.RELEASED);
    }
  }

  private void end(Cause cause) {
    if (!hasEnded && routed != null) {
      var _ = routed.request(from -> new Report.Closed(from, cause));
    }
    reset();
  }

  /** Closes the socket without a report. */
  void reset() {
    if (!hasEnded) {
      hasEnded = true;
      process.connections.remove(this);
      process.cluster.time.later(WAY_NANOS, toClientEnd);
    }
  }

  @Override
  public void refused(Reply.Refused refusal) {
    isRefused = true;
    socket.post(this::reset);
  }

  @Override
  public void replaced() {
    if (protocol != Protocol.TCP) {
      socket.post(() -> end(Cause.REDIRECTED));
    }
  }

  @Override
  public Caller caller() {
    return Caller.UNKNOWN;
  }

  @Override
  public String protocol() {
    return protocol.name().toLowerCase(Locale.ROOT);
  }

  @Override
  public boolean isKeepAlive() {
    return protocol == Protocol.MQTT;
  }

  @Override
  public String toString() {
    return protocol();
  }
}
