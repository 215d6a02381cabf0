package io.phial.node.ingress;

import io.netty.channel.Channel;
import io.phial.common.Nanos;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Refused;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Closed.Cause;
import io.phial.core.report.Sender;
import io.phial.core.routing.ConnectionListener;
import io.phial.core.spec.ClientSpec;
import io.phial.node.routing.ReportSink;
import io.phial.protocol.FailedCheck;
import io.vertx.core.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A connection that represents one client, and reports its end exactly once. Whatever it writes
 * after a durable report waits until that is confirmed. If it is not, that output is discarded and
 * {@link #onRefused} is called. So report first, and write the acknowledgement afterwards.
 */
public abstract class ClientConnection extends NettyConnection
    implements ConnectionListener, ConnectionTimingWheel.Item {
  /** The payload of a plain beat. */
  protected static final byte[] NO_PAYLOAD = {};

  /** When the timing wheel next calls {@link #onDue}. */
  protected long dueNanos;

  /** True once either side has started to close. Later messages are ignored. */
  protected boolean ended;

  // Null before the client is declared and after its end is reported.
  private ReportSink.@Nullable Connection client;
  private long beatNanos;
  private boolean hasTimeToReconnect;

  /** Wraps a new channel. */
  protected ClientConnection(Channel channel) {
    super(channel);
  }

  /** Continues a connection after its handshake. */
  protected ClientConnection(NettyConnection before) {
    super(before);
  }

  /** Returns the counters for this connection's protocol. */
  protected abstract IngressCounters counters();

  /** Sends the refusal and closes the connection, even if it has already begun to close. */
  protected abstract void onRefused(Refused refusal);

  /** Closes the connection in a way that makes the client come back with its present token. */
  protected abstract void onDismissed(String why);

  /**
   * Ends a connection whose rights have ended. That is no sign of a failure, so only the client's
   * silence counts. A client whose deadline is too close for a new connection gets extra time.
   */
  final void dismiss(String why) {
    reportClosed(hasTimeToReconnect ? Cause.REDIRECTED : Cause.RELEASED);
    onDismissed(why);
  }

  /** Returns whether the connection stands for a client. */
  protected final boolean hasClient() {
    return client != null;
  }

  /**
   * Registers the client or changes what it declared, which counts as a beat.
   *
   * @return false if its profile forbids the values; the client has then been refused
   */
  protected final boolean declare(ReportSink sink, ClientProfiles profiles, ClientSpec spec) {
    Refused tooLong = profiles.refuseConnection(spec);
    if (tooLong != null) {
      refuse(tooLong);
      return false;
    }
    if (client == null) {
      client = sink.connection(this);
    }
    beatNanos = System.nanoTime();
    hasTimeToReconnect = spec.intervalNanos() >= Nanos.SECOND;
    var _ = client.declare(spec);
    return true;
  }

  /** Reports a beat, unless it is a plain one that follows the previous beat within the gap. */
  protected final void reportBeat(byte[] payload, long nowNanos, long gapNanosMin) {
    if (client == null) {
      return;
    }
    if (payload.length > 0) {
      client.send(from -> new Report.Beat(from, payload));
    } else if (nowNanos - beatNanos < gapNanosMin) {
      counters().coalesced.increment();
      return;
    } else {
      client.beat();
    }
    beatNanos = nowNanos;
  }

  /** Reports a quiet time that the client's profile allows. */
  protected final void reportQuiet(int millis) {
    if (client != null) {
      Future<Reply> reply = client.request(from -> new Report.Quiet(from, millis));
      OrderedReplies.await(this, reply, /* isGoodbye= */ false);
    }
  }

  /** Likewise, if the protocol acknowledges nothing. A refusal leaves the connection open. */
  protected final void reportQuietWithoutAck(int millis) {
    if (client != null) {
      var _ = client.request(from -> new Report.Quiet(from, millis));
    }
  }

  /** Sends a report that may be lost. */
  protected final void report(Function<Sender, Report> report) {
    if (client != null) {
      client.send(report);
    }
  }

  /** Reports a goodbye or a failure, which the protocol will acknowledge. */
  protected final void reportLast(Function<Sender, Report> report) {
    OrderedReplies.await(this, release(report), /* isGoodbye= */ true);
  }

  /** Reports a failed check, for which the connection need not stand for a client. */
  protected final void reportDown(
      ReportSink sink, ClientProfiles profiles, ClientSpec spec, FailedCheck check) {
    Refused tooLong = profiles.refuseConnection(spec);
    if (tooLong != null) {
      refuse(tooLong);
    } else {
      reportAlone(sink, new Report.ProbeFailed(spec, caller(), check));
    }
  }

  /** Sends a report that names its client itself, and holds the output until it is confirmed. */
  protected final void reportAlone(ReportSink sink, Report.Declaring report) {
    OrderedReplies.await(this, sink.request(report), /* isGoodbye= */ false);
  }

  /** Sends the client's last report, if there is a client. Holds no output. */
  protected final Future<Reply> release(Function<Sender, Report> report) {
    ReportSink.Connection released = client;
    client = null;
    return released == null ? Future.succeededFuture(Reply.APPLIED) : released.request(report);
  }

  /** Reports an end without a goodbye. Counts an exception instead of throwing it. */
  protected final void reportClosed(Cause cause) {
    try {
      var _ = release(from -> new Report.Closed(from, cause));
    } catch (RuntimeException e) {
      counters().defect(e);
    }
  }

  /** Returns whether output waits for a durable report. */
  protected final boolean isHolding() {
    return OrderedReplies.of(channel()) != null;
  }

  @Override
  public void refused(Refused refusal) {
    later(() -> refuse(refusal));
  }

  /** Discards the held output and ends the connection. */
  protected final void refuse(Refused refusal) {
    OrderedReplies held = OrderedReplies.of(channel());
    if (held != null) {
      held.end();
    } else if (isOver()) {
      return;
    }
    counters().refused.increment();
    if (refusal.cause() == Refused.Cause.KIND && client != null) {
      // MQTT 3.1.1 cannot tell the client why, and many scripts read no replies.
      counters().logRefused(client.id(), address(), refusal.reason());
    }
    onRefused(refusal);
  }

  /** Returns a refusal in the words that all protocols use. */
  public static String text(Refused refusal) {
    int millis = refusal.retryAfterMillis();
    return refusal.reason() + (millis == 0 ? "" : ", retry after " + millis + " ms");
  }

  @Override
  public final long dueNanos() {
    return dueNanos;
  }

  @Override
  public final boolean isOver() {
    return ended;
  }

  @Override
  public final Caller caller() {
    return new Caller(address());
  }

  @Override
  protected final void onUnsent() {
    counters().unsent.increment();
  }
}
