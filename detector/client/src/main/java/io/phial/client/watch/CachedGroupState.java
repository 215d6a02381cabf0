package io.phial.client.watch;

import io.phial.Verdict;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The cached list of a group's clients, and the request for the next one. Not thread-safe. */
final class CachedGroupState {
  private static final long TRUST_NANOS = 60_000_000_000L;

  private final int clientsMax;
  private ResponseParser.@Nullable Listing last;
  private long askedNanos;
  private long answeredNanos;
  private long wholeNanos;
  private @Nullable List<WatchedClient> sorted;

  /** Completes when the request in flight ends, however it ends. */
  CompletableFuture<Boolean> request = CompletableFuture.completedFuture(true);

  /** Until when callers wait for that request. */
  long waitUntilNanos;

  /** When the last request ended. */
  long triedNanos;

  /** Why the last request failed, or null. */
  @Nullable Exception failure;

  CachedGroupState(int clientsMax) {
    this.clientsMax = clientsMax;
  }

  boolean isEmpty() {
    return last == null;
  }

  boolean isFresh(Duration ageMax) {
    return last != null && System.nanoTime() - answeredNanos <= ageMax.toNanos();
  }

  /** Stores a list. Clients that a partial list lacks keep their last state for a while. */
  void update(ResponseParser.Listing list, long newAskedNanos, @Nullable ChangeTracker tracker) {
    Map<String, WatchedClient> clients = byId(list.clients());
    if (list.partial() && last != null) {
      boolean isRecent = newAskedNanos - wholeNanos <= TRUST_NANOS;
      for (WatchedClient client : current(tracker)) {
        clients.putIfAbsent(client.id(), isRecent || client.isGone() ? client : unknown(client));
      }
    } else {
      wholeNanos = newAskedNanos;
    }
    List<WatchedClient> kept = clients.values().stream().limit(clientsMax).toList();
    last = new ResponseParser.Listing(kept, list.total(), list.partial(), list.node());
    askedNanos = newAskedNanos;
    answeredNanos = System.nanoTime();
    invalidate();
  }

  private static WatchedClient unknown(WatchedClient client) {
    return new WatchedClient(
        client.id(),
        Verdict.UNKNOWN,
        0,
        "no reachable node lists it",
        -1,
        client.payload(),
        "",
        client.address());
  }

  /** Call after each event for the group. */
  void invalidate() {
    sorted = null;
  }

  /** The list, updated by the events that arrived since it was requested. */
  List<WatchedClient> current(@Nullable ChangeTracker tracker) {
    if (sorted == null) {
      sorted = withVerdicts(tracker == null ? Stream.empty() : tracker.changedAfter(askedNanos));
    }
    return sorted;
  }

  /** The list with the given verdicts, the healthiest client first. */
  List<WatchedClient> withVerdicts(Stream<WatchedClient> verdicts) {
    Map<String, WatchedClient> clients = byId(Objects.requireNonNull(last).clients());
    verdicts.forEach(client -> clients.merge(client.id(), client, CachedGroupState::withVerdict));
    return List.copyOf(
        clients.values().stream()
            .sorted(WatchedClient.HEALTHIEST_FIRST)
            .limit(clientsMax)
            .toList());
  }

  private static WatchedClient withVerdict(WatchedClient listed, WatchedClient newer) {
    return listed.verdict() == newer.verdict()
        ? listed
        : new WatchedClient(
            newer.id(),
            newer.verdict(),
            newer.phi(),
            newer.reason(),
            -1,
            listed.payload(),
            "",
            listed.address());
  }

  GroupState state(List<WatchedClient> clients, Duration ageMax) {
    ResponseParser.Listing list = Objects.requireNonNull(last);
    Duration age = Duration.ofNanos(System.nanoTime() - answeredNanos);
    long total = Math.max(list.total(), clients.size());
    return new GroupState(
        clients, total, list.partial(), age.compareTo(ageMax) > 0, age, list.node());
  }

  private static Map<String, WatchedClient> byId(List<WatchedClient> clients) {
    Map<String, WatchedClient> byId = new LinkedHashMap<>();
    clients.forEach(client -> byId.put(client.id(), client));
    return byId;
  }
}
