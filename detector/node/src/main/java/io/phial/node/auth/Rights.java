package io.phial.node.auth;

import io.phial.core.wire.ClientIds;
import io.phial.node.events.VerdictEvent;
import java.util.List;

/**
 * What a caller may do. Prefixes match as in {@link ClientIds#hasPrefix}. No right implies another.
 * Immutable.
 *
 * @param subject names the caller in logs and quotas; empty without a token or certificate
 * @param beat prefixes of the ids that it may send beats and goodbyes for
 * @param read prefixes of the ids that it may see
 * @param expect prefixes of the ids that it may expect, forget and mute
 * @param admin whether it may drain a node, set its log level and read its configuration
 * @param expiresAtMillis the Unix time at which these rights end
 */
public record Rights(
    String subject,
    List<String> beat,
    List<String> read,
    List<String> expect,
    boolean admin,
    long expiresAtMillis) {
  /** The rights of every caller of an open node. */
  public static final Rights ALL =
      new Rights("", List.of("*"), List.of("*"), List.of("*"), true, Long.MAX_VALUE);

  /** The rights of a caller without credentials. */
  public static final Rights NONE = new Rights("", List.of(), List.of(), false, Long.MAX_VALUE);

  /** Copies the lists. */
  public Rights {
    beat = List.copyOf(beat);
    read = List.copyOf(read);
    expect = List.copyOf(expect);
  }

  /** Creates rights that do not cover expectations. */
  public Rights(
      String subject, List<String> beat, List<String> read, boolean admin, long expiresAtMillis) {
    this(subject, beat, read, List.of(), admin, expiresAtMillis);
  }

  /** True if the caller may expect, forget and mute this id. */
  public boolean mayExpect(String id) {
    return matches(expect, id);
  }

  /** True if the caller may speak for this client. */
  public boolean mayBeat(String id) {
    return matches(beat, id);
  }

  /** True if the caller may see this client. */
  public boolean mayRead(String id) {
    return matches(read, id);
  }

  /** True if the caller may see this event. Any read right shows the events of nodes. */
  public boolean maySee(VerdictEvent event) {
    return event.kind() == VerdictEvent.Kind.NODE ? !read.isEmpty() : mayRead(event.id());
  }

  /** True if no answer needs to be filtered for this caller. */
  public boolean mayReadAll() {
    return read.contains("*");
  }

  private static boolean matches(List<String> prefixes, String id) {
    for (String prefix : prefixes) {
      if (ClientIds.hasPrefix(id, prefix)) {
        return true;
      }
    }
    return false;
  }
}
