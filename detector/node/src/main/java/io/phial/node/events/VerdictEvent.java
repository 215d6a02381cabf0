package io.phial.node.events;

import static io.phial.common.Nanos.MILLI;

import io.phial.common.Nanos;
import io.phial.core.record.Evidence;
import io.phial.core.shard.VerdictChange;
import io.phial.membership.gossip.PeerEvent;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A verdict change for a node or a client. Immutable.
 *
 * @param atEpochMillis wall clock
 * @param kind what the subject is
 * @param id the subject
 * @param from the previous verdict; {@value #UNKNOWN} for a new subject
 * @param to the new verdict
 * @param reason one human-readable sentence
 * @param phi suspicion, finite, 0 or more
 * @param incarnation the subject's; 0 when it has none
 * @param origin where the event was decided; null until it is numbered
 * @param basis what only the history keeps of it; may be null
 */
public record VerdictEvent(
    long atEpochMillis,
    Kind kind,
    String id,
    String from,
    String to,
    String reason,
    double phi,
    long incarnation,
    @Nullable EventOrigin origin,
    @Nullable Basis basis) {
  /**
   * The evidence for a client's verdict, and whether it comes through the MQTT broker.
   *
   * @param knownUntilMillis the previous verdict is known to have held only until then; or 0
   * @param sinceMillis when the outage began that this verdict tells of; or 0
   */
  public record Basis(
      Evidence evidence, boolean isViaBroker, long knownUntilMillis, long sinceMillis) {
    /**
     * Returns the basis of a change that is published at this time. A stall may have held it back.
     */
    public static Basis of(
        VerdictChange change, boolean isViaBroker, long atEpochMillis, long nowNanos) {
      long atNanos = Nanos.later(change.atNanos(), nowNanos);
      long sinceMillis = atEpochMillis - (atNanos - change.onset().sinceNanos()) / MILLI;
      long unknownMillis = (change.onset().sinceNanos() - change.onset().knownUntilNanos()) / MILLI;
      return new Basis(
          change.evidence(),
          isViaBroker,
          unknownMillis > 0 ? sinceMillis - unknownMillis : 0,
          change.onset().knownUntilNanos() == atNanos ? 0 : sinceMillis);
    }
  }

  /** The previous verdict of a new subject. */
  public static final String UNKNOWN = "UNKNOWN";

  /** Upper limit of phi: above any threshold, yet exact to three decimals. */
  public static final double PHI_MAX = 1e9;

  /** The kind of subject. */
  public enum Kind {
    /** A member of the cluster. */
    NODE,
    /** A monitored client. */
    CLIENT;

    /** Returns the name used in event lines. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Clamps phi to a finite number for JSON. */
  public VerdictEvent {
    phi = phi >= 0 ? Math.min(phi, PHI_MAX) : 0;
  }

  /** An event without an origin. */
  public VerdictEvent(
      long atEpochMillis,
      Kind kind,
      String id,
      String from,
      String to,
      String reason,
      double phi,
      long incarnation) {
    this(atEpochMillis, kind, id, from, to, reason, phi, incarnation, null, null);
  }

  /** Phi to three decimals, as lines show it. */
  double roundedPhi() {
    return Math.rint(phi * 1000) / 1000;
  }

  /** Returns a copy with the given origin. */
  public VerdictEvent withOrigin(EventOrigin decided) {
    return new VerdictEvent(
        atEpochMillis, kind, id, from, to, reason, phi, incarnation, decided, basis);
  }

  /** Returns a copy with the given basis. */
  public VerdictEvent withBasis(Basis why) {
    return new VerdictEvent(
        atEpochMillis, kind, id, from, to, reason, phi, incarnation, origin, why);
  }

  /** Creates the event for a client's verdict change. */
  public static VerdictEvent of(VerdictChange change, long atEpochMillis, long incarnation) {
    return new VerdictEvent(
        atEpochMillis,
        Kind.CLIENT,
        change.id(),
        change.from().name(),
        change.to().name(),
        change.reason(),
        change.phi(),
        incarnation);
  }

  /** Creates the event for a node's verdict change. */
  public static VerdictEvent of(PeerEvent event, long atEpochMillis) {
    return new VerdictEvent(
        atEpochMillis,
        Kind.NODE,
        event.node().id(),
        event.from() == null ? UNKNOWN : event.from().name(),
        event.to().name(),
        event.reason(),
        event.phi(),
        event.incarnation());
  }
}
