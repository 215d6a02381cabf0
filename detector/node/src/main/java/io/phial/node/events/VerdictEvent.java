package io.phial.node.events;

import io.phial.core.member.MemberEvent;
import io.phial.core.registry.VerdictChange;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A change of what this node says about a node or a client. Immutable.
 *
 * @param atEpochMillis wall clock
 * @param kind what the subject is
 * @param id the subject
 * @param from the word before; {@value #UNKNOWN} for one newly seen
 * @param to the word now
 * @param reason one sentence for people
 * @param phi suspicion, finite, 0 or more
 * @param incarnation the subject's; 0 when it has none
 * @param origin who decided it; null until it is numbered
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
    @Nullable EventOrigin origin) {
  /** The word for what was not seen before. */
  public static final String UNKNOWN = "UNKNOWN";

  /** Beyond any threshold, and still exact to three decimals. */
  public static final double PHI_MAX = 1e9;

  /** What a subject is. */
  public enum Kind {
    /** A member of the cluster. */
    NODE,
    /** Something that beats. */
    CLIENT;

    /** As it is written in an event line. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Keeps phi a number that JSON can hold. */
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
    this(atEpochMillis, kind, id, from, to, reason, phi, incarnation, null);
  }

  /** Phi to three decimals, as lines show it. */
  double roundedPhi() {
    return Math.rint(phi * 1000) / 1000;
  }

  /** The same with its origin. */
  public VerdictEvent withOrigin(EventOrigin decided) {
    return new VerdictEvent(atEpochMillis, kind, id, from, to, reason, phi, incarnation, decided);
  }

  /** The event of a client's change. */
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

  /** The event of a node's change. */
  public static VerdictEvent of(MemberEvent event, long atEpochMillis) {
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
