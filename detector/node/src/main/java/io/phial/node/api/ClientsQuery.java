package io.phial.node.api;

import io.phial.Verdict;
import io.phial.node.auth.Rights;
import io.phial.protocol.ClientIds;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Which clients to list.
 *
 * @param verdict only those with this verdict; null for all
 * @param limit at most this many, 0 to {@value #LIMIT_MAX}
 * @param after only ids that sort after this one; empty for the first page
 * @param local only clients that the queried node monitors
 * @param prefix only ids that match, see {@link io.phial.protocol.ClientIds#hasPrefix}; empty for
 *     all
 * @param readable only ids that also match one of these prefixes
 * @param search only ids that contain this text, in which A to Z are in lower case; may be empty
 */
public record ClientsQuery(
    @Nullable Verdict verdict,
    int limit,
    String after,
    boolean local,
    String prefix,
    List<String> readable,
    String search) {
  /** Replaces nulls with empty strings. */
  public ClientsQuery {
    after = after == null ? "" : after;
    prefix = prefix == null ? "" : prefix;
    search = search == null ? "" : search;
    readable = readable == null ? Rights.ALL.read() : List.copyOf(readable);
  }

  /** Creates a query without a search. */
  public ClientsQuery(
      @Nullable Verdict verdict,
      int limit,
      String after,
      boolean local,
      String prefix,
      List<String> readable) {
    this(verdict, limit, after, local, prefix, readable, "");
  }

  /** Creates a query for a caller that may read everything. */
  public ClientsQuery(
      @Nullable Verdict verdict, int limit, String after, boolean local, String prefix) {
    this(verdict, limit, after, local, prefix, Rights.ALL.read());
  }

  /** Creates a query without a prefix. */
  public ClientsQuery(@Nullable Verdict verdict, int limit, String after, boolean local) {
    this(verdict, limit, after, local, "");
  }

  /** The maximum limit, as in {@code openapi.yaml}. Larger results need paging. */
  public static final int LIMIT_MAX = 10_000;

  /** Returns a copy for the ids that contain a text. The case of the letters A to Z is ignored. */
  public ClientsQuery withSearch(String text) {
    return new ClientsQuery(verdict, limit, after, local, prefix, readable, lowerCase(text));
  }

  private static String lowerCase(String text) {
    return Pattern.compile("[A-Z]")
        .matcher(text)
        .replaceAll(letter -> letter.group().toLowerCase(Locale.ROOT));
  }

  /** Returns a copy that only counts the clients with this verdict. */
  ClientsQuery counting(Verdict wanted) {
    return new ClientsQuery(wanted, 0, "", local, prefix, readable, search);
  }

  /** Returns a copy restricted to the queried node's own clients. */
  public ClientsQuery asLocal() {
    return new ClientsQuery(verdict, limit, after, true, prefix, readable, search);
  }

  /** Returns a copy that finds and counts only what the caller may read. */
  public ClientsQuery within(Rights rights) {
    return new ClientsQuery(verdict, limit, after, local, prefix, rights.read(), search);
  }

  /** Returns true if an id matches the prefix and may be read. */
  public boolean selects(String id) {
    for (String allowed : readable) {
      if (ClientIds.hasPrefix(id, allowed)) {
        return ClientIds.hasPrefix(id, prefix);
      }
    }
    return false;
  }

  /** Returns true if a verdict passes this query's filter. */
  public boolean matches(Verdict candidate) {
    return verdict == null || verdict == candidate;
  }
}
