package io.phial.node.replication;

import io.phial.common.UsageCounts;
import io.phial.core.replication.Row;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Durations;
import io.phial.protocol.ClientIds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The storage quota. It charges every fact to a tenant, in bytes, and decides whether a caller may
 * add more. Removals count until they are dropped. Only a caller's change is ever refused: what
 * other nodes have accepted, and what Phial concludes about it, is merely charged. Thread-safe.
 *
 * <p>A tenant may hold a multiple of the free room (dynamic thresholds, Choudhury and Hahne 1998).
 * So a single one can use nearly all, and still leaves room for the next.
 */
public final class StorageQuota {
  /**
   * The kinds of the facts that callers cause. Any other is charged by its subject and its size.
   */
  public static final String EXPECTATION = "expectation";

  public static final String MUTE = "mute";
  public static final String SESSION = "session";
  public static final String REVOCATION = "revocation";

  /** A tenant may fill 89 % of the room. */
  private static final int MULTIPLE = 8;

  /** When its jobs have done that, its people must still be able to sign in and to mute. */
  private static final int URGENT_MULTIPLE = 16;

  /** Its jobs can also grow after that. So this part is always there for urgent facts. */
  private static final int URGENT_PARTS = 20;

  /** What was admitted can grow. A tenant with less than this part then still gets in. */
  private static final int SMALL_PARTS = 64;

  /** An expectation is also kept parsed, and counted each second. A group may get an alert. */
  private static final long EXPECTATION_BYTES = 2_000;

  /**
   * A probe needs buffers while it calls, so it pays this much for one call a second. A mute is
   * compared with every alert, so there must be as few.
   */
  private static final long PROBE_BYTES = 64_000;

  private static final Pattern INTERVAL = Pattern.compile("\"interval\":\"([0-9a-z.]+)\"");

  private static final long SESSION_BYTES = 8_000;

  /** No tenant has a slash in this place. */
  private static final String OPERATORS = "revocations/";

  /** A tenant has no room for a change. The message is for the caller. */
  public static final class FullException extends RuntimeException {
    private static final long serialVersionUID = 1;

    FullException(String message) {
      super(message, null, false, false);
    }
  }

  private final UsageCounts held = new UsageCounts();
  private final UsageCounts urgent = new UsageCounts();
  private final long bytesMax;
  private long removalBytes;

