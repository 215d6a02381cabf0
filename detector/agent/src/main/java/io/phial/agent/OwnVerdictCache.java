package io.phial.agent;

import io.phial.client.watch.ForbiddenException;
import io.phial.client.watch.GroupState;
import io.phial.client.watch.PhialWatcher;
import io.phial.client.watch.WatchedClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Caches the program's own verdict and group, so that the agent can answer even if the first
 * request comes while all nodes are down. Thread-safe; one thread calls {@link #poll}.
 */
final class OwnVerdictCache {
  /** Older answers are stale. A request for the program's verdict also waits this long. */
  static final Duration FRESH = Duration.ofMillis(250);

  /** The poll interval while the program is not registered, as it may just have started. */
  private static final Duration UNLISTED = Duration.ofSeconds(3);

  private record Cached(GroupState state, long keptNanos) {
    GroupState aged() {
      Duration age = state.age().plusNanos(System.nanoTime() - keptNanos);
      return new GroupState(
          state.clients(),
          state.total(),
          state.partial(),
          age.compareTo(FRESH) > 0,
          age,
          state.node());
    }
  }

  private final PhialWatcher watcher;
  private final AgentConfig config;
  private volatile @Nullable Cached self;
  private volatile @Nullable Cached group;

  OwnVerdictCache(PhialWatcher watcher, AgentConfig config) {
    this.watcher = watcher;
    this.config = config;
  }

  static String prefixOf(String group) {
    return group.isEmpty() || group.endsWith("/") ? group : group + "/";
  }

  /** Refreshes both and returns the time until the next call. */
  Duration poll() {
    boolean isListed;
    try {
      GroupState all = group(config.group());
      List<WatchedClient> own = all.find(config.id()).stream().toList();
      if (!own.isEmpty() && !all.stale()) {
        // A second request would cost a second TLS handshake.
        self =
            new Cached(
                new GroupState(own, 1, false, false, all.age(), all.node()), System.nanoTime());
        return config.poll();
      }
      isListed = all.total() > all.clients().size() || !own.isEmpty();
    } catch (CompletionException e) {
      isListed = false;
    }
    refreshSelf();
    GroupState last = lastOfSelf();
    isListed &= last != null && !last.clients().isEmpty();
    return isListed || config.poll().compareTo(UNLISTED) < 0 ? config.poll() : UNLISTED;
  }

  /**
   * Returns any group. The program's own is available even if the watcher has evicted it.
   *
   * @throws CompletionException if no node has answered yet, or the group may not be read
   */
  GroupState group(String name) {
    CompletableFuture<GroupState> answer = watcher.group(prefixOf(name));
    if (!name.equals(config.group())) {
      return answer.join();
    }
    Cached last = group;
    try {
      GroupState state = answer.join();
      group = new Cached(state, System.nanoTime());
      return state;
    } catch (CompletionException e) {
      if (last == null || e.getCause() instanceof ForbiddenException) {
        throw e;
      }
      return last.aged();
    }
  }

  /** Throws {@link CompletionException} if the nodes say in time that a group may not be read. */
  void requireRight(String name) {
    try {
      watcher.group(prefixOf(name)).orTimeout(2, TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof ForbiddenException) {
        throw e;
      }
    }
  }

  /** Waits briefly for the program's verdict. */
  void refreshSelf() {
    watcher
        .client(config.id())
        .thenAccept(state -> self = new Cached(state, System.nanoTime()))
        .exceptionally(unanswered -> null)
        .completeOnTimeout(null, FRESH.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  /** Returns the program's last verdict without waiting, or null if no node has answered yet. */
  @Nullable GroupState lastOfSelf() {
    Cached last = self;
    return last == null ? null : last.aged();
  }
}
