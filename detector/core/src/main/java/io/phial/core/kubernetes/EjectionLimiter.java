package io.phial.core.kubernetes;

import io.phial.common.Nanos;
import io.phial.common.UsageCounts;
import io.phial.protocol.ClientIds;
import io.phial.protocol.PodIds;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many sick pods may leave their Service early. Like Envoy's {@code
 * max_ejection_percent}, it limits that to half of a group. If no pod of a group is well, it ejects
 * none and keeps them all, so a fault that all pods share cannot empty the Service. Not
 * thread-safe.
 *
 * <p>It needs no stored state. A sick pod asks every second, and each answer applies the limit
 * anew. If the limit shrinks or another node takes over, any excess ends with the next answer, or
 * else when its grant expires.
 */
public final class EjectionLimiter {
  /** If too many pods are ejected because others went away, that ends within this time. */
  private static final long EXCESS_NANOS_MAX = 10 * Nanos.SECOND;

  /** After a grant has expired, the kubelet and the proxies need up to 2 s to take the pod back. */
  public static final long GRANT_NANOS = EXCESS_NANOS_MAX - 2 * Nanos.SECOND;

  /** A pod that has not asked for this long may be gone. */
  private static final long ASKING_NANOS = 3 * Nanos.SECOND;

  /** The controller's count may not show an ejection yet that is younger than this. */
  private static final long COUNT_LAG_NANOS = 5 * Nanos.SECOND;

  /** After Kubernetes' default progress deadline, a rollout has completed or failed. */
  private static final long ROLLOUT_MILLIS_MAX = 600_000;

  static final int PER_TENANT_MAX = 2_000;
  static final int PODS_MAX = 20_000;

  /** What a pod says of itself. Earlier states are ejected first. */
  public enum State {
    /** It has failed its checks in a row. */
    DEAD,
    /** It keeps failing between good checks. */
    FAILING,
    /** It needs no grant. */
    WELL
  }

  /**
   * What is known about a pod's group.
   *
   * @param alive the pods that are heard, and have passed a check since they started
   * @param isPartial whether some of them may be missing
   * @param ready how many pods Kubernetes calls ready, or -1 if no controller says so
   * @param unready the {@link PodIds#tag tags} of the others
   */
  public record Group(Set<String> alive, boolean isPartial, int ready, List<String> unready) {}

  /**
   * What a pod says when it asks.
   *
   * @param isEjected whether it holds a grant, which may be another node's
   * @param isUnready whether its own probe has taken it out of its Service
   * @param availableMs how long ago its probe let a rollout count it as available; 0 if never
   * @param failingMs how long ago that probe made it unready, or would have; 0 if it passes
   */
  public record Request(
      String id,
      State state,
      boolean isEjected,
      boolean isUnready,
      long availableMs,
      long failingMs) {}

  /**
   * The answer to a pod. With two zeros, its own probe decides.
   *
   * @param grantMs how long it may stay out of its Service
   * @param reason why it may not, or empty
   * @param keepMs how long it may stay in its Service although its own probe fails
   */
  public record Decision(long grantMs, String reason, long keepMs) {}

  /** Since when a pod is ejected, and how many ready pods that has left. */
  private record Grant(long sinceNanos, long readyAfter) {}

  /** A sick pod, when it asked last, its grant if it is ejected, and until when it is kept. */
  private record Sick(
      String id,
      State state,
      long askedNanos,
      @Nullable Grant grant,
      boolean isServing,
      long availableMs,
      long keptUntilNanos) {
    Sick(Request request, long nowNanos, @Nullable Grant grant, long keptNanos) {
      this(
          request.id,
          request.state,
          nowNanos,
          grant,
          !request.isEjected && !request.isUnready,
          request.availableMs,
          nowNanos + keptNanos);
    }

    boolean isOut() {
      return grant != null;
    }
  }

  private final Map<String, Map<String, Sick>> groups = new HashMap<>();
  private final UsageCounts pods = new UsageCounts();

  /** Creates a table without grants. */
  public EjectionLimiter() {}

  /** Returns the prefix of a pod's group, with its slash. It is empty if the id has none. */
  public static String groupOf(String id) {
    return id.substring(0, id.lastIndexOf('/') + 1);
  }

  /** Answers a pod, or returns nothing if only an incomplete list speaks against it. */
  public Optional<Decision> ask(Request request, Group group, long nowNanos) {
    String id = request.id;
    boolean isEjected = request.isEjected;
    String tenant = ClientIds.tenant(id);
    Map<String, Sick> own = groups.computeIfAbsent(groupOf(id), first -> new HashMap<>());
    expire(own, nowNanos);
    Sick before = own.remove(id);
    pods.add(tenant, before == null ? 0 : -1);
    if (request.state == State.WELL) {
      return Optional.of(new Decision(0, "it is well", 0));
    } else if (pods.of(tenant) >= PER_TENANT_MAX || pods.total() >= PODS_MAX) {
      return Optional.of(new Decision(0, "too many pods are sick to keep track of them", 0));
    }
    pods.add(tenant, 1);
    List<Sick> others = List.copyOf(own.values());
    long keptNanos = keptNanos(request, before, others, group, nowNanos);
    if (keptNanos > 0) {
      own.put(id, new Sick(request, nowNanos, null, keptNanos));
      return Optional.of(new Decision(0, "no pod of its group is well", keptNanos / Nanos.MILLI));
    }
    // A pod whose grant was lost on its way is still among the ready ones.
    Grant held = (before == null || !isEjected) ? null : before.grant;
    // A pod that another node has ejected is already missing from the ready ones.
    Grant grant =
        held != null
            ? held
            : new Grant(nowNanos, ready(others, group, nowNanos) - (isEjected ? 0 : 1));
    Sick asker = new Sick(request, nowNanos, isEjected ? grant : null, 0);
    // Not every pod that is heard gets traffic: it may be unready, or belong to another workload of
    // the same name.
    long staying = held != null ? group.ready : grant.readyAfter;
    String objection = objection(asker, held != null, staying, others, group);
    if (!objection.isEmpty() && group.isPartial) {
      own.put(
          id, (before != null && before.isOut()) ? before : new Sick(request, nowNanos, null, 0));
      return Optional.empty();
    }
    own.put(id, new Sick(request, nowNanos, objection.isEmpty() ? grant : null, 0));
    return Optional.of(
        new Decision(objection.isEmpty() ? GRANT_NANOS / Nanos.MILLI : 0, objection, 0));
  }

