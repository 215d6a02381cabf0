package io.phial.node.api;

import io.phial.core.registry.Verdict;
import io.phial.node.access.BeatUrlParameters.Unreadable;
import org.jspecify.annotations.Nullable;

/**
 * Which clients to list.
 *
 * @param verdict only those with this verdict; null for all
 * @param limit at most this many, 0 to {@value #LIMIT_MAX}
 * @param after only ids that sort after this one; empty for the first page
 * @param local only clients that the queried node monitors
 * @param prefix only ids that match, see {@link io.phial.core.wire.ClientIds#hasPrefix}; empty for
 *     all
 */
public record ClientsQuery(
    @Nullable Verdict verdict, int limit, String after, boolean local, String prefix) {
  /** Replaces nulls with empty strings. Older nodes send no prefix. */
  public ClientsQuery {
    after = after == null ? "" : after;
    prefix = prefix == null ? "" : prefix;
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
    return new ClientsQuery(verdict, limit, after, local, text + "*");
  }

  /** Returns a copy restricted to the queried node's own clients. */
  public ClientsQuery asLocal() {
    return new ClientsQuery(verdict, limit, after, true, prefix);
  }

  /** Returns true if a verdict passes this query's filter. */
  public boolean matches(Verdict candidate) {
    return verdict == null || verdict == candidate;
  }
}
