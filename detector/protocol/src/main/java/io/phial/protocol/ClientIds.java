package io.phial.protocol;

import io.phial.common.PrintableText;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Validates client ids and declared intervals. */
public final class ClientIds {
  /** Longest id, in bytes of UTF-8: {@value}. */
  public static final int LENGTH_MAX = 128;

  /** States the rule of {@link #spansTenants} for error messages. */
  public static final String ONE_TENANT_RULE = "must be * or stay within one tenant, such as shop/";

  /** Prefix reserved for the ids that nodes give to anonymous connections. */
  public static final String ANONYMOUS_PREFIX = "tcp:";

  /** Prefix of the ids of Kubernetes machines. No namespace can have this name. */
  public static final String MACHINES = "_machines/";

  /** Shortest interval that may be declared, in milliseconds: {@value}. */
  public static final int INTERVAL_MILLIS_MIN = 10;

  /** Longest interval that may be declared, in milliseconds (24 hours): {@value}. */
  public static final int INTERVAL_MILLIS_MAX = 86_400_000;

  /** Longest interval and grace of a job, in milliseconds (31 days). Too large for an int. */
  public static final long JOB_MILLIS_MAX = 31L * INTERVAL_MILLIS_MAX;

  private ClientIds() {}

  /**
   * True for printable Unicode, spaces included, of 1 to {@value #LENGTH_MAX} bytes in UTF-8 that
   * does not begin with {@code tcp:}.
   */
  public static boolean isValid(String id) {
    return problem(id) == null;
  }

  /** Returns why a client cannot choose this id, as "must ...", or null if it can. */
  public static @Nullable String problem(String id) {
    return id.startsWith(ANONYMOUS_PREFIX)
        ? "must not begin with " + ANONYMOUS_PREFIX
        : textProblem(id);
  }

  /** Like {@link #problem}, but accepts the ids of anonymous clients. */
  public static @Nullable String textProblem(String id) {
    int bytes = 0;
    for (int i = 0; i < id.length(); ) {
      int c = id.codePointAt(i);
      if (!PrintableText.isPrintable(c)) {
        return String.format(Locale.ROOT, "must be printable UTF-8, found U+%04X", c);
      }
      bytes += PrintableText.bytes(c);
      i += Character.charCount(c);
    }
    return bytes > 0 && bytes <= LENGTH_MAX
        ? null
        : "must be 1 to " + LENGTH_MAX + " bytes, was " + bytes;
  }

  /**
   * True if the prefix selects the id. A prefix matches whole path segments: {@code shop/web}
   * selects itself and {@code shop/web/0}, but not {@code shop/webhooks}. Any text may follow a
   * prefix that is empty or ends in one of {@code / - _ . :}, and a final {@code *} stands for any
   * text.
   */
  public static boolean hasPrefix(String id, String prefix) {
    int end = prefix.length();
    if (prefix.endsWith("*")) {
      return id.regionMatches(0, prefix, 0, end - 1);
    }
    return id.startsWith(prefix) && isPrefixEnd(id, end);
  }

  /**
   * True if the first {@code end} characters of an id name one of its groups. A name that does not
   * end in a separator stands for the prefix with a slash, so no client is its own group.
   */
  public static boolean isGroupEnd(String id, int end) {
    return end < id.length() ? isPrefixEnd(id, end) : isPrefixEnd(id + "x", end);
  }

  private static boolean isPrefixEnd(String id, int end) {
    return end == 0
        || end == id.length()
        || id.charAt(end) == '/'
        || "/-_.:".indexOf(id.charAt(end - 1)) >= 0;
  }

  /** Makes any text safe to quote in a message. Shortens it and replaces what is not printable. */
  public static String printable(String text) {
    return PrintableText.masked(PrintableText.start(text, 2 * LENGTH_MAX), '?');
  }

  /** True if the interval is in range or is 0, which means the node learns it from the beats. */
  public static boolean isInterval(long intervalMillis) {
    return intervalMillis == 0
        || (intervalMillis >= INTERVAL_MILLIS_MIN && intervalMillis <= INTERVAL_MILLIS_MAX);
  }

  /** True if the time is valid as the interval or the grace of a job. */
  public static boolean isJobTime(long millis) {
    return millis >= INTERVAL_MILLIS_MIN && millis <= JOB_MILLIS_MAX;
  }

  /**
   * Returns the tenant of an id: the part before its first slash. All ids without one have the
   * empty tenant. Whatever keeps tenants apart uses this definition.
   */
  public static String tenant(String id) {
    return id.substring(0, Math.max(0, id.indexOf('/', 1)));
  }

  /**
   * True for a prefix such as {@code team-} or {@code shop*}, but not for {@code *}. As a right to
   * write, it would let its holder invent tenants and any number of ids without a slash.
   */
  public static boolean spansTenants(String prefix) {
    return !prefix.equals("*") && tenant(prefix).isEmpty() && hasPrefix(prefix + "x", prefix);
  }
}