  /** Returns for how long a pod may overrule its own probe, which is 0 while any pod is well. */
  private static long keptNanos(
      Request request, @Nullable Sick before, List<Sick> others, Group group, long nowNanos) {
    Sick asker = new Sick(request, nowNanos, before == null ? null : before.grant, 0);
    List<Sick> sick = Stream.concat(Stream.of(asker), others.stream()).toList();
    Set<String> ids = sick.stream().map(Sick::id).collect(Collectors.toSet());
    if (!ids.containsAll(group.alive) || sick.stream().anyMatch(it -> it.state != State.DEAD)) {
      return 0;
    }
    long leftNanos = before == null ? 0 : Math.max(0, before.keptUntilNanos - nowNanos);
    if (mayCompleteRollout(request, leftNanos > 0, sick, group)) {
      return 0;
    }
    // A ready pod that is not among the sick has no sidecar, or one that cannot reach the nodes.
    long serving = sick.stream().filter(Sick::isServing).count();
    // The count may only be late, so that doubt ends nothing early.
    return (!group.isPartial && ready(sick, group, nowNanos) <= serving) ? GRANT_NANOS : leftNanos;
  }

  /**
   * A rollout completes once all its pods are available together. To keep a young pod must not
   * bring that about: neither with a pod that is still starting, nor with one that came too late.
   */
  private static boolean mayCompleteRollout(
      Request request, boolean isKept, List<Sick> sick, Group group) {
    if (request.availableMs - request.failingMs >= ROLLOUT_MILLIS_MAX) {
      return false;
    }
    Set<String> tags = sick.stream().map(it -> PodIds.tag(it.id)).collect(Collectors.toSet());
    return (!isKept && !tags.containsAll(group.unready))
        || sick.stream().anyMatch(it -> it.availableMs > 0 && it.availableMs < request.failingMs);
  }

  private static String objection(
      Sick asker, boolean isRenewal, long staying, List<Sick> others, Group group) {
    long nowNanos = asker.askedNanos;
    // A DEAD pod belongs to its Service for as long as its sidecar asks.
    long size =
        group.alive.size()
            + Stream.concat(Stream.of(asker), others.stream())
                .filter(
                    it -> nowNanos - it.askedNanos < ASKING_NANOS && !group.alive.contains(it.id))
                .count();
    long unseen = recentGrants(others, nowNanos).count();
    boolean isLast =
        asker.isOut() ? group.ready == 0 : (group.ready >= 0 && group.ready - unseen < 2);
    if (size < 2 || isLast) {
      return "it is the last ready pod";
    }
    Set<String> well = new HashSet<>(group.alive);
    well.remove(asker.id);
    others.forEach(it -> well.remove(it.id));
    if (asker.state == State.FAILING && well.isEmpty()) {
      // Under overload, all pods fail now and then. Half of them would fail all the time.
      return "no pod of its group is better";
    }
    Comparator<Sick> order =
        Comparator.comparing(Sick::state).thenComparing(it -> !it.isOut()).thenComparing(Sick::id);
    long ahead = others.stream().filter(it -> order.compare(it, asker) < 0).count();
    long place = isRenewal ? ahead : Math.max(ahead, others.stream().filter(Sick::isOut).count());
    boolean hasRoom = place < size / 2 && (group.ready < 0 || place < staying);
    return hasRoom ? "" : "at most half of a group may be ejected";
  }

  /** Returns the controller's count, or less if it does not show the latest ejections yet. */
  private static long ready(List<Sick> sick, Group group, long nowNanos) {
    return recentGrants(sick, nowNanos).mapToLong(Grant::readyAfter).reduce(group.ready, Math::min);
  }

  private static Stream<Grant> recentGrants(List<Sick> sick, long nowNanos) {
    return sick.stream()
        .flatMap(pod -> Stream.ofNullable(pod.grant))
        .filter(grant -> nowNanos - grant.sinceNanos < COUNT_LAG_NANOS);
  }

  /** Forgets the pods that no longer ask. Call it every few seconds. */
  public void sweep(long nowNanos) {
    groups.values().forEach(own -> expire(own, nowNanos));
    groups.values().removeIf(Map::isEmpty);
  }

  private void expire(Map<String, Sick> own, long nowNanos) {
    for (Sick pod : List.copyOf(own.values())) {
      if (nowNanos - pod.askedNanos >= (pod.isOut() ? GRANT_NANOS : ASKING_NANOS)) {
        own.remove(pod.id);
        pods.add(ClientIds.tenant(pod.id), -1);
      }
    }
  }
}
