package io.phial.client.watch;

import io.phial.client.access.DaemonThreads;
import io.phial.protocol.ClientIds;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A watcher's state: the cached lists, the groups with listeners, and the stream that feeds them.
 * Thread-safe. Its lock is never held during a request or a call of the user's code.
 */
final class WatchedGroups implements EventStream.Receiver {
  private static final long TIMEOUT_NANOS = 250_000_000L;
  private static final long FIRST_TIMEOUT_NANOS = 5_000_000_000L;
  private static final long RECENT_FAILURE_NANOS = 2_000_000_000L;

  /** Runs what callers attach to their futures, so that it cannot hold up the requests. */
  private static final Executor COMPLETIONS = new ForkJoinPool(2);

  /** A prefix, or the id of one client. */
  record Query(String text, boolean isId) {}

  private final NodeRequests nodes;
  private final Duration ageMax;
  private final int groupsMax;
  private final int clientsMax;
  private final Map<Query, CachedGroupState> lists = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<Query, FollowedGroup> followed = new LinkedHashMap<>();
  private final Set<String> streamed = new HashSet<>();
  private final List<Consumer<OptionalLong>> missedListeners = new ArrayList<>();
  private final ListenerThread listeners = new ListenerThread();
  private final ScheduledExecutorService requests =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("phial-watcher-lists"));
  private @Nullable EventStream stream;
  private Future<?> timer = CompletableFuture.completedFuture(null);

  WatchedGroups(NodeRequests nodes, Duration ageMax, int groupsMax, int clientsMax) {
    this.nodes = nodes;
    this.ageMax = ageMax;
    this.groupsMax = groupsMax;
    this.clientsMax = clientsMax;
  }

  synchronized CompletableFuture<GroupState> state(Query query) {
    checkOpen();
    CachedGroupState list = listOf(query);
    long waitNanos = 0;
    if (!list.isFresh(ageMax)) {
      if (list.failure == null || System.nanoTime() - list.triedNanos > TIMEOUT_NANOS) {
        refresh(query, list);
      }
      waitNanos = list.waitUntilNanos - System.nanoTime();
    }
    if (waitNanos <= 0) {
      return cached(query, list);
    }
    return list.request
        .copy()
        .completeOnTimeout(false, waitNanos, TimeUnit.NANOSECONDS)
        .thenComposeAsync(ended -> cached(query, list), COMPLETIONS);
  }

  private synchronized CompletableFuture<GroupState> cached(Query query, CachedGroupState list) {
    if (list.failure instanceof ForbiddenException forbidden) {
      return CompletableFuture.failedFuture(forbidden);
    } else if (list.isEmpty()) {
      String cause = list.failure == null ? "" : ": " + list.failure.getMessage();
      return CompletableFuture.failedFuture(
          new IOException("no node has answered yet" + cause, list.failure));
    }
    return CompletableFuture.completedFuture(list.state(list.current(trackerOf(query)), ageMax));
  }

  private @Nullable ChangeTracker trackerOf(Query query) {
    FollowedGroup group = followed.get(query);
    return group == null ? null : group.tracker;
  }

  private CachedGroupState listOf(Query query) {
    CachedGroupState list =
        lists.computeIfAbsent(query, absent -> new CachedGroupState(clientsMax));
    Iterator<Query> leastRecentFirst = lists.keySet().iterator();
    while (lists.size() > groupsMax + followed.size()) {
      if (!followed.containsKey(leastRecentFirst.next())) {
        leastRecentFirst.remove();
      }
    }
    return list;
  }

  private void refresh(Query query, CachedGroupState list) {
    if (list.request.isDone()) {
      long nowNanos = System.nanoTime();
      boolean isAway = list.failure != null && nowNanos - list.triedNanos < RECENT_FAILURE_NANOS;
      long timeoutNanos = isAway ? 0 : TIMEOUT_NANOS;
      list.waitUntilNanos = nowNanos + (list.isEmpty() ? FIRST_TIMEOUT_NANOS : timeoutNanos);
      list.request = new CompletableFuture<>();
      requests.execute(() -> fetch(query, list));
    }
  }

  private void fetch(Query query, CachedGroupState list) {
    Exception failure = null;
    try {
      if (isWanted(list)) {
        long askedNanos = System.nanoTime();
        ResponseParser.Listing answer =
            query.isId ? nodes.lookUp(query.text) : nodes.list(query.text, clientsMax);
        onList(query, list, answer, askedNanos);
      }
    } catch (IOException | RuntimeException e) {
      failure = e;
    }
    synchronized (this) {
      list.failure = failure;
      list.triedNanos = System.nanoTime();
      list.request.complete(true);
    }
  }

  // Skipping evicted lists keeps the queue of requests short while the nodes hang.
  private synchronized boolean isWanted(CachedGroupState list) {
    return lists.containsValue(list) || list.waitUntilNanos - System.nanoTime() > 0;
  }

  private synchronized void onList(
      Query query, CachedGroupState list, ResponseParser.Listing answer, long askedNanos) {
    list.update(answer, askedNanos, trackerOf(query));
    FollowedGroup group = followed.get(query);
    if (group != null && stream != null) {
      group.onList(answer, askedNanos, stream.nodeMillis());
      if (group.awaitsState()) {
        // Later changes continue from the tracker's verdicts, so the state must show those.
        group.onState(list.state(list.withVerdicts(group.tracker.all()), ageMax));
      }
    }
  }

  synchronized PhialWatcher.Subscription follow(Query query, FollowedGroup.Subscriber subscriber) {
    checkOpen();
    FollowedGroup group =
        followed.computeIfAbsent(
            query, absent -> new FollowedGroup(clientsMax, listeners, this::reportMissed));
    group.add(subscriber);
    streamed.add(query.text);
    if (stream == null) {
      stream = new EventStream(nodes, this);
      stream.select(streamed);
      stream.start();
      timer = requests.scheduleWithFixedDelay(this::tidyUp, 1, 1, TimeUnit.SECONDS);
    } else {
      stream.select(streamed);
      if (status().connected()) {
        refreshDue();
      }
    }
    return () -> unfollow(query, group, subscriber);
  }

  private synchronized void unfollow(
      Query query, FollowedGroup group, FollowedGroup.Subscriber subscriber) {
    if (group.remove(subscriber)) {
      // The timer narrows or stops the stream. A stopped stream occupies the node for seconds, so a
      // quick series of subscriptions must share one.
      followed.remove(query);
    }
  }

  private synchronized void tidyUp() {
    streamed.removeIf(prefix -> !followed.containsKey(new Query(prefix, false)));
    if (stream != null && followed.isEmpty()) {
      stream.stop();
      stream = null;
      timer.cancel(false);
    } else if (stream != null) {
      stream.select(streamed);
      refreshDue();
    }
  }

  private void refreshDue() {
    followed.forEach((query, group) -> {
      if (!status().connected()) {
        // Nodes with too many readers still answer lists.
        group.checkSoon();
      }
      if (group.isListDue()) {
        refresh(query, listOf(query));
      }
    });
  }

  @Override
  public void awaitRoom() throws InterruptedException {
    listeners.awaitRoom();
  }

  @Override
  public synchronized void onConnected() {
    for (FollowedGroup group : followed.values()) {
      group.tracker.postponeRepairs();
      group.checkSoon();
    }
    refreshDue();
  }

  @Override
  public synchronized void onEvent(ResponseParser.Event event, long ageMillis) {
    // An event that waited in the log must not overrule the lists that were made meanwhile.
    long lateMillis = Math.max(0, ageMillis - ChangeTracker.CLOCK_SLACK_MILLIS);
    long dueNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(lateMillis);
    followed.forEach((query, group) -> {
      if (!event.isClient()) {
        // A takeover may follow, which changes verdicts without events.
        group.checkSoon();
      } else if (ClientIds.hasPrefix(event.subject().id(), query.text)) {
        listOf(query).invalidate();
        if (!group.tracker.onEvent(event, dueNanos)) {
          group.checkSoon();
        }
      }
    });
  }

  @Override
  public synchronized void onMissed(OptionalLong count) {
    followed.values().forEach(group -> group.onGap(count));
    reportMissed(count);
  }

  private void reportMissed(OptionalLong count) {
    missedListeners.forEach(listener -> listeners.call(() -> listener.accept(count)));
  }

  synchronized void addMissedListener(Consumer<OptionalLong> listener) {
    checkOpen();
    missedListeners.add(listener);
  }

  synchronized WatcherStatus status() {
    if (stream == null) {
      return new WatcherStatus(false, "", "there are no listeners");
    }
    WatcherStatus status = stream.status();
    // The stream goes on for the prefixes that may be read.
    for (Map.Entry<Query, CachedGroupState> one : lists.entrySet()) {
      if (followed.containsKey(one.getKey())
          && one.getValue().failure instanceof ForbiddenException forbidden) {
        return new WatcherStatus(
            status.connected(), status.node(), String.valueOf(forbidden.getMessage()));
      }
    }
    return status;
  }

  private void checkOpen() {
    if (requests.isShutdown()) {
      throw new IllegalStateException("the watcher is closed");
    }
  }

  synchronized void close() {
    followed.clear();
    tidyUp();
    requests.shutdownNow();
    listeners.stop();
    lists.values().forEach(list -> list.request.complete(false));
    lists.clear();
  }
}
