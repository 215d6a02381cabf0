package io.phial.node.events;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.replication.Row;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Url;
import io.phial.node.outbound.ReceiverClient;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.RowJsonParser;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers every journal event to one receiver, in order and at least once, while this node is the
 * sender. The position is saved as a fact after each delivery. The next sender resumes there and
 * may repeat the latest events.
 *
 * <p>A request without a timely 2xx response is retried with exponential backoff and full jitter. A
 * longer {@code Retry-After} takes precedence. Events wait in the journal. Those that it overwrites
 * are counted and reported to the receiver as {@code missed}. The receiver then also gets every
 * client that is still DEAD.
 *
 * <p>A refused batch is halved. A single event counts as missed if the receiver keeps refusing it,
 * but accepts a request without events in between. So one event cannot block the others, and a
 * receiver that refuses everything, as with a wrong key, loses none. All methods run on one
 * context.
 */
public final class Webhook {
  private static final Logger LOG = LoggerFactory.getLogger(Webhook.class);
  static final int BATCH_MAX = 64;
  private static final String KIND = "webhook";
  private static final long LIST_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long PAUSE_MILLIS_MIN = 500;
  private static final int DOUBLINGS_MAX = 20;
  private static final int REFUSALS_MAX = 3;

  private final ReceiverClient receiver;
  private final byte[] secret;
  private final NodeConfig.Webhooks settings;
  private final EventJournal journal;
  private final ReplicatedStore replicatedStore;
  private final String markName;
  private final Function<String, Future<List<VerdictEvent>>> deadClients;
  private final RandomGenerator random;
  private final Counter delivered;
  private final Counter failed;
  private final Counter missed;

  private enum Stage {
    /** Another node is the sender. */
    RESTING,
    /** Reading the saved position. */
    LOOKING,
    /** Ready for the next request. */
    READY,
    /** A request is in flight. */
    SENDING
  }

  private Stage stage = Stage.RESTING;

  /** Increases whenever the sender role changes, so that stale responses are ignored. */
  private int turn;

  private long position;
  private long missedBefore;
  private int failures;
  private long notBeforeNanos;
  private int batchMax = BATCH_MAX;

  /** How often in a row a single event was refused. Only accepted empty requests came between. */
  private int refusals;

  private boolean isEmptyRequestDue;

  /** The id after which the DEAD clients are still to be sent, or null if none are. */
  private @Nullable String deadAfter;

  private long listNanos;
  private String marked = "";

  /**
   * Creates the webhook for one receiver. It is idle until this node becomes the sender.
   *
   * @param deadClients lists a batch of the DEAD clients after an id; fails if it may lack some
   */
  public Webhook(
      Vertx vertx,
      Url url,
      NodeConfig.Webhooks settings,
      EventJournal journal,
      ReplicatedStore replicatedStore,
      Function<String, Future<List<VerdictEvent>>> deadClients,
      RandomGenerator random,
      MeterRegistry meters) {
    this.receiver = new ReceiverClient(vertx, url, settings.timeout(), List.of());
    this.secret = settings.secret().bytes();
    this.settings = settings;
    this.journal = journal;
    this.replicatedStore = replicatedStore;
    this.markName = markName(url);
    this.deadClients = deadClients;
    this.random = random;
    this.delivered = Counter.builder("phial.webhooks.events.delivered").register(meters);
    this.failed = Counter.builder("phial.webhooks.requests.failed").register(meters);
    this.missed = Counter.builder("phial.webhooks.events.missed").register(meters);
  }

  /** Names the fact that holds a receiver's position. */
  static String markName(Url url) {
    String text = url.uri() + url.authorization().text();
    CRC32 check = new CRC32();
    check.update(text.getBytes(StandardCharsets.UTF_8));
    return Long.toHexString(check.getValue()) + "-" + text.length();
  }

  /**
   * Advances delivery. Call a few times a second.
   *
   * @param mine whether this node is the sender
   */
  public void step(boolean mine, long nowNanos) {
    if (!mine) {
      if (stage != Stage.RESTING) {
        turn++;
        stage = Stage.RESTING;
      }
      return;
    }
    if (stage == Stage.RESTING && journal.isLoaded()) {
      look(nowNanos);
    } else if (stage == Stage.READY && nowNanos - notBeforeNanos >= 0) {
      sendNext(nowNanos);
    }
  }

  private void look(long nowNanos) {
    stage = Stage.LOOKING;
    turn++;
    int asked = turn;
    replicatedStore
        .refresh()
        .onComplete(read -> {
          if (turn != asked) {
            return;
          }
          // Without a position, the receiver may be new, or all disks were lost.
          Row fact = replicatedStore.present(KIND, markName);
          String last = fact == null ? null : RowJsonParser.read(fact, it -> it.getString("after"));
          EventJournal.Start start = journal.after(last == null ? "" : last);
          position = start.position();
          missedBefore = start.missed();
          deadAfter = null;
          listNanos = nowNanos;
          failures = 0;
          refusals = 0;
          notBeforeNanos = nowNanos;
          stage = Stage.READY;
        });
  }

  private void sendNext(long nowNanos) {
    String place = journal.idAtEnd(position);
    EventJournal.Page page = journal.read(position, batchMax);
    if (isEmptyRequestDue) {
      send(new EventJournal.Page(0, List.of(), position), deadAfter);
    } else if (!page.items().isEmpty() || page.missed() != 0 || missedBefore != 0) {
      send(page, deadAfter);
    } else if (deadAfter == null && place != null) {
      // This id spares the next sender more repeats than that of the last event.
      mark(place);
    } else if (deadAfter != null && place != null && nowNanos - listNanos >= 0) {
      // No event is sent meanwhile, so a client's recovery cannot overtake its death.
      stage = Stage.SENDING;
      int asked = turn;
      deadClients
          .apply(deadAfter)
          .onComplete(found -> {
            if (turn == asked) {
              stage = Stage.READY;
              onListed(found, place);
            }
          });
    }
  }

