package io.phial.node.ingress.broker;

import io.micrometer.core.instrument.Counter;
import io.phial.node.auth.Rights;
import io.phial.node.events.StatusFeed;
import io.phial.protocol.ClientIds;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the broker's retained status topics equal to the verdicts that the connector may read.
 *
 * <p>Events give most changes at once. Takeovers and forgotten clients cause no event, so a
 * repeated sweep compares the list of clients with what the broker holds. A subscription to the
 * status topics tells what that is. Runs on the connector's loop.
 */
final class RetainedStatusPublisher {
  static final String FILTER = "phial/clients/+/status";
  static final String AVAILABILITY = "phial/connector/status";
  static final String OFFLINE = "offline";

  private static final Pattern STATUS_TOPIC = Pattern.compile("phial/clients/([^/]{1,384})/status");
  private static final Pattern VERDICT = Pattern.compile("\"verdict\":\"([A-Z]{1,7})\"");
  private static final int TOPICS_MAX = 100_000;
  private static final int PAGE = 2_000;

  /** Stays below the 1,000 messages that Mosquitto queues for a subscriber. */
  private static final int WRITES_PER_STEP = 400;

  private static final long SWEEP_PAUSE_NANOS_MIN = 1_000_000_000L;
  private static final long SWEEP_PAUSE_NANOS_PER_CLIENT = 500_000L;

  /** What is known about one status topic. */
  private static final class Topic {
    String retainedVerdict = "";

    /** The last verdict of this node that the broker held. */
    String deliveredVerdict = "";

    /** An event from another node does not tell this. */
    boolean isViaBroker;

    long seenInSweep;
    long eventInSweep = -1;
  }

  private final Context loop;
  private final StatusFeed feed;
  private final Rights rights;
  private final boolean isForDevicesOnly;
  private final BooleanSupplier viewConfirmed;

  private final Counter dropped;

  /** By the escaped id. */
  private final Map<String, Topic> topics = new HashMap<>();

  /** Statuses to write, by the escaped id. An empty one clears the topic. */
  private final Map<String, Optional<StatusFeed.Status>> unwritten = new LinkedHashMap<>();

  private boolean online;
  private long position;
  private long sweep;
  private boolean sweeping;
  private boolean lastSweepWhole;
  private long nextSweepNanos = System.nanoTime();

  RetainedStatusPublisher(
      Context loop,
      StatusFeed feed,
      Rights rights,
      boolean isForDevicesOnly,
      BooleanSupplier viewConfirmed,
      Counter dropped) {
    this.loop = loop;
    this.feed = feed;
    this.rights = rights;
    this.isForDevicesOnly = isForDevicesOnly;
    this.viewConfirmed = viewConfirmed;

    this.dropped = dropped;
  }

  /** Call for each new connection. The broker may have lost its retained messages. */
  void restart() {
    online = false;
    position = feed.position();
    nextSweepNanos = System.nanoTime();
    unwritten.clear();
    topics
        .values()
        .forEach(topic -> {
          topic.retainedVerdict = "";
          topic.deliveredVerdict = "";
        });
  }

  /** Takes note of a message and returns true if it is on one of Phial's own topics. */
  boolean take(String name, Buffer payload) {
    if (name.equals(AVAILABILITY)) {
      // The last will of the previous holder can arrive after this node has connected.
      online &= !payload.toString().equals(OFFLINE);
      return true;
    }
    Matcher status = STATUS_TOPIC.matcher(name);
    if (!status.matches()) {
      return false;
    }
    Topic topic = payload.length() == 0 ? topics.get(status.group(1)) : track(status.group(1));
    if (topic != null) {
      Matcher verdict = VERDICT.matcher(payload.toString());
      topic.retainedVerdict = verdict.find() ? verdict.group(1) : "";
    }
    return true;
  }

  private @Nullable Topic track(String key) {
    Topic topic = topics.get(key);
    if (topic == null && topics.size() < TOPICS_MAX) {
      topic = new Topic();
      topic.seenInSweep = sweep;
      topics.put(key, topic);
    } else if (topic == null) {
      dropped.increment();
    }
    return topic;
  }

