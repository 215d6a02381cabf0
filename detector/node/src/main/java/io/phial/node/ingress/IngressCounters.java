package io.phial.node.ingress;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.logging.RateLimitedLog;
import io.phial.node.metrics.Counters;
import io.phial.protocol.ClientIds;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Traffic counters for one transport. Thread-safe. */
public final class IngressCounters extends Counters {
  private static final Logger LOG = LoggerFactory.getLogger(IngressCounters.class);

  /** Keeps an attacker who can trigger an exception from filling the disk. */
  private static final int DEFECTS_LOGGED_MAX = 10;

  /** Valid beats. */
  public final Counter beats = counter("beats");

  /** Beats that were acknowledged but skipped because they closely followed the previous one. */
  public final Counter coalesced = counter("coalesced");

  /** Datagrams dropped, and connections paused or reset, because their sender was too fast. */
  public final Counter throttled = counter("throttled");

  /** Valid goodbyes. */
  public final Counter goodbyes = counter("goodbyes");

  /** Accepted registrations. */
  public final Counter registrations = counter("registrations");

  /** Registrations that were rejected, and durable reports that were not confirmed. */
  public final Counter refused = counter("refused");

  /** Hellos and durable reports dropped because too many were waiting. Their clients retry. */
  public final Counter dropped = counter("dropped");

  /** Hellos answered by a challenge. */
  public final Counter challenges = counter("challenges");

  /** Datagrams or lines that could not be parsed. */
  public final Counter malformed = counter("malformed");

  /** Messages that are too long, and payloads that were shortened. */
  public final Counter oversized = counter("oversized");

  /** Datagrams with an invalid MAC. They are never acknowledged. */
  public final Counter badMac = counter("bad_mac");

  /** Datagrams that no cached ticket verified. The node asked for the ticket. */
  public final Counter ticketRequests = counter("ticket_requests");

  /** Beats under a key that is not from the first secret. */
  public final Counter oldKey = counter("old_key");

  /** Authenticated beats for unknown sessions. */
  public final Counter unknownSession = counter("unknown_session");

  /** Replies that failed to send or were dropped because the send buffer was full. */
  public final Counter unsent = counter("unsent");

  /** Datagrams left unacknowledged because this node did not know their owner. */
  public final Counter unroutable = counter("unroutable");

  private final String transport;
  private final Counter denied = counter("denied");
  private final Counter errors = counter("errors");
  private final RateLimitedLog refusals = new RateLimitedLog(LOG);
  private final AtomicInteger defects = new AtomicInteger();

  /** Connections accepted. */
  public final Counter connectionsOpened = counter("connections_opened");

  /** Connections ended, for whatever reason. */
  public final Counter connectionsClosed = counter("connections_closed");

  /** Connections rejected because of the connection limit. */
  public final Counter connectionsRefused = counter("connections_refused");

  /** Connections that the ingress closed for too many errors, silence or unread replies. */
  public final Counter connectionsExpelled = counter("connections_expelled");

  /** Failures that clients or their agents reported. */
  public final Counter gone = counter("gone");

  /** Registers the counters. The transport becomes a label, so it must have few distinct values. */
  public IngressCounters(MeterRegistry meters, String transport) {
    super(meters, "phial_ingress_", "transport", transport);
    this.transport = transport;
  }

  /**
   * Counts an unexpected exception in {@code phial_ingress_errors} and logs the first few. Any
   * count above 0 indicates a bug.
   */
  public void defect(Throwable e) {
    errors.increment();
    if (defects.incrementAndGet() <= DEFECTS_LOGGED_MAX) {
      LOG.error("unexpected error on the {} port; the port stays open", transport, e);
    }
  }

  /** Logs which client was refused for what it sent, at a bounded rate. The id may be any text. */
  public void logRefused(String id, String address, String reason) {
    String shown = ClientIds.printable(id);
    refusals.warn(
        shown,
        "refused " + transport + " client \"" + shown + "\" from " + address + ": " + reason,
        System.nanoTime());
  }

  /** Returns {@link Payloads#end}, and counts a payload that was too long. */
  public byte[] shortened(byte[] payload, int bytesMax) {
    if (payload.length > bytesMax) {
      oversized.increment();
    }
    return Payloads.end(payload, bytesMax);
  }

  /** Counts and logs a connection that access control turned away. */
  public void denied(String id, String address, Denial denial) {
    denied.increment();
    logRefused(id, address, denial.text());
  }

  /** Returns {@link #throttled} for a port that needs no other counter of this class. */
  public static Counter throttled(MeterRegistry meters, String transport) {
    return meters.counter("phial_ingress_throttled", "transport", transport);
  }
}