  StorageQuota(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Returns how much a node may hold at most, given the limit for large tenants. */
  public static long withReserve(long bytesMax) {
    return bytesMax + Math.min(bytesMax / 4, Long.MAX_VALUE - bytesMax);
  }

  private static String tenantOf(Row.Text fact) {
    String subject = fact.subject();
    return switch (fact.kind()) {
      case SESSION -> ClientIds.tenant(fact.author());
      case REVOCATION -> OPERATORS;
      // The right "shop" allows any number of planned mutes of "shop".
      case MUTE -> ClientIds.tenant(subject.split("\n", 2)[0] + "/");
      // The key of an alert begins with its kind.
      case "alert-state", "alert-told" ->
          ClientIds.tenant(subject.substring(subject.indexOf(':') + 1));
      default -> ClientIds.tenant(subject);
    };
  }

  /** The usual edits stay within a flat charge, so a full tenant can still report a fault. */
  private static long bytesOf(Row.Text fact) {
    if (fact.state().equals(Row.REMOVED)) {
      return fact.bytes();
    }
    return switch (fact.kind()) {
      case EXPECTATION -> Math.max(2 * fact.bytes(), flatBytes(fact.details()));
      case MUTE -> PROBE_BYTES;
      case SESSION -> Math.max(fact.bytes(), SESSION_BYTES);
      // A job pays for its failure in advance, since that cannot be refused.
      case JobStore.JOB -> 2 * fact.bytes();
      case JobStore.FAILURE -> 0;
      default -> fact.bytes();
    };
  }

  /** No value can look like one of these keys, because JSON escapes its quotes. */
  private static long flatBytes(String expectation) {
    // The operator may list more probes than any tenant could have.
    if (expectation.contains("\"url\":")
        && !expectation.contains("\"set\":\"" + DeclaredSet.SETTINGS)) {
      Matcher interval = INTERVAL.matcher(expectation);
      long seconds = interval.find() ? Durations.parse(interval.group(1)).toSeconds() : 0;
      return Math.max(2 * EXPECTATION_BYTES, PROBE_BYTES / Math.max(1, seconds));
    }
    return EXPECTATION_BYTES * (expectation.contains("\"min\":\"0\"") ? 1 : 2);
  }

  /** Charges a fact that has come, or with the sign -1 refunds one that has gone. */
  synchronized void charge(Row fact, int sign) {
    String tenant = tenantOf(fact.text());
    long bytes = sign * bytesOf(fact.text());
    held.add(tenant, bytes);
    removalBytes += fact.isRemoval() ? bytes : 0;
    if (isUrgent(fact.text())) {
      urgent.add(tenant, bytes);
    }
  }

  private static boolean isUrgent(Row.Text fact) {
    return List.of(MUTE, SESSION, REVOCATION).contains(fact.kind());
  }

  /** Throws {@link FullException} if a fact needs more room than it had, and there is none. */
  synchronized void admit(Row.Text fact, @Nullable Row before) {
    String tenant = tenantOf(fact);
    if ((before == null || bytesOf(fact) > bytesOf(before.text()))
        && !(isUrgent(fact) ? allowsUrgent(tenant) : allows(tenant, MULTIPLE))) {
      throw new FullException(describe(tenant));
    }
  }

  /** As {@link #admit}, for facts that are written together or not at all. */
  synchronized void admitAll(List<Row.Text> facts, Function<Row.Text, @Nullable Row> present) {
    Map<String, Long> added = new HashMap<>();
    try {
      for (Row.Text fact : facts) {
        Row before = present.apply(fact);
        admit(fact, before);
        long bytes = Math.max(0, bytesOf(fact) - (before == null ? 0 : bytesOf(before.text())));
        held.add(tenantOf(fact), bytes);
        added.merge(tenantOf(fact), bytes, Long::sum);
      }
    } finally {
      added.forEach((tenant, bytes) -> held.add(tenant, -bytes));
    }
  }

  private boolean allowsUrgent(String tenant) {
    boolean hasReserve = tenant.equals(OPERATORS) || urgent.total() < bytesMax / 4;
    return (hasReserve && urgent.of(tenant) < bytesMax / URGENT_PARTS)
        || allows(tenant, URGENT_MULTIPLE);
  }

  /** Returns why the tenant of an id may not add a job, or null. */
  synchronized @Nullable String refusal(String id) {
    return allows(ClientIds.tenant(id), MULTIPLE) ? null : describe(ClientIds.tenant(id));
  }

  /** Returns whether the tenant of an id holds less than is free. */
  synchronized boolean hasPlenty(String id) {
    return held.allows(ClientIds.tenant(id), 1, bytesMax - held.total());
  }

  private boolean allows(String tenant, int multiple) {
    long own = held.of(tenant);
    if (own / multiple < bytesMax - held.total()) {
      return true;
    }
    // A registered job can double, and cannot be refused. Others must not pay for that.
    String largest = held.holders() == 0 ? tenant : held.largest();
    long admittedMax = bytesMax - bytesMax / (URGENT_MULTIPLE + 1);
    long total =
        held.total() - (largest.equals(tenant) ? 0 : Math.max(0, held.of(largest) - admittedMax));
    return own / multiple < bytesMax - total
        || (own < bytesMax / SMALL_PARTS && total < withReserve(bytesMax));
  }

  private String describe(String tenant) {
    return "no room for more jobs, expectations or mutes of %s: it holds %s %% and all hold %s %% of the %s MiB that the heap allows"
        .formatted(
            nameOf(tenant),
            100 * held.of(tenant) / bytesMax,
            100 * held.total() / bytesMax,
            bytesMax >> 20);
  }

  /** Names a tenant in a message. */
  public static String nameOf(String tenant) {
    return tenant.isEmpty() ? "the ids without a slash" : "the tenant " + tenant;
  }

  /** Returns the share of the room that is used. It may exceed 1. */
  public synchronized double shareUsed() {
    return (double) held.total() / bytesMax;
  }

  /** Returns the share of the room that removals use. */
  synchronized double shareOfRemovals() {
    return (double) removalBytes / bytesMax;
  }

  /** Returns the largest tenant if it is refused, or else null. */
  synchronized @Nullable String fullTenant() {
    String largest = held.total() < bytesMax - bytesMax / MULTIPLE ? null : held.largest();
    return largest == null || allows(largest, MULTIPLE) ? null : largest;
  }
}