  private void onListed(AsyncResult<List<VerdictEvent>> found, String place) {
    List<VerdictEvent> dead = found.result();
    if (found.failed()) {
      listNanos = System.nanoTime() + LIST_AGAIN_NANOS;
    } else if (dead.isEmpty()) {
      deadAfter = null;
      mark(place);
    } else {
      dead = dead.subList(0, Math.min(dead.size(), batchMax));
      String lastDead = dead.getLast().id();
      List<EventJournal.Item> items =
          dead.stream()
              .filter(event -> journal.newestAbout(event.id()) == null)
              .map(event -> new EventJournal.Item(place, event, false))
              .toList();
      if (items.isEmpty()) {
        deadAfter = lastDead;
      } else {
        send(new EventJournal.Page(0, items, position), lastDead);
      }
    }
  }

  private void send(EventJournal.Page page, @Nullable String deadAfterThen) {
    stage = Stage.SENDING;
    int sent = turn;
    long lost = lost(page);
    Buffer body = Buffer.buffer(body(page, lost));
    post(body)
        .onSuccess(answer -> {
          if (turn != sent) {
            return;
          }
          stage = Stage.READY;
          isEmptyRequestDue = false;
          if (answer.isOk()) {
            deadAfter = lost == 0 ? deadAfterThen : "";
            onDelivered(page, lost);
          } else {
            onFailure(answer);
            if (answer.isRefusal() && !page.items().isEmpty()) {
              onRefused(page, deadAfterThen, answer);
            } else {
              refusals = 0;
            }
          }
        });
  }

  private void onRefused(
      EventJournal.Page page, @Nullable String deadAfterThen, ReceiverClient.Answer answer) {
    batchMax = Math.ceilDiv(page.items().size(), 2);
    refusals = page.items().size() == 1 ? refusals + 1 : 0;
    if (refusals < REFUSALS_MAX) {
      isEmptyRequestDue = refusals > 0;
      return;
    }
    LOG.warn("webhook refused an event url={}, skipping it: {}", receiver, answer.text());
    refusals = 0;
    if (page.next() == position) {
      // It is from the list of DEAD clients. Reporting it as missed would start that list again.
      deadAfter = deadAfterThen;
      missed.increment();
    } else {
      long lost = lost(page);
      missedBefore = lost == EventJournal.Start.UNKNOWN ? lost : lost + 1;
      position = page.next();
    }
  }

  private long lost(EventJournal.Page page) {
    if (missedBefore == EventJournal.Start.UNKNOWN) {
      return EventJournal.Start.UNKNOWN;
    }
    return missedBefore + page.missed();
  }

  private static String body(EventJournal.Page page, long lost) {
    String count = lost == EventJournal.Start.UNKNOWN ? "null" : String.valueOf(lost);
    StringJoiner body = new StringJoiner(",", "{\"missed\":" + count + ",\"events\":[", "]}");
    for (EventJournal.Item item : page.items()) {
      body.add("{\"place\":\"" + item.id() + "\"," + EventJson.encode(item.event()).substring(1));
    }
    return body.toString();
  }

  private Future<ReceiverClient.Answer> post(Buffer body) {
    String timestamp = Long.toString(System.currentTimeMillis() / 1_000);
    return receiver.post(
        Map.of(
            "content-type",
            "application/json",
            WebhookSignature.TIMESTAMP_HEADER,
            timestamp,
            WebhookSignature.SIGNATURE_HEADER,
            WebhookSignature.of(secret, timestamp, body.getBytes())),
        body);
  }

  private void onDelivered(EventJournal.Page page, long lost) {
    if (!page.items().isEmpty() || refusals == 0) {
      if (failures > 0) {
        LOG.info("webhook recovered url={} failures={}", receiver, failures);
      }
      failures = 0;
      refusals = 0;
      batchMax = Math.min(BATCH_MAX, 2 * batchMax);
    }
    position = page.next();
    missedBefore = 0;
    if (lost > 0) {
      missed.increment((double) lost);
    }
    String last = null;
    for (EventJournal.Item item : page.items()) {
      delivered.increment();
      last = item.id();
    }
    // Until all DEAD clients are sent, the next sender must start over.
    if (last != null && deadAfter == null) {
      mark(last);
    }
  }

  private void mark(String id) {
    if (!id.equals(marked)) {
      marked = id;
      replicatedStore.put(new Row.Text(KIND, markName, "", JsonObject.of("after", id).encode()));
    }
  }

  private void onFailure(ReceiverClient.Answer answer) {
    failed.increment();
    failures++;
    long doubled = PAUSE_MILLIS_MIN << Math.min(DOUBLINGS_MAX, failures - 1);
    long backoffMillis = random.nextLong(Math.min(settings.pauseMax().toMillis(), doubled) + 1);
    long pauseMillis = Math.max(backoffMillis, answer.retryAfterMillis());
    notBeforeNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(pauseMillis);
    if (failures == 1) {
      LOG.warn("webhook failed url={}, retrying: {}", receiver, answer.text());
    } else {
      LOG.debug("webhook failed url={} failures={}", receiver, failures);
    }
  }
}
