package io.phial.node.access.mqtt;

import io.phial.node.events.StatusFeed;
import io.phial.node.events.StatusFeed.Present;
import io.phial.node.events.StatusFeed.Status;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Delivers statuses to one connection's subscriptions. It reads the shared feed only as fast as the
 * connection drains, so nothing piles up for a slow client. A client that misses changes receives
 * all current statuses again. Confined to the connection's event loop.
 *
 * <p>Current statuses are fetched page by page. A change that arrives during a fetch supersedes
 * that client's row in the page. If a node does not respond, the subscriber gets the partial result
 * first and the full result once all nodes respond.
 */
final class StatusSubscriber {
  private static final int BATCH = 64;
  private static final int PAGE = 5_000;
  private static final int FRESH_MAX = 4_096;
  private static final long RETRY_MILLIS = 1000;

  private final Sink sink;
  private final StatusFeed feed;
  private final Turns turns;
  private final Context context;
  private final Map<String, Subscription> subscriptions = new LinkedHashMap<>();
  private final ArrayDeque<Message> outbox = new ArrayDeque<>();
  private final ArrayDeque<Subscription> toReplay = new ArrayDeque<>();
  private final Set<String> fresh = new HashSet<>();
  private final Set<String> incomplete = new LinkedHashSet<>();
  private final AtomicBoolean woken = new AtomicBoolean();
  private final StatusFeed.Subscription changes;
  private long position;
  private @Nullable Subscription replaying;
  private String after = "";
  private boolean asking;
  private boolean isClosed;

  /**
   * A topic filter and its options.
   *
   * @param qos the maximum QoS, 0 or 1
   * @param retainAsPublished true to keep the retain flag of changes
   */
  record Subscription(String filter, int qos, boolean retainAsPublished) {}

  /** The destination for messages. */
  interface Sink {
    /**
     * Returns true if a message can be sent. Otherwise the sink calls {@link StatusSubscriber#pump}
     * once it is ready.
     */
    boolean isReady();

    /** Sends a message. */
    void send(Message message);

    /** Runs a task once after a delay. */
    void later(long millis, Runnable task);
  }

  /** Limits the number of concurrent page queries. */
  interface Turns {
    /** Runs the query as soon as the limit allows. */
    <T> Future<T> ask(java.util.function.Supplier<Future<T>> question);
  }

  StatusSubscriber(Sink sink, StatusFeed feed, Turns turns, Context context) {
    this.sink = sink;
    this.feed = feed;
    this.turns = turns;
    this.context = context;
    this.position = feed.position();
    this.changes = feed.subscribe(this::wake);
  }

  int size() {
    return subscriptions.size();
  }

  boolean has(String filter) {
    return subscriptions.containsKey(filter);
  }

  void add(Subscription subscription, boolean replay) {
    subscriptions.put(subscription.filter(), subscription);
    if (replay) {
      replay(subscription);
    }
    pump();
  }

  boolean remove(String filter) {
    Subscription gone = subscriptions.remove(filter);
    toReplay.removeIf(waiting -> waiting.filter().equals(filter));
    if (replaying != null && replaying.filter().equals(filter)) {
      // MQTT 5, section 3.10.4: nothing new is sent for it from now on.
      replaying = null;
    }
    return gone != null;
  }

  void close() {
    isClosed = true;
    changes.close();
    outbox.clear();
    toReplay.clear();
    subscriptions.clear();
  }

  private @Nullable Subscription best(String topic) {
    Subscription best = null;
    for (Subscription subscription : subscriptions.values()) {
      if (Topics.matches(subscription.filter(), topic)
          && (best == null || subscription.qos() > best.qos())) {
        best = subscription;
      }
    }
    return best;
  }

  private void replay(Subscription subscription) {
    if (Topics.mayMatchStatuses(subscription.filter()) && !toReplay.contains(subscription)) {
      toReplay.add(subscription);
    }
  }

  private void wake() {
    if (woken.compareAndSet(false, true)) {
      context.runOnContext(
          nothing -> {
            woken.set(false);
            pump();
          });
    }
  }

  /** Sends pending messages while the connection accepts them. */
  void pump() {
    while (!isClosed && sink.isReady()) {
      Message next = outbox.poll();
      if (next != null) {
        sink.send(next);
      } else if (!readChanges()) {
        break;
      }
    }
    if (!isClosed && !asking && outbox.isEmpty() && sink.isReady()) {
      askNext();
    }
  }

  private boolean readChanges() {
    StatusFeed.Changes batch = feed.read(position, BATCH);
    boolean moved = batch.next() != position || batch.missed() > 0;
    position = batch.next();
    if (batch.missed() > 0) {
      subscriptions.values().forEach(this::replay);
    }
    for (Status status : batch.changes()) {
      if (asking && fresh.size() < FRESH_MAX) {
        fresh.add(status.id());
      }
      Subscription best = best(Topics.status(status.id()));
      if (best != null) {
        outbox.add(message(status, best.qos(), best.retainAsPublished()));
      }
    }
    return moved;
  }

  private static Message message(Status status, int qos, boolean retain) {
    return new Message(Topics.status(status.id()), Topics.payload(status), qos, retain);
  }

  private void askNext() {
    if (replaying == null) {
      replaying = toReplay.poll();
      after = "";
    }
    Subscription current = replaying;
    if (current == null) {
      return;
    }
    asking = true;
    fresh.clear();
    String only = Topics.statusOnlyOf(current.filter());
    String from = after;
    Future<Present> page = only != null ? feed.one(only) : turns.ask(() -> feed.page(from, PAGE));
    page.onComplete(
        done ->
            context.runOnContext(
                nothing -> {
                  if (done.succeeded()) {
                    onPage(current, done.result(), only != null);
                  } else {
                    sink.later(RETRY_MILLIS, this::askAgain);
                  }
                }));
  }

  private void askAgain() {
    asking = false;
    pump();
  }

  private void onPage(Subscription current, Present page, boolean isLast) {
    asking = false;
    if (!current.equals(replaying) || fresh.size() >= FRESH_MAX) {
      // Either the subscription is gone, or too many changes arrived to identify stale rows. In the
      // second case, pump() fetches the page again.
      pump();
      return;
    }
    for (Status status : page.statuses()) {
      String topic = Topics.status(status.id());
      if (!fresh.contains(status.id()) && Topics.matches(current.filter(), topic)) {
        outbox.add(message(status.lasting(), current.qos(), true));
      }
    }
    if (!page.isWhole() && incomplete.add(current.filter()) && incomplete.size() == 1) {
      sink.later(RETRY_MILLIS, this::lookForTheRest);
    }
    if (isLast || page.statuses().size() < PAGE) {
      replaying = null;
    } else {
      after = page.statuses().get(page.statuses().size() - 1).id();
    }
    pump();
  }

  // Checks whether all nodes respond. An empty page is cheap regardless of the client count.
  private void lookForTheRest() {
    if (isClosed) {
      return;
    }
    turns
        .ask(() -> feed.page("", 0))
        .onComplete(
            done ->
                context.runOnContext(
                    nothing -> {
                      if (done.succeeded() && done.result().isWhole()) {
                        tellTheRest();
                      } else {
                        sink.later(RETRY_MILLIS, this::lookForTheRest);
                      }
                    }));
  }

  private void tellTheRest() {
    for (String filter : incomplete) {
      Subscription subscription = subscriptions.get(filter);
      if (subscription != null) {
        replay(subscription);
      }
    }
    incomplete.clear();
    pump();
  }
}
