package io.phial.node.ingress;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.wire.ClientIds;
import io.phial.node.logging.RateLimitedLog;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Traffic counters for one transport. Thread-safe. */
public final class IngressCounters {
  private static final Logger LOG = LoggerFactory.getLogger(IngressCounters.class);

  /** Keeps an attacker who can trigger an exception from filling the disk. */
  private static final int DEFECTS_LOGGED_MAX = 10;

  /** Valid beats. */
  public final Counter beats;

  /** Beats that were acknowledged but skipped because they closely followed the previous one. */
  public final Counter coalesced;

  /** Datagrams dropped, and connections paused or reset, because their sender was too fast. */
  public final Counter throttled;

  /** Valid goodbyes. */
  public final Counter goodbyes;

  /** Accepted registrations. */
  public final Counter registrations;

  /** Registrations that were rejected, and statements that were not confirmed. */
  public final Counter refused;

  /** Hellos and statements dropped because too many were waiting. Their clients retry. */
  public final Counter dropped;

  /** Hellos answered by a challenge. */
  public final Counter challenges;

  /** Datagrams or lines that could not be parsed. */
  public final Counter malformed;

  /** Datagrams or lines that are too long. */
  public final Counter oversized;

  /** Datagrams with an invalid MAC. They are never acknowledged. */
  public final Counter badMac;

  /** Datagrams that no cached ticket verified. The node asked for the ticket. */
  public final Counter ticketRequests;

  /** Beats under a key that is not from the first secret. */
  public final Counter oldKey;

  /** Authenticated beats for unknown sessions. */
  public final Counter unknownSession;

  /** Replies that failed to send or were dropped because the send buffer was full. */
  public final Counter unsent;

  /** Datagrams left unacknowledged because this node did not know their owner. */
  public final Counter unroutable;

  private final String transport;
  private final Counter denied;
  private final Counter errors;
  private final RateLimitedLog refusals = new RateLimitedLog(LOG);
  private final AtomicInteger defects = new AtomicInteger();

  /** Connections accepted. */
  public final Counter connectionsOpened;

  /** Connections ended, for whatever reason. */
  public final Counter connectionsClosed;

  /** Connections rejected because of the connection limit. */
  public final Counter connectionsRefused;

  /** Connections that the ingress closed for too many errors, silence or unread replies. */
  public final Counter connectionsExpelled;

  /** Failures that clients or their agents reported. */
  public final Counter gone;

  /** Registers the counters. The transport becomes a label, so it must have few distinct values. */
  public IngressCounters(MeterRegistry meters, String transport) {
    this.transport = transport;
    beats = counter(meters, "beats", transport);
    coalesced = counter(meters, "coalesced", transport);
    throttled = throttled(meters, transport);
    goodbyes = counter(meters, "goodbyes", transport);
    gone = counter(meters, "gone", transport);
    registrations = counter(meters, "registrations", transport);
    refused = counter(meters, "refused", transport);
    denied = counter(meters, "denied", transport);
    dropped = counter(meters, "dropped", transport);
    challenges = counter(meters, "challenges", transport);
    malformed = counter(meters, "malformed", transport);
    oversized = counter(meters, "oversized", transport);
    badMac = counter(meters, "bad_mac", transport);
    ticketRequests = counter(meters, "ticket_requests", transport);
    oldKey = counter(meters, "old_key", transport);
    unknownSession = counter(meters, "unknown_session", transport);
    unsent = counter(meters, "unsent", transport);
    unroutable = counter(meters, "unroutable", transport);
    errors = counter(meters, "errors", transport);
    connectionsOpened = counter(meters, "connections_opened", transport);
    connectionsClosed = counter(meters, "connections_closed", transport);
    connectionsRefused = counter(meters, "connections_refused", transport);
    connectionsExpelled = counter(meters, "connections_expelled", transport);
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

  /** Counts and logs a connection that access control turned away. */
  public void denied(String id, String address, Denial denial) {
    denied.increment();
    logRefused(id, address, denial.text());
  }

  /** Returns {@link #throttled} for a port that needs no other counter of this class. */
  public static Counter throttled(MeterRegistry meters, String transport) {
    return counter(meters, "throttled", transport);
  }

  private static Counter counter(MeterRegistry meters, String name, String transport) {
    return meters.counter("phial_ingress_" + name, "transport", transport);
  }
}
