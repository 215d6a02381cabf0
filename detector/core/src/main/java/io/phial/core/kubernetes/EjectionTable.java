package io.phial.core.kubernetes;

import io.phial.common.UsageCounts;
import io.phial.core.kubernetes.EjectionLimiter.Decision;
import io.phial.core.kubernetes.EjectionLimiter.State;
import io.phial.protocol.ClientIds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The latest decision about each sick pod, for people to see. Not thread-safe. */
public final class EjectionTable {
  /** The pod is out of its Service. */
  public static final String EJECTED = "ejected";

  /** It stays in its Service, although its own probe fails. */
  public static final String KEPT = "kept";

  /** It may not leave early, so its own probe decides. */
  public static final String REFUSED = "refused";

  /** None of these applies any more. */
  public static final String ENDED = "ended";

  /**
   * What the nodes have decided about a pod.
   *
   * @param state one of the constants of this class
   * @param since the Unix time at which it got that state
   */
  public record Status(String state, long since, String reason) {
    /** Rejects missing values, since it may come from another node. */
    public Status {
      Objects.requireNonNull(state, "state");
      Objects.requireNonNull(reason, "reason");
    }
  }

  private record Entry(Status status, long atNanos) {}

  private final Map<String, Entry> entries = new HashMap<>();
  private final UsageCounts pods = new UsageCounts();

  /** Creates an empty table. */
  public EjectionTable() {}

  /** Returns the status that a decision gives a pod. */
  public Status after(EjectionLimiter.Request request, Decision decision, long epochMillis) {
    String state = decision.keepMs() > 0 ? KEPT : REFUSED;
    String reason = decision.reason();
    if (request.state() == State.WELL) {
      state = ENDED;
      reason = "its sidecar reports no more failed checks";
    } else if (decision.grantMs() > 0) {
      state = EJECTED;
      reason =
          request.state() == State.DEAD
              ? "it fails its checks"
              : "it keeps failing between good checks";
    }
    Status before = of(request.id());
    long since = (before != null && before.state.equals(state)) ? before.since : epochMillis;
    return new Status(state, since, reason);
  }

  /** Takes a status, unless the table is full. Returns whether the pod's state has changed. */
  public boolean put(String id, Status status, long nowNanos) {
    Status before = remove(id);
    String tenant = ClientIds.tenant(id);
    if (status.state.equals(ENDED)
        || pods.of(tenant) >= EjectionLimiter.PER_TENANT_MAX
        || pods.total() >= EjectionLimiter.PODS_MAX) {
      return before != null;
    }
    pods.add(tenant, 1);
    entries.put(id, new Entry(status, nowNanos));
    return before == null || !before.state.equals(status.state);
  }

  /** Returns the status of a pod, or null if it is not sick. */
  public @Nullable Status of(String id) {
    Entry entry = entries.get(id);
    return entry == null ? null : entry.status;
  }

  /** Counts the pods in a state. */
  public long count(String state) {
    return entries.values().stream().filter(it -> it.status.state.equals(state)).count();
  }

  /** Removes the pods whose last answer has expired, and returns their ids. */
  public List<String> expire(long nowNanos) {
    List<String> ids =
        entries.entrySet().stream()
            .filter(it -> nowNanos - it.getValue().atNanos >= EjectionLimiter.GRANT_NANOS)
            .map(Map.Entry::getKey)
            .toList();
    ids.forEach(this::remove);
    return ids;
  }

  private @Nullable Status remove(String id) {
    Status before = of(id);
    if (entries.remove(id) != null) {
      pods.add(ClientIds.tenant(id), -1);
    }
    return before;
  }
}