  /** Writes a batch. Call it once per answered ping, so that a slow broker slows the writing. */
  void step(BiConsumer<String, String> retain) {
    if (!online) {
      online = true;
      retain.accept(AVAILABILITY, "online");
    }
    StatusFeed.Changes changes = feed.read(position, PAGE);
    position = changes.next();
    changes.changes().forEach(status -> update(status, true));
    if (!sweeping && System.nanoTime() - nextSweepNanos >= 0) {
      sweeping = true;
      sweep++;
      readPage("", 0, true);
    }
    for (String key : unwritten.keySet().stream().limit(WRITES_PER_STEP).toList()) {
      Objects.requireNonNull(unwritten.remove(key))
          .ifPresentOrElse(status -> write(retain, key, status), () -> clear(retain, key));
    }
  }

  private void update(StatusFeed.Status status, boolean isEvent) {
    String key =
        status.id().replace("%", "%25").replace("/", "%2F").replace("+", "%2B").replace("#", "%23");
    boolean isNamed = !status.id().startsWith(ClientIds.ANONYMOUS_PREFIX);
    Topic known = topics.get(key);
    boolean isViaBroker = status.isViaBroker() || (isEvent && known != null && known.isViaBroker);
    if (known != null) {
      known.isViaBroker = isViaBroker;
    }
    boolean mayPublish = rights.mayRead(status.id()) && (isViaBroker || !isForDevicesOnly);
    Topic topic = isNamed && mayPublish ? track(key) : null;
    // A page may be older than an event that arrived during the sweep.
    if (topic == null || (!isEvent && topic.eventInSweep == sweep)) {
      return;
    }
    topic.isViaBroker = isViaBroker;
    topic.seenInSweep = sweep;
    topic.eventInSweep = isEvent ? sweep : -1;
    // Each side of a partition has a holder. If both insisted, the topic would flip every second.
    boolean yields =
        !viewConfirmed.getAsBoolean() && topic.deliveredVerdict.equals(status.verdict());
    if (yields || topic.retainedVerdict.equals(status.verdict())) {
      topic.deliveredVerdict = status.verdict();
      unwritten.remove(key);
    } else {
      unwritten.put(key, Optional.of(status));
    }
  }

  private void readPage(String after, long listed, boolean whole) {
    feed.page(after, PAGE)
        .otherwise(new StatusFeed.Statuses(List.of(), false))
        .onSuccess(page ->
            loop.runOnContext(v -> onPage(page.statuses(), listed, whole && page.isWhole())));
  }

  private void onPage(List<StatusFeed.Status> page, long listed, boolean whole) {
    page.forEach(status -> update(status, false));
    if (page.size() == PAGE) {
      readPage(page.get(PAGE - 1).id(), listed + PAGE, whole);
      return;
    }
    // One sweep can miss a client that is moving between nodes.
    if (whole && lastSweepWhole && viewConfirmed.getAsBoolean()) {
      topics.forEach((key, topic) -> {
        if (topic.seenInSweep < sweep - 1) {
          unwritten.put(key, Optional.empty());
        }
      });
    }
    lastSweepWhole = whole;
    sweeping = false;
    nextSweepNanos =
        System.nanoTime() + Math.max(SWEEP_PAUSE_NANOS_MIN, listed * SWEEP_PAUSE_NANOS_PER_CLIENT);
  }

  private void write(BiConsumer<String, String> retain, String key, StatusFeed.Status status) {
    Topic topic = Objects.requireNonNull(topics.get(key));
    topic.retainedVerdict = status.verdict();
    topic.deliveredVerdict = status.verdict();
    JsonObject json = new JsonObject().put("id", status.id()).put("verdict", status.verdict());
    retain.accept(statusTopic(key), json.put("reason", status.reason()).encode());
  }

  private void clear(BiConsumer<String, String> retain, String key) {
    topics.remove(key);
    retain.accept(statusTopic(key), "");
  }

  private static String statusTopic(String key) {
    return FILTER.replace("+", key);
  }
}
