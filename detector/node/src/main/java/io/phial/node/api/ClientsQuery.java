package io.phial.node.api;

import io.phial.Verdict;
import io.phial.node.auth.Rights;
import io.phial.node.ingress.BeatUrlParameters.Unreadable;
import io.phial.protocol.ClientIds;
import java.util.List;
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
 */
public record ClientsQuery(
    @Nullable Verdict verdict,
    int limit,
    String after,
    boolean local,
    String prefix,
    List<String> readable) {
  /** Replaces nulls with empty strings. */
  public ClientsQuery {
    after = after == null ? "" : after;
    prefix = prefix == null ? "" : prefix;
    readable = readable == null ? Rights.ALL.read() : List.copyOf(readable);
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

  /** Returns a copy for ids that start with these characters. An empty text changes nothing. */
  ClientsQuery withSearch(String text) throws Unreadable {
    if (text.isEmpty()) {
      return this;
    }
    if (!prefix.isEmpty()) {
      throw new Unreadable("give either search or prefix, not both");
    }
    return new ClientsQuery(verdict, limit, after, local, text + "*", readable);
  }

  /** Returns a copy restricted to the queried node's own clients. */
  public ClientsQuery asLocal() {
    return new ClientsQuery(verdict, limit, after, true, prefix, readable);
  }

  /** Returns a copy that finds and counts only what the caller may read. */
  public ClientsQuery within(Rights rights) {
    return new ClientsQuery(verdict, limit, after, local, prefix, rights.read());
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
